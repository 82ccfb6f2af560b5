// SPDX-License-Identifier: BSL-1.0
// Latencies and their quantiles.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// Counts latencies in 16 steps for each doubling, from a microsecond to an hour: a quantile is at
/// most 1/16 too high, and never beyond the least and the greatest latency. 2 KiB; recording takes
/// constant time.
class latency_histogram {
 public:
  constexpr void record(duration latency) noexcept {
    std::uint32_t& count = counts_[step_of(latency.ns)];
    if (count == ~std::uint32_t{0}) halve();
    ++count;
    ++total_;
    if (total_ == 1 || latency < least_) least_ = latency;
    if (latency > greatest_) greatest_ = latency;
  }

  constexpr std::uint64_t count() const noexcept { return total_; }

  /// The least latency that a part q of all did not exceed; q beyond 0 to 1 (or NaN) is taken as
  /// the nearest (as 0). Zero where there is no latency.
  constexpr duration quantile(double q) const noexcept {
    if (total_ == 0) return {};
    double const wanted = q > 0 ? (q < 1 ? q : 1) * static_cast<double>(total_) : 0;
    std::uint64_t passed = 0;
    std::size_t step = 0;
    for (; step < steps - 1; ++step) {
      passed += counts_[step];
      if (passed > 0 && static_cast<double>(passed) >= wanted) break;
    }
    duration const upper{end_of(step)};
    if (upper < least_) return least_;
    return upper < greatest_ ? upper : greatest_;
  }

  /// Makes what was recorded count half: called now and then, quantiles follow the latencies.
  constexpr void halve() noexcept {
    total_ = 0;
    for (std::uint32_t& count : counts_) total_ += count /= 2;
    if (total_ == 0) clear();
  }
  constexpr void clear() noexcept { *this = {}; }

 private:
  static constexpr int least_bits = 10;  // 1024 ns
  static constexpr int most_bits = 42;   // 73 minutes
  static constexpr std::size_t steps = std::size_t{16} * (most_bits - least_bits);

  static constexpr std::size_t step_of(std::uint64_t ns) noexcept {
    if (ns >> least_bits == 0) return 0;
    if (ns >> most_bits != 0) return steps - 1;
    int const bits = 63 - SYNOD_COUNTL_ZERO64(ns);
    std::size_t const within = (ns >> (bits - 4)) & 15;
    return 16 * static_cast<std::size_t>(bits - least_bits) + within;
  }
  // The greatest of a step.
  static constexpr std::uint64_t end_of(std::size_t step) noexcept {
    int const bits = static_cast<int>(step / 16) + least_bits;
    return ((17 + std::uint64_t{step % 16}) << (bits - 4)) - 1;
  }

  std::array<std::uint32_t, steps> counts_{};
  std::uint64_t total_ = 0;
  duration least_{};
  duration greatest_{};
};

}  // namespace synod::inline SYNOD_ABI
