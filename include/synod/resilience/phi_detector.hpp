// SPDX-License-Identifier: BSL-1.0
// The phi accrual failure detector: how unusual the silence of a peer is.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/detail/uint128.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

/// The defaults are those of Akka Cluster and Pekko Cluster.
struct phi_options {
  /// From which φ on a peer is suspected. φ = 1 is wrong once in 10 silences of that length, 2 once
  /// in 100, 8 once in 10^8: lower finds a crash sooner, and suspects wrongly more often.
  double threshold = 8;
  /// What heartbeats may be late by and nobody cares: pauses for garbage collection, short losses
  /// of the network. With zero each of them is a suspicion.
  any_duration pause = seconds(3);
  /// The least standard deviation that is reckoned with: very regular heartbeats would make φ jump
  /// at the smallest delay.
  any_duration min_deviation = milliseconds(100);
  /// What to expect before heartbeats have shown it.
  any_duration interval = seconds(1);

  friend constexpr bool operator==(phi_options const&, phi_options const&) = default;
};

/// φ = −log10(1 − F(silence)), F the normal distribution with the mean and the deviation of the
/// last intervals between heartbeats (Hayashibara et al., SRDS 2004), in the logistic approximation
/// of Akka and Pekko. A suspicion is a guess: it may steer requests, but nothing that must stay
/// correct may depend on it.
///
/// Knows the last `Samples` intervals, 8 bytes each. The first heartbeat stands for two intervals,
/// a quarter below and above the expected one. What ends a suspicion is no sample: one long silence
/// would spoil the mean. A peer that was never heard has φ = 0.
///
/// While the clock stands φ does not grow; after a step back the silence begins anew.
template <std::size_t Samples>
class basic_phi_detector {
 public:
  constexpr basic_phi_detector() noexcept = default;

  /// Refuses a threshold that is no number above 0 to a million, and an interval or a deviation of
  /// zero or of more than 13 days.
  static constexpr result<basic_phi_detector> make(phi_options const& options) {
    auto const is_time = [](duration span) { return span.ns > 0 && span.ns <= longest; };
    if (!(options.threshold > 0 && options.threshold <= 1e6)) {
      return error{errc::bad_option, "phi_detector: the threshold must be a positive number"};
    }
    if (!is_time(options.interval) || !is_time(options.min_deviation)) {
      return error{errc::bad_option, "phi_detector: an interval or deviation of 0 or over 13 days"};
    }
    basic_phi_detector made;
    made.options_ = options;
    return made;
  }

  void heartbeat(instant now) noexcept {
    if (now < last_) last_ = now;
    if (!heard_) {
      std::uint64_t const quarter = options_.interval.ns / 4;
      add(options_.interval.ns - quarter);
      add(options_.interval.ns + quarter);
    } else if (!suspects(now)) {
      add((now - last_).ns);
    }
    heard_ = true;
    last_ = now;
  }

  bool suspects(instant now) noexcept { return phi(now) >= options_.threshold; }

  /// How unusual the silence is: finite and never negative.
  double phi(instant now) noexcept {
    if (now < last_) last_ = now;
    if (!heard_) return 0;
    double const least = static_cast<double>(options_.min_deviation.ns);
    double const own = deviation();
    return phi_of(static_cast<double>((now - last_).ns),
                  mean() + static_cast<double>(options_.pause.ns), own > least ? own : least);
  }

  /// Of a silence where intervals have that mean and deviation, all in one unit; the deviation is
  /// above zero. With z = y (1.5976 + 0.070566 y²) and y = (silence − mean) / deviation it is
  /// log10(1 + e^z), which neither overflows nor loses digits.
  static double phi_of(double silence, double mean, double deviation) noexcept {
    constexpr double ln10 = 2.302585092994046;
    double const y = (silence - mean) / deviation;
    double const z = y * (1.5976 + 0.070566 * y * y);
    return ((z > 0 ? z : 0) + SYNOD_STD(log1p)(SYNOD_STD(exp)(z > 0 ? -z : z))) / ln10;
  }

  /// Of the intervals, in ns; zero before the first heartbeat.
  constexpr double mean() const noexcept {
    return count_ == 0 ? 0 : static_cast<double>(sum_) / static_cast<double>(count_);
  }
  double deviation() const noexcept {
    if (count_ == 0) return 0;
    // n Σx² − (Σx)² in whole numbers is never below zero, as a difference of averages can be.
    wide const spread = squares_ * count_ - static_cast<wide>(sum_) * sum_;
    double const n = static_cast<double>(count_);
    return SYNOD_STD(sqrt)(static_cast<double>(spread) / (n * n));
  }

  friend bool operator==(basic_phi_detector const&, basic_phi_detector const&) = default;

 private:
  static_assert(Samples >= 2 && Samples <= 8192, "phi_detector: 2 to 8192 samples");
  using wide = detail::uint128;
  static constexpr std::uint64_t longest = std::uint64_t{1} << 50;

  constexpr void add(std::uint64_t interval) noexcept {
    if (interval > longest) interval = longest;
    std::uint64_t& oldest = intervals_[next_];
    sum_ += interval - oldest;
    squares_ += static_cast<wide>(interval) * interval - static_cast<wide>(oldest) * oldest;
    oldest = interval;
    next_ = (next_ + 1) % Samples;
    if (count_ < Samples) ++count_;
  }

  phi_options options_;
  bool heard_ = false;
  instant last_{};
  std::array<std::uint64_t, Samples> intervals_{};  // zero where there is none yet
  std::size_t next_ = 0;
  std::uint64_t count_ = 0;
  std::uint64_t sum_ = 0;
  wide squares_ = 0;
};

/// Of the last 1000 intervals, as in Akka Cluster.
using phi_detector = basic_phi_detector<1000>;

}  // namespace synod::inline SYNOD_ABI
