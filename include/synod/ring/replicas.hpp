// SPDX-License-Identifier: BSL-1.0
// Replica sets: the distinct nodes that hold a key, apart from each other as far as asked.
//
// A placement names candidates for a hash, in order of preference, nodes possibly again and again;
// what is here picks from them. So distinctness, zones and the shortfall are the same for all.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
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
  Cursor start{};
  std::uint32_t nodes = 0;
  std::uint32_t zones = 0;
  bool relaxes = false;                    // `spread::zones_first`
  std::uint32_t const* zone_of = nullptr;  // null if no two nodes share a zone, or it is irrelevant
  rare_view rare{};
};

/// Such a cursor ranks the nodes, so none comes twice, and walking it again is expensive.
template <class Cursor>
concept ranking_cursor =
    requires(Cursor const& at, bool (*accepts)(std::uint32_t)) { at.first_accepted(accepts); };

/// Picks from candidates. Who was picked already, its user knows (`was_given`).
template <candidate_cursor Cursor>
class replica_picker {
  static constexpr bool is_ranking = ranking_cursor<Cursor>;

 public:
  constexpr explicit replica_picker(replica_source<Cursor> const& from) noexcept
      : from_(from), at_(from.start), node_(from.start.node()), zones_left_(from.zones) {}

  constexpr replica_source<Cursor> const& source() const noexcept { return from_; }
  constexpr std::uint32_t node() const noexcept { return node_; }

  /// On to the next candidate that stands apart from all given; false: there is none. With
  /// `may_skip` it may find one without walking there, which `gave` then does not know.
  template <class WasGiven>
  constexpr bool next(WasGiven was_given, bool may_skip = true) noexcept {
    bool const has_all_zones = from_.relaxes && is_by_zone() && --zones_left_ == 0;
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
    return from_.zone_of[a] == from_.zone_of[b];
  }

  /// Whether a candidate on the way here was given that clashes with `node`, the current one: by
  /// walking the way again, for who did not write it down.
  SYNOD_NOINLINE constexpr bool gave(std::uint32_t node) const noexcept {
    auto const is_in_zone = [&](std::uint32_t i) {
      return from_.zone_of[i] == from_.zone_of[node];
    };
    if constexpr (is_ranking) {
      return from_.zone_of != nullptr &&
             (from_.start.first_accepted(is_in_zone) == node) == second_;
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
    std::span<ring_point const> points;
    if (from_.rare.groups != nullptr) points = from_.rare.points(is_by_zone(), accepts);
    if (points.data() != nullptr) {
      node_ = first_among(at_, points, from_.rare.position, accepts);
    } else if constexpr (is_ranking) {
      node_ = from_.start.first_accepted(accepts);
    } else {
      return false;
    }
    return node_ != no_node;
  }

  replica_source<Cursor> from_;
  Cursor at_{};
  std::size_t passed_ = 0;  // candidates before `at_`, in this turn
  std::uint32_t node_ = no_node;
  std::uint32_t zones_left_ = 0;  // including that of the current node
  bool second_ = false;           // the turn in which zones no longer matter
};

/// A `T` that only sets of several replicas need. Otherwise it is neither written nor copied.
template <class T>
union if_several {
  constexpr if_several() noexcept : none() {}
  constexpr if_several(std::in_place_t, auto make) noexcept : value(make()) {}
  static constexpr if_several of(std::size_t count, auto make) noexcept {
    return count > 1 ? if_several{std::in_place, make} : if_several{};
  }

  char none;
  T value;
};

/// So many replicas are kept in a list; more are marked in a bitmap.
inline constexpr std::uint32_t few_replicas = 16;

/// `was_given` for a list. It has no early exit, which would be mispredicted.
struct given_list {
  std::span<std::uint32_t const> nodes;

  constexpr bool operator()(auto const& picker, std::uint32_t node) const noexcept {
    bool is_given = false;
    for (std::uint32_t const each : nodes) is_given |= picker.clash(each, node);
    return is_given;
  }
};

/// Fills all of `out`, which is not empty, with indices. O(candidates passed x replicas).
template <candidate_cursor Cursor>
constexpr void fill_replicas(replica_source<Cursor> const& from,
                             std::span<std::uint32_t> out) noexcept {
  replica_picker<Cursor> picker{from};
  std::size_t filled = 0;
  do out[filled++] = picker.node();
  while (filled < out.size() && picker.next(given_list{out.first(filled)}));
}

/// Takes replica i of a large set. Virtual, so that the search is compiled once for each cursor.
class replica_sink {
 public:
  constexpr virtual void put(std::size_t i, std::uint32_t node) noexcept = 0;

 protected:
  ~replica_sink() = default;
};

/// Finds `count` replicas, at least one, with a bitmap of 16 KiB on the stack. O(candidates
/// passed), as long as each node and zone has a bit of its own.
template <candidate_cursor Cursor>
SYNOD_NOINLINE constexpr void put_many_replicas(replica_source<Cursor> const& from,
                                                std::size_t count, replica_sink& out) noexcept {
  constexpr std::size_t words = 2048;
  std::size_t const bits = std::size_t{from.nodes} + (from.zone_of == nullptr ? 0 : from.zones);
  bool const is_exact = bits <= 64 * words;
  std::uint64_t given[words];  // by node, then by zone
  for (std::size_t i = 0; i < words && 64 * i < bits; ++i) given[i] = 0;
  auto const mark = [&](std::size_t bit) {
    given[bit / 64 % words] |= std::uint64_t{1} << bit % 64;
  };
  auto const was_given = [&](replica_picker<Cursor> const& at, std::uint32_t node) {
    std::size_t const bit = at.is_by_zone() ? from.nodes + from.zone_of[node] : node;
    return (given[bit / 64 % words] >> bit % 64 & 1) != 0 && (is_exact || at.gave(node));
  };
  replica_picker<Cursor> picker{from};
  std::size_t filled = 0;
  do {
    out.put(filled++, picker.node());
    mark(picker.node());
    if (picker.is_by_zone()) mark(from.nodes + from.zone_of[picker.node()]);
  } while (filled < count && picker.next(was_given, is_exact));
}
/// The same for a function `put(i, node)`.
template <candidate_cursor Cursor, class Put>
constexpr void for_many_replicas(replica_source<Cursor> const& from, std::size_t count,
                                 Put put) noexcept {
  struct sink final : replica_sink {
    constexpr explicit sink(Put given) noexcept : function(given) {}
    constexpr void put(std::size_t i, std::uint32_t node) noexcept override { function(i, node); }
    Put function;
  } out{put};
  put_many_replicas(from, count, out);
}

}  // namespace detail

/// A lazy walk over the replica set of a hash: the owner first, no node twice. It yields as many
/// names as can be, and says beforehand how many it will be short.
///
/// A forward range of names. It, its iterators and the names are good while the placement it came
/// from is there, or any copy of that. No allocation. Up to 16 nodes a step costs O(1) for each
/// candidate it passes; beyond, a walk starts over for every 16 nodes instead of remembering them,
/// so whoever lists many nodes does it cheaper by the calls that fill a span.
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
    constexpr std::uint32_t index() const noexcept { return index_; }

    constexpr iterator& operator++() noexcept {
      if (++given_ == found_) return *this;
      if (given_ <= remembered) seen_[given_ - 1] = index_;
      if (given_ >= remembered) {
        find_beyond();
      } else {
        if (!picker_.value.next(detail::given_list{{seen_, given_}})) given_ = found_;
        index_ = picker_.value.node();
      }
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
    using picker = detail::replica_picker<Cursor>;

    static constexpr std::uint32_t remembered = detail::few_replicas;

    SYNOD_NOINLINE constexpr void find_beyond() noexcept {
      if constexpr (detail::ranking_cursor<Cursor>) {
        auto const was_given = [this](picker const& at, std::uint32_t node) {
          return detail::given_list{seen_}(at, node) || at.gave(node);
        };
        if (!picker_.value.next(was_given, false)) given_ = found_;
        index_ = picker_.value.node();
      } else {
        if (given_ % remembered == 0) {  // from here on, `seen_` has the next nodes
          detail::for_many_replicas(
              picker_.value.source(), std::min(found_, given_ + remembered),
              [this](std::size_t i, std::uint32_t node) { seen_[i % remembered] = node; });
        }
        index_ = seen_[given_ % remembered];
      }
    }

    constexpr explicit iterator(replica_walk const& walk) noexcept
        : picker_(detail::if_several<picker>::of(walk.size(),
                                                 [&] { return picker{walk.from_.value}; })),
          nodes_(walk.nodes_),
          found_(static_cast<std::uint32_t>(walk.size())),
          index_(walk.owner_) {}

    detail::if_several<picker> picker_;
    basic_ring_node<Name> const* nodes_ = nullptr;
    std::uint32_t found_ = 0;  // nodes there will be
    std::uint32_t given_ = 0;  // nodes before this one
    std::uint32_t index_ = no_node;
    std::uint32_t seen_[remembered] = {};
  };

  constexpr replica_walk() = default;
  /// The walk over `count.found` nodes. It calls `source()` for several, and otherwise `owner()`.
  /// Users ask a placement.
  constexpr replica_walk(auto owner, auto source, basic_ring_node<Name> const* nodes,
                         replica_count count) noexcept
      : from_(decltype(from_)::of(count.found, source)),
        owner_(count.found > 1 ? from_.value.start.node() : owner()),
        nodes_(nodes),
        count_(count) {}

  constexpr iterator begin() const noexcept { return iterator{*this}; }
  static constexpr iterator end() noexcept { return {}; }

  constexpr std::size_t size() const noexcept { return count_.found; }
  constexpr bool empty() const noexcept { return size() == 0; }
  /// Replicas asked for that cannot be: there are too few nodes, or zones.
  constexpr std::size_t shortfall() const noexcept { return count_.shortfall; }

 private:
  detail::if_several<detail::replica_source<Cursor>> from_;
  std::uint32_t owner_ = no_node;
  basic_ring_node<Name> const* nodes_ = nullptr;
  replica_count count_;
};

}  // namespace synod::inline SYNOD_ABI
