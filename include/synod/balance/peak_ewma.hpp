// SPDX-License-Identifier: BSL-1.0
// The faster of two, by an average of latencies that follows peaks at once (Finagle).
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <utility>

#include "synod/balance/detail/two_choices.hpp"
#include "synod/balance/policy.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/call_outcome.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI {

/// Two different backends are drawn, and the one with the smaller load gets the request: its cost
/// times the requests that it would have then. The cost is Finagle's peak EWMA: a latency above it
/// replaces it at once, others pull it down slowly, with what is left of the old one e^(-t / decay)
/// after a time t. So a slow backend is left alone at once and tried again little by little.
///
/// A backend of which nothing is known gets one request first, and no more until that is answered,
/// unless the others are in the same state. To fail fast is not to be fast: a failure counts as no
/// less than the last success made of the cost, and as a second at least where there was none. A
/// cancelled request can only raise the cost. (Finagle takes the latencies of both as they are.)
/// Weights do not count. While the clock stands, costs do not sink. O(1).
class peak_ewma : public plain_policy {
 public:
  struct options {
    /// After this time without news 37 % of the cost are left. Finagle has 10 seconds.
    any_duration decay = seconds(10);
  };

  explicit peak_ewma(options const& given) noexcept
      : per_ns_(1 / static_cast<double>(given.decay.ns)) {}

  static constexpr error check(options const& given) noexcept {
    if (given.decay.ns != 0) return {};
    return {errc::bad_option, "peak EWMA: the decay must be positive", 0};
  }

  bool reserve(std::uint32_t backends) noexcept {
    auto costs = detail::shared_array<cost>::allocate(backends);
    if (!costs) return false;
    for (std::uint32_t i = 0; i < backends; ++i) costs[i] = i < costs_.size() ? costs_[i] : cost{};
    costs_ = std::move(costs);
    return true;
  }

  void regroup(backend_group const& group, instant now) noexcept {
    for (std::uint32_t i = 0; i < group.size; ++i) {
      std::uint32_t const number = group.numbers[i];
      std::uint64_t const its_life = group.backends[number].life;
      if (costs_[number].life != its_life) costs_[number] = {its_life, 0, now, 0};
    }
  }

  std::uint32_t pick(backend_group const& group, instant now, splitmix64& random) noexcept {
    return detail::better_of_two(group, random, [&](std::uint32_t number) {
      constexpr double unknown = 0x1p300;  // more than any cost
      cost& one = costs_[number];
      one.at = detail::max(one.at, now);
      std::uint32_t const active = group.backends[number].active;
      return (one.scaled == 0 && active != 0 ? unknown : one.scaled) * (active + 1.0);
    });
  }

  void finished(std::uint32_t number, backend_state const&, duration latency, call_outcome how,
                instant now) noexcept {
    fade(now);
    cost& one = costs_[number];
    auto sample = static_cast<double>(latency.ns);
    if (how == call_outcome::failure) {
      sample = detail::max(sample, one.proven != 0 ? one.proven : 1e9);
    }
    double const faded = one.scaled * faded_;
    // A sample below the cost counts by the time since the backend was last drawn.
    double const part = how == call_outcome::cancelled ? 0 : 1 - decayed(now - one.at);
    double const next = detail::max(sample, faded + sample * part);
    one.scaled = next / faded_;
    one.at = detail::max(one.at, now);
    if (how == call_outcome::success) one.proven = next;
  }

 private:
  /// All costs sink alike, so that a pick can compare them without knowing by how much: they are
  /// kept as large as they would have been at one moment in the past.
  struct cost {
    std::uint64_t life = 0;
    double scaled = 0;  // times `faded_`: ns
    instant at;         // when it was last looked at
    double proven = 0;  // ns, after the last success
  };

  // e^(-span / decay). Up to 2^-10, which is the usual case, the series is exact to the last bit.
  double decayed(duration span) const noexcept {
    double const x = static_cast<double>(span.ns) * per_ns_;
    if (x > 0x1p-10) return SYNOD_STD(exp)(-x);
    return 1 - x * (1 - x * (1.0 / 2) * (1 - x * (1.0 / 3) * (1 - x * (1.0 / 4))));
  }

  void fade(instant now) noexcept {
    if (now <= now_) return;
    faded_ *= decayed(now - now_);
    now_ = now;
    if (faded_ > 0x1p-100) return;
    for (std::size_t i = 0; i < costs_.size(); ++i) costs_[i].scaled *= faded_;
    faded_ = 1;
  }

  instant now_;       // of the last request that ended
  double faded_ = 1;  // what is left by then of the costs as they are kept
  double per_ns_;
  detail::shared_array<cost> costs_;  // by the number of the backend
};

}  // namespace synod::inline SYNOD_ABI
