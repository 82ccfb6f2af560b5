// SPDX-License-Identifier: BSL-1.0
// What to copy where when one ring follows another and every key has several replicas.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <source_location>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/ring/interval.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/placement.hpp"
#include "synod/ring/plan.hpp"
#include "synod/ring/replicas.hpp"

namespace synod::inline SYNOD_ABI {

/// How many replicas of a key `copies` follows at most.
inline constexpr std::size_t max_copies = 16;

/// The copies that change hands from one placement to the next, streamed as a `ring_plan` is, and
/// under the same rules for what it owns and refers to. A forward range of `basic_ring_move`.
///
/// Intervals are maximal for their pair of nodes, but for zero, which none crosses; those of
/// different pairs may overlap. They come in order of their ends, then of their beginnings.
template <class Before, class After>
class copy_plan {
  using before_ring = std::remove_cvref_t<Before>;
  using after_ring = std::remove_cvref_t<After>;

 public:
  using move_type = basic_ring_move<detail::name_of_t<before_ring>>;
  static constexpr bool owns_a_ring = !std::is_reference_v<Before> || !std::is_reference_v<After>;

  class iterator {
   public:
    using value_type = move_type;
    using reference = move_type;
    using pointer = void;
    using difference_type = std::ptrdiff_t;
    using iterator_concept = std::forward_iterator_tag;
    using iterator_category = std::input_iterator_tag;

    iterator() = default;

    move_type operator*() const noexcept {
      pair const& one = ended_.all[at_];
      return {{one.first, last_}, name_in(*before_, one.from), name_in(*after_, one.to)};
    }

    /// Indices of the two nodes, each in its own ring; `no_node` for a missing one.
    std::uint32_t from_index() const noexcept { return ended_.all[at_].from; }
    std::uint32_t to_index() const noexcept { return ended_.all[at_].to; }

    iterator& operator++() noexcept {
      ++at_;
      find_end();
      return *this;
    }
    iterator operator++(int) noexcept {
      iterator const before = *this;
      ++*this;
      return before;
    }

    /// Iterators of one plan.
    friend bool operator==(iterator const& a, iterator const& b) noexcept {
      return a.at_end() == b.at_end() && (a.at_end() || (a.last_ == b.last_ && a.at_ == b.at_));
    }
    friend bool operator==(iterator const& a, std::default_sentinel_t) noexcept {
      return a.at_end();
    }

   private:
    friend copy_plan;

    // A node of each ring, or `no_node`, and from where on one's copy becomes the other's.
    struct pair {
      std::uint32_t from;
      std::uint32_t to;
      std::uint64_t first;
    };
    struct pairs {
      std::size_t size = 0;
      pair all[max_copies] = {};

      void add(pair const& one) noexcept { all[size++] = one; }
      bool has(pair const& one) const noexcept {
        return std::any_of(all, all + size, [&](pair const& other) {
          return one.to == other.to && one.from == other.from;
        });
      }
    };

    iterator(before_ring const& before, after_ring const& after, std::size_t count,
             spread how) noexcept
        : before_(&before),
          after_(&after),
          old_pieces_(before),
          new_pieces_(after),
          count_(count),
          how_(how) {
      find_end();
    }

    bool at_end() const noexcept { return at_ == ended_.size; }

    // On to the next place where pairs end, unless some that ended are still to be told.
    void find_end() noexcept {
      while (at_end() && !(exhausted_ && going_.size == 0)) {
        pairs const now = exhausted_ ? pairs{} : changes();
        if (now.size + going_.size == 0) {
          next_piece();
          continue;
        }
        at_ = 0;
        ended_.size = 0;
        last_ = next_ - 1;
        pairs on;
        for (std::size_t i = 0; i < going_.size; ++i) {
          (now.has(going_.all[i]) ? on : ended_).add(going_.all[i]);
        }
        for (std::size_t i = 0; i < now.size; ++i) {
          if (!going_.has(now.all[i])) on.add(now.all[i]);
        }
        going_ = on;
        if (!exhausted_) next_piece();
      }
    }

    // Who has a copy before and none after, each with one of those of whom the opposite is true.
    pairs changes() const noexcept {
      std::uint32_t olds[max_copies];
      std::uint32_t news[max_copies];
      std::size_t const old_count =
          before_->replicas_of(next_, std::span{olds, count_}, how_).found;
      std::size_t const new_count = after_->replicas_of(next_, std::span{news, count_}, how_).found;
      auto const same = [&](std::size_t i, std::size_t k) {
        return before_->nodes()[olds[i]].name == after_->nodes()[news[k]].name;
      };
      std::size_t equal = 0;  // most sets stay as they are
      while (equal < old_count && equal < new_count && same(equal, equal)) ++equal;

      pairs found;
      for (std::size_t i = equal; i < old_count; ++i) {
        std::size_t k = equal;
        while (k < new_count && !same(i, k)) ++k;
        if (k == new_count) found.add({olds[i], no_node, next_});
      }
      std::size_t filled = 0;
      for (std::size_t k = equal; k < new_count; ++k) {
        std::size_t i = equal;
        while (i < old_count && !same(i, k)) ++i;
        if (i < old_count) continue;
        if (filled == found.size) found.add({no_node, no_node, next_});
        found.all[filled++].to = news[k];
      }
      return found;
    }

    void next_piece() noexcept {
      next_ = std::min(old_pieces_.last(), new_pieces_.last()) + 1;
      exhausted_ = next_ == 0;
      if (exhausted_) return;
      old_pieces_.seek(next_);
      new_pieces_.seek(next_);
    }

    template <class Ring>
    static auto name_in(Ring const& ring, std::uint32_t node) noexcept {
      return node == no_node ? detail::name_of_t<Ring>{} : ring.nodes()[node].name;
    }

    before_ring const* before_ = nullptr;
    after_ring const* after_ = nullptr;
    detail::piece_cursor<before_ring> old_pieces_;
    detail::piece_cursor<after_ring> new_pieces_;
    std::size_t count_ = 0;
    spread how_ = spread::nodes;
    std::uint64_t next_ = 0;  // the first hash not yet looked at
    bool exhausted_ = false;  // there is none
    pairs going_;             // at the hash before that
    pairs ended_;             // all at last_
    std::uint64_t last_ = 0;
    std::size_t at_ = 0;
  };

  /// Without moves, for as long as it refers to nothing: views have to be default-constructible.
  copy_plan() = default;
  copy_plan(Before&& before, After&& after, std::size_t count, spread how)
      : before_(std::forward<Before>(before)),
        after_(std::forward<After>(after)),
        count_(count),
        how_(how) {}

  iterator begin() const&&
    requires owns_a_ring
  = delete;  // store the plan in a variable first
  iterator begin() const& noexcept {
    before_ring const* const before = before_.get();
    after_ring const* const after = after_.get();
    if (before == nullptr || after == nullptr) return {};
    return {*before, *after, count_, how_};
  }
  static iterator end() noexcept { return {}; }

  /// All that moves, exactly: with r replicas up to r times the hash space. Reads the whole plan.
  ring_share share() const noexcept { return detail::share_of(*this); }

 private:
  detail::held<Before> before_;
  detail::held<After> after_;
  std::size_t count_ = 0;
  spread how_ = spread::nodes;
};

/// What to copy where, when every key has the replicas that `replicas(key, rule)` names, and the
/// placement changes:
///
///     constexpr replication rule{3, spread::zones};
///     for (auto [interval, from, to] : copies(ring, next, rule)) ...
///
/// `to` needs what is in the interval and `from` may drop it then; `from` is empty where a set
/// grows, `to` where it shrinks. If `from` is dead or empty, read a key from any other node of
/// `ring.replicas(key, rule)`: until the change they all have it.
///
/// With one replica this is `plan`. At most `max_copies` replicas, or it is a contract violation.
/// Reading all of it takes two replica sets for every point of both.
template <class Before, class After>
  requires interval_placement<std::remove_cvref_t<Before>> &&
           interval_placement<std::remove_cvref_t<After>> &&
           detail::comparable_placements<std::remove_cvref_t<Before>, std::remove_cvref_t<After>>
copy_plan<Before, After> copies(Before&& before, After&& after, replication rule,
                                std::source_location by = std::source_location::current()) {
  SYNOD_EXPECTS_OF(by, rule.count <= max_copies, "ring: copies: more than 16 replicas");
  return {std::forward<Before>(before), std::forward<After>(after), rule.count, rule.how};
}
/// The same with the rule's members, also between typed rings.
template <class Before, class After>
auto copies(Before&& before, After&& after, std::size_t count, spread how,
            std::source_location by = std::source_location::current())
    -> decltype(copies(std::declval<Before>(), std::declval<After>(), replication{count, how})) {
  return copies(std::forward<Before>(before), std::forward<After>(after), replication{count, how},
                by);
}
/// The spread has no default: a plan for another spread than that of the replicas misses keys.
template <class Before, class After>
auto copies(Before&& before, After&& after, std::size_t count)
    -> decltype(copies(std::declval<Before>(), std::declval<After>(), count, spread::nodes)) {
  static_assert(sizeof(Before) == 0,
                "copies: pass the same replication{count, spread} as to replicas(); "
                "spread::nodes if that call has no spread");
  return copies(std::forward<Before>(before), std::forward<After>(after), count, spread::nodes);
}

}  // namespace synod::inline SYNOD_ABI
