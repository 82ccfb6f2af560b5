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

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/xxh3.hpp"
#include "synod/ring/bucket_placement.hpp"
#include "synod/ring/detail/anchor_table.hpp"
#include "synod/ring/detail/node_removal.hpp"
#include "synod/ring/detail/node_table.hpp"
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
/// Two bases, chosen when it is made (docs/ring-implementation.md):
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
      return !checked || this->empty() ? checked : grown(all);
    });
  }

  /// This anchor with a node's bucket removed. Errors: no such node (`unknown`), also when it was
  /// removed before; the last one (`empty`). O(n log n).
  result<basic_anchor> without(Name name) const noexcept {
    return without(std::span<Name const>{&name, 1});
  }
  /// Removes several nodes in this order, for the cost of one. An error has the index in `names`.
  result<basic_anchor> without(std::span<Name const> names) const noexcept {
    if (names.empty()) return *this;
    detail::node_removal<Name> removal;
    auto wrong = removal.build(*this, names);
    if (wrong.code != errc::ok) return wrong;
    basic_anchor made = detail::placement_options::without_nodes(*this);
    wrong = made.nodes_.build(removal.rest(), detail::node_order::as_given);
    if (wrong.code != errc::ok) return wrong;

    auto bucket_of = detail::shared_array<std::uint32_t>::allocate(this->size());
    auto gone = detail::shared_array<std::uint32_t>::allocate(names.size());
    if (!bucket_of || !gone) return detail::ring_out_of_memory;
    auto const view = table_.view();
    for (std::uint32_t bucket = 0; bucket < view.count; ++bucket) {
      if (view.works(bucket)) bucket_of[view.buckets[bucket].link] = bucket;
    }
    for (std::size_t i = 0; i < names.size(); ++i) gone[i] = bucket_of[index_of(names[i])];
    if (!made.table_.remove_from(table_, {gone.data(), gone.size()}))
      return detail::ring_out_of_memory;
    return made;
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
    return made;
  }

  result<basic_anchor> make_alike(std::span<node const> all) const noexcept {
    return capacity() == 0 ? make(all) : make(all, capacity());
  }

  // `all` has been checked. It holds this anchor's nodes in their order, and then those that join.
  result<basic_anchor> grown(std::span<node const> all) const noexcept {
    basic_anchor made = detail::placement_options::without_nodes(*this);
    auto by_bucket = detail::shared_array<node>::allocate(all.size());
    if (!by_bucket || !made.table_.add_to(table_, static_cast<std::uint32_t>(all.size())))
      return detail::ring_out_of_memory;
    auto const after = made.table_.view();
    for (std::uint32_t bucket = 0; bucket < after.count; ++bucket) {
      if (after.works(bucket)) by_bucket[after.buckets[bucket].link] = all[table_.rank_of(bucket)];
    }
    auto const wrong =
        made.nodes_.build({by_bucket.data(), all.size()}, detail::node_order::as_given);
    if (wrong.code != errc::ok) return wrong;
    return made;
  }

  // For `with_only`. Removes first, so that new nodes take over the buckets of those that leave.
  result<basic_anchor> remake(std::span<node const> listed) const noexcept {
    auto wanted = make_alike(listed);
    if (!wanted) return wanted;
    detail::unlisted_nodes<Name> gone;
    auto all = detail::shared_array<node>::allocate(listed.size());
    if (!all || !gone.build(*this, listed)) return detail::ring_out_of_memory;
    if (gone.names().size() == this->size()) return wanted;
    auto const rest = without(gone.names());
    if (!rest) return rest.error();
    std::size_t joining = rest->size();
    for (node const& each : listed) {
      std::uint32_t const index = rest->index_of(each.name);
      all[index == no_node ? joining++ : index] = each;
    }
    return rest->grown({all.data(), all.size()});
  }

  detail::node_table<Name> nodes_;
  detail::anchor_table table_;
  struct {
    std::uint32_t capacity = 0;
  } options_;
};

using anchor = basic_anchor<>;
using numbered_anchor = basic_anchor<xxh3, node_id>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
