// SPDX-License-Identifier: BSL-1.0
// Replica sets: the distinct nodes that hold a key, apart from each other as far as asked.
//
// A placement names candidates for a hash, in order of preference, nodes possibly again and again;
// what is here picks from them. So distinctness, zones and the shortfall are the same for all.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/mutant.hpp"
#include "synod/ring/detail/rare_points.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI {

/// How far apart the nodes of a replica set stand. In none is a node twice.
enum class spread : std::uint8_t {
  nodes,        ///< distinct nodes, whatever their zones
  zones,        ///< distinct zones: one node of each at most
  zones_first,  ///< one node of each zone, as far as there are zones; then further nodes
};
constexpr char const* name_of(spread how) noexcept {
  constexpr char const* names[] = {"nodes", "zones", "zones_first"};
  return names[static_cast<int>(how)];
}

/// How many replicas a key has, and how they are spread. Define it once, and pass it both to
/// `replicas` and to `copies`.
struct replication {
  constexpr replication(std::size_t replicas, spread apart) noexcept
      : count(replicas), how(apart) {}

  std::size_t count;
  spread how;
};

/// How many replicas there are, and how many of those asked for cannot be.
struct replica_count {
  std::size_t found = 0;
  std::size_t shortfall = 0;

  friend constexpr bool operator==(replica_count, replica_count) = default;

  /// `3 replicas, 2 too few`
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, replica_count count) {
    out << std::uint64_t{count.found} << (count.found == 1 ? " replica" : " replicas");
    if (count.shortfall != 0) out << ", " << std::uint64_t{count.shortfall} << " too few";
    return out;
  }
};

/// The candidates for one hash, best first, as indices of nodes. The first is the owner; the same
/// node may come again; by the time it is `done`, every node has come at least once, and `node` may
/// no longer be asked.
template <class C>
concept candidate_cursor =
    std::default_initializable<C> && std::copyable<C> && requires(C cursor, C const& at) {
      { at.done() } noexcept -> std::same_as<bool>;
      { at.node() } noexcept -> std::same_as<std::uint32_t>;
      { cursor.advance() } noexcept;
    };

namespace detail {

/// What a replica set is picked from.
template <candidate_cursor Cursor>
struct replica_source {
  Cursor start{};  // not needed for a set of one
  std::uint32_t owner = no_node;
  std::uint32_t zones = 0;
  std::uint32_t const* zone_of = nullptr;  // null if no two nodes share a zone, or it is irrelevant
  rare_view rare{};
  bool relaxes = false;  // `spread::zones_first`
};

/// Picks from candidates. Who was picked already, its user knows (`was_given`).
template <candidate_cursor Cursor>
class replica_picker {
  // Such a cursor ranks the nodes, so none comes twice; stepping back over it is expensive.
  static constexpr bool is_ranking =
      requires(Cursor const& at, bool (*accepts)(std::uint32_t)) { at.first_accepted(accepts); };

 public:
  constexpr replica_picker() = default;
  constexpr explicit replica_picker(replica_source<Cursor> const& from) noexcept
      : from_(from), at_(from.start), node_(from.owner) {}

  constexpr std::uint32_t node() const noexcept { return node_; }

  /// On to the next candidate that stands apart from all given; false: there is none. With
  /// `may_skip` it may find one without walking there, which `gave` then does not know.
  template <class WasGiven>
  constexpr bool next(WasGiven was_given, bool may_skip = true) noexcept {
    bool const has_all_zones = from_.relaxes && is_by_zone() && --from_.zones == 0;
    for (std::size_t failed = 0;; ++failed) {
      at_.advance();
      ++passed_;
      if (at_.done() || (has_all_zones && !second_)) {
        if (!from_.relaxes || !is_by_zone()) return false;
        second_ = true;
        at_ = from_.start;
        passed_ = 0;
      }
      node_ = at_.node();
      if (!was_given(*this, node_)) return true;
      bool const has_shortcut = is_ranking ? is_by_zone() : from_.rare.groups != nullptr;
      if (has_shortcut && may_skip && (failed & (failed - 1)) == 0 && skip(was_given)) return true;
    }
  }

  /// Whether nodes must differ in their zones, at this stage.
  constexpr bool is_by_zone() const noexcept { return from_.zone_of != nullptr && !second_; }
  /// Whether two nodes may not stand in one set, at this stage.
  constexpr bool clash(std::uint32_t a, std::uint32_t b) const noexcept {
    if (!is_by_zone()) return a == b;
    return SYNOD_MUTANT(zone_counted_twice, from_.zone_of[a] == from_.zone_of[b], a == b);
  }

  /// Whether a candidate on the way here was given that clashes with `node`, the current one: by
  /// walking the way again, for who did not write it down.
  SYNOD_NOINLINE constexpr bool gave(std::uint32_t node) const noexcept {
    auto const is_in_zone = [&](std::uint32_t i) {
      return from_.zone_of[i] == from_.zone_of[node];
    };
    if constexpr (is_ranking) {
      return from_.zone_of != nullptr && (from_.start.first_accepted(is_in_zone) == node) == second_;
    } else {
      Cursor way = from_.start;
      if (second_) {  // in the first turn a zone's first candidate was given
        while (!is_in_zone(way.node())) way.advance();
        if (way.node() == node) return true;
        way = from_.start;
      }
      for (std::size_t i = 0; i < passed_; ++i, way.advance()) {
        if (clash(way.node(), node)) return true;
      }
      return false;
    }
  }

 private:
  // All candidates so far clash, so the next replica is the first of all that does not.
  SYNOD_NOINLINE constexpr bool skip(auto was_given) noexcept {
    auto const accepts = [&](std::uint32_t node) { return !was_given(*this, node); };
    if constexpr (is_ranking) {
      node_ = from_.start.first_accepted(accepts);
    } else {
      auto const points = from_.rare.points(is_by_zone(), accepts);
      if (points.data() == nullptr) return false;
      node_ = first_among(at_, points, from_.rare.position, accepts);
    }
    return node_ != no_node;
  }

  replica_source<Cursor> from_;  // its `zones` count down, and include that of the current node
  Cursor at_{};
  std::size_t passed_ = 0;  // candidates before `at_`, in this turn
  std::uint32_t node_ = no_node;
  bool second_ = false;  // the turn in which zones no longer matter
};

}  // namespace detail

/// A lazy walk over the replica set of a hash: the owner first, no node twice. It yields as many
/// names as can be, and says beforehand how many it will be short.
///
/// A forward range of names. It, its iterators and the names are good while the placement it came
/// from is there, or any copy of that. No allocation. Up to 16 nodes a step costs O(1) for each
/// candidate it passes; beyond, a walk looks back over its way instead of remembering it, so
/// whoever lists many nodes does it cheaper by the calls that fill a span.
template <candidate_cursor Cursor, class Name>
class replica_walk {
 public:
  class iterator {
   public:
    using value_type = Name;
    using reference = Name;
    using pointer = void;
    using difference_type = std::ptrdiff_t;
    using iterator_concept = std::forward_iterator_tag;
    using iterator_category = std::input_iterator_tag;

    constexpr iterator() = default;

    constexpr Name operator*() const noexcept { return nodes_[index()].name; }
    /// The node's index in its placement, instead of its name.
    constexpr std::uint32_t index() const noexcept { return picker_.node(); }

    constexpr iterator& operator++() noexcept {
      if (given_ < remembered) seen_[given_] = index();
      ++given_;
      if (given_ == found_) return *this;
      auto const was_given = [this](auto const& picker, std::uint32_t node) {
        std::uint32_t const kept = std::min(given_, remembered);
        for (std::uint32_t i = 0; i < kept; ++i) {
          if (picker.clash(seen_[i], node)) return true;
        }
        return given_ > remembered && picker.gave(node);
      };
      if (!picker_.next(was_given, given_ < remembered)) given_ = found_;
      return *this;
    }
    constexpr iterator operator++(int) noexcept {
      iterator const before = *this;
      ++*this;
      return before;
    }

    /// Iterators of one walk.
    friend constexpr bool operator==(iterator const& a, iterator const& b) noexcept {
      return a.found_ - a.given_ == b.found_ - b.given_;
    }
    friend constexpr bool operator==(iterator const& a, std::default_sentinel_t) noexcept {
      return a.given_ == a.found_;
    }

   private:
    friend replica_walk;

    static constexpr std::uint32_t remembered = 16;

    constexpr explicit iterator(replica_walk const& walk) noexcept
        : picker_(walk.from_),
          nodes_(walk.nodes_),
          found_(static_cast<std::uint32_t>(walk.size())) {}

    detail::replica_picker<Cursor> picker_;
    basic_ring_node<Name> const* nodes_ = nullptr;
    std::uint32_t found_ = 0;  // nodes there will be
    std::uint32_t given_ = 0;  // nodes before this one
    std::uint32_t seen_[remembered] = {};
  };

  constexpr replica_walk() = default;
  /// The walk over `count.found` nodes of what `source()` returns. Users ask a placement.
  constexpr replica_walk(auto source, basic_ring_node<Name> const* nodes,
                         replica_count count) noexcept
      : from_(source()), nodes_(nodes), count_(count) {}

  constexpr iterator begin() const noexcept { return iterator{*this}; }
  static constexpr iterator end() noexcept { return {}; }

  constexpr std::size_t size() const noexcept { return count_.found; }
  constexpr bool empty() const noexcept { return size() == 0; }
  /// Replicas asked for that cannot be: there are too few nodes, or zones.
  constexpr std::size_t shortfall() const noexcept { return count_.shortfall; }

 private:
  detail::replica_source<Cursor> from_;
  basic_ring_node<Name> const* nodes_ = nullptr;
  replica_count count_;
};

namespace detail {

/// Fills all of `out`, which is not empty, with indices. O(candidates passed x replicas).
template <candidate_cursor Cursor>
constexpr void fill_replicas(replica_source<Cursor> const& from,
                             std::span<std::uint32_t> out) noexcept {
  replica_picker<Cursor> picker{from};
  std::size_t filled = 0;
  auto const was_given = [&](auto const& at, std::uint32_t node) {
    for (std::size_t i = 0; i < filled; ++i) {
      if (at.clash(out[i], node)) return true;
    }
    return false;
  };
  do out[filled++] = picker.node();
  while (filled < out.size() && picker.next(was_given));
}

/// Larger sets are marked in a bitmap.
inline constexpr std::size_t few_replicas = 16;

/// Calls `put(i, node)` for `count` replicas, at least one, in O(candidates passed). Returns false
/// instead if the nodes and zones do not fit into a bitmap of 16 KiB on the stack.
template <candidate_cursor Cursor>
SYNOD_NOINLINE constexpr bool put_many_replicas(replica_source<Cursor> const& from,
                                                std::size_t nodes, std::size_t count,
                                                auto put) noexcept {
  constexpr std::size_t words = 2048;
  std::size_t const bits = nodes + (from.zone_of == nullptr ? 0 : from.zones);
  if (bits > 64 * words) return false;
  std::uint64_t given[words];  // by node, then by zone
  for (std::size_t i = 0; 64 * i < bits; ++i) given[i] = 0;
  auto const mark = [&](std::size_t bit) { given[bit / 64] |= std::uint64_t{1} << bit % 64; };
  auto const was_given = [&](auto const& at, std::uint32_t node) {
    std::size_t const bit = at.is_by_zone() ? nodes + from.zone_of[node] : node;
    return (given[bit / 64] >> bit % 64 & 1) != 0;
  };
  replica_picker<Cursor> picker{from};
  std::size_t filled = 0;
  do {
    put(filled++, picker.node());
    mark(picker.node());
    if (picker.is_by_zone()) mark(nodes + from.zone_of[picker.node()]);
  } while (filled < count && picker.next(was_given));
  return true;
}

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
