// SPDX-License-Identifier: BSL-1.0
// Where, when and for whom a command is applied.
#pragma once

#include <cstdint>

#include "synod/base/any_duration.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/time.hpp"

namespace synod::inline SYNOD_ABI {

/// What a command may depend on beside itself and the machine's state; the same on all nodes.
struct context {
  log_index index;    ///< of the command in the log; it only grows, so it serves as a fencing token
  instant now;        ///< replicated time: a leader's clock, never going back
  log_index session;  ///< who asks; 0: nobody with a session
  /// Of the machine: the highest that the programs of all nodes know (docs/upgrading.md).
  std::uint32_t version = 0;
};

}  // namespace synod::inline SYNOD_ABI
