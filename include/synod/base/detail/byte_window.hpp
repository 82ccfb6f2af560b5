// SPDX-License-Identifier: BSL-1.0
// How many bytes may be in flight without making the next one wait for long.
#pragma once

#include <algorithm>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Follows the measured rate, as a congestion window does. It never stays above eight times what
/// has recently been delivered in time, so a path that has become slow is not flooded.
class byte_window {
 public:
  /// `delay` is tolerated on a path without latency.
  byte_window(std::uint64_t floor, duration delay) noexcept
      : floor_(floor), delay_(delay), bytes_(floor) {}

  std::uint64_t floor() const noexcept { return floor_; }
  std::uint64_t bytes(instant now) const noexcept {
    return now - measured_at_ > max_age ? floor_ : bytes_;
  }

  /// A byte was acknowledged after `latency`. When it was sent, `in_flight` bytes were in flight,
  /// which had been sent over a period of `sending`. For `returning`, a part of the latency, the
  /// acknowledgment has waited in a queue that a smaller window would not shorten.
  void on_delivery(std::uint64_t in_flight, duration latency, instant now, duration sending = {},
                   duration returning = {}) noexcept {
    std::uint64_t const before = bytes(now);
    measured_at_ = now;
    std::uint64_t const own = latency.ns - returning.ns;
    // Only an almost empty path shows that its latency has risen. One outlier raises it little.
    base_ = std::min(own, in_flight <= floor_ + floor_ / 2 ? 2 * base_ + delay_.ns : base_);
    std::uint64_t const queuing =
        std::max(delay_.ns - std::min(delay_.ns, base_), std::min(2 * base_, max_queuing.ns));
    if (own > base_ + queuing) {
      bytes_ = floor_;
      return;
    }
    std::uint64_t const aim = base_ + queuing / 4 * 3 + returning.ns;
    // Acknowledgments that arrive together must not look like a faster path.
    std::uint64_t const interval = std::max(latency, sending).ns + 1;
    std::uint64_t const eighths = std::min<std::uint64_t>(64, 8 * aim / interval);
    bytes_ = std::max({floor_, before - before / 8, in_flight * eighths / 8});
  }

 private:
  static constexpr duration max_age = seconds(1);
  static constexpr duration max_queuing = milliseconds(300);

  std::uint64_t floor_;
  duration delay_;
  std::uint64_t bytes_;
  std::uint64_t base_ = 0;  // the latency without queuing, in nanoseconds
  instant measured_at_;
};

}  // namespace synod::inline SYNOD_ABI::detail
