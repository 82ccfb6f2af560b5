// SPDX-License-Identifier: BSL-1.0
// Validates the options of a sharded node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/node/checked_options.hpp"
#include "synod/shard/detail/node_list.hpp"
#include "synod/shard/detail/placement.hpp"
#include "synod/shard/options.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

/// The parsed form of `sharded_options`.
struct node_addresses {
  std::vector<map_node> peers;
  adapters::peer_address listen;
  char const* listen_option = "peers";
  std::optional<adapters::peer_address> clients;
  std::string advertised_clients;  ///< `clients`, with a wildcard replaced by the host in `peers`
};

inline void check_ranges(sharded_options const& o) {
  auto const within = [](char const* option, std::uint64_t value, std::uint64_t most) {
    if (value == 0 || value > most)
      adapters::detail::refuse(option, "not from 1 to " + std::to_string(most));
  };
  within("id", o.id, UINT32_MAX);
  within("shards", o.shards, max_shards);
  within("replicas", o.replicas, max_replicas);
  within("max_clients", o.max_clients, UINT32_MAX);
  within("max_sessions", o.max_sessions, 1'000'000);
  within("max_moves", o.max_moves, max_map_moves);
  within("max_snapshot_transfers", o.max_snapshot_transfers, 1024);
  if (o.snapshot_entries == 0) adapters::detail::refuse("snapshot_entries", "is zero");
  adapters::detail::check_calls(o.cluster, o.call_timeout, o.max_calls);
  if (o.election_timeout < milliseconds(10) || o.election_timeout > minutes(1))
    adapters::detail::refuse("election_timeout", "not from 10 ms to a minute");
}

/// Throws `service_error`.
inline node_addresses check_options(sharded_options const& o) {
  using adapters::detail::read_address;
  using adapters::detail::refuse;
  check_ranges(o);
  std::string why;
  auto const nodes = parse_nodes(o.peers, why);
  if (!nodes) refuse("peers", why);
  auto const self = std::find_if(nodes->begin(), nodes->end(),
                                 [&](map_node const& each) { return each.id.value == o.id; });
  if (self == nodes->end())
    refuse("id", "node " + std::to_string(o.id) + " is not among the peers");
  if (!o.status.empty()) (void)read_address("status", o.status);

  node_addresses parsed;
  parsed.peers = *nodes;
  parsed.listen = read_address("peers", self->address);
  if (!o.clients.empty()) {
    adapters::peer_address at = read_address("clients", o.clients);
    parsed.clients = at;
    if (at.host == "0.0.0.0" || at.host == "::") at.host = parsed.listen.host;
    parsed.advertised_clients = adapters::to_text(at);
  }
  if (!o.peer_listen.empty()) {
    parsed.listen_option = "peer_listen";
    parsed.listen = read_address("peer_listen", o.peer_listen);
  }
  return parsed;
}

}  // namespace synod::inline SYNOD_ABI::detail::sharding
