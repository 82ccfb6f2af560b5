// SPDX-License-Identifier: BSL-1.0
// An adaptive concurrency limit: the gradient controller of Envoy.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <source_location>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/call_permit.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/resilience/detail/calls_under_way.hpp"
#include "synod/resilience/latency_histogram.hpp"

namespace synod::inline SYNOD_ABI {

/// The defaults are Envoy's; the two intervals, which it wants to be told, are those of its
/// example.
struct envoy_gradient_options {
  std::uint32_t min_limit = 3;  ///< also the limit while the ideal latency is measured
  std::uint32_t max_limit = 1000;
  any_duration update_interval = milliseconds(100);
  any_duration measure_interval =
      seconds(60);                   ///< from one measurement of the ideal latency to the next
  double measure_jitter = 0.15;      ///< and so much later at most, as a part of it, 0 to 1
  std::uint32_t measure_calls = 50;  ///< what a measurement takes
  double quantile = 0.5;             ///< which latency is taken
  double buffer = 0.25;              ///< how much above the ideal one is no load, 0 to 100
};

/// Measures the latency of the server when it has nearly nothing to do, by letting only `min_limit`
/// calls pass now and then; in between, the limit is that of the last interval × gradient + its
/// square root, where gradient = ideal latency × (1 + buffer) / latency, from 0.5 to 2 (Envoy,
/// adaptive concurrency filter). Begins with a measurement. After five updates at the least limit
/// it measures anew.
///
/// A failed call counts with the ideal latency at least. A clock that stands changes nothing; after
/// a step back intervals begin anew.
class envoy_gradient_limit {
 public:
  constexpr explicit envoy_gradient_limit(std::uint64_t seed) noexcept : random_(seed) {}

  /// The seed is for jitter: another one for each client, so that they do not all measure at once.
  /// Refuses limits that are not 1 ≤ min ≤ max, intervals or calls of zero, and parts that are no
  /// numbers in their range.
  static constexpr result<envoy_gradient_limit> make(envoy_gradient_options const& options,
                                                     std::uint64_t seed) {
    auto const is_part = [](double x, double most) { return x >= 0 && x <= most; };
    if (options.min_limit == 0 || options.max_limit < options.min_limit) {
      return error{errc::bad_option, "envoy_gradient_limit: limits must satisfy 1 <= min <= max"};
    }
    if (options.update_interval.ns == 0 || options.measure_interval.ns == 0 ||
        options.measure_calls == 0) {
      return error{errc::bad_option,
                   "envoy_gradient_limit: intervals and the call count must be positive"};
    }
    if (!is_part(options.measure_jitter, 1) || !is_part(options.quantile, 1) ||
        !is_part(options.buffer, 100)) {
      return error{errc::bad_option, "envoy_gradient_limit: a fraction is out of range"};
    }
    envoy_gradient_limit made{seed};
    made.options_ = options;
    made.limit_ = made.limit_after_ = options.min_limit;
    return made;
  }

  call_permit<envoy_gradient_limit> admit(
      instant now, std::source_location by = std::source_location::current()) & noexcept {
    pass_time(now);
    if (calls_ >= limit_) return {};
    calls_.add(by);
    return {*this, {now}};
  }
  call_permit<envoy_gradient_limit> admit(instant) && SYNOD_KEEP_POLICY;
  template <class Base>
  using as_temporary = detail::temporary_policy<Base>;

  constexpr std::uint32_t limit() const noexcept { return limit_; }
  /// How many are under way.
  constexpr std::uint32_t calls() const noexcept { return calls_; }
  /// Whether the ideal latency is being measured.
  constexpr bool measuring() const noexcept { return limit_after_ != 0; }
  constexpr duration ideal_latency() const noexcept { return ideal_; }

 private:
  friend call_permit<envoy_gradient_limit>;
  struct ticket {
    instant began{};
  };

  void finish(ticket const& call, call_outcome how, instant now) noexcept {
    calls_.remove();
    if (how == call_outcome::cancelled) return;
    pass_time(now);
    if (call.began < epoch_) return;  // it began under the limit before the measurement
    duration const latency = now - call.began;
    latencies_.record(how == call_outcome::failure && latency < ideal_ ? ideal_ : latency);
    if (!measuring() || latencies_.count() < options_.measure_calls) return;
    ideal_ = take_latency();
    set_limit(limit_after_);
    limit_after_ = 0;
    measured_at_ = updated_at_ = now;
    auto const most_jitter = static_cast<std::uint64_t>(
        static_cast<double>(options_.measure_interval.ns) * options_.measure_jitter);
    measure_after_ = {options_.measure_interval.ns + random_.below(most_jitter + 1)};
  }

  // What Envoy does by timers.
  void pass_time(instant now) noexcept {
    if (now < epoch_) epoch_ = now;
    if (now < measured_at_) measured_at_ = now;
    if (now < updated_at_) updated_at_ = now;
    if (measuring()) return;
    if (now - measured_at_ >= measure_after_) {
      limit_after_ = limit_;
      set_limit(options_.min_limit);
      latencies_.clear();
      epoch_ = now;
    } else if (now - updated_at_ >= options_.update_interval) {
      updated_at_ = now;
      if (latencies_.count() > 0) set_limit(next_limit(take_latency()));
    }
  }

  constexpr duration take_latency() noexcept {
    duration const taken = latencies_.quantile(options_.quantile);
    latencies_.clear();
    return {taken.ns > 0 ? taken.ns : 1};
  }

  std::uint32_t next_limit(duration latency) const noexcept {
    double const unloaded = static_cast<double>(ideal_.ns) * (1 + options_.buffer);
    double const ratio = unloaded / static_cast<double>(latency.ns);
    double const gradient = ratio < 0.5 ? 0.5 : ratio > 2 ? 2 : ratio;
    double const limit = limit_ * gradient;
    double const next = limit + SYNOD_STD(sqrt)(limit);  // room for bursts
    if (next >= options_.max_limit) return options_.max_limit;
    if (next <= options_.min_limit) return options_.min_limit;
    return static_cast<std::uint32_t>(next);
  }

  constexpr void set_limit(std::uint32_t next) noexcept {
    bool const stays_least =
        !measuring() && limit_ == options_.min_limit && next == options_.min_limit;
    limit_ = next;
    at_least_ = stays_least ? at_least_ + 1 : 0;
    if (at_least_ >= 5) measure_after_ = {};  // the ideal latency may be wrong
  }

  envoy_gradient_options options_;
  splitmix64 random_;
  std::uint32_t limit_ = options_.min_limit;
  std::uint32_t limit_after_ = options_.min_limit;  // the measurement; 0: there is none
  detail::calls_under_way calls_;
  std::uint32_t at_least_ = 0;  // updates in a row
  duration ideal_{};
  duration measure_after_{};
  instant epoch_{};        // the last measurement began
  instant measured_at_{};  // and ended
  instant updated_at_{};
  latency_histogram latencies_;
};

}  // namespace synod::inline SYNOD_ABI
