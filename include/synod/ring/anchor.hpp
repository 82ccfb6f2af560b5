// SPDX-License-Identifier: BSL-1.0
// AnchorHash (Mendelson, Vargaftik, Barabash, Lorenz, Keslassy, Orda, arXiv 1812.09674): numbered
// buckets, any of which may be removed.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string_view>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/ring/detail/anchor_table.hpp"
#include "synod/ring/detail/bucket_placement.hpp"
#include "synod/ring/detail/node_removal.hpp"
#include "synod/ring/detail/node_table.hpp"
#include "synod/ring/detail/rare_points.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/placement.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
struct batch_lookup;
struct ring_state;
}  // namespace detail

/// Places keys on nodes that may fail in any order: perfectly balanced but for chance, 8 bytes a
/// bucket, and a change of a node moves only keys to or from it, exactly.
///
/// The nodes are put into buckets in the order given. `without` removes any node's bucket; removed
/// buckets form a stack, and `with` puts the new node, whatever its name, into the bucket that was
/// removed last. So the placement depends on the order of all changes, which users replicate as a
/// log; that state is part of equality.
///
/// Two bases, chosen when it is made (docs/internals.md):
/// - `make(nodes)`: the first draw is JumpBackHash over the buckets there have been, and where none
///   is removed, a node more gets a new one. As many nodes as anybody wants.
/// - `make(nodes, capacity)`: the anchor of the paper, with buckets for so many nodes and no more,
///   of which those without a node count as removed. The faster one, as long as most have a node.
///
/// A regular value that never changes; copies share their memory. Nodes have no weights.
template <class Hash = xxh3, class Name = std::string_view>
class basic_anchor : public detail::placement_base<basic_anchor<Hash, Name>, Hash, Name> {
 public:
  using node = basic_ring_node<Name>;
  using make_option = std::size_t;
  using basic_anchor::placement_base::index_of;
  using basic_anchor::placement_base::make;
  using basic_anchor::placement_base::with;
  using basic_anchor::placement_base::without;

  basic_anchor() = default;

  /// Errors, with the index of the node in the list: none given (`empty`), a node without a name or
  /// with a weight other than 1 (`bad_input`), a name for the second time (`duplicate`), more than
  /// `max_ring_nodes` or than the capacity (`too_large`), no memory (`exhausted`). O(n log n).
  static result<basic_anchor> make(std::span<node const> nodes) noexcept { return place(nodes, 0); }
  /// The same with a fixed capacity, from the number of nodes to `max_ring_nodes`; where it is
  /// beyond that, `too_large`.
  static result<basic_anchor> make(std::span<node const> nodes, std::size_t capacity) noexcept {
    if (capacity > max_ring_nodes) return error{errc::too_large, "anchor: capacity over 2^24", 0};
    if (nodes.size() > capacity) return detail::node_error(errc::too_large, full, nodes, capacity);
    return place(nodes, static_cast<std::uint32_t>(capacity));
  }

  /// This anchor with each node in the bucket that was removed last; where none is removed, in a
  /// new one. Errors as of `make`; `too_large` where the capacity is used up. O(n log n).
  result<basic_anchor> with(std::span<node const> added) const noexcept {
    if (added.empty()) return *this;
    return detail::make_with(nodes(), added, [this](std::span<node const> all) {
      auto const checked = make_alike(all);
      if (!checked || this->empty()) return checked;
      return checked->joined(table_, [](std::uint32_t rank) { return rank; });
    });
  }

  /// This anchor with a node's bucket removed. Errors: no such node (`unknown`), also when it was
  /// removed before; the last one (`empty`). O(buckets).
  result<basic_anchor> without(Name name) const noexcept {
    return this->without(std::span{&name, 1});
  }

  /// Index of the node that a hash belongs to, or `no_node`. Expected 1 + ln(buckets / nodes)
  /// steps.
  SYNOD_ALWAYS_INLINE std::uint32_t owner_index_of(std::uint64_t hash) const noexcept {
    return table_.find_node(hash);
  }

  /// The nodes for a hash, the owner first.
  detail::anchor_cursor candidates_of(std::uint64_t hash) const& noexcept {
    return {table_.view(), hash};
  }
  void candidates_of(std::uint64_t) const&& = delete;

  /// The nodes in order of their buckets.
  std::span<node const> nodes() const& noexcept { return nodes_.nodes(); }
  void nodes() const&& = delete;
  /// Index of a node, or `no_node`. O(log nodes).
  std::uint32_t index_of(Name name) const noexcept { return nodes_.index_of(name); }
  /// Number of zones; a node that names none is a zone of its own.
  std::size_t zone_count() const noexcept { return nodes_.zones().count(); }
  /// For each node the number of its zone; null where no two nodes share one.
  std::uint32_t const* zone_numbers() const& noexcept { return nodes_.zones().data(); }
  void zone_numbers() const&& = delete;

  /// Number of buckets, working and removed.
  std::size_t bucket_count() const noexcept { return table_.count(); }
  /// The capacity it was made with; 0: as many as anybody wants.
  std::size_t capacity() const noexcept { return options_.capacity; }

  /// Equal nodes in equal buckets, and the same buckets removed in the same order: hence equal
  /// placement of everything, now and after the same changes.
  friend bool operator==(basic_anchor const& a, basic_anchor const& b) noexcept {
    return a.capacity() == b.capacity() && a.table_ == b.table_ &&
           std::equal(a.nodes().begin(), a.nodes().end(), b.nodes().begin(), b.nodes().end());
  }

 private:
  friend detail::batch_lookup;
  friend detail::placement_options;
  friend detail::ring_state;
  using index_list = detail::shared_array<std::uint32_t>;

  static constexpr char const* full = "anchor: more nodes than its capacity";
  static constexpr char const* has_no_weights = "anchor: weights must be 1";

  static result<basic_anchor> place(std::span<node const> nodes, std::uint32_t capacity) noexcept {
    if (auto const wrong = detail::find_weight(nodes, has_no_weights); wrong.code != errc::ok) {
      return wrong;
    }
    basic_anchor made;
    made.options_.capacity = capacity;
    auto const wrong = made.nodes_.build(nodes, detail::node_order::as_given);
    if (wrong.code != errc::ok) return wrong;
    if (!made.table_.build(static_cast<std::uint32_t>(nodes.size()), capacity)) {
      return detail::ring_out_of_memory;
    }
    if (!made.index_zones()) return detail::ring_out_of_memory;
    return made;
  }

  result<basic_anchor> make_alike(std::span<node const> all) const noexcept {
    return capacity() == 0 ? make(all) : make(all, capacity());
  }

  result<basic_anchor> removed(detail::node_removal const& removal) const noexcept {
    basic_anchor made = *this;
    if (!made.nodes_.renumber(removal.moved_to, removal.remaining()) ||
        !remove_buckets(removal.gone, made.table_))
      return detail::ring_out_of_memory;
    if (!made.index_zones()) return detail::ring_out_of_memory;
    return made;
  }

  // Sets `rest` to this table without the buckets of these nodes. False when out of memory.
  bool remove_buckets(std::span<std::uint32_t const> gone,
                      detail::anchor_table& rest) const noexcept {
    auto bucket_of = index_list::allocate(this->size());
    auto buckets = index_list::allocate(gone.size());
    if (!bucket_of || !buckets) return false;
    for_each_bucket(
        [&](ring_point each) { bucket_of[each.node] = static_cast<std::uint32_t>(each.point); });
    for (std::size_t i = 0; i < gone.size(); ++i) buckets[i] = bucket_of[gone[i]];
    return rest.remove_from(table_, {buckets.data(), buckets.size()});
  }

  // These nodes in the buckets of `before` and in those that follow. `node_of` maps the `rank_of`
  // a bucket to the index of its node.
  result<basic_anchor> joined(detail::anchor_table const& before, auto node_of) const noexcept {
    basic_anchor made = *this;
    auto moved_to = index_list::allocate(this->size());
    if (!moved_to || !made.table_.add_to(before, static_cast<std::uint32_t>(this->size())))
      return detail::ring_out_of_memory;
    made.for_each_bucket([&](ring_point each) {
      moved_to[node_of(before.rank_of(static_cast<std::uint32_t>(each.point)))] = each.node;
    });
    if (!made.nodes_.renumber({moved_to.data(), this->size()}, this->size()))
      return detail::ring_out_of_memory;
    if (!made.index_zones()) return detail::ring_out_of_memory;
    return made;
  }

  // For `with_only`. Removes first, so that new nodes take over the buckets of those that leave.
  result<basic_anchor> remake(std::span<node const> listed) const noexcept {
    auto wanted = make_alike(listed);
    if (!wanted) return wanted;
    auto const stays_as = nodes_.indices_in(wanted->nodes_);
    auto const gone = detail::unmatched(stays_as);
    auto by_rank = index_list::allocate(listed.size());
    auto stays = detail::shared_array<bool>::allocate(listed.size());
    if (!gone || !by_rank || !stays) return detail::ring_out_of_memory;
    if (gone.size() == this->size()) return wanted;
    detail::anchor_table rest;
    if (!remove_buckets({gone.data(), gone.size()}, rest)) return detail::ring_out_of_memory;
    std::fill(stays.data(), stays.data() + listed.size(), false);
    std::size_t rank = 0;
    for (std::size_t i = 0; i < this->size(); ++i) {
      if (stays_as[i] != no_node) stays[by_rank[rank++] = stays_as[i]] = true;
    }
    for (std::uint32_t i = 0; i < listed.size(); ++i) {
      if (!stays[i]) by_rank[rank++] = i;
    }
    return wanted->joined(rest, [&](std::uint32_t i) { return by_rank[i]; });
  }

  // Visits each working bucket as the point of its node.
  void for_each_bucket(auto visit) const noexcept {
    auto const view = table_.view();
    for (std::uint32_t bucket = 0; bucket < view.count; ++bucket) {
      if (view.works(bucket)) visit(ring_point{bucket, view.buckets[bucket].link});
    }
  }

  // With a capacity, the candidates are random draws, which no index can skip.
  bool index_zones() noexcept {
    rare_ = {};
    if (capacity() != 0 || nodes_.zones().trivial()) return true;
    return rare_.build(
        nodes_.zones(), this->size(), [](std::uint32_t) { return 1U; },
        [this](auto visit) { this->for_each_bucket(visit); });
  }

  detail::node_table<Name> nodes_;
  detail::anchor_table table_;
  detail::rare_points rare_;
  struct {
    std::uint32_t capacity = 0;
  } options_;
};

using anchor = basic_anchor<>;
using numbered_anchor = basic_anchor<xxh3, node_id>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
