// SPDX-License-Identifier: BSL-1.0
// A span of time as users have it at hand.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <source_location>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// A std::chrono::duration is known by its shape: <chrono> itself costs a unit 290 ms.
template <class Span>
concept chrono_duration =
    requires(Span const& span) { span.count() * Span::period::num / Span::period::den; };

template <chrono_duration Span>
constexpr double seconds_in(Span const& span) noexcept {
  return static_cast<double>(span.count()) * Span::period::num / Span::period::den;
}

inline constexpr std::uint64_t most_seconds = 4'000'000'000;  // a good century

}  // namespace detail

/// A `duration` made of one, or of a std::chrono::duration. A negative one, or more than a century,
/// is a contract violation.
struct any_duration : duration {
  constexpr any_duration() noexcept = default;
  constexpr any_duration(duration span) noexcept : duration(span) {}
  template <detail::chrono_duration Span>
  constexpr any_duration(Span const& span,
                         std::source_location by = std::source_location::current()) noexcept {
    // Exact for whole numbers of nanoseconds, and of whatever is longer.
    auto const count = span.count();
    SYNOD_EXPECTS_OF(by, count >= 0, "a negative time");
    SYNOD_EXPECTS_OF(by, detail::seconds_in(span) < detail::most_seconds, "more than a century");
    constexpr auto whole = 1'000'000'000 / Span::period::den;
    if constexpr (Span::period::den <= 1'000'000'000 && 1'000'000'000 % Span::period::den == 0) {
      ns = static_cast<std::uint64_t>(count * Span::period::num * whole);
    } else {
      ns = static_cast<std::uint64_t>(static_cast<double>(count) * 1e9 * Span::period::num /
                                      Span::period::den);
    }
  }

  /// Preferred to the printer of described types, which the base's operator is not.
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, any_duration span) {
    return out << duration{span}, out;
  }
};

/// The same where any span is right, as `deadline - now` is: a negative one is zero, and more than
/// a century is a century.
struct clamped_duration : duration {
  constexpr clamped_duration() noexcept = default;
  constexpr clamped_duration(duration span) noexcept {
    bool const has_wrapped = span.ns >> 63 != 0 && ~span.ns != 0;  // as `milliseconds(-5)` has
    if (has_wrapped) return;
    ns = span < seconds(detail::most_seconds) ? span.ns : seconds(detail::most_seconds).ns;
  }
  template <detail::chrono_duration Span>
  constexpr clamped_duration(Span const& span) noexcept {
    if (detail::seconds_in(span) >= detail::most_seconds) {
      ns = seconds(detail::most_seconds).ns;
    } else if (span.count() > 0) {
      ns = any_duration{span}.ns;
    }
  }
};

/// `now + 5s`, the span as a `clamped_duration`: it may be any that a client has sent.
template <detail::chrono_duration Span>
constexpr instant operator+(instant at, Span const& span) noexcept {
  return at + clamped_duration{span};
}

}  // namespace synod::inline SYNOD_ABI
