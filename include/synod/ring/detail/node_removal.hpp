// SPDX-License-Identifier: BSL-1.0
// The nodes of a placement that remain when several are removed at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/node_list.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Name>
class node_removal {
 public:
  /// Errors, with the index in `names`: a missing or repeated name (`unknown`); no node would be
  /// left (`empty`).
  template <class Placement>
  named_error build(Placement const& from, std::span<Name const> names) noexcept {
    indices_ = shared_array<std::uint32_t>::allocate(from.size());
    if (!indices_) return ring_out_of_memory;
    for (std::uint32_t i = 0; i < from.size(); ++i) indices_[i] = i;
    for (std::size_t i = 0; i < names.size(); ++i) {
      std::uint32_t const gone = from.index_of(names[i]);
      if (gone == no_node || indices_[gone] == no_node) return unknown_node(names[i], i);
      if (i + 1 == from.size()) return last_node(names[i], i);
      indices_[gone] = no_node;
    }
    rest_ = shared_array<basic_ring_node<Name>>::allocate(from.size() - names.size());
    if (!rest_) return ring_out_of_memory;
    std::uint32_t count = 0;
    for (std::uint32_t i = 0; i < from.size(); ++i) {
      if (indices_[i] == no_node) continue;
      rest_[count] = from.nodes()[i];
      indices_[i] = count++;
    }
    return {};
  }

  /// In their previous order.
  std::span<basic_ring_node<Name> const> rest() const noexcept {
    return {rest_.data(), rest_.size()};
  }
  /// The index in `rest()` of the node that had index `old`.
  std::uint32_t new_index(std::uint32_t old) const noexcept { return indices_[old]; }

 private:
  shared_array<basic_ring_node<Name>> rest_;
  shared_array<std::uint32_t> indices_;
};

/// The nodes of a placement that a new list of nodes omits.
template <class Name>
class unlisted_nodes {
 public:
  /// Returns false when out of memory.
  template <class Placement>
  bool build(Placement const& from, std::span<basic_ring_node<Name> const> listed) noexcept {
    auto is_listed = shared_array<bool>::allocate(from.size());
    names_ = shared_array<Name>::allocate(from.size());
    if (!is_listed || !names_) return false;
    for (std::size_t i = 0; i < from.size(); ++i) is_listed[i] = false;
    for (auto const& each : listed) {
      if (std::uint32_t const i = from.index_of(each.name); i != no_node) is_listed[i] = true;
    }
    for (std::size_t i = from.size(); i-- > 0;) {
      if (!is_listed[i]) names_[count_++] = from.nodes()[i].name;
    }
    return true;
  }

  /// From the last node to the first. This order of removal decides owners, so it is fixed.
  std::span<Name const> names() const noexcept { return {names_.data(), count_}; }

 private:
  shared_array<Name> names_;
  std::size_t count_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
