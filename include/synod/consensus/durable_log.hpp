// SPDX-License-Identifier: BSL-1.0
// Deprecated include path; docs/compatibility.md lists what it provides.
#pragma once

#include <cstddef>

#include "synod/base/abi.hpp"
#include "synod/consensus/durable_index.hpp"

namespace synod::inline SYNOD_ABI {

template <std::size_t Marks = 8>
using durable_log [[deprecated("use durable_index")]] = durable_index<Marks>;

}  // namespace synod::inline SYNOD_ABI
