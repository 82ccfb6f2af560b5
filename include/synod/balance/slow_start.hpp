// SPDX-License-Identifier: BSL-1.0
// Slow start: a backend that has just come gets its full weight little by little (Envoy).
// Its names are public; its path is not.
#pragma once

#include "synod/balance/backend.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// For `window` after it came, a backend of that age has the part max(min_weight, T^(1/aggression))
/// of its weight, T = max(age, step) / window. Off while the window is 0.
///
/// It starts anew when a backend turns healthy again. It does nothing where all backends are new,
/// and little where there are few requests.
struct slow_start {
  any_duration window{};
  /// 1: linear; more: faster at first.
  double aggression = 1.0;
  /// From 0.01 to 1.
  double min_weight = 0.1;
  /// A second by Envoy's documentation; a millisecond in its code.
  any_duration step = seconds(1);

  constexpr bool on() const noexcept { return window.ns != 0; }

  /// Errors: `bad_option`.
  constexpr error check() const noexcept {
    if (!is_backend_weight(aggression)) {
      return {errc::bad_option, "slow start: the aggression must be between 1e-9 and 1e9", 0};
    }
    if (!is_backend_weight(min_weight) || min_weight < 0.01 || min_weight > 1.0) {
      return {errc::bad_option, "slow start: the minimum weight must be between 0.01 and 1", 0};
    }
    return {};
  }

  /// The part of its weight that a backend of that age has.
  double part(duration age) const noexcept {
    if (age >= window) return 1.0;
    double part =
        static_cast<double>(detail::max<duration>(age, step).ns) / static_cast<double>(window.ns);
    if (part >= 1.0) return 1.0;
    if (aggression != 1.0) part = SYNOD_STD(pow)(part, 1.0 / aggression);
    return detail::max(part, min_weight);
  }

  /// The weight that a backend has now.
  double weight_of(backend_state const& backend, instant now) const noexcept {
    if (!on() || backend.healthy_since == instant{}) return backend.weight;
    return backend.weight * part(now - backend.healthy_since);
  }
};

}  // namespace synod::inline SYNOD_ABI
