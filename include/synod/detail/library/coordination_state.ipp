// SPDX-License-Identifier: BSL-1.0
// The dispatch and the snapshots of `coordination::machine`.
#pragma once

#include "synod/coordination/machine.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/service/detail/erased_machine.hpp"

namespace synod::inline SYNOD_ABI::detail {

template runtime::any_machine erase_type<coordination::machine>(coordination::machine&&);

}  // namespace synod::inline SYNOD_ABI::detail
