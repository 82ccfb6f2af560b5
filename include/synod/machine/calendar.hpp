// SPDX-License-Identifier: BSL-1.0
// The date and time of day, the same on every replica (docs/state-machines.md#calendar-time).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <chrono>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/logged_date.hpp"

namespace synod::inline SYNOD_ABI {

/// Unix time. A state, a call and a response may contain it.
using calendar_time = std::chrono::sys_time<std::chrono::milliseconds>;

/// A machine or a part that declares this member gets the date that its leader has logged:
///
///     static constexpr synod::calendar calendar{};
///
/// Use it in `apply`, `query`, `next_deadline`, `expire` and the other hooks.
struct calendar {
  using synod_calendar_tag = void;

  /// It goes back only in a new era. 1970 if a test calls the machine directly.
  calendar_time now() const noexcept {  // NOLINT(readability-convert-member-functions-to-static)
    return calendar_time{
        std::chrono::milliseconds{static_cast<std::int64_t>(detail::current_date.unix_ms)}};
  }
  /// What `next_deadline` returns for a date. Do not store it: after an outage, the same date has
  /// another deadline.
  // NOLINTNEXTLINE(readability-convert-member-functions-to-static)
  instant deadline(calendar_time date) const noexcept {
    std::int64_t const unix_ms = date.time_since_epoch().count();
    return detail::current_date.deadline_of(unix_ms < 0 ? 0 : static_cast<std::uint64_t>(unix_ms));
  }
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
