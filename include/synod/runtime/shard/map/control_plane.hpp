// SPDX-License-Identifier: BSL-1.0
// The tasks that keep a node's replicas in line with the map.
#pragma once

#include <cstdint>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/map/id_claim.hpp"
#include "synod/runtime/shard/map/leader_balancer.hpp"
#include "synod/runtime/shard/map/map_follower.hpp"
#include "synod/runtime/shard/map/rebalancer.hpp"
#include "synod/runtime/shard/map/replica_mover.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The notifications only set timers, so they never change a group.
class control_plane final : public group_observer {
 public:
  control_plane(control_environment node, std::uint32_t max_moves)
      : node_(std::move(node)), rebalancer_(node_, max_moves) {
    on_map();
  }

  void on_map() {
    claim_.wake();
    follower_.on_map();
    mover_.on_map();
    leaders_.on_map();
    rebalancer_.wake();
  }
  void on_peer_up(node_id peer) {
    leaders_.on_peer_up(peer);
    rebalancer_.wake();
  }
  void on_reach() { leaders_.on_reach(); }
  void on_change(group_id group) override {
    shard_map const* const map = node_.map();
    if (map == nullptr) return;
    follower_.on_change(*map, group);
    mover_.on_change(*map, group);
    leaders_.on_change(*map, group);
    if (group == metadata_group) rebalancer_.wake();
  }

 private:
  control_environment node_;
  rebalancer rebalancer_;
  id_claim claim_{node_};
  map_follower follower_{node_};
  replica_mover mover_{node_};
  leader_balancer leaders_{node_};
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
