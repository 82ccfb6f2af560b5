// SPDX-License-Identifier: BSL-1.0
// Time as the cores see it: nanoseconds that the host passes in. No clock is ever read here.
// Conversions to and from <chrono>, which costs a unit 290 ms, are in synod/base/chrono.hpp.
// Its names are public; its path is not.
#pragma once

#include <compare>
#include <concepts>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/text_stream.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
/// A number with a point before its last digits, whatever a stream makes of numbers.
class decimal_text {
 public:
  constexpr decimal_text(std::uint64_t number, int decimals) noexcept {
    bool shows = false;  // the zeros at the end do not
    for (; decimals > 0; --decimals, number /= 10) {
      shows = shows || number % 10 != 0;
      if (shows) *--begin_ = static_cast<char>('0' + number % 10);
    }
    if (shows) *--begin_ = '.';
    do *--begin_ = static_cast<char>('0' + number % 10);
    while ((number /= 10) != 0);
  }
  decimal_text(decimal_text const&) = delete;

  constexpr char const* text() const noexcept { return begin_; }

 private:
  char digits_[24] = {};
  char* begin_ = digits_ + 23;
};
}  // namespace detail

struct any_duration;

/// A span of time in nanoseconds, never negative.
struct duration {
  std::uint64_t ns = 0;

  /// `options.heartbeat = 50ms`, as any_duration.hpp converts it.
  template <class Span, class Converted = any_duration, class = typename Span::period>
  constexpr duration& operator=(Span const& span) noexcept {
    ns = Converted{span}.ns;
    return *this;
  }

  friend constexpr auto operator<=>(duration, duration) = default;

  /// `150 ms`, `1.5 s`: exactly, in the greatest unit of which there is one.
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, duration span) {
    constexpr char const* units[] = {" ns", " us", " ms", " s"};
    int unit = 0;
    for (std::uint64_t whole = span.ns; unit < 3 && whole >= 1000; whole /= 1000) ++unit;
    out << detail::decimal_text{span.ns, 3 * unit}.text() << units[unit];
    return out;
  }
};

/// A moment of the host's monotonic clock, in nanoseconds since a start of its choice.
struct instant {
  std::uint64_t ns = 0;

  friend constexpr auto operator<=>(instant, instant) = default;

  /// As a duration since the start of the clock; the last instant there is: `never`.
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, instant at) {
    if (at.ns == UINT64_MAX) return out << "never", out;
    return out << duration{at.ns};
  }
  /// Saturates: "never" stays never.
  friend constexpr instant operator+(instant at, duration span) noexcept {
    std::uint64_t const room = UINT64_MAX - at.ns;
    return {span.ns > room ? UINT64_MAX : at.ns + span.ns};
  }
  /// Zero where `earlier` is not earlier: clocks that step back give no negative span.
  friend constexpr duration operator-(instant later, instant earlier) noexcept {
    return {later.ns > earlier.ns ? later.ns - earlier.ns : 0};
  }
};

constexpr duration nanoseconds(std::uint64_t n) noexcept { return {n}; }
constexpr duration microseconds(std::uint64_t n) noexcept { return {n * 1'000}; }
constexpr duration milliseconds(std::uint64_t n) noexcept { return {n * 1'000'000}; }
constexpr duration seconds(std::uint64_t n) noexcept { return {n * 1'000'000'000}; }
constexpr duration minutes(std::uint64_t n) noexcept { return seconds(60 * n); }
constexpr duration hours(std::uint64_t n) noexcept { return minutes(60 * n); }
duration nanoseconds(std::floating_point auto) = delete;   // whole numbers only
duration microseconds(std::floating_point auto) = delete;  // whole numbers only: use nanoseconds
duration milliseconds(std::floating_point auto) = delete;  // whole numbers only: use microseconds
duration seconds(std::floating_point auto) = delete;       // whole numbers only: use milliseconds
duration minutes(std::floating_point auto) = delete;       // whole numbers only: use seconds
duration hours(std::floating_point auto) = delete;         // whole numbers only: use minutes

}  // namespace synod::inline SYNOD_ABI
