// SPDX-License-Identifier: BSL-1.0
// Deprecated include path; docs/compatibility.md lists what it provides.
#pragma once

#include "synod/base/abi.hpp"
#include "synod/replica/replicated_time.hpp"

namespace synod::inline SYNOD_ABI {

using stamps [[deprecated("use time_entries")]] = time_entries;

}  // namespace synod::inline SYNOD_ABI
