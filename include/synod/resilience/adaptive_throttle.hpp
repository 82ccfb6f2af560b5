// SPDX-License-Identifier: BSL-1.0
// Client-side throttling: who is refused by the server soon refuses by himself.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <source_location>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/call_permit.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/resilience/detail/calls_under_way.hpp"
#include "synod/resilience/detail/windowed_sum.hpp"

namespace synod::inline SYNOD_ABI {

struct adaptive_throttle_options {
  /// K: how many requests there may be for each that the server accepts. More: it is troubled more,
  /// and its recovery is seen sooner.
  double multiplier = 2;
  any_duration window = minutes(2);  ///< how long requests count
};

/// Adaptive throttling of Google ("Site Reliability Engineering", chapter "Handling Overload"): a
/// request is refused here, at no cost to the server, with the probability
/// max(0, (requests − K × accepts) / (requests + 1)). Refused ones are requests too. A permit that
/// ends in success counts as accepted: report as failure what the server refused for its load (or
/// did not answer), not every error.
class adaptive_throttle {
 public:
  constexpr adaptive_throttle() noexcept : adaptive_throttle(adaptive_throttle_options{}) {}

  /// Refuses a multiplier that is no number from 1 to a million, and a window below 1 ms.
  static constexpr result<adaptive_throttle> make(adaptive_throttle_options const& options) {
    if (!(options.multiplier >= 1 && options.multiplier <= 1e6)) {
      return error{errc::bad_option,
                   "adaptive_throttle: the multiplier must be a number of at least 1"};
    }
    if (options.window < milliseconds(1)) {
      return error{errc::bad_option, "adaptive_throttle: the window must be at least 1 ms"};
    }
    return adaptive_throttle{options};
  }

  /// Whether to send a request now: then a permit for it.
  constexpr call_permit<adaptive_throttle> admit(
      instant now, splitmix64& random,
      std::source_location by = std::source_location::current()) & noexcept {
    double const p = rejection_probability(now);
    bool const refused = p > 0 && random.fraction() < p;
    requests_.add(1, now);
    if (refused) return {};
    calls_.add(by);
    return {*this, {}};
  }
  call_permit<adaptive_throttle> admit(instant, splitmix64&) && SYNOD_KEEP_POLICY;
  template <class Base>
  using as_temporary = detail::temporary_policy<Base>;

  constexpr double rejection_probability(instant now) noexcept {
    auto const requests = static_cast<double>(requests_.sum(now));
    auto const accepts = static_cast<double>(accepts_.sum(now));
    double const p = (requests - multiplier_ * accepts) / (requests + 1);
    return p > 0 ? p : 0;
  }

 private:
  friend call_permit<adaptive_throttle>;
  struct ticket {};

  constexpr explicit adaptive_throttle(adaptive_throttle_options const& options) noexcept
      : multiplier_(options.multiplier), requests_(options.window), accepts_(options.window) {}

  constexpr void finish(ticket, call_outcome how, instant now) noexcept {
    calls_.remove();
    if (how == call_outcome::success) accepts_.add(1, now);
    if (how == call_outcome::cancelled) requests_.add(-1);
  }

  double multiplier_;
  detail::windowed_sum requests_;
  detail::windowed_sum accepts_;
  detail::calls_under_way calls_;
};

}  // namespace synod::inline SYNOD_ABI
