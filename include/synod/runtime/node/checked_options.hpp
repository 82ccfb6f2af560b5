// SPDX-License-Identifier: BSL-1.0
// What is checked of the options of a service and of its clients.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/node/memory_plan.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline constexpr duration longest_call_timeout = hours(1);

/// The error, as that of an option.
inline service_error blame(std::string const& option, service_error const& cause) {
  return service_error{option + ": " + single_line(cause.what()), cause.kind};
}

[[noreturn]] inline void refuse(std::string const& option, std::string const& why,
                                failure_kind kind = failure_kind::option) {
  throw service_error(option + ": " + single_line(why), kind);
}

inline adapters::peer_address read_address(std::string const& option, std::string_view text) {
  auto const read = adapters::parse_peer_address(text);
  if (!read) refuse(option, "'" + std::string(text) + "': " + read.error().what);
  return *read;
}

inline void check_calls(std::string const& cluster, duration call_timeout, std::size_t max_calls) {
  if (cluster.empty() || cluster.size() > 64) refuse("cluster", "must have 1 to 64 characters");
  if (call_timeout == duration{}) refuse("call_timeout", "is zero or negative");
  if (call_timeout > longest_call_timeout) refuse("call_timeout", "is more than an hour");
  if (max_calls == 0) refuse("max_calls", "is zero");
}

/// Whether the node comes to a service that runs.
inline bool joins(service_options const& o) noexcept { return o.joins || o.replaces != 0; }

/// For the hosts that open `data`; simulated nodes are given their storage. Throws `service_error`.
inline void require_data(std::string const& data) {
  if (!data.empty()) return;
  refuse("data",
         "is not set: name this node's directory, or write `.data = synod::in_memory` for a node "
         "that loses everything when it stops");
}

/// What `service_options` and `sharded_options` have in common. Throws `service_error`.
void check_node_options(auto const& o) {
  if (adapters::detail::is_directory(o.data) && o.data.find('\0') != o.data.npos)
    refuse("data", "contains a null character; `synod::in_memory` cannot be part of a path");
  if (!o.administrators.empty() && !o.tls)
    refuse("administrators", "clients are identified by their certificates, so this needs `tls`");
  check_calls(o.cluster, o.call_timeout, o.max_calls);
  if (o.election_timeout < milliseconds(10) || o.election_timeout > minutes(1)) {
    refuse("election_timeout", "must be between 10 ms and a minute");
  }
  if (!o.clients.empty()) (void)read_address("clients", o.clients);
  if (!o.peer_listen.empty()) (void)read_address("peer_listen", o.peer_listen);
  if (!o.status.empty()) (void)read_address("status", o.status);
  if (o.state_check_percent > 100) refuse("state_check_percent", "is more than 100");
  if (o.max_clients == 0) refuse("max_clients", "is zero");
  if (o.max_client_bytes < std::uint64_t{8} << 20) refuse("max_client_bytes", "is less than 8 MiB");
  if (o.max_sessions == 0 || o.max_sessions > 1'000'000)
    refuse("max_sessions", "not from 1 to 1,000,000");
  if (o.snapshot_entries == 0) refuse("snapshot_entries", "is zero");
}

/// With the limits that follow from `memory_bytes`. Throws `service_error`.
template <class Options>
Options fitted_to_memory(Options o) {
  memory_plan plan{o.memory_bytes};
  plan.fit_common(o);
  Options const usual{};
  if constexpr (requires { o.max_keyed_bytes; }) {
    plan.fit("`max_keyed_bytes`", o.max_keyed_bytes, o.max_keyed_bytes == usual.max_keyed_bytes,
             memory_plan::watches);
    plan.fit("`max_sessions`", o.max_sessions, o.max_sessions == usual.max_sessions,
             memory_plan::sessions);
    // The start checks it too, unless the state is on disk.
    if (plan.failure()) plan.fit("`quota_bytes`", o.quota_bytes, false, memory_plan::state);
  } else {
    plan.fit("`quota_bytes`", o.quota_bytes, false, memory_plan::state);
    plan.fit("`max_log_bytes`", o.max_log_bytes, o.max_log_bytes == usual.max_log_bytes,
             memory_plan::logs);
  }
  if (auto const failed = plan.failure()) throw service_error{*failed};
  return o;
}

/// Gives the nodes. Throws `service_error`.
inline std::vector<adapters::peer_location> check(service_options const& o) {
  std::vector<adapters::peer_location> nodes;
  if (auto const wrong = adapters::parse_peers(o.peers, nodes, adapters::max_service_nodes))
    refuse("peers", *wrong);
  bool is_named = false;
  for (auto const& node : nodes) is_named = is_named || node.node.value == o.id;
  if (!is_named) refuse("id", "node " + std::to_string(o.id) + " is not among the peers");
  if (o.replaces == o.id) refuse("replaces", "a node that replaces another one needs a new ID");
  if (joins(o) && nodes.size() == 1)
    refuse("peers", "a joining node must list at least one existing member");
  check_node_options(o);
  if (o.read_lease != duration{} && (o.read_lease < milliseconds(10) || o.read_lease > seconds(10)))
    refuse("read_lease", "must be 0, or between 10 ms and 10 s");
  if (!o.data.empty() && o.open_log) refuse("open_log", "cannot be combined with `data`");
  return nodes;
}
inline std::vector<adapters::peer_address> check(client_options const& o) {
  std::vector<adapters::peer_address> servers;
  std::string list = o.servers;
  for (std::size_t at = 0; (at = list.find(", ", at)) != list.npos;) list.erase(at + 1, 1);
  auto const wrong = adapters::detail::read_entries(
      list, [&](std::string_view entry) -> std::optional<std::string> {
        if (entry.find('=') != entry.npos) {
          return "expected a node's `clients` address, without ID=";
        }
        auto const read = adapters::parse_peer_address(entry);
        if (!read) return read.error().what;
        servers.push_back(*read);
        return std::nullopt;
      });
  if (wrong) refuse("servers", *wrong);
  check_calls(o.cluster, o.call_timeout, o.max_calls);
  return servers;
}

/// None where none is wanted. Throws `service_error`.
inline std::shared_ptr<adapters::encryption> open(open_encryption const& tls, bool is_node,
                                                  std::function<void(std::string_view)> events) {
  if (!tls) return nullptr;
  std::string wrong;
  auto opened = tls({is_node, std::move(events)}, wrong);
  if (!opened) refuse("tls", wrong);
  return opened;
}

}  // namespace synod::inline SYNOD_ABI::runtime
