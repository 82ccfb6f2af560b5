// SPDX-License-Identifier: BSL-1.0
// etcd's own flags and ETCD_* variables, as options of synod-etcd.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "synod/adapters/detail/backend_tls.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod_etcd {

struct listen_url {
  synod::adapters::peer_address at;
  bool uses_tls = false;
};

/// What has no native option.
struct etcd_setup {
  std::vector<listen_url> client_urls;  ///< empty: --listen
  std::vector<listen_url> metrics_urls;
  std::optional<synod::backend_tls> client_tls;
  bool clients_share_peer_tls = true;
  bool allows_tls_1_2 = true;
  std::string advertised_urls;
  std::string name;         ///< empty with --id
  std::string existing_by;  ///< the flag or variable that says `existing`, if any
  std::vector<std::string> warnings;
};

struct invalid_setting : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Returns the command line with only native options. `environment` has entries NAME=VALUE, and a
/// flag takes precedence over its variable. Throws `invalid_setting`.
std::vector<std::string> translate_etcd_flags(std::vector<std::string> const& words,
                                              std::vector<std::string> const& environment,
                                              etcd_setup& into);

}  // namespace synod_etcd
