// SPDX-License-Identifier: BSL-1.0
// A ring whose points are given and kept, instead of hashed from names: as even as can be, and what
// stores that keep their tokens bring along.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <source_location>
#include <span>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/ring/detail/line_cursor.hpp"
#include "synod/ring/detail/line_table.hpp"
#include "synod/ring/detail/node_changes.hpp"
#include "synod/ring/detail/node_list.hpp"
#include "synod/ring/detail/node_removal.hpp"
#include "synod/ring/detail/node_table.hpp"
#include "synod/ring/detail/point_layout.hpp"
#include "synod/ring/detail/rare_points.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/detail/token_allocation.hpp"
#include "synod/ring/detail/token_founding.hpp"
#include "synod/ring/detail/virtual_nodes.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/ring/interval.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/placement.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI {

/// A ring of tokens: a hash belongs to the first token at or after it; beyond the last, to the
/// first. Where tokens lie is state. Founding nodes get max(1, round(160 x weight)) each, in the
/// order that their points have on a `hash_ring`, at equal distances: every share is exact. A node
/// that joins cuts its tokens off the arcs of those who are the most above their part; what a node
/// gives that leaves or becomes lighter goes to its successors, as on every ring, but past those
/// that would get too much, and to those that have too little. So a change still moves only keys to
/// or from the node that changes, and at 160 tokens a node shares stay within a fiftieth of the
/// nodes' parts while nodes come and go; within a twentieth where a ring loses nearly all of its
/// nodes (measured: docs/placements.md).
///
/// What that costs: a node's tokens depend on the nodes before it. Two machines agree if they
/// applied the same changes in the same order to the same tokens; otherwise tokens have to be told
/// (`point`) and taken over (`make` with tokens). A node that left and comes back gets other keys.
///
/// An immutable value, cheap to copy, safe to share, as `basic_hash_ring` is; owns intervals, so
/// that `plan` works between any two of them, and between one and a `basic_hash_ring`.
template <class Hash = xxh3, class Name = std::string_view>
class basic_token_ring : public detail::placement_base<basic_token_ring<Hash, Name>, Hash, Name> {
 public:
  using node = basic_ring_node<Name>;
  using make_option = std::span<ring_point const>;
  using basic_token_ring::placement_base::index_of;
  using basic_token_ring::placement_base::make;
  using basic_token_ring::placement_base::with;
  using basic_token_ring::placement_base::without;

  basic_token_ring() = default;

  /// The founding ring of these nodes, whatever their order. Errors as of `basic_hash_ring::make`.
  /// O(tokens).
  static result<basic_token_ring> make(std::span<node const> nodes) noexcept {
    std::uint64_t count = 0;
    basic_token_ring made;
    if (auto const no = made.begin(nodes, count); no.code != errc::ok) return no;
    if (!made.found(static_cast<std::uint32_t>(count))) return detail::ring_out_of_memory;
    return made;
  }

  /// A ring of these nodes with tokens of your own, in any order: each token's `node` is an index
  /// in the list of nodes. Errors as above, and with the index of the token in its list: one for no
  /// node (`unknown`), one where there is another already (`duplicate`), more than
  /// `max_ring_points` (`too_large`); with the index of the node: one without tokens (`empty`).
  /// Weights are the parts that later changes aim at; they add and remove tokens as of
  /// `points_of_weight`.
  static result<basic_token_ring> make(std::span<node const> nodes,
                                       std::span<ring_point const> tokens) noexcept {
    std::uint64_t quotas = 0;
    basic_token_ring made;
    if (auto const no = made.begin(nodes, quotas); no.code != errc::ok) return no;
    if (tokens.size() > max_ring_points) {
      return error{errc::too_large, "ring: more than 2^31 points", max_ring_points};
    }
    auto points = detail::shared_array<std::uint64_t>::allocate(tokens.size());
    auto indices = index_list::allocate(nodes.size());
    if (!points || !indices) return detail::ring_out_of_memory;
    std::fill(indices.data(), indices.data() + nodes.size(), no_node);
    for (std::uint32_t i = 0; i < tokens.size(); ++i) {
      if (tokens[i].node >= nodes.size()) {
        return error{errc::unknown, "ring: a token refers to an unknown node", i};
      }
      indices[tokens[i].node] = 0;
      points[i] = tokens[i].point;
    }
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      if (indices[i] == no_node)
        return detail::node_error(errc::empty, "ring: a node without tokens", nodes, i);
      indices[i] = made.index_of(nodes[i].name);
    }
    detail::point_store sorted;
    if (!sort(std::move(points), sorted)) return detail::ring_out_of_memory;
    std::size_t twice = tokens.size();
    detail::stored_points at{sorted};
    for (std::uint64_t before = at.point(); ++at, !at.done(); before = at.point()) {
      if (at.point() == before) twice = std::min<std::size_t>(twice, at.slot());
    }
    if (twice < tokens.size())
      return named_error{{errc::duplicate, "ring: duplicate token", twice},
                         detail::printable_name(nodes[tokens[twice].node].name)};
    auto const for_each_token = [&](auto visit) {
      for (detail::stored_points each{sorted}; !each.done(); ++each)
        visit(ring_point{each.point(), indices[tokens[each.slot()].node]});
    };
    if (!made.finish(sorted.size(), for_each_token)) return detail::ring_out_of_memory;
    return made;
  }

  /// This ring and further nodes, which join in order of the list. Errors as of `make`; places are
  /// indices in the list given. O(tokens), up to logarithms.
  result<basic_token_ring> with(std::span<node const> added) const noexcept {
    if (this->empty()) return make(added);
    return detail::make_with(nodes(), added,
                             [&](std::span<node const> all) { return changed(all, added); });
  }

  /// Adds the nodes that are new and gives the others their listed weight and zone, in this order.
  /// Unlike `with_only`, it keeps the nodes that are not listed.
  /// The tokens are those of calling `with` or `reweighted` for each; errors and cost as of `with`.
  result<basic_token_ring> updated(std::span<node const> listed) const noexcept {
    if (this->empty()) return make(listed);
    if (listed.empty()) return *this;
    auto others = detail::shared_array<node>::allocate(this->size());
    if (!others) return detail::ring_out_of_memory;
    node* end = std::copy(nodes().begin(), nodes().end(), others.data());
    for (node const& each : listed) {
      if (std::uint32_t const i = index_of(each.name); i != no_node) others[i].weight = 0;
    }
    end = std::remove_if(others.data(), end,
                         [](node const& each) { return !is_valid_weight(each.weight); });
    return detail::make_with(std::span<node const>{others.data(), end}, listed,
                             [&](std::span<node const> all) { return changed(all, listed); });
  }

  /// This ring without one node. Errors: no such node (`unknown`); the last one (`empty`).
  result<basic_token_ring> without(Name name) const noexcept {
    return this->without(std::span{&name, 1});
  }

  /// This ring with another weight for one node: heavier, it only gains keys; lighter, it only
  /// loses. Errors: no such node (`unknown`), and as of `make`.
  result<basic_token_ring> reweighted(detail::given_name<Name> name, double weight) const noexcept {
    std::uint32_t const i = index_of(name);
    return detail::make_reweighted(*this, Name{name}, weight, [&](std::span<node const> all) {
      return changed(all, all.subspan(i, 1));
    });
  }

  /// Index of the node that a hash belongs to, or `no_node`. Expected O(1), as on a hash ring.
  std::uint32_t owner_index_of(std::uint64_t hash) const noexcept { return points_.owner(hash); }
  /// The owners of many hashes, faster than one by one: the first `hashes.size()` elements of
  /// `out`, which has as many at least.
  void owners_of(std::span<std::uint64_t const> hashes, std::span<std::uint32_t> out,
                 std::source_location by = std::source_location::current()) const noexcept {
    SYNOD_EXPECTS_OF(by, out.size() >= hashes.size(),
                     "ring: owners_of: the output span is too small");
    points_.owners(hashes.data(), hashes.size(), out.data());
  }
  template <class In, detail::shorter_than<In const> Out>
  void owners_of(In const&, Out&&) const SYNOD_OUTPUT_TOO_SMALL;
  /// The owners of the tokens from a hash on, once round the ring.
  detail::line_cursor candidates_of(std::uint64_t hash) const& noexcept {
    return points_.cursor_from(hash);
  }
  void candidates_of(std::uint64_t) const&& = delete;

  /// The nodes in order of their names.
  std::span<node const> nodes() const& noexcept { return nodes_.nodes(); }
  void nodes() const&& = delete;
  /// Index of a node, or `no_node`. O(log nodes).
  std::uint32_t index_of(Name name) const noexcept { return nodes_.index_of(name); }
  std::size_t zone_count() const noexcept { return nodes_.zones().count(); }
  std::uint32_t const* zone_numbers() const& noexcept { return nodes_.zones().data(); }
  void zone_numbers() const&& = delete;

  /// Every node with its exact share of the hash space, in order of names. O(1).
  std::span<basic_node_share<Name> const> balance() const& noexcept {
    return {shares_.data(), shares_.size()};
  }
  void balance() const&& = delete;
  /// Number of tokens of all nodes together, and all of them in order, as `basic_hash_ring` tells
  /// its points: what to keep so that `make` with nodes and tokens gives this ring again.
  std::size_t point_count() const noexcept { return points_.size(); }
  ring_point point(std::size_t i) const noexcept {
    return points_.at(points_.store().position_of(static_cast<std::uint32_t>(i)));
  }
  detail::point_walk points() const& noexcept { return detail::point_walk{points_}; }
  void points() const&& = delete;

  /// Equal nodes with equal weights, zones and tokens.
  friend bool operator==(basic_token_ring const& a, basic_token_ring const& b) noexcept {
    if (a.point_count() != b.point_count()) return false;
    auto of_b = b.points();
    for (auto of_a = a.points(); !of_a.done(); of_a.advance(), of_b.advance()) {
      if (*of_a != *of_b) return false;
    }
    return std::equal(a.nodes().begin(), a.nodes().end(), b.nodes().begin(), b.nodes().end());
  }

 private:
  friend detail::placement_options;

  using index_list = detail::shared_array<std::uint32_t>;

  // For `with_only`: removes, then adds and reweights in the order of the list.
  result<basic_token_ring> remake(std::span<node const> listed) const noexcept {
    basic_token_ring made;
    std::uint64_t quotas = 0;
    if (auto const no = made.begin(listed, quotas); no.code != errc::ok) return no;
    auto const moved_to = nodes_.indices_in(made.nodes_);
    auto const gone = detail::unmatched(moved_to);
    auto differing = detail::shared_array<node>::allocate(listed.size());
    if (!gone || !differing) return detail::ring_out_of_memory;
    if (gone.size() == this->size()) {
      if (!made.found(static_cast<std::uint32_t>(quotas))) return detail::ring_out_of_memory;
      return made;
    }
    // Only these: rebalancing a node whose weight stays would move keys for no reason.
    node* const end =
        std::copy_if(listed.begin(), listed.end(), differing.data(), [this](node const& each) {
          std::uint32_t const i = index_of(each.name);
          return i == no_node || nodes()[i].weight != each.weight;
        });
    return std::move(made).follow(*this,
                                  {{gone.data(), gone.size()}, {moved_to.data(), this->size()}},
                                  {differing.data(), end}, quotas);
  }

  result<basic_token_ring> removed(detail::node_removal const& removal) const noexcept {
    basic_token_ring made;
    made.nodes_ = nodes_;
    if (!made.nodes_.renumber(removal.moved_to, removal.remaining()))
      return detail::ring_out_of_memory;
    return std::move(made).follow(*this, removal, {}, 0);
  }

  // A ring of these nodes, all of this ring's among them, after each of `listed` got its new quota.
  result<basic_token_ring> changed(std::span<node const> all,
                                   std::span<node const> listed) const noexcept {
    basic_token_ring made;
    std::uint64_t quotas = 0;
    if (auto const no = made.begin(all, quotas); no.code != errc::ok) return no;
    auto const moved_to = nodes_.indices_in(made.nodes_);
    if (!moved_to) return detail::ring_out_of_memory;
    return std::move(made).follow(*this, {{}, {moved_to.data(), this->size()}}, listed, quotas);
  }

  std::uint32_t quota(std::uint32_t i) const noexcept {
    return static_cast<std::uint32_t>(points_of_weight(nodes()[i].weight));
  }

  named_error begin(std::span<node const> given, std::uint64_t& quotas) noexcept {
    auto const no = nodes_.build(given, detail::node_order::by_name);
    return no.code == errc::ok ? detail::count_points(given, quotas) : no;
  }

  // Each point's slot becomes its index in `points`.
  static bool sort(detail::shared_array<std::uint64_t> points,
                   detail::point_store& sorted) noexcept {
    return sorted.allocate(points.size()) &&
           detail::radix_layout::lay_out(sorted, points.data(), points.size(),
                                         [](std::uint32_t) { return 1U; });
  }

  // Founding tokens stand in the order of their nodes' hashed points.
  bool found(std::uint32_t count) noexcept {
    auto points = detail::shared_array<std::uint64_t>::allocate(count);
    auto arcs = detail::shared_array<ring_point>::allocate(count);  // each length with its node
    if (!points || !arcs) return false;
    ring_share::count const each = ring_share::whole().hashes / count;
    for (std::uint32_t i = 0, at = 0, before = 0; i < this->size(); ++i, at += before) {
      std::uint32_t const tokens = quota(i);
      if (tokens != before) detail::found_arcs(tokens, each * tokens, arcs.data() + at);
      ring_point const* const lengths = arcs.data() + at - (tokens == before ? tokens : 0);
      detail::virtual_nodes<Hash, Name> const points_of{nodes()[i].name};
      for (std::uint32_t v = 0; v < tokens; ++v) {
        points[at + v] = points_of[v];
        arcs[at + v] = {lengths[v].point, i};
      }
      before = tokens;
    }
    detail::point_store order;
    if (!sort(std::move(points), order)) return false;
    for (detail::stored_points at{order}; !at.done(); ++at) {  // on its own, so that loads overlap
      ring_point const arc = arcs[at.slot()];
      order.points()[at.position()] = arc.point;
      order.slots()[at.position()] = arc.node;
    }
    arcs = {};
    return finish(count, [&](auto visit) {
      std::uint64_t end = 0;
      std::uint32_t left = count;
      for (detail::stored_points at{order}; !at.done(); ++at) {
        end += at.point();
        visit(ring_point{--left == 0 ? ~std::uint64_t{0} : end - 1, at.slot()});
      }
    });
  }

  // `for_each_token(visit)` visits them in order.
  bool finish(std::uint32_t count, auto for_each_token) noexcept {
    shares_ = detail::shared_array<basic_node_share<Name>>::allocate(this->size());
    if (!shares_ || !points_.begin(count, this->size())) return false;
    for (std::uint32_t i = 0; i < this->size(); ++i) {
      shares_[i] = {nodes()[i].name, nodes()[i].weight, 0, {}};
    }
    detail::ordered_layout layout{points_.store()};
    for_each_token([&](ring_point token) {
      layout.append(token);
      ++shares_[token.node].points;
    });
    layout.finish();
    if (!points_.lay_lines()) return false;
    add_shares(points_, shares_);
    return rare_.build(
        nodes_.zones(), this->size(), [this](std::uint32_t i) { return shares_[i].points; },
        detail::each_point_of(points_));
  }

  // This ring has its nodes already. It gets the tokens of `old` after those of `removal` have left
  // and each of `listed` got its new quota, which adds at most `more` tokens.
  result<basic_token_ring> follow(basic_token_ring const& old, detail::node_removal const& removal,
                                  std::span<node const> listed, std::uint64_t more) && noexcept {
    std::uint64_t const room = old.point_count() + more;
    if (room > max_ring_points) return error{errc::too_large, "ring: more than 2^31 points", 0};
    // While they change, the nodes of both rings are numbered together, in order of names.
    auto const count = static_cast<std::uint32_t>(this->size() + removal.gone.size());
    auto of_old = index_list::allocate(old.size());
    auto of_new = index_list::allocate(this->size());
    auto to_new = index_list::allocate(count);
    detail::token_allocation tokens;
    if (!of_old || !of_new || !to_new || !tokens.allocate(static_cast<std::size_t>(room), count))
      return detail::ring_out_of_memory;
    for (std::uint32_t both = 0, i = 0, k = 0; both < count; ++both) {
      bool const stays = i < old.size() && removal.moved_to[i] == k;
      bool const leaves = i < old.size() && removal.moved_to[i] == no_node &&
                          (k == this->size() || old.nodes()[i].name < nodes()[k].name);
      tokens.load_quotas(both, stays || leaves ? old.quota(i) : 0, leaves ? 0 : quota(k));
      to_new[both] = k;
      if (stays || leaves) of_old[i++] = both;
      if (!leaves) of_new[k++] = both;
    }
    for (auto at = old.points(); !at.done(); at.advance()) {
      tokens.append({(*at).point, of_old[(*at).node]});
    }
    tokens.index();
    bool is_done = true;
    for (std::uint32_t const i : removal.gone) is_done = is_done && tokens.change_quota(of_old[i]);
    for (node const& each : listed)
      is_done = is_done && tokens.change_quota(of_new[index_of(each.name)]);
    auto const for_each_token = [&](auto visit) {
      tokens.in_order(
          [&](ring_point token) { visit(ring_point{token.point, to_new[token.node]}); });
    };
    if (!is_done || !finish(tokens.size(), for_each_token)) return detail::ring_out_of_memory;
    return std::move(*this);
  }

  detail::node_table<Name> nodes_;
  detail::line_table points_;
  detail::rare_points rare_;
  detail::shared_array<basic_node_share<Name>> shares_;
};

/// Nodes with texts for names, keys under XXH3.
using token_ring = basic_token_ring<>;
/// The same with numbers for names.
using numbered_token_ring = basic_token_ring<xxh3, node_id>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
