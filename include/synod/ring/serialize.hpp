// SPDX-License-Identifier: BSL-1.0
// Saving, loading and comparing any placement or `typed_ring` (docs/rings.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/any_placement.hpp"
#include "synod/ring/detail/ring_record.hpp"
#include "synod/ring/detail/ring_state.hpp"

namespace synod::inline SYNOD_ABI {

/// The nodes, the options, and the history where it decides owners. Equal rings give equal bytes on
/// every platform. Of a typed ring's nodes it saves names, weights and zones. O(points).
template <detail::any_placement P>
std::vector<std::byte> save_ring(P const& ring) {
  return detail::write_ring(detail::ring_state::record_of(detail::untyped(ring)));
}

/// A hash of `save_ring`: processes that have the same one agree on every key.
template <detail::any_placement P>
std::uint64_t ring_checksum(P const& ring) {
  return detail::number_at(save_ring(ring).data() + detail::checksum_offset, 8);
}

/// Errors: `bad_input` or `corrupt`, with an offset; `bad_option` if `P` has another algorithm or
/// hash than the saved ring; those of `P::make`.
template <placement P>
result<P> load_ring(std::span<std::byte const> bytes) {
  static_assert(
      !requires { typename P::given_node; },
      "load_ring: a static_ring would refer to these bytes; load a hash_ring");
  auto record = detail::parse_ring<detail::name_of_t<P>>(bytes);
  if (!record) return record.error();
  return detail::ring_state::restore<P>(std::move(record).value());
}

/// Takes the object of each saved name from `nodes`, and ignores the others. Further errors:
/// `unknown`, with the saved node's index; with the index in `nodes`, `duplicate`, and `bad_input`
/// if the projection gives another weight or zone than the saved one.
template <detail::typed_placement P, class Nodes>
result<P> load_ring(std::span<std::byte const> bytes, Nodes&& nodes) {
  auto const names = load_ring<typename P::placement_type>(bytes);
  if (!names) return names.error();
  return detail::ring_state::attach<P>(*names, std::forward<Nodes>(nodes));
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
