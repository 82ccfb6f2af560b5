// SPDX-License-Identifier: BSL-1.0
// Where replicas and leaders belong. Nodes compute this independently, so it must never change.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/service/detail/service_error.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The node IDs that the ring picks for each group, laid out like `shard_map::table`.
inline reply<std::vector<node_id>> ring_placement(std::vector<map_node> const& nodes,
                                                  std::uint32_t shards, std::uint32_t replicas) {
  std::vector<numbered_hash_ring::node> active;
  for (map_node const& each : nodes) {
    if (!each.is_draining)
      active.push_back({each.ring_name, static_cast<double>(each.weight), each.zone});
  }
  if (active.size() < replicas) return call_status::too_few_nodes;
  auto const made = numbered_hash_ring::make(active);
  if (!made && made.error().code != errc::exhausted) return call_status::already_exists;
  numbered_hash_ring const& ring = *made;  // lack of memory must not become a replicated response
  if (ring.zone_count() < replicas) return call_status::too_few_zones;

  std::vector<node_id> ids(active.size());
  for (map_node const& each : nodes) {
    if (!each.is_draining) ids[ring.index_of(each.ring_name)] = each.id;
  }
  std::vector<node_id> table;
  std::vector<std::uint32_t> picked(replicas);
  for (std::uint64_t row = 0; row <= shards; ++row) {
    // Equally spaced positions follow the nodes' shares more closely than hashed ones.
    ring.replicas_of(UINT64_MAX / (std::uint64_t{shards} + 1) * row, std::span{picked},
                     spread::zones);
    for (std::uint32_t const index : picked) table.push_back(ids[index]);
  }
  return table;
}

/// Spreads the preferred leaders in proportion to weight, starting from the current ones. Each
/// change lowers the sum of leaders^2 / weight over the nodes, so the loop ends.
inline void spread_leaders(shard_map& map) {
  std::vector<std::uint32_t> leaders(map.nodes.size());
  auto const index = [&](node_id replica) { return map.index_of(node_of(replica)); };
  for (group_id shard = 0; shard < map.shards(); ++shard) ++leaders[index(map.row(shard)[0])];
  for (bool has_changed = true; std::exchange(has_changed, false);) {
    for (group_id shard = 0; shard < map.shards(); ++shard) {
      auto const row = map.row(shard);
      for (node_id& other : row.subspan(1)) {
        std::size_t const from = index(row[0]), to = index(other);
        if ((2 * leaders[to] + 1) * map.nodes[from].weight >=
            (2 * leaders[from] - 1) * map.nodes[to].weight)
          continue;
        --leaders[from];
        ++leaders[to];
        std::swap(row[0], other);
        has_changed = true;
      }
    }
  }
}

/// `nodes` comes from `parse_nodes`.
inline maybe_error initial_map(std::vector<map_node> nodes, std::uint32_t shards,
                               std::uint32_t replicas, shard_map& map) {
  if (shards == 0 || shards > max_shards)
    return service_error("shards: must be from 1 to " + std::to_string(max_shards));
  if (replicas == 0 || replicas > max_replicas)
    return service_error("replicas: must be from 1 to " + std::to_string(max_replicas));
  auto table = ring_placement(nodes, shards, replicas);
  if (!table) {
    std::string const what = table.status() == call_status::too_few_zones ? "zones" : "nodes";
    return service_error("peers: too few " + what + " for " + std::to_string(replicas) +
                         " replicas; add " + what +
                         " or lower `replicas`, or set `joins` to enter a running cluster");
  }
  map = {};
  map.replicas = replicas;
  map.nodes = std::move(nodes);
  map.table = *std::move(table);
  spread_leaders(map);
  return std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
