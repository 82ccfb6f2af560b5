// SPDX-License-Identifier: BSL-1.0
// Deletes the replicas that have left their groups.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/map/control_task.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A map lists a replica from the start of its move until its group has committed its removal. So
/// any map that is at least as new as a replica, and lacks it, proves that it is out for good.
class map_follower final : public control_task {
 public:
  using control_task::control_task;

  void on_map() { run_within(soon); }
  /// A delayed message can create a replica that the map has already dropped.
  void on_change(shard_map const& map, group_id group) {
    if (has_left(map, group)) run_within(soon);
  }

 private:
  bool has_left(shard_map const& map, group_id group) const {
    node_id const replica = node_.groups.replica_of(group);
    return replica != node_id{} && map.replica_on(group, node_.self) != replica &&
           generation_of(replica) <= map.generation;
  }

  void run(shard_map const& map) override {
    for (group_id const group : node_.groups.groups()) {
      if (has_left(map, group)) node_.groups.remove(group);
    }
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
