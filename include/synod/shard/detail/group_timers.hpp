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
#include "synod/base/time.hpp"
#include "synod/shard/detail/ids.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

class group_timers {
 public:
  static constexpr instant never{UINT64_MAX};

  explicit group_timers(duration heartbeat) : heartbeat_(heartbeat) {}

  /// `current` is the group's timer, which only moves earlier. Distant deadlines are rounded up, so
  /// that the heartbeats of many groups share a batch.
  void set(group_id group, instant& current, instant due, instant now) {
    due = std::max(now, due);
    std::uint64_t const grain = heartbeat_.ns / 10 + 1;
    if ((due - now).ns > 5 * grain) due = due + duration{grain - due.ns % grain};
    if (due >= current) return;
    current = due;
    queue_.emplace(due, group);
  }

  /// Calls `on_due(group, due)`, also for timers that an earlier one has replaced.
  void fire(instant now, auto const& on_due) {
    if (queue_.empty() || now < held_until_) return;
    // After a stall, read what the peers have sent before timing them out.
    bool const was_held = std::exchange(held_until_, {}) != instant{};
    if (!was_held && (now - queue_.top().first).ns > 3 * heartbeat_.ns) {
      held_until_ = now + duration{heartbeat_.ns / 4};
      return;
    }
    for (; !queue_.empty() && queue_.top().first <= now; queue_.pop())
      on_due(queue_.top().second, queue_.top().first);
  }

  instant next() const {
    return queue_.empty() ? never : std::max(queue_.top().first, held_until_);
  }

 private:
  using timer = std::pair<instant, group_id>;

  duration heartbeat_;
  std::priority_queue<timer, std::vector<timer>, std::greater<>> queue_;
  instant held_until_;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
