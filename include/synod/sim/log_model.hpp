// SPDX-License-Identifier: BSL-1.0
// Deprecated include path; docs/compatibility.md lists what it provides.
#pragma once

#include "synod/base/abi.hpp"
#include "synod/machine/counter.hpp"
#include "synod/reflect/frame.hpp"
#include "synod/sim/detail/counter_workload.hpp"
#include "synod/sim/replica_model.hpp"

namespace synod::inline SYNOD_ABI {

template <class Observer>
using log_model [[deprecated("use replica_model")]] =
    replica_model<Observer, detail::counter_workload<>>;

}  // namespace synod::inline SYNOD_ABI
