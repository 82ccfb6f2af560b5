// SPDX-License-Identifier: BSL-1.0
// Prepares a forced recovery on copies of the survivors' disks, so that a rejected one has no
// effect. It pairs a recovery with all other faults; recovery_run.hpp has the harder recoveries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "synod/runtime/shard/recovery/begin_recovery.hpp"
#include "synod/sim/detail/shard_hosts.hpp"

namespace synod::test::shard_sim {

using namespace synod::runtime::sharding;

struct prepared_recovery {
  std::uint64_t era_floor = 0;
  std::vector<node_id> lost{};
  std::set<group_id> forced{};
  std::map<std::size_t, std::unique_ptr<memory_storage>> disks{};  ///< of the survivors
};

/// Gives up random nodes. Empty unless that forces a group, and leaves each group a replica.
inline std::optional<prepared_recovery> prepare_recovery(blocking_world& in, shard_hosts& hosts,
                                                         shard_map const& map) {
  constexpr std::uint64_t year_2026 = 1'767'225'600'000'000;
  prepared_recovery plan{year_2026 + in.now().ns / 1000};
  std::vector<map_node> survivors;
  for (map_node const& each : map.nodes)
    in.one_in(2) ? survivors.push_back(each) : plan.lost.push_back(each.id);
  if (plan.lost.empty()) return std::nullopt;
  std::vector<node_report> reports;
  for (map_node const& each : survivors) {
    auto const id = static_cast<std::size_t>(each.id.value);
    memory_storage& disk = *(plan.disks[id] = hosts.at(id).disk->copy());
    auto report = collect_report(disk, {}, each.id);
    if (!report || report->map != encode_map(map)) return std::nullopt;
    reports.push_back(*std::move(report));
  }
  recovery_plan agreed;
  if (plan_recovery(reports, {{plan.lost.begin(), plan.lost.end()}, plan.era_floor}, agreed) ||
      !agreed.history.emptied.empty() || !agreed.given_up.empty())
    return std::nullopt;
  agreed.history.held.clear();  // they abort: this operator resolves no transaction
  for (auto const& [group, how] : agreed.repairs) {
    if (how.kind == repair::forced) plan.forced.insert(group);
  }
  for (auto const& [id, disk] : plan.disks) {
    if (auto const wrong = recovery_directory{*disk, {}, {id}}.apply(agreed))
      in.fail(wrong->what());
    disk->crash(0);
  }
  return plan.forced.empty() ? std::nullopt : std::optional{std::move(plan)};
}

}  // namespace synod::test::shard_sim
