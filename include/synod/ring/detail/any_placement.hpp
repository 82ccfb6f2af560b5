// SPDX-License-Identifier: BSL-1.0
// What functions need to take a placement and a `typed_ring` alike.
#pragma once

#include <cstdint>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/ring/detail/key_check.hpp"
#include "synod/ring/placement.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class P>
concept typed_placement = placement<typename P::placement_type> && !placement<P> &&
                          requires(P const& ring) { ring.placement(), ring[0]; };
template <class P>
concept any_placement = placement<P> || typed_placement<P>;

/// The placement of the names. It has the same indices.
template <class P>
constexpr auto const& untyped(P const& ring) noexcept {
  if constexpr (typed_placement<P>) {
    return ring.placement();
  } else {
    return ring;
  }
}
template <class P>
using untyped_t = std::remove_cvref_t<decltype(untyped(std::declval<P const&>()))>;

/// The node at an index, as `owner` returns it: its name, or the user's object.
template <class P>
constexpr decltype(auto) node_at(P const& ring, std::uint32_t index) noexcept {
  if constexpr (typed_placement<P>) {
    return ring[index];
  } else {
    auto name = ring.nodes()[index].name;
    return name;
  }
}
template <class P>
using node_reference = decltype(node_at(std::declval<P const&>(), 0));

template <class Key, class P>
concept key_for = key_like<Key> || typed_placement<P>;

}  // namespace synod::inline SYNOD_ABI::detail
