// SPDX-License-Identifier: BSL-1.0
// The `cluster_identity` of a sharded node, and its record of a restore.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/cluster_identity.hpp"
#include "synod/runtime/shard/network/node_identity.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// All zeros unless the service was restored.
inline restore_notice stored_restore(group_storage const& storage) {
  auto const stored = decode<restore_notice>(storage.record("restore"));
  return stored ? *stored : restore_notice{};
}
/// False unless it is news.
inline bool store_restore(group_storage& storage, restore_notice const& notice) {
  if (notice.era_floor <= stored_restore(storage).era_floor) return false;
  storage.put_record("restore", mesh_bytes(notice));
  return true;
}

/// It has no `id`, because nodes may settle on different ones if an initial node is removed early.
inline runtime::cluster_identity identity_of(node_identity const& node,
                                             restore_notice const& restore) {
  runtime::cluster_identity own{.restored = restore.era_floor,
                                .recovered = node.recovery().history().era_floor,
                                .ancestor = restore.ancestor};
  if (!node.may_serve()) return {};
  // A backup has one of the first two; see `node_view::best_id`.
  for (std::uint64_t const name : {node.cluster_id(), node.origin(), restore.ancestor}) {
    if (name != 0) own.names.push_back(name);
  }
  for (node_id const initial : node.ledger().initial_nodes) {
    auto const known = node.ledger().disks.find(initial);
    if (known != node.ledger().disks.end() && own.disks.size() < own.max_disks)
      own.disks.push_back({initial.value, known->second.disk});
  }
  return own;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
