// SPDX-License-Identifier: BSL-1.0
// When and how often waits, observers and views try again.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// Whether a standing operation that has already worked goes on after this failure. Even a denial
/// may pass: a server that is starting has not loaded its roles.
constexpr bool is_worth_retrying(call_status status) noexcept {
  return status != call_status::done && status != call_status::cancelled &&
         status != call_status::not_running && status != call_status::conflict &&
         status != call_status::overflow;
}

inline constexpr synod::detail::backoff standing_pauses{milliseconds(100), seconds(2)};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
