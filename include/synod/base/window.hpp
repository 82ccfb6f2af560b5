// SPDX-License-Identifier: BSL-1.0
// Deprecated include path; docs/compatibility.md lists what it provides.
#pragma once

#include "synod/base/abi.hpp"
#include "synod/base/array_queue.hpp"

namespace synod::inline SYNOD_ABI {

template <class T>
using window [[deprecated("use array_queue")]] = array_queue<T>;

}  // namespace synod::inline SYNOD_ABI
