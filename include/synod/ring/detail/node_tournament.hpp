// SPDX-License-Identifier: BSL-1.0
// A tournament tree: the best of some nodes, while their ranks change one at a time.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Match 1 is the final, and match m is played between the winners of 2m and 2m + 1. A seat holds a
/// node or `no_node`. `beats(a, b)` is a strict total order of nodes.
class node_tournament {
 public:
  /// Returns false when out of memory. O(seats).
  bool build(std::size_t seats, auto seated, auto beats) noexcept {
    winners_ = shared_array<std::uint32_t>::allocate(2 * std::bit_ceil(seats));
    if (!winners_) return false;
    for (std::size_t i = 0; i < matches(); ++i) {
      winners_[matches() + i] = i < seats ? seated(i) : no_node;
    }
    for (std::size_t match = matches(); --match > 0;) replay(match, beats);
    return true;
  }

  bool is_built() const noexcept { return static_cast<bool>(winners_); }
  /// Matches are numbered below this, and seats from it on.
  std::size_t matches() const noexcept { return winners_.size() / 2; }
  std::uint32_t winner() const noexcept { return winners_[1]; }

  /// Seats or unseats `node`, whose rank alone may have changed. Does nothing before `build`.
  /// O(log seats), and mostly O(1) for a node that wins few matches.
  void update(std::size_t seat, std::uint32_t node, bool is_seated, auto beats) noexcept {
    if (!is_built()) return;
    winners_[matches() + seat] = is_seated ? node : no_node;
    for (std::size_t match = (matches() + seat) / 2; match > 0; match /= 2) {
      std::uint32_t const before = winners_[match];
      replay(match, beats);
      if (before != node && winners_[match] == before) return;
    }
  }

  void replay(std::size_t match, auto beats) noexcept {
    std::uint32_t const a = winners_[2 * match];
    std::uint32_t const b = winners_[2 * match + 1];
    winners_[match] = a == no_node || (b != no_node && beats(b, a)) ? b : a;
  }

  /// Visits the nodes that `qualifies`, which holds for every node that beats one of them.
  void for_each(auto qualifies, auto visit) const noexcept {
    for (std::size_t match = 1; match > 0;) {
      bool const has_any = winners_[match] != no_node && qualifies(winners_[match]);
      if (has_any && match < matches()) {
        match *= 2;
        continue;
      }
      if (has_any) visit(winners_[match]);
      match >>= std::countr_one(match);
      if (match > 0) ++match;
    }
  }

 private:
  shared_array<std::uint32_t> winners_;
};

}  // namespace synod::inline SYNOD_ABI::detail
