// SPDX-License-Identifier: BSL-1.0
// The command line of synod-server.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "apps/daemon/node_options.hpp"
#include "apps/server/batch.hpp"
#include "apps/server/log.hpp"

namespace synod_server {

using synod_daemon::exit_code;
using synod_daemon::store_kind;
using enum synod_daemon::exit_code;

/// By which the nodes agree.
enum class protocol : std::uint8_t { raft, paxos, zab };
constexpr char const* name_of(protocol which) noexcept {
  return which == protocol::raft ? "raft" : which == protocol::paxos ? "paxos" : "zab";
}

struct server_options : synod_daemon::node_options {
  std::string trace;  ///< a file
  std::string users;  ///< a file
  protocol by = protocol::raft;
  bool mixes_platforms = false;
  std::uint32_t max_value_bytes = 1 << 20;
  std::uint32_t max_arguments = 65'536;
  std::uint32_t max_transaction_mib = 32;
  std::uint32_t max_response_mib = 32;
  batch_limits batch = {};

  bool authenticates() const { return !users.empty() || !certificate.empty(); }
};

/// What the command line says, or the exit code where there is nothing to do: after --help and
/// --version, or because something is wrong, which has been said on the standard error.
struct parsed_options {
  std::optional<server_options> options;
  int code = exit_clean;
};
parsed_options parse_options(int count, char const* const* words);

}  // namespace synod_server
