// SPDX-License-Identifier: BSL-1.0
// A hash index, held in place, over a list that its owner keeps.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// For up to `Capacity` items, at most 65535. Linear probing, at most half full.
template <std::size_t Capacity>
class slot_index {
 public:
  /// The slot among those added under this hash that `matches`, or `absent`.
  constexpr std::size_t find(std::uint64_t hash, auto matches, std::size_t absent) const noexcept {
    for (std::size_t at = home(hash); cells_[at] != 0; at = (at + 1) % size) {
      if (matches(cells_[at] - 1U)) return cells_[at] - 1U;
    }
    return absent;
  }
  constexpr void add(std::uint64_t hash, std::size_t slot) noexcept {
    std::size_t at = home(hash);
    while (cells_[at] != 0) at = (at + 1) % size;
    cells_[at] = static_cast<std::uint16_t>(slot + 1);
  }

 private:
  static constexpr std::size_t size = std::bit_ceil(2 * Capacity);

  static constexpr std::size_t home(std::uint64_t hash) noexcept {
    constexpr std::uint64_t golden = 0x9e3779b97f4a7c15;
    hash *= golden;
    return static_cast<std::size_t>((hash ^ hash >> 32) * golden >> 40) % size;
  }

  std::uint16_t cells_[size]{};  // 1 + a slot, or 0
};

}  // namespace synod::inline SYNOD_ABI::detail
