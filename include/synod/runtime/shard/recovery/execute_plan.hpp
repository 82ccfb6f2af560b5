// SPDX-License-Identifier: BSL-1.0
// Carries out one node's part of a plan that all survivors have stored.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/core.hpp"
#include "synod/runtime/shard/log/bootstrap_replicas.hpp"
#include "synod/runtime/shard/log/node_records.hpp"
#include "synod/runtime/shard/recovery/recovery_state.hpp"
#include "synod/service/detail/forced_entries.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The plan has taken into account what these disks have lost.
inline void forgive_suspects(recovery_plan const& plan, disk_ledger& ledger, node_id self) {
  for (auto const& [node, planned] : plan.nodes) {
    if (planned.trusted_as && node != self) ledger.disks[node] = *planned.trusted_as;
  }
}

/// The keeper and its copies append the same entries.
inline void repair_replica(group_storage& storage, recovery_plan const& plan, shard_map const& map,
                           group_id group, node_id self) {
  group_repair const& how = plan.repairs.at(group);
  group_log& log = storage.open(group, map.replica_on(group, self));
  auto const last = log.configuration_before({max_index});
  if (last && last->at.ballot.value == plan.term) return;
  membership who;
  who.add_voter(how.keeper);
  if (log.last() == log_index{} && !log.bootstrap(who)) return;
  for (node_id const each : map.row(group).subspan(1)) {
    if (plan.nodes.contains(node_of(each))) who.add_voter(each);
  }
  for (group_member& each : who.members) {
    each.incoming = each.node == how.keeper;
    each.learner = !each.incoming;
  }
  auto const held = log.recover();
  if (!held) return;  // the caller's sync reports it
  ballot const term{plan.term};
  detail::forced_entries entries{
      log, *held, {term, raft::term_and_vote{term, std::nullopt}.to_hard_state()}};
  for (entry_run const& run : held->runs) {
    if (run.first.ballot == term) entries.skip(run.last.value - run.first.index.value + 1);
  }
  if (how.kind != repair::reconfigured) entries.begin_era(plan.history.era_floor);
  entries.set_members(who);
}

/// No replica runs. The caller syncs. After a crash, it continues where it ended.
inline void execute_plan(group_storage& storage, recovery_state& state, stored_identity& identity,
                         node_id self) {
  recovery_plan const& plan = *state.plan();
  // First, so that a later plan judges these logs by this map.
  storage.put_record("map", plan.map);
  recovery_history history = plan.history;
  history.plans.push_back(state.pending_id());
  state.set_history(std::move(history));
  storage.put_record(lost_record,
                     to_bytes(std::vector(plan.history.lost.begin(), plan.history.lost.end())));
  record_era(storage, plan.history.era_floor);
  // Only a tombstone keeps a later start from creating an initial replica.
  if (auto const first = decode_map(storage.record("first-map")))
    (void)bootstrap_replicas(storage, *first, self);

  shard_map const map = decode_map(plan.map).value();
  std::vector<group_id> const stored = storage.groups();
  map.for_each_group([&](group_id group) {
    auto const how = plan.repairs.find(group);
    if (how != plan.repairs.end() && how->second.keeps(map.replica_on(group, self))) {
      repair_replica(storage, plan, map, group, self);
    } else if (std::ranges::binary_search(stored, group) &&
               storage.replica_of(group) != map.replica_on(group, self)) {
      storage.erase(group);
    } else if (how == plan.repairs.end()) {
      return;
    }
    if (!storage.record(divergence_record(group)).empty())
      storage.put_record(divergence_record(group), {});
  });
  identity.fence.clear();
  storage.put_record("identity", to_bytes(identity));
  state.set_pending({});
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
