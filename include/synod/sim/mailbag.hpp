// SPDX-License-Identifier: BSL-1.0
// Deprecated include path; docs/compatibility.md lists what it provides.
#pragma once

#include "synod/base/abi.hpp"
#include "synod/sim/network.hpp"
#include "synod/sim/pool.hpp"

namespace synod::inline SYNOD_ABI {

template <class Message>
using letter [[deprecated("use sim_letter")]] = sim_letter<Message>;

}  // namespace synod::inline SYNOD_ABI
