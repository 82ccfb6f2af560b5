// SPDX-License-Identifier: BSL-1.0
// Checks the reports and plans that were read from files.
#pragma once

#include <algorithm>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/recovery/recovery_records.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

using runtime::from_recovery_file;
using runtime::to_recovery_file;

inline bool is_valid(recovery_plan const& plan) {
  auto const map = decode_map(plan.map);
  if (!map || plan.nodes.empty() || plan.term > max_ballot / 2) return false;
  return plan.repairs.contains(metadata_group) &&
         std::ranges::all_of(plan.repairs, [&](auto const& each) {
           return map->has_group(each.first) && map->row(each.first)[0] == each.second.keeper &&
                  plan.nodes.contains(node_of(each.second.keeper));
         });
}
inline bool is_valid(node_report const& report) {
  if (!report.identity.is_valid_for(report.node) || (report.pending && !is_valid(*report.pending)))
    return false;
  if (report.map.empty()) return true;
  auto const map = decode_map(report.map);
  return map && map->shards() == report.identity.settings.shards &&
         std::ranges::all_of(report.replicas, [&](auto const& each) {
           replica_report const& one = each.second;
           return map->has_group(each.first) && node_of(one.id) == report.node &&
                  one.term < max_ballot / 4 && one.roles.size() <= max_replicas + 1 &&
                  !one.roles.contains({});
         });
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
