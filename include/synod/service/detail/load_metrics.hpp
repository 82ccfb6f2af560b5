// SPDX-License-Identifier: BSL-1.0
// How busy a node is (docs/capacity.md).
// Its names are public; its path is not.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// Counts durations in buckets whose bounds double, from 10 us to 10.5 s.
struct duration_histogram {
  static constexpr std::size_t bounds = 21;

  std::array<std::uint64_t, bounds + 1> counts{};  ///< not cumulative; the last has no bound
  duration sum;

  /// The longest duration in this bucket.
  static constexpr duration bound(std::size_t bucket) noexcept {
    return microseconds(std::uint64_t{10} << bucket);
  }
  constexpr void add(duration value, std::uint64_t times = 1) noexcept {
    auto const bucket =
        static_cast<std::size_t>(value.ns == 0 ? 0 : std::bit_width((value.ns - 1) / bound(0).ns));
    counts[bucket < bounds ? bucket : bounds] += times;
    sum.ns += value.ns * times;
  }
  constexpr void add(duration_histogram const& other) noexcept {
    for (std::size_t i = 0; i < counts.size(); ++i) counts[i] += other.counts[i];
    sum.ns += other.sum.ns;
  }
};

/// Since the node started.
struct load_metrics {
  duration_histogram call_latency;  ///< from a call's arrival at this node to its response
  duration_histogram queue_wait;    ///< of a command for the log, or a deferred query for its turn
  duration_histogram apply_time;    ///< of one entry
  duration_histogram sync_time;     ///< of one write to the log
  duration longest_turn;            ///< the longest time for which the event loop was busy
  std::uint64_t returned_requests = 0;    ///< that waited too long, and went back to their senders
  std::uint64_t overload_rejections = 0;  ///< calls of this process that ended as `overloaded`
};

}  // namespace synod::inline SYNOD_ABI
