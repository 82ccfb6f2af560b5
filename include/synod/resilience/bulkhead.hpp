// SPDX-License-Identifier: BSL-1.0
// A bulkhead: so many calls at a time, so that one slow service does not take all of a program.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <source_location>

#include "synod/base/detail/call_permit.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/resilience/detail/calls_under_way.hpp"

namespace synod::inline SYNOD_ABI {

/// At most `max_calls` at a time; with zero it refuses every call.
class bulkhead {
 public:
  constexpr explicit bulkhead(std::uint32_t max_calls) noexcept : max_(max_calls) {}

  /// Takes the time only because other policies want it.
  constexpr call_permit<bulkhead> admit(
      instant = {}, std::source_location by = std::source_location::current()) & noexcept {
    if (calls_ >= max_) return {};
    calls_.add(by);
    return {*this, {}};
  }
  call_permit<bulkhead> admit(instant = {}) && SYNOD_KEEP_POLICY;

  /// How many are under way.
  constexpr std::uint32_t calls() const noexcept { return calls_; }

 private:
  friend call_permit<bulkhead>;
  struct ticket {};

  constexpr void finish(ticket, call_outcome, instant) noexcept { calls_.remove(); }

  std::uint32_t max_;
  detail::calls_under_way calls_;
};

}  // namespace synod::inline SYNOD_ABI
