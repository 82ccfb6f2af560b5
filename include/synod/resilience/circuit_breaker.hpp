// SPDX-License-Identifier: BSL-1.0
// A circuit breaker: leaves a sick server alone, and tries it again with a few calls.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <source_location>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/call_permit.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/resilience/detail/call_window.hpp"
#include "synod/resilience/detail/calls_under_way.hpp"

namespace synod::inline SYNOD_ABI {

enum class breaker_state : std::uint8_t {
  closed,     ///< calls pass and are judged
  open,       ///< calls are refused
  half_open,  ///< a few calls pass as probes; what becomes of them decides
};

constexpr char const* name_of(breaker_state state) noexcept {
  constexpr char const* names[] = {"closed", "open", "half_open"};
  return names[static_cast<int>(state)];
}

/// The defaults are those of Resilience4j, but for `probe_timeout`, which it has not set.
struct breaker_options {
  std::uint32_t window = 100;            ///< how many calls are judged, the last ones
  std::uint32_t minimum_calls = 100;     ///< no rate is judged on less; at most `window`
  double failure_percent = 50;           ///< opens at this rate of failures; 0: at none
  double slow_percent = 100;             ///< opens at this rate of slow calls; 0: at none
  any_duration slow_call = seconds(60);  ///< slow is what takes longer
  /// Opens after so many failures in a row, however few calls there were; 0: never.
  std::uint32_t consecutive_failures = 0;
  any_duration open_for = seconds(60);
  std::uint32_t probes = 10;  ///< calls that a half-open breaker lets pass
  /// How long a probe may be silent, until its permit goes to another call.
  any_duration probe_timeout = seconds(60);
};

/// A breaker by count and by rate (Nygard, "Release It!"), with the rules of Resilience4j's
/// count-based window. One for each server or service.
///
/// `admit` asks for a call; the permit tells how it ended. An open breaker becomes half-open with
/// the first call after `open_for`, which is the first probe. When all probes have ended, it closes
/// or opens again, by the same rates, whatever `minimum_calls` says (without a rate of failures:
/// opens on any). It cannot get stuck there: a probe that is cancelled or forgotten gives its
/// permit back at once, one of which nothing is heard `probe_timeout` after the last was admitted.
/// Calls that began before the state last changed say nothing about the present one and are
/// ignored.
///
/// A clock that stands keeps a breaker open; after a step back the wait begins anew, so that it
/// ends in time.
template <std::size_t Capacity>
class basic_circuit_breaker {
 public:
  constexpr basic_circuit_breaker() noexcept = default;

  /// Refuses a window or probes of zero or beyond `Capacity`, percentages that are no numbers from
  /// 0 to 100, and options by which nothing could open it, or keep it open.
  static constexpr result<basic_circuit_breaker> make(breaker_options const& options) {
    auto const fits = [](std::uint32_t calls) { return calls > 0 && calls <= Capacity; };
    auto const is_percentage = [](double x) { return x >= 0 && x <= 100; };
    if (!fits(options.window)) {
      return error{errc::bad_option,
                   "circuit_breaker: the window must be between 1 and the capacity"};
    }
    if (!fits(options.probes)) {
      return error{errc::bad_option, "circuit_breaker: probes must be between 1 and the capacity"};
    }
    if (!is_percentage(options.failure_percent) || !is_percentage(options.slow_percent)) {
      return error{errc::bad_option, "circuit_breaker: percentages must be between 0 and 100"};
    }
    if (options.failure_percent == 0 && options.slow_percent == 0 &&
        options.consecutive_failures == 0) {
      return error{errc::bad_option, "circuit_breaker: nothing could open it"};
    }
    if (options.open_for.ns == 0) {
      return error{errc::bad_option,
                   "circuit_breaker: open_for is zero (synod::seconds takes whole numbers)"};
    }
    return basic_circuit_breaker{options};
  }

  /// Whether a call may begin now: then a permit for it.
  constexpr call_permit<basic_circuit_breaker> admit(
      instant now, std::source_location by = std::source_location::current()) & noexcept {
    if (now < since_) since_ = now;
    if (state_ == breaker_state::open) {
      if (now - since_ < options_.open_for) return {};
      become(breaker_state::half_open, now);
    }
    bool const is_probe = state_ == breaker_state::half_open;
    if (is_probe && !admit_probe(now)) return {};
    calls_.add(by);
    return {*this, {generation_, now}};
  }
  call_permit<basic_circuit_breaker> admit(instant) && SYNOD_KEEP_POLICY;
  template <class Base>
  using as_temporary = detail::temporary_policy<Base>;

  /// As of the last event: one that is open turns half-open with the first `admit` after its time.
  constexpr breaker_state state() const noexcept { return state_; }

 private:
  friend call_permit<basic_circuit_breaker>;
  using window = detail::call_window<Capacity>;
  struct ticket {
    std::uint64_t generation = 0;
    instant began{};
  };

  constexpr explicit basic_circuit_breaker(breaker_options const& options) noexcept
      : options_(options) {}

  constexpr bool admit_probe(instant now) noexcept {
    if (admitted_ == options_.probes) {
      if (now - since_ < options_.probe_timeout) return false;
      ++generation_;  // whatever the silent ones may say later
      admitted_ = window_.calls();
    }
    ++admitted_;
    since_ = now;
    return true;
  }

  constexpr void finish(ticket const& call, call_outcome how, instant now) noexcept {
    calls_.remove();
    if (call.generation != generation_) return;
    if (how == call_outcome::cancelled) {
      if (state_ == breaker_state::half_open) --admitted_;
      return;
    }
    bool const failed = how == call_outcome::failure;
    window_.record(failed, now - call.began > options_.slow_call);
    in_a_row_ = failed ? in_a_row_ + 1 : 0;
    if (state_ == breaker_state::half_open) {
      if (window_.calls() < options_.probes) return;
      become(probes_failed() ? breaker_state::open : breaker_state::closed, now);
    } else if (too_many_in_a_row() || (window_.calls() >= minimum_calls() && exceeds_a_rate())) {
      become(breaker_state::open, now);
    }
  }

  constexpr bool too_many_in_a_row() const noexcept {
    return options_.consecutive_failures > 0 && in_a_row_ >= options_.consecutive_failures;
  }

  constexpr std::uint32_t minimum_calls() const noexcept {
    return options_.minimum_calls < options_.window ? options_.minimum_calls : options_.window;
  }
  constexpr bool exceeds_a_rate() const noexcept {
    auto const reaches = [calls = window_.calls()](std::uint32_t count, double percent) {
      return percent > 0 && 100.0 * count >= percent * calls;
    };
    return reaches(window_.failures(), options_.failure_percent) ||
           reaches(window_.slow_calls(), options_.slow_percent);
  }
  constexpr bool probes_failed() const noexcept {
    return (exceeds_a_rate() || (options_.failure_percent == 0 && window_.failures() > 0));
  }

  constexpr void become(breaker_state next, instant now) noexcept {
    state_ = next;
    since_ = now;
    ++generation_;
    admitted_ = 0;
    in_a_row_ = 0;
    window_ = window{next == breaker_state::half_open ? options_.probes : options_.window};
  }

  breaker_options options_;
  breaker_state state_ = breaker_state::closed;
  instant since_{};  // the state last changed, or the last probe was admitted
  std::uint64_t generation_ = 0;
  std::uint32_t admitted_ = 0;  // probes, with those that have ended
  std::uint32_t in_a_row_ = 0;  // failures
  window window_{options_.window};
  detail::calls_under_way calls_;
};

/// For windows of up to 1024 calls.
using circuit_breaker = basic_circuit_breaker<1024>;

}  // namespace synod::inline SYNOD_ABI
