// SPDX-License-Identifier: BSL-1.0
// Deprecated include path; docs/compatibility.md lists what it provides.
#pragma once

#include "synod/base/abi.hpp"
#include "synod/replica/asker.hpp"
#include "synod/replica/batcher.hpp"

namespace synod::inline SYNOD_ABI {

using collector [[deprecated("use batcher")]] = batcher;

}  // namespace synod::inline SYNOD_ABI
