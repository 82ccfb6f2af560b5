// SPDX-License-Identifier: BSL-1.0
// Makes `paged_view` a range-v3 view, whatever the order of includes. Needs range-v3.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <range/v3/range/concepts.hpp>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

template <class Item>
class paged_view;

}  // namespace synod::inline SYNOD_ABI

namespace ranges {
template <class Item>
inline constexpr bool enable_view<synod::paged_view<Item>> = true;
}  // namespace ranges

#include "synod/base/detail/restore_macros.inc"
