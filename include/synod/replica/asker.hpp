// SPDX-License-Identifier: BSL-1.0
// Deprecated include path; docs/compatibility.md lists what it provides.
#pragma once

#include "synod/base/abi.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/batcher.hpp"

namespace synod::inline SYNOD_ABI {

using asker [[deprecated("use requester")]] = requester;
using asked_entries [[deprecated("use collected_proposal")]] = collected_proposal;

}  // namespace synod::inline SYNOD_ABI
