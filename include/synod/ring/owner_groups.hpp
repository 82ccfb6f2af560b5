// SPDX-License-Identifier: BSL-1.0
// Splits a batch of keys by owner, for one request to each node (docs/rings.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <span>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/batch.hpp"
#include "synod/ring/detail/any_placement.hpp"
#include "synod/ring/detail/first_candidate.hpp"
#include "synod/ring/detail/mapped_walk.hpp"
#include "synod/ring/detail/node_list.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI {

/// The keys of a batch that go to one node.
template <detail::any_placement P>
struct owner_group {
  /// Its name; for a `typed_ring`, a reference to the user's node.
  detail::node_reference<P> node;
  /// Where its keys are in the batch, in ascending order. Never empty.
  std::span<std::size_t const> positions;
};

namespace detail {

struct batch_grouping;

/// Sets `positions` to 0, 1, 2 ... ordered stably by `owners`, which are below `nodes`. A radix
/// sort, so that a small batch on a large ring costs nothing per node. False if out of memory.
inline bool order_by_owner(std::span<std::uint32_t const> owners, std::size_t nodes,
                           shared_array<std::size_t>& positions) noexcept {
  constexpr std::size_t radix = 64;
  positions = shared_array<std::size_t>::allocate(owners.size());
  auto next = shared_array<std::size_t>::allocate(owners.size());
  if (!positions || !next) return false;
  for (std::size_t i = 0; i < owners.size(); ++i) positions[i] = i;
  for (unsigned shift = 0; (std::uint64_t{1} << shift) < nodes; shift += 6) {
    std::array<std::size_t, radix> starts{};
    for (std::uint32_t const owner : owners) ++starts[(owner >> shift) % radix];
    std::size_t sum = 0;
    for (std::size_t& start : starts) sum += std::exchange(start, sum);
    for (std::size_t const position : std::span{positions.data(), positions.size()})
      next[starts[(owners[position] >> shift) % radix]++] = position;
    std::swap(positions, next);
  }
  return true;
}

}  // namespace detail

/// A range of `owner_group`, in the order of the ring's `nodes()`. It refers to the ring, but not
/// to the keys.
template <detail::any_placement P>
class owner_groups {
  struct stored_group {
    std::uint32_t node;
    std::span<std::size_t const> positions;
  };
  struct with_node {
    P const* ring = nullptr;
    owner_group<P> operator()(auto const& at) const noexcept {
      return {detail::node_at(*ring, at->node), at->positions};
    }
  };

 public:
  using iterator = typename detail::mapped_walk<std::span<stored_group const>, with_node>::iterator;

  [[nodiscard]] iterator begin() const noexcept { return {stored().begin(), {ring_}}; }
  [[nodiscard]] iterator end() const noexcept { return {stored().end(), {ring_}}; }
  /// The number of nodes that have a key of the batch.
  [[nodiscard]] std::size_t size() const noexcept { return groups_.size(); }
  [[nodiscard]] bool empty() const noexcept { return size() == 0; }

 private:
  friend detail::batch_grouping;

  [[nodiscard]] std::span<stored_group const> stored() const noexcept {
    return {groups_.data(), groups_.size()};
  }

  P const* ring_ = nullptr;
  detail::shared_array<std::size_t> positions_;
  detail::shared_array<stored_group> groups_;
};

namespace detail {

struct batch_grouping {
  /// `find_owners` fills a span with the owner's index for each of `count` keys.
  template <class P, class FindOwners>
  static result<owner_groups<P>> group(P const& ring, std::size_t count, FindOwners find_owners) {
    auto owners = shared_array<std::uint32_t>::allocate(count);
    if (!owners) return ring_out_of_memory;
    std::span<std::uint32_t> const owner_at{owners.data(), count};
    find_owners(owner_at);
    if (std::ranges::find(owner_at, no_node) != owner_at.end())
      return error{errc::empty, ring.empty() ? "ring: no nodes" : "ring: no healthy node", 0};

    owner_groups<P> made;
    made.ring_ = &ring;
    if (!order_by_owner(owner_at, ring.size(), made.positions_)) return ring_out_of_memory;
    std::span<std::size_t const> const sorted{made.positions_.data(), count};
    auto const ends_group = [&](std::size_t i) {
      return i + 1 == count || owner_at[sorted[i]] != owner_at[sorted[i + 1]];
    };
    std::size_t groups = 0;
    for (std::size_t i = 0; i < count; ++i) groups += ends_group(i) ? 1U : 0U;
    made.groups_ = decltype(made.groups_)::allocate(groups);
    if (!made.groups_) return ring_out_of_memory;
    for (std::size_t i = 0, first = 0, filled = 0; i < count; ++i) {
      if (!ends_group(i)) continue;
      made.groups_[filled++] = {owner_at[sorted[i]], sorted.subspan(first, i + 1 - first)};
      first = i + 1;
    }
    return made;
  }
};

}  // namespace detail

/// Groups a sized range of keys by `ring.owner(key)`, in O(keys) lookups. Errors: `empty` if there
/// are keys but no nodes; `exhausted`.
template <detail::any_placement P, detail::keys_for<P> Keys>
result<owner_groups<P>> group_by_owner(P const& ring, Keys&& keys) {
  return detail::batch_grouping::group(
      ring, static_cast<std::size_t>(std::ranges::size(keys)),
      [&](std::span<std::uint32_t> out) { synod::owners(ring, keys, out); });
}

/// Groups them by `ring.owner_if(key, is_healthy)`. The error is `empty` if no node is healthy.
template <detail::any_placement P, detail::keys_for<P> Keys,
          detail::predicate_of<detail::node_reference<P>> IsHealthy>
result<owner_groups<P>> group_by_owner(P const& ring, Keys&& keys, IsHealthy&& is_healthy) {
  auto const accepts = [&](std::uint32_t node) {
    return static_cast<bool>(is_healthy(detail::node_at(ring, node)));
  };
  auto const find_owners = [&](std::span<std::uint32_t> out) {
    bool has_failed = false;  // one search through all nodes is enough
    detail::batch_lookup{}.for_each_hash(ring, keys, [&](std::size_t i, std::uint64_t hash) {
      out[i] = has_failed ? no_node : detail::owner_index_if(detail::untyped(ring), hash, accepts);
      has_failed = out[i] == no_node;
    });
  };
  return detail::batch_grouping::group(ring, static_cast<std::size_t>(std::ranges::size(keys)),
                                       find_owners);
}

template <detail::any_placement P>
result<owner_groups<P>> group_by_owner(P const&&, auto&&...) SYNOD_STORE_THE_RING;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
