// SPDX-License-Identifier: BSL-1.0
// What moves between two typed rings, in terms of the user's nodes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <source_location>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/ring/copies.hpp"
#include "synod/ring/detail/mapped_walk.hpp"
#include "synod/ring/plan.hpp"
#include "synod/ring/typed_ring.hpp"

namespace synod::inline SYNOD_ABI {

/// `Reference` is `Node const&` in a plan, and `Node const*` in copies, where a side may be
/// missing.
template <class Reference>
struct typed_move {
  hash_interval interval;
  Reference from;
  Reference to;

  ring_share share() const noexcept { return interval.share(); }
};

namespace detail {

template <class Before, class After, bool IsCopy>
struct move_mapper {
  Before before;
  After after;

  auto operator()(auto const& at) const noexcept {
    using node = typename Before::node;
    if constexpr (IsCopy) {
      auto const find = [](auto const& ring, std::uint32_t index) {
        return index == no_node ? nullptr : &ring[index];
      };
      return typed_move<node const*>{(*at).interval, find(before, at.from_index()),
                                     find(after, at.to_index())};
    } else {
      return typed_move<node const&>{at->interval, before[at.from_index()], after[at.to_index()]};
    }
  }
};

}  // namespace detail

/// The `plan` of the two placements. It shares both rings, so either may be a temporary.
template <class Node, auto ProjectBefore, interval_placement Before, auto ProjectAfter,
          interval_placement After>
auto plan(typed_ring<Node, ProjectBefore, Before> const& before,
          typed_ring<Node, ProjectAfter, After> const& after,
          std::source_location by = std::source_location::current()) {
  SYNOD_EXPECTS_OF(by, !before.empty() && !after.empty(),
                   "typed_ring: no nodes; use copies(before, after, 1, spread::nodes)");
  using mapper = detail::move_mapper<typed_ring<Node, ProjectBefore, Before>,
                                     typed_ring<Node, ProjectAfter, After>, false>;
  return detail::mapped_walk{plan(Before{before.placement()}, After{after.placement()}),
                             mapper{before, after}};
}

/// Likewise their `copies`. `from` is null where a replica set grows, and `to` where it shrinks.
template <class Node, auto ProjectBefore, interval_placement Before, auto ProjectAfter,
          interval_placement After>
auto copies(typed_ring<Node, ProjectBefore, Before> const& before,
            typed_ring<Node, ProjectAfter, After> const& after, replication rule,
            std::source_location by = std::source_location::current()) {
  using mapper = detail::move_mapper<typed_ring<Node, ProjectBefore, Before>,
                                     typed_ring<Node, ProjectAfter, After>, true>;
  return detail::mapped_walk{copies(Before{before.placement()}, After{after.placement()}, rule, by),
                             mapper{before, after}};
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
