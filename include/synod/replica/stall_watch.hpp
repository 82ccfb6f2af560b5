// SPDX-License-Identifier: BSL-1.0
// After a stall of its event loop, a host reads its sockets before it fires timers.
#pragma once

#include <optional>

#include "synod/base/abi.hpp"
#include "synod/base/time.hpp"

namespace synod::inline SYNOD_ABI {

/// A loop stalls when its process is stopped, its computer is paused, or a handler takes long.
/// Messages wait in its sockets meanwhile. If timers fire before these are read, the core takes its
/// peers for silent: a leader steps down, a follower campaigns against a live leader. So the host
/// marks each turn of its loop, and fires timers (`replica::poll`, or `timer_expired`) only if
/// `may_fire_timers`. Has no clock of its own.
class stall_watch {
 public:
  /// A gap of more than `longest` between two turns is a stall; timers are then held back for
  /// `drain_time`, in which the loop empties its sockets. A quarter of an election time-out suits
  /// `longest`: shorter stalls do no harm.
  constexpr stall_watch(instant now, duration longest, duration drain_time) noexcept
      : longest_(longest), drain_time_(drain_time), last_(now) {}

  /// A turn of the loop.
  constexpr void turn(instant now) noexcept {
    if (!until_ && now - last_ > longest_) until_ = now + drain_time_;
    last_ = now;
  }
  /// Whether the core may be told the time. After a stall it may at `timers_held_until`, however
  /// long the turns take: a loop that is always slow goes on.
  constexpr bool may_fire_timers(instant now) noexcept {
    turn(now);
    if (until_ && now < *until_) return false;
    until_.reset();
    return true;
  }
  /// While timers are held back: when to poll again.
  constexpr std::optional<instant> timers_held_until() const noexcept { return until_; }

 private:
  duration longest_;
  duration drain_time_;
  instant last_;
  std::optional<instant> until_;
};

}  // namespace synod::inline SYNOD_ABI
