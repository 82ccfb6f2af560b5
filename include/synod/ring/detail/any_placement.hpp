// SPDX-License-Identifier: BSL-1.0
// What functions need to take a placement and a `typed_ring` alike.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <iterator>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/hash/policy.hpp"
#include "synod/ring/placement.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class P>
concept typed_placement = placement<typename P::placement_type> && requires { typename P::node; };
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

/// Such as `vector<uint8_t>`: either bytes, or a list of small numbers.
template <class Key>
concept ambiguous_key = !hashable_key<Key> && !has_key_hook<Key> && requires(Key const& key) {
  requires sizeof(*std::begin(key)) == 1;
  requires std::integral<listed_type<Key>> || std::same_as<listed_type<Key>, std::byte>;
  requires !std::same_as<listed_type<Key>, bool>;
};
#define SYNOD_AMBIGUOUS_KEY                                           \
  [[deprecated(                                                       \
      "this key has another owner than the same bytes as text: pass " \
      "std::as_bytes(std::span{key}), or synod::hash_members(key) to keep its owner")]]

template <class Key, class P>
concept key_for = hashable_key<Key> || (typed_placement<P> && !ambiguous_key<Key>);

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
