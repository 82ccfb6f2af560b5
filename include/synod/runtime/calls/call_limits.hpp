// SPDX-License-Identifier: BSL-1.0
// Limits on the calls that wait in one process.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/calls/session_pool.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Of the calls that wait in one host.
struct call_limits {
  duration timeout;
  std::size_t max_calls = 0;
  std::size_t max_call_bytes = std::size_t{1} << 20;      ///< of one
  std::size_t max_waiting_bytes = std::size_t{64} << 20;  ///< of all
  session_use sessions = {};
};

/// A session expires after this much replicated time without a command.
inline constexpr duration call_session_timeout = seconds(60);

}  // namespace synod::inline SYNOD_ABI::runtime
