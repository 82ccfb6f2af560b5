// SPDX-License-Identifier: BSL-1.0
// Validates the options of a sharded node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/shard/base/node_list.hpp"
#include "synod/runtime/shard/base/placement.hpp"
#include "synod/service/detail/sharded_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The parsed form of `sharded_options`.
struct node_addresses {
  std::vector<map_node> peers;
  adapters::peer_address listen;
  char const* listen_option = "peers";
  std::optional<adapters::peer_address> clients;
  std::string advertised_clients;  ///< `clients`, with a wildcard replaced by the host in `peers`
};

inline void check_ranges(sharded_options const& o) {
  auto const within = [](char const* option, std::uint64_t value, std::uint64_t most = UINT64_MAX) {
    if (value == 0) runtime::refuse(option, "must not be zero");
    if (value > most) runtime::refuse(option, "is more than " + std::to_string(most));
  };
  within("id", o.id, UINT32_MAX);
  within("shards", o.shards, max_shards);
  within("replicas", o.replicas, max_replicas);
  within("max_moves", o.max_moves, max_map_moves);
  within("max_snapshot_transfers", o.max_snapshot_transfers, 1024);
  within("max_log_bytes", o.max_log_bytes);
  within("abandon_after", duration{o.abandon_after}.ns);
  within("transactions.max_transactions", o.transactions.max_transactions);
  within("transactions.max_operations", o.transactions.max_operations);
  within("transactions.max_images", o.transactions.max_images);
  within("transactions.max_image_bytes", o.transactions.max_image_bytes);
  within("transactions.max_result_bytes", o.transactions.max_result_bytes, 1U << 20);
  within("transactions.image_ttl", o.transactions.image_ttl.ns);
}

/// Throws `service_error`.
inline node_addresses check_options(sharded_options const& o) {
  using runtime::read_address;
  using runtime::refuse;
  check_ranges(o);
  runtime::check_node_options(runtime::fitted_to_memory(o));
  std::vector<map_node> nodes;
  if (auto const failed = parse_nodes(o.peers, nodes)) throw runtime::blame("peers", *failed);
  auto const self = std::find_if(nodes.begin(), nodes.end(),
                                 [&](map_node const& each) { return each.id.value == o.id; });
  if (self == nodes.end()) refuse("id", "node " + std::to_string(o.id) + " is not among the peers");

  node_addresses parsed;
  parsed.peers = nodes;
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

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
