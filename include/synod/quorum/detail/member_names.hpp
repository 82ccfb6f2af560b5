// SPDX-License-Identifier: BSL-1.0
// Names become slots.
#pragma once

#include <cstddef>
#include <string_view>
#include <type_traits>

#include "synod/base/detail/char_array.hpp"
#include "synod/quorum/voter_set.hpp"

namespace synod::inline SYNOD_ABI {

/// Up to 64 names, by slot, in order of first appearance. Refers to their characters.
struct member_names {
  std::size_t count = 0;
  std::string_view names[voter_set::max_slots];

  /// The slot of the name, a new one if need be; 64 where there is none left.
  constexpr std::size_t slot_of(std::string_view name) noexcept {
    std::size_t slot = 0;
    while (slot < count && names[slot] != name) ++slot;
    if (slot == count && count < voter_set::max_slots) names[count++] = name;
    return slot;
  }
  template <detail::char_array Text>
  constexpr std::size_t slot_of(Text const& name) noexcept {
    return slot_of(std::string_view{name, detail::length_of_text(name)});
  }
  template <class Text>
    requires(!std::is_trivially_destructible_v<Text>)
  std::size_t slot_of(Text const&&) = delete;  // it keeps the name: store that in a variable first
};

}  // namespace synod::inline SYNOD_ABI
