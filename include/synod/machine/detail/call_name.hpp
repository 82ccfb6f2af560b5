// SPDX-License-Identifier: BSL-1.0
// Tells a node which command it has just applied, for its report of a slow one.
#pragma once

#include <string_view>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Set by a typed machine, and reset by the node.
SYNOD_SHARED inline thread_local std::string_view (*current_call_name)() noexcept = nullptr;

}  // namespace synod::inline SYNOD_ABI::detail
