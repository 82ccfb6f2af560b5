// SPDX-License-Identifier: BSL-1.0
// The nodes of a placement that remain when several are removed at once.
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

/// Some, but not all, of a placement's nodes.
struct node_removal {
  /// Their indices, in the order of removal.
  std::span<std::uint32_t const> gone;
  /// For each old index the new one, or `no_node`. The other nodes keep their order.
  std::span<std::uint32_t const> moved_to;

  constexpr std::size_t remaining() const noexcept { return moved_to.size() - gone.size(); }
  /// Writes the `remaining()` nodes.
  template <class Node>
  constexpr void copy_rest(std::span<Node const> nodes, Node* rest) const noexcept {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      if (moved_to[i] != no_node) rest[moved_to[i]] = nodes[i];
    }
  }
};

/// Finds the named nodes, in `scratch` of twice as many elements as there are nodes. The error is
/// that of the first name that could not be removed on its own, with its index in `names`: a
/// missing or repeated name (`unknown`); that of `may_go(index, nodes left)`; no node would be left
/// (`empty`).
template <class Name, class Placement, class MayGo>
constexpr named_error find_removal(Placement const& from, auto const& names, bool may_empty,
                                   MayGo may_go, std::uint32_t* scratch,
                                   node_removal& found) noexcept {
  std::size_t const size = from.size();
  std::uint32_t* const moved_to = scratch;
  std::uint32_t* const gone = scratch + size;
  for (std::size_t i = 0; i < size; ++i) moved_to[i] = 0;
  std::size_t count = 0;
  for (auto const& given : names) {
    Name const name = as_name<Name>(given);
    std::uint32_t const index = from.index_of(name);
    if (index == no_node || moved_to[index] == no_node) return unknown_node(name, count);
    if (auto const no = may_go(index, size - count); no.code != errc::ok)
      return at_place(no, count);
    if (count + 1 == size && !may_empty) return last_node(name, count);
    moved_to[gone[count++] = index] = no_node;
  }
  for (std::uint32_t i = 0, next = 0; i < size; ++i) {
    if (moved_to[i] != no_node) moved_to[i] = next++;
  }
  found = {{gone, count}, {moved_to, size}};
  return {};
}

/// The indices that have no match, from the last to the first; null when out of memory. This order
/// of removal decides owners, so it is fixed.
inline shared_array<std::uint32_t> unmatched(shared_array<std::uint32_t> const& matches) noexcept {
  if (!matches) return {};
  std::size_t count = 0;
  for (std::size_t i = 0; i < matches.size(); ++i) count += matches[i] == no_node;
  auto gone = shared_array<std::uint32_t>::allocate(count);
  for (std::uint32_t i = 0; gone && count > 0; ++i) {
    if (matches[i] == no_node) gone[--count] = i;
  }
  return gone;
}

}  // namespace synod::inline SYNOD_ABI::detail
