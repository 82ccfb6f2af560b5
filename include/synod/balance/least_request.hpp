// SPDX-License-Identifier: BSL-1.0
// Fewest requests under way, with weights, by Envoy's formula.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstdint>

#include "synod/balance/detail/deadline_schedule.hpp"
#include "synod/balance/detail/two_choices.hpp"
#include "synod/balance/policy.hpp"
#include "synod/balance/slow_start.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/min_max.hpp"

namespace synod::inline SYNOD_ABI {

/// Envoy's least request. While all weights are equal and no backend is in its slow start, the less
/// busy of two at random, O(1). Otherwise earliest deadline first, by weights that sink with every
/// request under way: weight / (active + 1)^bias, O(log n).
///
/// A backend that fails at once is never busy and would get the more requests, if the load balancer
/// did not eject it.
class least_request : public plain_policy {
  auto weights(instant now) noexcept {
    return [this, now](backend_state const& one) {
      double const requests = one.active + 1.0;
      double const weight = slow_start_.weight_of(one, now);
      double const divisor = bias_ == 1.0 ? requests : SYNOD_STD(pow)(requests, bias_);
      if (divisor > detail::deadline_schedule::many) [[unlikely]] {
        had_burst_ = true;
      }
      return weight / divisor;
    };
  }

 public:
  struct options {
    /// 0: requests under way do not count; 1: as much as weights. At most 10.
    double bias = 1.0;
    synod::slow_start slow_start{};
    /// As for `earliest_deadline`.
    std::uint64_t start = 0;
  };

  explicit least_request(options const& given) noexcept
      : bias_(given.bias),
        slow_start_(given.slow_start),
        schedule_(given.start, given.slow_start.window) {}

  static constexpr error check(options const& given) noexcept {
    bool const is_bias = given.bias == 0 || (is_backend_weight(given.bias) && given.bias <= 10);
    if (!is_bias) return {errc::bad_option, "least request: the bias must be between 0 and 10", 0};
    return given.slow_start.check();
  }

  bool reserve(std::uint32_t backends) noexcept { return schedule_.reserve(backends); }

  void regroup(backend_group const& group, instant now) noexcept {
    double const first = group.backends[group.numbers[0]].weight;
    instant& equal_from = equal_from_[group.zone] = {};
    for (std::uint32_t i = 0; i < group.size; ++i) {
      backend_state const& one = group.backends[group.numbers[i]];
      if (one.weight != first) {
        equal_from = {UINT64_MAX};
      } else if (slow_start_.weight_of(one, now) != first) {
        equal_from = detail::max(equal_from, one.healthy_since + slow_start_.window);
      }
    }
    if (equal_from != instant{}) schedule_.regroup(group, now, weights(now));
  }

  std::uint32_t pick(backend_group const& group, instant now, splitmix64& random) noexcept {
    if (now.ns < equal_from_[group.zone].ns) return schedule_.pick(group, now, weights(now));
    return detail::better_of_two(
        group, random, [&](std::uint32_t number) { return group.backends[number].active; });
  }

  /// A deadline that was set during a burst must not outlast it.
  void finished(std::uint32_t number, backend_state const& backend, duration, call_outcome,
                instant now) noexcept {
    if (had_burst_) [[unlikely]] {
      check_deadline(number, backend, now);
    }
  }

 private:
  SYNOD_NOINLINE void check_deadline(std::uint32_t number, backend_state const& backend,
                                     instant now) noexcept {
    schedule_.weight_rose(number, backend.zone, weights(now)(backend));
  }

  double bias_;
  bool had_burst_ = false;  // a deadline was ever set many steps ahead
  synod::slow_start slow_start_;
  detail::deadline_schedule schedule_;
  std::array<instant, max_backend_zones> equal_from_{};  // when all weigh the same
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
