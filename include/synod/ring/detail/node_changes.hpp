// SPDX-License-Identifier: BSL-1.0
// A list of nodes and one change: for placements that are made anew from the nodes that follow.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/node_list.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `use` of a list of nodes as placements keep them.
template <class Name, node_list<Name> List, class Use>
auto use_kept(List const& list, Use use) noexcept
    -> decltype(use(std::span<basic_ring_node<Name> const>{})) {
  auto kept = shared_array<basic_ring_node<Name>>::allocate(std::size(list));
  if (!kept) return ring_out_of_memory;
  std::size_t count = 0;
  for (auto const& given : list) kept[count++] = kept_node<Name>(given);
  return use(std::span<basic_ring_node<Name> const>{kept.data(), kept.size()});
}

/// `make` of these nodes and further ones. The place of an error is an index in the list added.
template <class Node, class Make>
auto make_with(std::span<Node const> nodes, std::span<Node const> added, Make make) noexcept
    -> decltype(make(nodes)) {
  auto all = shared_array<Node>::allocate(nodes.size() + added.size());
  if (!all) return ring_out_of_memory;
  for (std::size_t i = 0; i < nodes.size(); ++i) all[i] = nodes[i];
  for (std::size_t i = 0; i < added.size(); ++i) all[nodes.size() + i] = added[i];
  auto made = make(std::span<Node const>{all.data(), all.size()});
  if (made) return made;
  return after_first(made.error(), nodes.size());
}

/// `make` of a placement's nodes, with another weight for the named one.
template <class Placement, class Name, class Make>
result<Placement> make_reweighted(Placement const& from, Name name, double weight,
                                  Make make) noexcept {
  using node = basic_ring_node<Name>;
  std::uint32_t const changed = from.index_of(name);
  if (changed == no_node) return unknown_node(name);
  auto all = shared_array<node>::allocate(from.size());
  if (!all) return ring_out_of_memory;
  for (std::size_t i = 0; i < from.size(); ++i) all[i] = from.nodes()[i];
  all[changed].weight = weight;
  auto made = make(std::span<node const>{all.data(), all.size()});
  if (made) return made;
  return caused_by(made.error(), name);
}

}  // namespace synod::inline SYNOD_ABI::detail
