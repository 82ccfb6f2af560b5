// SPDX-License-Identifier: BSL-1.0
// Lets the embedding program read its sockets before firing timers after an event loop stall.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// An event loop stalls when its process is stopped, its computer is paused, or a handler is slow.
/// If timers then fire before the queued messages are read, the core considers its peers
/// unresponsive: a leader steps down, or a follower campaigns against a live leader. So the program
/// calls `turn` on each loop iteration, and fires timers (`replica::poll` or `timer_expired`) only
/// if `may_fire_timers` returns true. This class reads no clock itself.
class stall_watch {
 public:
  /// A gap of more than `longest` between two iterations is a stall. Timers are then deferred for
  /// `drain_time` while the loop drains its sockets. A quarter of the election time-out is a good
  /// value for `longest`: shorter stalls do no harm.
  constexpr stall_watch(instant now, duration longest, duration drain_time) noexcept
      : longest_(longest), drain_time_(drain_time), last_(now) {}

  /// Records one iteration of the event loop.
  constexpr void turn(instant now) noexcept {
    if (!until_ && now - last_ > longest_) until_ = now + drain_time_;
    last_ = now;
  }
  /// Whether timers may fire now. After a stall, returns true at `timers_held_until` even if the
  /// loop has stalled again, so that a persistently slow loop still makes progress.
  constexpr bool may_fire_timers(instant now) noexcept {
    turn(now);
    if (until_ && now < *until_) return false;
    until_.reset();
    return true;
  }
  /// Returns when to poll again, or nullopt if timers are not being deferred.
  constexpr std::optional<instant> timers_held_until() const noexcept { return until_; }

 private:
  duration longest_;
  duration drain_time_;
  instant last_;
  std::optional<instant> until_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
