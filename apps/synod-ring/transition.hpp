// SPDX-License-Identifier: BSL-1.0
// The placement after a change of the node list. It is that of `with_only`, except that a plan
// never reorders nodes or discards history: it describes removing, adding and reweighting.
#pragma once

#include <algorithm>
#include <type_traits>
#include <vector>

#include "apps/synod-ring/placements.hpp"

namespace synod_ring {

template <class Placement>
Placement transition(Placement const& before, std::vector<synod::ring_node> after) {
  auto const old_index = [&](synod::ring_node const& node) { return before.index_of(node.name); };
  constexpr bool has_tokens = std::is_same_v<Placement, synod::token_ring>;
  if constexpr (has_tokens || std::is_same_v<Placement, synod::anchor>) {
    auto const is_new = [&](auto const& node) { return old_index(node) == synod::no_node; };
    if (std::ranges::all_of(after, is_new))
      return value_or_throw(value_or_throw(before.with(after)).with_only(after));
  }
  if constexpr (!has_tokens) std::ranges::stable_sort(after, {}, old_index);
  return value_or_throw(before.with_only(after));
}

}  // namespace synod_ring
