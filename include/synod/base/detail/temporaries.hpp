// SPDX-License-Identifier: BSL-1.0
// Types that must be kept in a variable, because the effect or the reference ends with them.
#pragma once

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

// On the overload for a temporary of a member that is useful only while a guard exists.
#define SYNOD_NAME_THE_GUARD                                      \
  SYNOD_DELETED(                                                  \
      "a temporary releases what it holds immediately; name the " \
      "guard: `auto guard = ...;` or `if (auto guard = ...)`")

namespace synod::inline SYNOD_ABI::detail {

/// Its destructor gives up what it holds.
template <class T>
concept guard = requires { typename T::synod_is_guard; };

}  // namespace synod::inline SYNOD_ABI::detail
