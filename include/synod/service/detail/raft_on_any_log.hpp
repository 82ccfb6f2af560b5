// SPDX-License-Identifier: BSL-1.0
// What nodes agree by, unless they are told otherwise.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/raft/core.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI {

/// Raft on a log that is chosen while the program runs.
struct raft_on_any_log : raft::with<option::storage<any_log>> {};

}  // namespace synod::inline SYNOD_ABI
