// SPDX-License-Identifier: BSL-1.0
// What a driver runs in the background for a sharded node.
#pragma once

#include <functional>
#include <memory>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"
#include "synod/runtime/node/state_hasher.hpp"
#include "synod/runtime/shard/base/frozen_states.hpp"
#include "synod/runtime/shard/machine/group_machine.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

inline bool is_cheap_to_copy(group_machine const& machine) noexcept {
  return machine.state().can_freeze();
}
inline bool is_cheap_to_copy(group_sessions const& machine) noexcept {
  return is_cheap_to_copy(machine.inner());
}

/// What is empty runs in the node's thread.
struct shard_workers {
  background_workers backups{};
  std::function<std::unique_ptr<runtime::state_hasher<group_machine>>()> hasher{};
  /// The second argument has the limits of the replica's machine.
  std::function<std::unique_ptr<runtime::snapshot_worker>(runtime::snapshot_target<group_sessions>&,
                                                          group_sessions)>
      snapshots{};
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
