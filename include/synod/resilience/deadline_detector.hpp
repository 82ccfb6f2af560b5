// SPDX-License-Identifier: BSL-1.0
// A failure detector by deadline: who has been silent too long is suspected.
// Its names are public; its path is not.
#pragma once

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// Suspects a peer of which nothing was heard for more than `interval` (of its heartbeats) and
/// `pause` (what a stall of it or of the network may take) together; one that was never heard it
/// does not suspect. A suspicion is a guess: it may steer requests, but nothing that must stay
/// correct may depend on it.
///
/// While the clock stands nobody is suspected; after a step back the silence begins anew.
class deadline_detector {
 public:
  constexpr deadline_detector(any_duration interval, any_duration pause) noexcept
      : interval_(interval), pause_(pause) {}

  constexpr void heartbeat(instant now) noexcept {
    heard_ = true;
    last_ = now;
  }

  constexpr bool suspects(instant now) noexcept {
    if (now < last_) last_ = now;
    instant const due = last_ + interval_ + pause_;
    return heard_ && now > due;
  }

  friend constexpr bool operator==(deadline_detector const&, deadline_detector const&) = default;

 private:
  duration interval_;
  duration pause_;
  instant last_{};
  bool heard_ = false;
};

}  // namespace synod::inline SYNOD_ABI
