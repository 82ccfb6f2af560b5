// SPDX-License-Identifier: BSL-1.0
// The placement after a change of the node list. The result is that of removing nodes one by one
// from the back, then adding and reweighting in the order of the new list; if no node stays, the
// additions come first. No algorithm is rebuilt once per changed node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "apps/synod-ring/placements.hpp"

namespace synod_ring {

/// Points into the old placement and the new list.
struct list_difference {
  std::vector<std::string_view> removed;    ///< from the back
  std::vector<synod::ring_node_view> kept;  ///< in the old order, with the new weights
  std::vector<synod::ring_node_view> added;
  std::vector<synod::ring_node_view> updated;  ///< added or reweighted
};

template <class Placement>
list_difference difference(Placement const& before, std::vector<synod::ring_node> const& after) {
  list_difference change;
  std::vector<synod::ring_node const*> successors(before.size());
  for (auto const& node : after) {
    std::uint32_t const index = before.index_of(node.name);
    if (index == synod::no_node) {
      change.added.push_back(node);
    } else {
      successors[index] = &node;
      if (before.nodes()[index].weight == node.weight) continue;
    }
    change.updated.push_back(node);
  }
  for (std::size_t i = 0; i < successors.size(); ++i) {
    if (successors[i] != nullptr) {
      change.kept.push_back(*successors[i]);
    } else {
      change.removed.push_back(before.nodes()[i].name);
    }
  }
  std::reverse(change.removed.begin(), change.removed.end());
  return change;
}

template <class Placement>
Placement without_all(Placement const& before, std::span<std::string_view const> names) {
  auto rest = before.without(names);
  if (!rest) throw bad_input{rest.error().what};
  return std::move(rest).value();
}

/// For the algorithms that depend only on their list of nodes.
template <class Placement>
Placement transition(Placement const& before, list_difference const& change) {
  if constexpr (std::is_same_v<Placement, synod::jump> ||
                std::is_same_v<Placement, synod::jump_back>) {
    for (std::string_view const name : change.removed) {
      if (!change.kept.empty() &&
          before.index_of(name) < before.index_of(change.kept.back().name)) {
        throw bad_input{std::string{before.without(name).error().what} + ": " +
                        text::excerpt(name)};
      }
    }
  }
  auto nodes = change.kept;
  nodes.insert(nodes.end(), change.added.begin(), change.added.end());
  return placed<Placement>(nodes);
}

/// `before` must come straight from `make`. An added node takes the bucket that was removed last,
/// which undoes that removal.
inline synod::anchor transition(synod::anchor const& before, list_difference const& change) {
  std::vector<synod::ring_node_view> buckets(before.nodes().begin(), before.nodes().end());
  for (auto const& node : change.kept) buckets[before.index_of(node.name)] = node;
  auto removed = change.removed;
  for (auto const& node : change.added) {
    if (change.kept.empty() || removed.empty()) {
      buckets.push_back(node);
    } else {
      buckets[before.index_of(removed.back())] = node;
      removed.pop_back();
    }
  }
  return without_all(placed<synod::anchor>(buckets), removed);
}

inline synod::token_ring transition(synod::token_ring const& before,
                                    list_difference const& change) {
  auto const update = [&change](synod::token_ring const& ring) {
    return value_or_throw(ring.updated(change.updated), change.updated);
  };
  return change.kept.empty() ? without_all(update(before), change.removed)
                             : update(without_all(before, change.removed));
}

}  // namespace synod_ring
