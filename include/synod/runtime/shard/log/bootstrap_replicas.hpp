// SPDX-License-Identifier: BSL-1.0
// The first replicas of a new cluster.
#pragma once

#include <algorithm>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/log/group_log.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Creates the initial replicas of `self`. It runs on every start, before any replica does, so a
/// crash in the middle leaves nothing half done. A deleted replica is not created again.
inline error bootstrap_replicas(group_storage& storage, shard_map const& first, node_id self) {
  std::vector<group_id> stored = storage.groups();
  std::sort(stored.begin(), stored.end());
  for (group_id const group : first.groups_on(self)) {
    node_id const last = storage.replica_of(group);
    bool const is_stored = last == self && std::binary_search(stored.begin(), stored.end(), group);
    if (last != node_id{} && !is_stored) continue;
    group_log& log = storage.open(group, self);
    if (log.last() != log_index{}) continue;
    auto const voters = membership::make(first.replicas_of(group));
    if (!voters) return voters.error();
    if (auto const done = log.bootstrap(*voters); !done) return done.error();
  }
  return {};
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
