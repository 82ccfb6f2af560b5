// SPDX-License-Identifier: BSL-1.0
// Runs the replicas of a node, one for a plain service and many for a sharded one: their timers,
// snapshots, disk space and state checks.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/call_name.hpp"
#include "synod/runtime/node/disk_watch.hpp"
#include "synod/runtime/node/group_space.hpp"
#include "synod/runtime/node/group_timers.hpp"
#include "synod/runtime/node/node_budget.hpp"
#include "synod/runtime/node/rejection_tally.hpp"
#include "synod/runtime/node/state_check.hpp"

namespace synod::inline SYNOD_ABI::runtime {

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
        space(groups, environment, settings, compactor, driver),
        check(groups, environment, settings, driver),
        budget(driver),
        environment_(environment),
        timers_(settings) {}
  group_host(group_host const&) = delete;
  group_host& operator=(group_host const&) = delete;

  host_settings settings;
  group_table<Group> groups;
  group_compactor<Group> compactor;
  group_space<Group> space;
  state_check<Group> check;
  node_budget budget;
  disk_watch disk;

  /// The replica has started.
  void add(Group& group) {
    groups.add(group);
    group.host = this;
    group.has_alarm = check.has_alarm(group.id());
    groups.touch(group);
  }
  /// The replica is about to be deleted.
  void remove(Group& group) {
    compactor.forget(group);
    space.forget(group);
    check.forget(group);
    set_busy(group, false);
    groups.remove(group.id());
  }

  /// Also renews the budget, so call it only from the node's alarm. `has_output`: this turn has
  /// something to write or send, which should not wait for another round of commands.
  void fire_timers(instant now, bool has_output = false) {
    if (has_output && budget.is_spent() && !budget.is_starved() && ++postponed_ <= max_postponed)
      return;
    postponed_ = 0;
    budget.begin_turn(now - std::exchange(next_timer_, group_timers::never));
    if (!timers_.may_fire(now)) return;
    budget.catch_up({settings.election_timeout.ns / 16});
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
      if (needs_review(group, now)) review(group, now);
      if (groups.size() > 1 || group.is_busy)
        set_busy(group, group.log().run_at(next(group.replica().applied())).has_value());
      if (group.replica().has_backlog()) {
        if (group.replica().applied() < group.replica().core().commit())
          budget.on_lag(group.replica().has_urgent_backlog());
        timers_.set_overdue(group.id(), group.timer, rank_of(group));
      } else if (auto const due = group.next_deadline()) {
        timers_.set(group.id(), group.timer, *due, now, groups.size() > 1);
      }
    });
    next_timer_ = std::min(next_timer_, std::max(now, timers_.next()));
    space.turn(now);
  }
  /// `group_timers::never` if nothing is due.
  instant next_turn(instant now) const {
    return std::min(
        {compactor.next_turn(now), space.next_turn(), check.next_turn(), timers_.next()});
  }

  /// A message about the state check, or about a command that is to be rejected.
  void receive(Group& group, node_id from, std::span<std::byte const> bytes, instant now) {
    if (auto const report = decode_report(bytes))
      return group.rejections.receive(group, from, *report, now);
    check.receive(group, from, bytes, now);
  }
  void report(group_id group, report_level level, std::string const& line) {
    environment_.report(level, environment_.prefix_of(group) + line);
  }

  /// Whether it has entries to apply.
  void set_busy(Group& group, bool is_busy) noexcept {
    if (std::exchange(group.is_busy, is_busy) == is_busy) return;
    budget.set_busy_replicas(is_busy ? ++busy_groups_ : --busy_groups_);
  }
  /// The budget has measured the entry.
  void on_applied(group_id group, log_index index, duration in_database) {
    duration const took = budget.last_step();
    budget.metrics.apply_time.add(duration{took.ns + in_database.ns});
    auto const name_of_call = std::exchange(synod::detail::current_call_name, nullptr);
    if (took <= settings.election_timeout) return;
    std::string line = environment_.prefix_of(group);
    line.append("applying ").append(name_of_call != nullptr ? name_of_call() : "the entry");
    line.append(" at index ").append(std::to_string(index.value)).append(" took ");
    line.append(std::to_string(took.ns / milliseconds(1).ns));
    environment_.report(report_level::warning,
                        line + " ms, longer than election_timeout; split the command");
  }
  load_metrics load() const noexcept {
    load_metrics all = budget.metrics;
    all.sync_time = disk.sync_time;
    return all;
  }

  /// The causes that concern the whole node; empty if there is none.
  std::string unready(instant now) const {
    std::string why = check.unready();
    groups.for_each([&](Group const& group) {
      if (why.empty()) why = group.rejections.unready();
    });
    return why.empty() ? disk.unready(now) : why;
  }

 private:
  static constexpr int max_postponed = 2;
  static constexpr duration review_interval = milliseconds(10);
  static constexpr std::uint64_t max_unreviewed_bytes = 16 << 10;

  /// With many groups a round has few entries, so a busy one is reviewed only every few rounds. Its
  /// timer brings the review that this skips.
  static bool needs_review(Group const& group, instant now) noexcept {
    return now >= group.review_at || group.unreviewed_bytes >= max_unreviewed_bytes ||
           group.timer == group_timers::never;
  }
  /// Updates the accounts of its log, its space and its state check.
  void review(Group& group, instant now) {
    compactor.update(group);
    space.update(group, now);
    check.update(group, now);
    group.unreviewed_bytes = 0;
    bool const may_wait = groups.size() > 1 && !group.is_touched && !space.is_tight(group) &&
                          !space.holds_proposals(group);
    group.review_at = may_wait ? now + review_interval : instant{};
  }

  /// A group whose backlog holds up a renewal goes first, unless another one is starving.
  static instant rank_of(Group& group) noexcept {
    bool const is_urgent = group.replica().has_urgent_backlog();
    return {group.served_at.ns - (is_urgent ? std::min(group.served_at.ns, seconds(2).ns) : 0)};
  }

  host_environment& environment_;
  int postponed_ = 0;
  std::uint64_t busy_groups_ = 0;
  group_timers timers_;
  instant next_timer_ = group_timers::never;
};

}  // namespace synod::inline SYNOD_ABI::runtime
