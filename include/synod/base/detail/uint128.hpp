// SPDX-License-Identifier: BSL-1.0
// The unsigned 128-bit integer: the compiler's where there is one.
#pragma once

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

#if !defined(SYNOD_NATIVE_UINT128)
#include "synod/base/detail/portable_uint128.hpp"
#endif

namespace synod::inline SYNOD_ABI::detail {

#if defined(SYNOD_NATIVE_UINT128)
using uint128 = SYNOD_NATIVE_UINT128;
#else
using uint128 = portable_uint128;
#endif

}  // namespace synod::inline SYNOD_ABI::detail
