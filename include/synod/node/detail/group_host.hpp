// SPDX-License-Identifier: BSL-1.0
// Runs the replicas of a node, one for a plain service and many for a sharded one: their timers,
// snapshots, disk space and state checks.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/node/detail/disk_watch.hpp"
#include "synod/node/detail/group_space.hpp"
#include "synod/node/detail/group_timers.hpp"
#include "synod/node/detail/state_check.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// `Group` is derived from `hosted_group`. The owner touches a group before it uses the replica,
/// and then runs a turn: `fire_timers` if they are due, `begin_turn`, its own work, and `end_turn`.
template <class Group>
class group_host {
 public:
  /// The references outlive the host.
  group_host(node_driver& driver, host_environment& environment, host_settings const& chosen)
      : settings(chosen),
        groups(environment),
        compactor(groups, settings.max_log_bytes),
        space(groups, environment, settings, compactor),
        check(groups, environment, settings, driver),
        timers_(settings) {}
  group_host(group_host const&) = delete;
  group_host& operator=(group_host const&) = delete;

  host_settings settings;
  group_table<Group> groups;
  group_compactor<Group> compactor;
  group_space<Group> space;
  state_check<Group> check;
  disk_watch disk;

  /// The replica has started.
  void add(Group& group) {
    groups.add(group);
    group.host = this;
    groups.touch(group);
  }
  /// The replica is about to be deleted.
  void remove(Group& group) {
    compactor.forget(group);
    space.forget(group);
    check.forget(group);
    groups.remove(group.id());
  }

  void fire_timers(instant now) {
    timers_.fire(now, [&](group_id id, instant due) {
      Group* const group = groups.find(id);
      if (group == nullptr || group->timer != due) return;
      group->timer = group_timers::never;
      groups.touch(*group).on_timer(now);
    });
  }
  void begin_turn(instant now) {
    timers_.observe(now);
    compactor.turn(now);
    check.turn(now);
  }
  /// Settles the touched groups. `inspect(group)` comes first, and returns false if the replica has
  /// stopped or was removed.
  void end_turn(instant now, auto const& inspect) {
    groups.take_touched([&](Group& group) {
      if (!inspect(group)) return;
      group.settle(now, space.slack());
      compactor.update(group);
      space.update(group, now);
      check.update(group, now);
      if (auto const due = group.next_deadline())
        timers_.set(group.id(), group.timer, *due, now, groups.size() > 1);
    });
    space.turn(now);
  }
  /// `group_timers::never` if nothing is due.
  instant next_turn(instant now) const {
    return std::min(
        {compactor.next_turn(now), space.next_turn(), check.next_turn(), timers_.next()});
  }

  /// The causes that concern the whole node; empty if there is none.
  std::string unready(instant now) const {
    std::string const why = check.unready();
    return why.empty() ? disk.unready(now) : why;
  }

 private:
  group_timers timers_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
