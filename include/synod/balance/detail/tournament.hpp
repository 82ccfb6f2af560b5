// SPDX-License-Identifier: BSL-1.0
// A tournament tree: a priority queue of a fixed size, in which only the least is ever replaced.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/uint128.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Each node holds the lesser of its two children. Unlike in a heap, the way from a leaf to the
/// root is known beforehand, so that no load waits for a comparison.
class tournament {
 public:
  /// Its low 32 bits must be 0: the tree keeps the number of the leaf there.
  using key = detail::uint128;

  tournament() noexcept = default;
  /// Of `key_of(leaf)` for one leaf or more, in the caller's memory for twice as many keys. O(n).
  template <class KeyOf>
  tournament(key* nodes, std::uint32_t leaves, KeyOf key_of) noexcept
      : nodes_(nodes), leaves_(leaves) {
    for (std::uint32_t i = 0; i < leaves; ++i) nodes[leaves + i] = key_of(i) | i;
    for (std::size_t i = leaves; --i > 0;) nodes[i] = lesser(nodes[2 * i], nodes[2 * i + 1]);
  }

  key least() const noexcept { return nodes_[1]; }
  std::uint32_t leaf_of_least() const noexcept { return static_cast<std::uint32_t>(least()); }

  /// O(log n).
  void replace_least(key by) noexcept {
    key winner = by | leaf_of_least();
    for (std::size_t node = leaves_ + leaf_of_least(); node > 1; node /= 2) {
      nodes_[node] = winner;
      winner = lesser(nodes_[node ^ 1], winner);
    }
    nodes_[1] = winner;
  }

 private:
  static key lesser(key a, key b) noexcept { return a < b ? a : b; }

  key* nodes_ = nullptr;
  std::size_t leaves_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
