// SPDX-License-Identifier: BSL-1.0
// Brings the log of a shard to the version of the state machine that all nodes have.
#pragma once

#include <cstddef>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/runtime/shard/machine/group_machine.hpp"
#include "synod/runtime/shard/machine/shard_versions.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class version_proposer {
 public:
  /// Call it in each turn in which a data shard was used or `goal` has changed. Constant time in a
  /// service that was never upgraded; otherwise a leader compares the layouts of all calls.
  void advance(auto& group, version_goal const& goal, instant now) {
    if (!group.leads() || group.state().user() == nullptr) return;
    any_machine const& user = *group.state().user();
    group_sessions const& state = group.replica().machine();
    if (!is_due(user, goal) || !state.has_protocol() || group.replica().synod_lacks_date() ||
        group_sessions::history_access::awaits_initial_state(state) ||
        group.replica().applied() < group.raft_state().term_start ||
        (!group.has_applied_all() && now < repeat_at_))
      return;
    // This leader completes all further calls, or holds them; those must not wait for a
    // transaction in doubt.
    if (!replay::awaits_schema(user) && group.state().has_call_without_members_of(goal.required))
      return;
    repeat_at_ = now + seconds(1);
    byte_string entries = entry_for(goal.required, true);
    byte_string const retirements = entry_for(offered(user, goal), false);
    entries.insert(entries.end(), retirements.begin(), retirements.end());
    group.replica().propose({entries, 2}, now);
  }

 private:
  static bool is_due(any_machine const& user, version_goal const& goal) noexcept {
    if (!shard_versions::is_logged(user)) return !goal.is_original;
    bool differs = false;
    for (std::size_t n = 0; n < goal.required.size(); ++n) {
      agreed_version const& agreed = user.agreed(n);
      if (!goal.required[n].covers(agreed.in_force)) return false;  // this node has yet to learn it
      differs = differs || !agreed.in_force.records(goal.required[n]);
      for (std::size_t call = 0; call < goal.offered[n].calls.size(); ++call)
        differs = differs || agreed.is_retired(call) != retires(agreed, goal, n, call);
    }
    return differs;
  }
  /// A call returns only once it is known that no node has retired it.
  static bool retires(agreed_version const& agreed, version_goal const& goal, std::size_t list,
                      std::size_t call) noexcept {
    return goal.offered[list].calls[call].is_retired ||
           (!goal.has_met_all && agreed.is_retired(call));
  }
  static machine_versions offered(any_machine const& user, version_goal const& goal) {
    machine_versions all = goal.offered;
    for (std::size_t n = 0; n < all.size(); ++n) {
      for (std::size_t call = 0; call < all[n].calls.size(); ++call)
        all[n].calls[call].is_retired = retires(user.agreed(n), goal, n, call);
    }
    return all;
  }
  static byte_string entry_for(machine_versions const& versions, bool raises) {
    byte_string const bytes =
        shard_versions::announcement(shard_versions::all_nodes, versions, raises);
    return machine::framed_command(machine::session_direct{bytes});
  }

  instant repeat_at_;  // a proposal may be dropped
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
