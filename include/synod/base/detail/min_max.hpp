// SPDX-License-Identifier: BSL-1.0
// std::min and std::max, whose header costs a unit more than <vector> does.
#pragma once

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class T>
constexpr T const& min(T const& a, T const& b) noexcept {
  return b < a ? b : a;
}
template <class T>
constexpr T const& max(T const& a, T const& b) noexcept {
  return a < b ? b : a;
}

}  // namespace synod::inline SYNOD_ABI::detail
