// SPDX-License-Identifier: BSL-1.0
// Text in an array, which has no terminator if it fills the array.
#pragma once

#include <cstddef>
#include <type_traits>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Text>
concept char_array =
    std::is_bounded_array_v<Text> && std::is_same_v<std::remove_extent_t<Text> const, char const>;

template <std::size_t Size>
constexpr std::size_t length_of_text(char const (&text)[Size]) noexcept {
  std::size_t length = 0;
  while (length < Size && text[length] != '\0') ++length;
  return length;
}

}  // namespace synod::inline SYNOD_ABI::detail
