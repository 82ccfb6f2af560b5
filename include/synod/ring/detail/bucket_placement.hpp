// SPDX-License-Identifier: BSL-1.0
// Nodes behind numbered buckets: the placement that jump and jump_back have in common.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/bucket_cursor.hpp"
#include "synod/ring/detail/node_changes.hpp"
#include "synod/ring/detail/node_table.hpp"
#include "synod/ring/detail/rare_points.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/placement.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// The first node with a weight other than 1, which a placement without weights refuses.
template <class Name>
constexpr named_error find_weight(std::span<basic_ring_node<Name> const> nodes,
                                  char const* what) noexcept {
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (is_valid_weight(nodes[i].weight) && nodes[i].weight != 1.0) {
      return node_error(errc::bad_input, what, nodes, i);
    }
  }
  return {};
}

}  // namespace detail

/// Places keys on nodes by the number of a bucket: node i, in the order given, is bucket i. That
/// order is the placement, and part of equality. `with` appends; only the last node can be removed.
/// Balance is perfect but for chance, there is no table, and nodes have no weights.
///
/// A regular value that never changes; copies share the nodes. For each number of replicas, a node
/// more takes one place at most in every replica set (ring/detail/bucket_cursor.hpp).
template <class Rule, class Hash, class Name>
class bucket_placement
    : public detail::placement_base<bucket_placement<Rule, Hash, Name>, Hash, Name> {
 public:
  using node = basic_ring_node<Name>;
  using bucket_placement::placement_base::index_of;
  using bucket_placement::placement_base::make;
  using bucket_placement::placement_base::with;
  using bucket_placement::placement_base::without;

  bucket_placement() = default;

  /// Buckets in the order of these nodes. Errors, with the index of the node in the list: none
  /// given (`empty`), a node without a name or with a weight other than 1 (`bad_input`), a name for
  /// the second time (`duplicate`), more than `max_ring_nodes` (`too_large`), no memory
  /// (`exhausted`). O(n log n).
  static result<bucket_placement> make(std::span<node const> nodes) noexcept {
    if (auto const wrong = detail::find_weight(nodes, Rule::has_no_weights);
        wrong.code != errc::ok) {
      return wrong;
    }
    bucket_placement made;
    auto const wrong = made.nodes_.build(nodes, detail::node_order::as_given);
    if (wrong.code != errc::ok) return wrong;
    if (!made.index_zones()) return detail::ring_out_of_memory;
    return made;
  }

  /// These nodes and further ones behind them. Errors as of `make`; places are indices in `added`.
  result<bucket_placement> with(std::span<node const> added) const noexcept {
    auto const made_of = [](std::span<node const> all) noexcept { return make(all); };
    return detail::make_with(nodes(), added, made_of);
  }

  /// These nodes without the last. Errors: no such node (`unknown`); it is not the last
  /// (`bad_input`, with its index): all behind it would get other buckets; it is the only one
  /// (`empty`).
  result<bucket_placement> without(Name name) const noexcept {
    std::uint32_t const gone = index_of(name);
    if (gone != no_node && gone + 1 != this->size()) return not_the_last(gone);
    return this->without(std::span{&name, 1});
  }

  /// Index of the node that a hash belongs to, or `no_node`.
  std::uint32_t owner_index_of(std::uint64_t hash) const noexcept {
    return this->empty() ? no_node : Rule::bucket(hash, static_cast<std::uint32_t>(this->size()));
  }

  /// The nodes for a hash, the owner first.
  detail::bucket_cursor<Rule> candidates_of(std::uint64_t hash) const& noexcept {
    return {hash, static_cast<std::uint32_t>(this->size())};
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

  /// The same nodes in the same order.
  friend bool operator==(bucket_placement const& a, bucket_placement const& b) noexcept {
    return std::equal(a.nodes().begin(), a.nodes().end(), b.nodes().begin(), b.nodes().end());
  }

 private:
  friend detail::placement_options;

  named_error not_the_last(std::size_t bucket) const noexcept {
    return detail::node_error(errc::bad_input, Rule::only_the_last, nodes(), bucket);
  }

  named_error check_removal(std::uint32_t bucket, std::size_t buckets) const noexcept {
    return bucket + 1 == buckets ? named_error{} : not_the_last(bucket);
  }
  result<bucket_placement> removed(detail::node_removal const& removal) const noexcept {
    return renumbered(removal.moved_to, removal.remaining());
  }

  // For `with_only`. Nodes keep their buckets, and new ones take the vacant buckets in order.
  result<bucket_placement> remake(std::span<node const> listed) const noexcept {
    auto const wanted = make(listed);
    if (!wanted) return wanted.error();
    auto const stays_as = nodes_.indices_in(wanted->nodes_);
    auto buckets = detail::shared_array<std::uint32_t>::allocate(listed.size());
    if (!stays_as || !buckets) return detail::ring_out_of_memory;
    std::fill(buckets.data(), buckets.data() + listed.size(), no_node);
    for (std::uint32_t i = 0; i < this->size(); ++i) {
      if (stays_as[i] != no_node) buckets[stays_as[i]] = i;
    }
    std::size_t next_new = 0;
    for (std::uint32_t i = 0; i < listed.size(); ++i) {
      if (i < this->size() && stays_as[i] != no_node) continue;
      while (next_new < listed.size() && buckets[next_new] != no_node) ++next_new;
      if (next_new == listed.size()) return not_the_last(i);
      buckets[next_new] = i;
    }
    return wanted->renumbered({buckets.data(), listed.size()}, listed.size());
  }

  result<bucket_placement> renumbered(std::span<std::uint32_t const> buckets,
                                      std::size_t count) const noexcept {
    bucket_placement made = *this;
    if (!made.nodes_.renumber(buckets, count)) return detail::ring_out_of_memory;
    if (!made.index_zones()) return detail::ring_out_of_memory;
    return made;
  }

  bool index_zones() noexcept { return rare_.build(nodes_.zones(), this->size()); }

  detail::node_table<Name> nodes_;
  detail::rare_points rare_;  // a node's point is its bucket
};

}  // namespace synod::inline SYNOD_ABI
