// SPDX-License-Identifier: BSL-1.0
// Deprecated include path; docs/compatibility.md lists what it provides.
#pragma once

#include "synod/base/abi.hpp"
#include "synod/replica/forwarding.hpp"

namespace synod::inline SYNOD_ABI {

using errand_desk [[deprecated("use forwarding")]] = forwarding;

}  // namespace synod::inline SYNOD_ABI
