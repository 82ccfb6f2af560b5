// SPDX-License-Identifier: BSL-1.0
// Where an item goes whose node is full.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/ring/detail/first_candidate.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI {

/// To the next candidate that has room: on a ring, the next node clockwise (arXiv 1608.01350). What
/// a full node turns away falls on its successors, which fill up the sooner.
struct linear_walk {
  /// A node with room, or `no_node` where none of the candidates has any.
  template <class Placement, class HasRoom>
  static std::uint32_t find(Placement const& placement, std::uint64_t hash,
                            HasRoom has_room) noexcept {
    return detail::first_candidate(placement, hash, has_room);
  }
};

namespace detail {
/// The first of the owner and 64 draws that `accepts`, or `no_node`.
template <class Placement, class Accepts>
std::uint32_t first_drawn(Placement const& placement, std::uint64_t hash,
                          Accepts accepts) noexcept {
  std::uint64_t at = hash;
  splitmix64 next{~hash};  // from `hash` itself a node of the key's name draws its points
  for (int draw = 0; draw <= 64; ++draw) {
    std::uint32_t const node = placement.owner_index_of(at);
    if (node != no_node && accepts(node)) return node;
    at = next();
  }
  return no_node;
}
}  // namespace detail

/// To a node at random, over and over, drawn from the key's hash as if it were another key, so that
/// a full node's overflow spreads over all instead of falling on its neighbours (arXiv 1908.08762).
/// After 64 draws without luck on to the walk, which finds what room there is.
struct random_jumps {
  template <class Placement, class HasRoom>
  static std::uint32_t find(Placement const& placement, std::uint64_t hash,
                            HasRoom has_room) noexcept {
    std::uint32_t const drawn = detail::first_drawn(placement, hash, has_room);
    return drawn != no_node ? drawn : linear_walk::find(placement, hash, has_room);
  }
};

namespace detail {
/// Whether `Overflow` steps through the nodes in an order that depends only on the hash. A cursor
/// with `first_accepted` does not step.
template <class Overflow, class Placement>
concept steps_in_order =
    (std::is_same_v<Overflow, linear_walk> || std::is_same_v<Overflow, random_jumps>) &&
    !requires(Placement const& placement, bool (*accepts)(std::uint32_t)) {
      placement.candidates_of(std::uint64_t{}).first_accepted(accepts);
    };

/// Calls `stop(node)` in that order, until it returns true.
template <class Overflow, class Placement, class Stop>
void visit_in_order(Placement const& placement, std::uint64_t hash, Stop stop) noexcept {
  if constexpr (std::is_same_v<Overflow, random_jumps>) {
    if (first_drawn(placement, hash, stop) != no_node) return;
  }
  auto at = placement.candidates_of(hash);
  while (!at.done() && !stop(at.node())) at.advance();
}
}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
