// SPDX-License-Identifier: BSL-1.0
// Rendezvous hashing, highest random weight (Thaler & Ravishankar, IEEE/ACM ToN 6(1), 1998), with
// weights by the logarithmic method (Schindelhauer & Schomaker, SPAA 2005).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/ring/detail/ieee_double.hpp"
#include "synod/ring/detail/node_table.hpp"
#include "synod/ring/detail/rare_points.hpp"
#include "synod/ring/detail/remade_placement.hpp"
#include "synod/ring/detail/rendezvous_scores.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
struct batch_lookup;
}

/// Places a key on the node that scores best for it: each node draws a number u between 0 and 1
/// from its name's hash and the key's, and the smallest -ln(u) / weight owns. So every node owns
/// exactly its weight's share but for chance, replica sets are as good as independent, and any
/// change of a node moves only keys to or from that node. A look-up asks every node: O(nodes).
///
/// The placement is fixed for all time, and part of the interface. With n = `Hash::hash(name, 0)`
/// and h the key's hash, t is the upper 53 bits of `mix64(h ^ n)` (base/detail/random.hpp) and
/// u = 1 - (t + 1/2) / 2^53. The logarithm is our own, in integers (ring/detail/negative_log.hpp);
/// its product with 1 / weight is rounded to double once. Equal products go by t, then by name. So
/// the nodes as a set determine everything.
///
/// A regular value that never changes; copies share their memory. Weights from 2^-1000 to 2^1000
/// are told apart, those beyond are valid.
template <class Hash = xxh3, class Name = std::string_view>
class basic_rendezvous : public detail::remade_placement<basic_rendezvous<Hash, Name>, Hash, Name> {
 public:
  using node = basic_ring_node<Name>;
  using basic_rendezvous::placement_base::index_of;
  using basic_rendezvous::placement_base::make;

  basic_rendezvous() = default;

  /// Errors, with the index of the node in the list: none given (`empty`), a node without a name or
  /// with a weight that is not finite and above zero (`bad_input`), a name for the second time
  /// (`duplicate`), more than `max_ring_nodes` (`too_large`), no memory (`exhausted`).
  /// O(n log n); 20 bytes a node besides the node itself, 8 where all weigh the same.
  static result<basic_rendezvous> make(std::span<node const> nodes) noexcept {
    basic_rendezvous made;
    auto const wrong = made.nodes_.build(nodes, detail::node_order::by_name);
    if (wrong.code != errc::ok) return wrong;
    if (!made.prepare() || !made.rare_.build(made.nodes_.zones(), made.size()))
      return detail::ring_out_of_memory;
    return made;
  }

  /// Index of the node that a hash belongs to, or `no_node`. O(nodes).
  std::uint32_t owner_index_of(std::uint64_t hash) const noexcept {
    return this->empty() ? no_node : scores_.nearest(hash);
  }

  /// All nodes by falling score, each once. O(nodes) for every four of them.
  detail::rendezvous_cursor candidates_of(std::uint64_t hash) const& noexcept {
    if (this->empty()) return {};
    return {scores_, hash};
  }
  void candidates_of(std::uint64_t) const&& = delete;

  /// The nodes in order of their names.
  std::span<node const> nodes() const& noexcept { return nodes_.nodes(); }
  void nodes() const&& = delete;
  /// Index of a node, or `no_node`. O(log nodes).
  std::uint32_t index_of(Name name) const noexcept { return nodes_.index_of(name); }
  /// Number of zones; a node that names none is a zone of its own.
  std::size_t zone_count() const noexcept { return nodes_.zones().count(); }
  /// For each node the number of its zone; null where no two nodes share one.
  std::uint32_t const* zone_numbers() const& noexcept { return nodes_.zones().data(); }
  void zone_numbers() const&& = delete;

  /// Equal nodes with equal weights and zones, hence equal placement of everything.
  friend bool operator==(basic_rendezvous const& a, basic_rendezvous const& b) noexcept {
    return std::equal(a.nodes().begin(), a.nodes().end(), b.nodes().begin(), b.nodes().end());
  }

 private:
  friend detail::batch_lookup;
  friend detail::placement_options;
  friend class detail::remade_placement<basic_rendezvous, Hash, Name>;

  result<basic_rendezvous> remake(std::span<node const> nodes) const noexcept {
    return make(nodes);
  }

  bool prepare() noexcept {
    using detail::rendezvous_nodes;
    auto const all = nodes();
    std::size_t const padded = all.size() + rendezvous_nodes::padding;
    hashes_ = detail::shared_array<std::uint64_t>::allocate(padded);
    if (!hashes_) return false;
    for (std::size_t i = 0; i < padded; ++i)
      hashes_[i] = i < all.size() ? detail::begin_mix(detail::hash_name<Hash>(all[i].name, 0)) : 0;
    scores_.begun = hashes_.data();
    scores_.count = static_cast<std::uint32_t>(all.size());
    scores_.reach = rendezvous_nodes::expected_near * 0x1p31 / scores_.count;

    double lightest = all[0].weight;
    double heaviest = lightest;
    for (node const& one : all) {
      lightest = one.weight < lightest ? one.weight : lightest;
      heaviest = one.weight > heaviest ? one.weight : heaviest;
    }
    if (lightest == heaviest) return true;
    per_weight_ = detail::shared_array<double>::allocate(all.size());
    inverse_weights_ = detail::shared_array<float>::allocate(padded);
    if (!per_weight_ || !inverse_weights_) return false;
    for (std::size_t i = 0; i < padded; ++i) {
      if (i < all.size()) per_weight_[i] = detail::ieee_quotient(1, all[i].weight);
      double const inverse = i < all.size() ? heaviest / all[i].weight : 1;
      constexpr float cap = rendezvous_nodes::max_inverse_weight;
      inverse_weights_[i] = inverse < double{cap} ? static_cast<float>(inverse) : cap;
    }
    scores_.per_weight = per_weight_.data();
    scores_.inverse_weights = inverse_weights_.data();
    scores_.unit = lightest > 0x1p-800 && heaviest < 0x1p800 ? 0x1p27 / heaviest : 0;
    scores_.reach = detail::weighted_reach(scores_);
    return true;
  }

  detail::node_table<Name> nodes_;
  detail::shared_array<std::uint64_t> hashes_;  // begin_mix of them
  detail::shared_array<double> per_weight_;     // none: all nodes weigh the same
  detail::shared_array<float> inverse_weights_;
  detail::rendezvous_nodes scores_;  // refers to the arrays, and is stale after a move
  detail::rare_points rare_;
};

using rendezvous = basic_rendezvous<>;
using numbered_rendezvous = basic_rendezvous<xxh3, node_id>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
