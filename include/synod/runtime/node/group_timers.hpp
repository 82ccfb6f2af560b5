// SPDX-License-Identifier: BSL-1.0
// The deadlines of all replicas of a node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/timer_queue.hpp"
#include "synod/runtime/node/group_table.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class group_timers {
 public:
  static constexpr instant never{UINT64_MAX};

  explicit group_timers(host_settings const& settings)
      : grain_{settings.heartbeat.ns / 10 + 1},
        longest_stall_(std::max(duration{settings.election_timeout.ns / 4}, milliseconds(50))) {}

  /// `current` is the group's timer, which only moves earlier. With `rounds`, distant deadlines are
  /// rounded up, so that the heartbeats of many groups share a batch.
  void set(group_id group, instant& current, instant due, instant now, bool rounds) {
    if (due >= current) return;
    due = std::max(now, due);
    if (rounds && (due - now).ns > 5 * grain_.ns)
      due = due + duration{grain_.ns - due.ns % grain_.ns};
    if (due >= current) return;
    current = due;
    queue_.add({due, group}, group);
  }
  /// For a group with a backlog. The one that has waited longest for the budget goes first.
  void set_overdue(group_id group, instant& current, instant served_at) {
    if (served_at >= current) return;
    current = served_at;
    queue_.add({served_at, group}, group);
  }
  /// In every turn. After a stall, the node reads what its peers have sent before it times them
  /// out.
  void observe(instant now) noexcept {
    if (now - std::exchange(last_turn_, now) > longest_stall_ && held_until_ == instant{} &&
        !queue_.empty() && *queue_.next_deadline() + grain_ < now)
      held_until_ = now + drain_time;
  }
  /// Observes a turn, and returns false during that reading.
  bool may_fire(instant now) noexcept {
    observe(now);
    if (now < held_until_) return false;
    held_until_ = {};
    return true;
  }
  /// Calls `on_due(group, due)`, also for timers that an earlier one has replaced.
  void fire(instant now, auto const& on_due) {
    while (queue_.has_due(now)) {
      instant const due = *queue_.next_deadline();
      on_due(queue_.pop(), due);
    }
  }
  instant next() const { return std::max(queue_.next_deadline().value_or(never), held_until_); }

 private:
  static constexpr duration drain_time = milliseconds(20);

  duration grain_;
  duration longest_stall_;
  synod::detail::timer_queue<group_id> queue_;
  instant last_turn_;
  instant held_until_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
