// SPDX-License-Identifier: BSL-1.0
// Whether a sharded node is ready, and what it knows of the others.
//
// A few shards without a majority make no node unready: a load balancer would then take all nodes
// out, and with them the shards that work.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/degradation.hpp"
#include "synod/runtime/shard/base/cluster_health.hpp"
#include "synod/runtime/shard/network/node_network.hpp"
#include "synod/runtime/shard/node/shard_host.hpp"
#include "synod/service/detail/status_report.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A view for one moment. It visits every group.
class node_health {
 public:
  /// The network has a map.
  node_health(node_network const& network, shard_host const& host)
      : network_(network), host_(host), map_(*network.map()) {
    auto const is_up = [&](node_id node) { return network.is_up(node); };
    for (map_node const& each : map_.nodes) {
      if (!is_up(each.id)) seen_.down.push_back(each.id);
      if (host.is_disk_full(each.id)) seen_.full.push_back(each.id);
    }
    for (group_id shard = 0; shard < map_.shards(); ++shard) {
      if (!reaches_majority(shard) || network.recovery().is_lost(shard))
        seen_.unavailable.push_back(shard);
    }
  }

  cluster_health const& cluster() const noexcept { return seen_; }
  bool reaches_majority(group_id group) const {
    return has_majority(
               map_, group, [this](node_id node) { return network_.is_up(node); },
               [this](node_id node) { return network_.is_lost(node); }) ||
           host_.has_quorum(group);
  }

  /// Empty if the node is ready.
  std::string unready(duration election_timeout, instant now) const {
    if (2 * seen_.unavailable.size() > map_.shards()) {
      return "not connected to a majority for " + std::to_string(seen_.unavailable.size()) +
             " of " + std::to_string(map_.shards()) + " shards, such as " +
             group_label(seen_.unavailable.front());
    }
    if (std::string why = host_.unready(); !why.empty()) return why;
    for (group_id shard = 0; shard < map_.shards(); ++shard) {
      shard_replica const* const group = host_.replica(shard);
      if (group == nullptr || !seen_.is_available(shard)) continue;
      if (std::string const why = group->unready(now); !why.empty())
        return group_label(shard) + ": " + why;
    }
    for (group_id const group : network_.cut_off_groups(duration{3 * election_timeout.ns})) {
      if (group != metadata_group && seen_.is_available(group))
        return group_label(group) + ": this node's calls do not reach its leader";
    }
    return {};
  }

  /// Why growth is rejected. This node knows the quotas only of the shards that it holds.
  std::string shortage() const {
    limit_metrics const limits = host_.limits();
    return shortage_text(numbers_of(seen_.full), limits.is_over_quota, limits.is_log_full);
  }

  void add_metrics(detail::metrics_writer& out) const {
    write_nodes(out, map_.nodes.size(), numbers_of(seen_.down));
    out.add("shards_without_majority",
            "Shards of the whole service for which this node is not connected to a majority.",
            seen_.unavailable.size());
    out.add("moves", "Moves in progress.", map_.moves.size());
    auto const is_blocked = [this](auto const& each) {
      return !seen_.obstacle(each.first, each.second).empty();
    };
    out.add("moves_blocked", "Moves that wait for a majority, a node or disk space.",
            static_cast<std::uint64_t>(
                std::count_if(map_.moves.begin(), map_.moves.end(), is_blocked)));
  }
  void add_tables(detail::status_report& to) const {
    auto& nodes = to.table("Members", {"ID", "address", "zone", "state"}, map_.nodes.size());
    for (map_node const& each : map_.nodes) {
      if (seen_.is_down(each.id)) nodes.mark_next();
      nodes.add(each.id.value, each.address, each.zone,
                std::string{seen_.is_down(each.id) ? "down" : "up"} +
                    (each.is_draining ? ", draining" : ""));
    }
    std::vector<shard_condition> kinds;
    kinds.reserve(map_.shards());
    for (group_id shard = 0; shard < map_.shards(); ++shard) kinds.push_back(kind_of(shard));
    auto& shards = to.table("Shards", {"shard", "nodes", "state"}, map_.shards());
    for (auto const kind : {unavailable, short_of_replicas, moving, usual}) {  // not all may fit
      for (group_id shard = 0; shard < map_.shards() && !shards.is_full(); ++shard) {
        if (kinds[shard] != kind) continue;
        std::string replicas;
        for (node_id const each : map_.nodes_of(shard))
          replicas += (replicas.empty() ? "" : ", ") + std::to_string(each.value);
        if (kind < moving) shards.mark_next();
        shards.add(shard, replicas, state_of(shard, kind));
      }
    }
    auto const short_shards =
        std::count_if(kinds.begin(), kinds.end(), [](auto kind) { return kind < moving; });
    to.degraded =
        degradation_text(numbers_of(seen_.down), shortage(), static_cast<std::size_t>(short_shards),
                         seen_.unavailable.size());
  }

 private:
  enum shard_condition : std::uint8_t { unavailable, short_of_replicas, moving, usual };

  static std::vector<std::uint64_t> numbers_of(std::vector<node_id> const& nodes) {
    std::vector<std::uint64_t> numbers;
    numbers.reserve(nodes.size());
    for (node_id const each : nodes) numbers.push_back(each.value);
    return numbers;
  }
  std::size_t replicas_up(group_id shard) const {
    std::size_t up = 0;
    for (node_id const each : map_.row(shard)) up += seen_.is_down(node_of(each)) ? 0U : 1U;
    return up;
  }
  shard_condition kind_of(group_id shard) const {
    if (!seen_.is_available(shard)) return unavailable;
    if (replicas_up(shard) < map_.row(shard).size()) return short_of_replicas;
    return map_.move_of(shard) != nullptr ? moving : usual;
  }
  std::string state_of(group_id shard, shard_condition kind) const {
    if (kind == unavailable) return network_.recovery().is_lost(shard) ? "lost" : "no majority";
    if (kind == usual) return host_.leads(shard) ? "led by this node" : "available";
    std::string state;
    if (kind == short_of_replicas) {
      state = std::to_string(replicas_up(shard)) + " of " + std::to_string(map_.row(shard).size()) +
              " replicas up";
    }
    if (replica_move const* const move = map_.move_of(shard))
      add_cause(state, "moving to node " + std::to_string(node_of(move->to).value));
    return state;
  }

  node_network const& network_;
  shard_host const& host_;
  shard_map const& map_;
  cluster_health seen_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
