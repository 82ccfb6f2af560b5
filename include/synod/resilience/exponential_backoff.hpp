// SPDX-License-Identifier: BSL-1.0
// Exponential backoff: how long to pause before trying again.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

/// How a pause is drawn where t is what exponential growth gives. Full, equal and decorrelated are
/// those of Marc Brooker, "Exponential Backoff And Jitter" (AWS Architecture Blog, 2015).
enum class backoff_jitter : std::uint8_t {
  none,          ///< t: callers that failed together come back together, again and again
  full,          ///< from 0 to t: the least work for the server; no pause at all is legal
  equal,         ///< from t / 2 to t
  decorrelated,  ///< from the base to three times the last pause, at most the cap
  fifth,         ///< from 0.8 t to 1.2 t (gRPC, A6) or to the cap, if that is less
};

struct backoff_options {
  any_duration base = milliseconds(100);  ///< t of the first pause
  any_duration cap = seconds(10);         ///< the longest pause, with any jitter
  double multiplier = 2;                  ///< from one t to the next
  backoff_jitter jitter = backoff_jitter::full;
};

/// The pauses of one caller: the n-th has t = min(cap, base × multiplier^(n − 1)), to the
/// nanosecond. However many there are, t neither overflows nor falls.
class exponential_backoff {
 public:
  constexpr exponential_backoff() noexcept = default;

  /// Refuses a base of zero (which would retry without a pause for ever), a cap below the base or
  /// beyond 2^60 ns (36 years), and a multiplier that is no number from 1 to a million.
  static constexpr result<exponential_backoff> make(backoff_options const& options) {
    if (options.base.ns == 0) return error{errc::bad_option, "backoff: the base must be positive"};
    if (options.cap < options.base)
      return error{errc::bad_option, "backoff: the cap must be at least the base"};
    if (options.cap.ns > std::uint64_t{1} << 60) {
      return error{errc::bad_option, "backoff: a cap of more than 36 years"};
    }
    if (!(options.multiplier >= 1 && options.multiplier <= 1e6)) {
      return error{errc::bad_option, "backoff: the multiplier must be between 1 and a million"};
    }
    return exponential_backoff{options};
  }

  /// The next pause.
  constexpr duration next(splitmix64& random) noexcept {
    std::uint64_t const t = ceiling().ns;
    double const grown = ceiling_ * options_.multiplier;
    double const cap = static_cast<double>(options_.cap.ns);
    ceiling_ = grown < cap ? grown : cap;
    switch (options_.jitter) {
      case backoff_jitter::none: return {t};
      case backoff_jitter::full: return {random.below(t + 1)};
      case backoff_jitter::equal: return {t / 2 + random.below(t - t / 2 + 1)};
      case backoff_jitter::fifth: {
        std::uint64_t const least = t - t / 5;
        return {least + random.below(capped(t + t / 5) - least + 1)};
      }
      case backoff_jitter::decorrelated: break;
    }
    // Drawn first and capped then, as AWS has it: long pauses gather at the cap.
    std::uint64_t const base = options_.base.ns;
    std::uint64_t const drawn = base + random.below(3 * last_pause_ - base + 1);
    last_pause_ = capped(drawn);
    return {last_pause_};
  }

  /// t of the next pause.
  constexpr duration ceiling() const noexcept {
    auto const whole = static_cast<std::uint64_t>(ceiling_);
    return {capped(whole + (ceiling_ - static_cast<double>(whole) >= 0.5 ? 1 : 0))};
  }

  /// After a success: the next pause is a first one.
  constexpr void reset() noexcept { *this = exponential_backoff{options_}; }

 private:
  constexpr explicit exponential_backoff(backoff_options const& options) noexcept
      : options_(options) {}

  constexpr std::uint64_t capped(std::uint64_t ns) const noexcept {
    return ns < options_.cap.ns ? ns : options_.cap.ns;
  }

  backoff_options options_;
  double ceiling_ = static_cast<double>(options_.base.ns);
  std::uint64_t last_pause_ = options_.base.ns;  // of decorrelated jitter
};

}  // namespace synod::inline SYNOD_ABI
