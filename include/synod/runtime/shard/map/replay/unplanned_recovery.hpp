// SPDX-License-Identifier: BSL-1.0
// A forced recovery under protocol 9 stored the lost nodes, but neither a plan nor a map.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/map/control_task.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding::replay {

inline bool has_unplanned_recovery(control_environment const& node, shard_map const& known) {
  return node.recovered_version() == 0 &&
         std::ranges::any_of(known.nodes,
                             [&](map_node const& each) { return node.is_lost(each.id); });
}

/// The metadata group continues from the newest map of all survivors; empty until they are
/// connected. Clients may hold later versions, from the lost nodes.
inline std::optional<shard_map> recovered_map(control_environment const& node, shard_map known) {
  constexpr std::uint64_t skipped_versions = 1'000'000;
  for (map_node const& each : known.nodes) {
    if (!node.is_lost(each.id) && !node.reaches(each.id)) return std::nullopt;
  }
  known.version += skipped_versions;
  return known;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding::replay
