// SPDX-License-Identifier: BSL-1.0
// An adaptive concurrency limit: Gradient2 of Netflix.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <source_location>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/call_permit.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/resilience/detail/calls_under_way.hpp"

namespace synod::inline SYNOD_ABI {

/// The defaults are Netflix's.
struct gradient2_options {
  std::uint32_t initial_limit = 20;
  std::uint32_t min_limit = 20;
  std::uint32_t max_limit = 200;
  std::uint32_t queue_size = 4;     ///< how many calls may queue: by so much the limit grows
  double smoothing = 0.2;           ///< how much of a new limit is taken over, above 0 to 1
  double tolerance = 1.5;           ///< latency may rise by this factor before the limit falls
  std::uint32_t long_window = 600;  ///< samples of the long-term average
  any_duration sample_time = seconds(1);  ///< how long calls are averaged for one sample
  std::uint32_t sample_calls = 10;        ///< and how many at least
};

/// Lets so many calls pass at a time as the server answers without queueing, judged by latencies
/// alone: when they rise above their long-term average, the limit falls, down to half at once;
/// while they do not, it grows (Gradient2Limit of Netflix's concurrency-limits).
///
/// A failed call counts with the average latency at least, so that a server that fails fast does
/// not look like a fast one. Latencies of zero, as clocks that stand or step back give them, are
/// ignored.
class gradient2_limit {
 public:
  constexpr gradient2_limit() noexcept = default;

  /// Refuses limits that are not 1 ≤ min ≤ initial ≤ max, a smoothing that is no number above 0 to
  /// 1, a tolerance that is no number from 1 to a million, and a long window of zero.
  static constexpr result<gradient2_limit> make(gradient2_options const& options) {
    if (options.min_limit == 0 || options.initial_limit < options.min_limit ||
        options.max_limit < options.initial_limit) {
      return error{errc::bad_option,
                   "gradient2_limit: limits must satisfy 1 <= min <= initial <= max"};
    }
    if (!(options.smoothing > 0 && options.smoothing <= 1)) {
      return error{errc::bad_option, "gradient2_limit: smoothing must be above 0 and at most 1"};
    }
    if (!(options.tolerance >= 1 && options.tolerance <= 1e6) || options.long_window == 0) {
      return error{errc::bad_option,
                   "gradient2_limit: the tolerance and the averaging window must be at least 1"};
    }
    gradient2_limit made;
    made.options_ = options;
    made.limit_ = options.initial_limit;
    return made;
  }

  constexpr call_permit<gradient2_limit> admit(
      instant now, std::source_location by = std::source_location::current()) & noexcept {
    if (calls_ >= limit()) return {};
    calls_.add(by);
    return {*this, {now, calls_}};
  }
  call_permit<gradient2_limit> admit(instant) && SYNOD_KEEP_POLICY;
  template <class Base>
  using as_temporary = detail::temporary_policy<Base>;

  constexpr std::uint32_t limit() const noexcept { return static_cast<std::uint32_t>(limit_); }
  /// How many are under way.
  constexpr std::uint32_t calls() const noexcept { return calls_; }
  /// The long-term average.
  constexpr duration usual_latency() const noexcept {
    return {static_cast<std::uint64_t>(long_latency_)};
  }

  /// The rule itself, for those who measure otherwise: a new sample, and how many calls were under
  /// way. (Permits do this by themselves.)
  constexpr void on_sample(duration latency, std::uint32_t calls) noexcept {
    if (latency.ns == 0) return;
    auto const now = static_cast<double>(latency.ns);
    double const usual = average(now);
    // After a long time of load: back to normal sooner than the average would be.
    if (usual / now > 2) {
      long_latency_ *= 0.95;
      samples_ = warm_up;
    }
    if (calls < limit_ / 2) return;
    double const gradient = between(0.5, options_.tolerance * usual / now, 1.0);
    double const next = limit_ * gradient + options_.queue_size;
    double const smoothed = limit_ * (1 - options_.smoothing) + next * options_.smoothing;
    limit_ = between(options_.min_limit, smoothed, options_.max_limit);
  }

 private:
  friend call_permit<gradient2_limit>;
  struct ticket {
    instant began{};
    std::uint32_t calls = 0;  // with this one
  };
  static constexpr std::uint32_t warm_up = 10;  // samples that count alike in the average

  static constexpr double between(double least, double x, double most) noexcept {
    return x < least ? least : x > most ? most : x;
  }

  constexpr double average(double latency) noexcept {
    if (samples_ < warm_up) {
      ++samples_;
      sum_ += latency;
      long_latency_ = sum_ / samples_;
    } else {
      double const part = 2.0 / (options_.long_window + 1.0);
      long_latency_ = long_latency_ * (1 - part) + latency * part;
    }
    return long_latency_;
  }

  constexpr void finish(ticket const& call, call_outcome how, instant now) noexcept {
    calls_.remove();
    duration latency = now - call.began;
    if (how == call_outcome::cancelled || latency.ns == 0) return;
    if (how == call_outcome::failure && latency < usual_latency()) {
      latency = usual_latency();
    }
    if (now < sampled_at_) sampled_at_ = now;
    if (gathered_ == 0 && sampled_at_ == instant{}) sampled_at_ = now;
    ++gathered_;
    gathered_latency_ += static_cast<double>(latency.ns);
    if (call.calls > most_calls_) most_calls_ = call.calls;
    if (gathered_ < options_.sample_calls || now - sampled_at_ < options_.sample_time) return;
    on_sample({static_cast<std::uint64_t>(gathered_latency_ / gathered_)}, most_calls_);
    sampled_at_ = now;
    gathered_ = 0;
    gathered_latency_ = 0;
    most_calls_ = 0;
  }

  gradient2_options options_;
  double limit_ = options_.initial_limit;
  detail::calls_under_way calls_;
  // The long-term average, in ns.
  double long_latency_ = 0;
  double sum_ = 0;
  std::uint32_t samples_ = 0;
  // The calls of the next sample.
  std::uint32_t gathered_ = 0;
  double gathered_latency_ = 0;
  std::uint32_t most_calls_ = 0;
  instant sampled_at_{};
};

}  // namespace synod::inline SYNOD_ABI
