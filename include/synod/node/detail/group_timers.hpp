// SPDX-License-Identifier: BSL-1.0
// The deadlines of all replicas of a node.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <queue>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/node/detail/group_table.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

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
    queue_.emplace(due, group);
  }
  /// For a group with a backlog. The one that has waited longest for the budget goes first.
  void set_overdue(group_id group, instant& current, instant served_at) {
    if (served_at >= current) return;
    current = served_at;
    queue_.emplace(served_at, group);
  }
  /// In every turn. After a stall, the node reads what its peers have sent before it times them
  /// out.
  void observe(instant now) noexcept {
    if (now - std::exchange(last_turn_, now) > longest_stall_ && held_until_ == instant{} &&
        !queue_.empty() && queue_.top().first + grain_ < now)
      held_until_ = now + drain_time;
  }
  /// Calls `on_due(group, due)`, also for timers that an earlier one has replaced.
  void fire(instant now, auto const& on_due) {
    observe(now);
    if (now < held_until_) return;
    held_until_ = {};
    while (!queue_.empty() && queue_.top().first <= now) {
      auto const [due, group] = queue_.top();
      queue_.pop();
      on_due(group, due);
    }
  }
  instant next() const {
    return queue_.empty() ? never : std::max(queue_.top().first, held_until_);
  }

 private:
  using timer = std::pair<instant, group_id>;
  static constexpr duration drain_time = milliseconds(20);

  duration grain_;
  duration longest_stall_;
  std::priority_queue<timer, std::vector<timer>, std::greater<>> queue_;
  instant last_turn_;
  instant held_until_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
