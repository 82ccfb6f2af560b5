// SPDX-License-Identifier: BSL-1.0
// Finds the best node for a hash among those that a predicate accepts: healthy, or not full.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The first candidate of `hash` whose index `accepts`, or `no_node`. A cursor that can do better
/// than stepping has `first_accepted(accepts)`.
template <class Placement, class Accepts>
constexpr std::uint32_t first_candidate(Placement const& from, std::uint64_t hash,
                                        Accepts accepts) {
  auto at = from.candidates_of(hash);
  if constexpr (requires { at.first_accepted(accepts); }) {
    return at.first_accepted(accepts);
  } else {
    auto const accepts_any = [&] {
      for (std::uint32_t node = 0; node < from.size(); ++node) {
        if (accepts(node)) return true;
      }
      return false;
    };
    // A node is a candidate many times, so a long walk checks once whether it can succeed.
    for (std::size_t passed = 0; !at.done(); at.advance()) {
      if (accepts(at.node())) return at.node();
      if (++passed == from.size() && !accepts_any()) break;
    }
    return no_node;
  }
}

/// The same, at the cost of a plain lookup if the owner is accepted.
template <class Placement, class Accepts>
constexpr std::uint32_t owner_index_if(Placement const& from, std::uint64_t hash, Accepts accepts) {
  std::uint32_t const owner = from.owner_index_of(hash);
  if (owner == no_node || accepts(owner)) return owner;
  return first_candidate(from, hash,
                         [&](std::uint32_t node) { return node != owner && accepts(node); });
}

}  // namespace synod::inline SYNOD_ABI::detail
