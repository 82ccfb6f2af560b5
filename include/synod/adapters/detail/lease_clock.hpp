// SPDX-License-Identifier: BSL-1.0
// The clock by which a process decides whether its leases have expired.
#pragma once

#include <cstdint>
#include <ctime>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

#if defined(CLOCK_BOOTTIME)
inline constexpr clockid_t lease_clock_id = CLOCK_BOOTTIME;
#else
inline constexpr clockid_t lease_clock_id = CLOCK_MONOTONIC;
#endif

/// Unlike the steady clock, it keeps running while the host is suspended. Never compare the two.
inline instant lease_clock_now() noexcept {
  timespec time{};
  ::clock_gettime(lease_clock_id, &time);
  return instant{static_cast<std::uint64_t>(time.tv_nsec)} +
         seconds(static_cast<std::uint64_t>(time.tv_sec));
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
