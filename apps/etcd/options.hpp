// SPDX-License-Identifier: BSL-1.0
// The command line of synod-etcd.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include "apps/daemon/node_options.hpp"
#include "apps/etcd/auto_compaction.hpp"
#include "apps/etcd/etcd_flags.hpp"
#include "apps/etcd/member.hpp"
#include "apps/etcd/transport_limits.hpp"

namespace synod_etcd {

struct etcd_options : synod_daemon::node_options {
  member_settings settings;
  transport_limits transport;
  retention history;
  std::int64_t min_revision = 0;
  std::string advertised_url;
  bool requires_client_certificate = true;
  std::vector<std::string> hosts;  ///< --host-whitelist
  etcd_setup setup;

  bool has_client_tls() const {
    return setup.client_tls || (setup.clients_share_peer_tls && !certificate.empty());
  }
  static std::string url_of(synod::adapters::peer_address const& at, bool uses_tls) {
    return (uses_tls ? "https://" : "http://") + to_text(at);
  }
};

/// Returns an exit code after printing the help, the version or an error.
std::optional<synod_daemon::exit_code> parse_options(int count, char const* const* words,
                                                     etcd_options& into);

}  // namespace synod_etcd
