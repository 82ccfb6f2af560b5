// SPDX-License-Identifier: BSL-1.0
// How a machine learns the date of the last time entry.
#pragma once

#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The start of the year 10000. A later reading of a clock counts as this.
inline constexpr std::uint64_t max_unix_ms = 253'402'300'800'000;
/// Where the calendar of a simulation begins: 2030-01-01T00:00:00Z.
inline constexpr std::uint64_t simulated_unix_ms = 1'893'456'000'000;

/// Clocks that differ by less than this agree.
inline constexpr std::uint64_t clock_tolerance_ms = 10'000;

/// The replicated state behind `logged_date`.
struct calendar_state {
  std::uint64_t unix_ms = 0;  ///< 0: no date has been logged
  bool stands_still = false;  ///< the last reading was far behind it
  bool follows_era = false;   ///< there was no reading since, so a wrong date may be corrected

  void take(std::uint64_t reading) noexcept {
    bool const is_far_behind = reading + clock_tolerance_ms < unix_ms;
    if (reading > unix_ms || (is_far_behind && follows_era)) unix_ms = reading;
    stands_still = is_far_behind && !follows_era;
    follows_era = false;
  }

  /// As it is stored; 0 without a date.
  std::uint64_t packed() const noexcept {
    return unix_ms == 0
               ? 0
               : unix_ms | std::uint64_t{stands_still} << 62 | std::uint64_t{follows_era} << 63;
  }
  static calendar_state unpack(std::uint64_t bits) noexcept {
    return {bits << 2 >> 2, (bits >> 62 & 1) != 0, bits >> 63 != 0};
  }
  friend bool operator==(calendar_state const&, calendar_state const&) = default;
};

struct logged_date {
  instant now;                ///< the replicated time of the same entry
  std::uint64_t unix_ms = 0;  ///< 0: no date has been logged
  bool stands_still = false;  ///< see `calendar_state`

  /// The replicated time at which a date arrives, if no time is lost. A far date counts as 100
  /// years away.
  instant deadline_of(std::uint64_t date) const noexcept {
    constexpr std::uint64_t century_ms = std::uint64_t{100} * 365 * 24 * 3600 * 1000;
    std::uint64_t const left = date > unix_ms ? date - unix_ms : 0;
    return now + duration{(left < century_ms ? left : century_ms) * 1'000'000};
  }
};

SYNOD_SHARED inline thread_local logged_date current_date;

/// Sets `current_date` while a machine executes, if it has a date.
class date_scope {
 public:
  explicit date_scope(logged_date date) noexcept : is_set_(date.unix_ms != 0) {
    if (!is_set_) [[likely]]
      return;
    outer_ = current_date;
    current_date = date;
  }
  date_scope(date_scope const&) = delete;
  date_scope& operator=(date_scope const&) = delete;
  ~date_scope() {
    if (is_set_) current_date = outer_;
  }

 private:
  logged_date outer_;
  bool is_set_;
};

/// What a machine needs the date for.
enum class date_use : std::uint8_t {
  none,
  deadlines,  ///< and commands
  queries     ///< too, so that a read logs the time even without a deadline
};

template <class Machine>
concept has_calendar = requires { typename decltype(Machine::calendar)::synod_calendar_tag; };

template <class Machine>
consteval date_use date_use_of() {
  if constexpr (requires { Machine::synod_date_use; }) {
    return Machine::synod_date_use;
  } else {
    return has_calendar<Machine> ? date_use::queries : date_use::none;
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
