// SPDX-License-Identifier: BSL-1.0
// Which nodes and shards are down, as one node sees it, and what that means for the moves.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// `is_up` takes a node ID.
bool has_majority(shard_map const& map, group_id group, auto const& is_up) {
  auto const row = map.row(group);
  auto const is_reached = [&](node_id replica) { return is_up(node_of(replica)); };
  return 2 * std::count_if(row.begin(), row.end(), is_reached) > std::ssize(row);
}

/// A forced recovery has made the other replicas the voters of a group that had lost its majority.
bool has_majority(shard_map const& map, group_id group, auto const& is_up, auto const& is_lost) {
  if (has_majority(map, group, is_up)) return true;
  std::uint32_t kept = 0;
  std::uint32_t reached = 0;
  for (node_id const replica : map.row(group)) {
    if (is_lost(node_of(replica))) continue;
    ++kept;
    if (is_up(node_of(replica))) ++reached;
  }
  return 2 * kept <= map.replicas && 2 * reached > kept;
}

/// All lists are sorted.
struct cluster_health {
  std::vector<node_id> down;
  std::vector<node_id> full;          ///< at their disk reserve
  std::vector<group_id> unavailable;  ///< data shards without a majority
  bool is_upgraded = true;            ///< constant; clients of protocol 10 require it

  bool is_down(node_id node) const { return std::binary_search(down.begin(), down.end(), node); }
  bool is_full(node_id node) const { return std::binary_search(full.begin(), full.end(), node); }
  bool is_available(group_id group) const {
    return !std::binary_search(unavailable.begin(), unavailable.end(), group);
  }

  /// Why the move cannot proceed; empty if it can.
  std::string obstacle(group_id group, replica_move const& moving) const {
    node_id const target = node_of(moving.to);
    std::string const name = "node " + std::to_string(target.value);
    if (!is_available(group)) return group_label(group) + " has no majority";
    if (moving.is_cancelled) return {};
    if (is_down(target)) return group_label(group) + " moves to " + name + ", which is down";
    return is_full(target) ? group_label(group) + " moves to " + name + ", whose disk is full" : "";
  }
  /// The first obstacle to rebalancing; empty if there is none. `has_pending`: moves have yet to
  /// start.
  std::string obstacle(shard_map const& map, bool has_pending) const {
    for (auto const& [group, moving] : map.moves) {
      if (std::string why = obstacle(group, moving); !why.empty()) return why;
    }
    if (!has_pending || !map.moves.empty()) return {};
    if (!unavailable.empty()) return group_label(unavailable.front()) + " has no majority";
    for (map_node const& each : map.nodes) {
      if (!each.is_draining && is_down(each.id))
        return "node " + std::to_string(each.id.value) + " is down";
    }
    return {};
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
