// SPDX-License-Identifier: BSL-1.0
// Where tokens go so that shares stay even: what a node that joins takes, and from whom; what one
// that leaves gives, and to whom.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/detail/token_shares.hpp"
#include "synod/ring/interval.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Tokens of nodes, while they change. Whole numbers throughout: the same changes give the same
/// tokens on every machine.
///
/// Load it with `append` and `load_quotas`, call `index`, then make any number of changes. Tokens
/// are linked round the ring and listed by owner, so a change visits only those of the nodes
/// involved.
class token_allocation {
  using wide = ring_share::count;

  struct arc {
    std::uint64_t spare;  // the length less one
    std::uint64_t end;
    std::uint32_t token;
    std::uint32_t entry;

    bool operator<(arc const& other) const noexcept {
      return (wide{spare} << 64 | ~end) < (wide{other.spare} << 64 | ~other.end);
    }
  };
  struct linked_token {
    std::uint64_t point;
    std::uint32_t node;
    std::uint32_t previous;
    std::uint32_t next;
  };
  // An element of an owner's list, whose length is in `shares_`.
  struct list_entry {
    std::uint32_t token;
    std::uint32_t next;
  };
  static constexpr std::uint32_t no_heap = 0xffffffff;

 public:
  /// `room` tokens at most, the quotas of `nodes` nodes 0; false when the memory is not to be had.
  bool allocate(std::size_t room, std::uint32_t nodes) noexcept {
    tokens_ = shared_array<linked_token>::allocate(room);
    entries_ = shared_array<list_entry>::allocate(room);
    heads_ = shared_array<std::uint32_t>::allocate(nodes);
    heaps_ = shared_array<std::uint32_t>::allocate(nodes);
    arcs_ = shared_array<arc>::allocate(room);
    return tokens_ && entries_ && heads_ && heaps_ && arcs_ && shares_.allocate(nodes);
  }

  /// In order of their places, which differ. A token of a node that has joined.
  void append(ring_point token) noexcept { tokens_[used_++] = {token.point, token.node, 0, 0}; }
  void load_quotas(std::uint32_t node, std::uint32_t now, std::uint32_t planned) noexcept {
    shares_.load_quotas(node, now, planned);
  }

  /// Ends loading; there is at least one token. O(tokens).
  void index() noexcept {
    size_ = used_;
    for (std::uint32_t t = 0; t < size_; ++t) {
      tokens_[t].previous = (t == 0 ? size_ : t) - 1;
      tokens_[t].next = t + 1 == size_ ? 0 : t + 1;
      shares_[tokens_[t].node].owned += wide{spare_of(t)} + 1;
      ++shares_[tokens_[t].node].tokens;
    }
    std::uint32_t end = 0;
    for (std::uint32_t i = 0; i < shares_.size(); ++i) heads_[i] = end += shares_[i].tokens;
    for (std::uint32_t t = 0; t < size_; ++t) {
      std::uint32_t const entry = --heads_[tokens_[t].node];
      entries_[entry] = {t, entry + 1};
    }
    forget_heaps();
  }

  /// Gives `node` its planned quota, and moves keys only to or from it. O(tokens that move), up to
  /// logarithms, once the nodes are ranked. Returns false when out of memory.
  bool change_quota(std::uint32_t node) noexcept {
    std::uint32_t const old = shares_[node].quota;
    std::uint32_t const quota = shares_[node].planned;
    shares_.begin_change(node);
    heaps_[node] = no_heap;
    bool const is_done = quota > old ? claim(node, quota - old) : release(node);
    shares_.end_change();
    return is_done;
  }

  std::uint32_t size() const noexcept { return size_; }
  /// Visits the tokens by ascending point.
  template <class Visit>
  void in_order(Visit visit) const noexcept {
    std::uint32_t t = lowest_;
    for (std::uint32_t i = 0; i < size_; ++i, t = tokens_[t].next)
      visit(ring_point{tokens_[t].point, tokens_[t].node});
  }

 private:
  /// Gives a node up to `most` further tokens, until it has its part: each cuts the same length off
  /// the start of the longest arc of the node that is left the most above its part. No other keys
  /// move.
  bool claim(std::uint32_t node, std::uint32_t most) noexcept {
    wide const part = shares_.part_of(node);
    if (shares_[node].owned >= part || most == 0) return true;
    wide needed = part - shares_[node].owned;
    auto const wish = [&](std::uint32_t tokens) { return (needed + tokens - 1) / tokens; };
    if (!shares_.rank_givers(wish(most) / 2)) return false;

    while (most > 0 && needed > 0 && shares_.giver() != no_node) {
      std::uint32_t const from = shares_.giver();
      arc* const heap = heap_of(from);
      arc longest = heap[0];
      auto const taken = static_cast<std::uint64_t>(std::min(wish(most), wide{longest.spare}));
      if (taken == 0) {
        shares_.drop_giver();  // nothing left but single hashes
        continue;
      }
      longest.spare -= taken;
      SYNOD_PREFETCH(&tokens_[longest.token]);
      sift_down(heap, shares_[from].tokens, 0, longest);
      shares_[node].owned += taken;
      shares_[from].owned -= taken;
      shares_.rank(from);
      insert_before(longest.token, {longest.end - longest.spare - 1, node});
      needed -= taken;
      --most;
    }
    return true;
  }

  /// Takes from a node what it has above its part, all of it for a quota of 0. An arc falls to the
  /// node that follows, as on every ring, unless that would then have more than a hundredth above
  /// its part, or too little would be left to bring all others to a hundredth below theirs: then
  /// the token goes with its arc to the node that has the least of its part, as long as that has
  /// not twice its quota of tokens. No other keys move.
  bool release(std::uint32_t node) noexcept {
    wide const part = shares_.part_of(node);
    if (shares_[node].owned <= part) return true;
    wide excess = shares_[node].owned - part;

    if (!shares_.rank_takers()) return false;
    std::uint32_t const own = shares_[node].tokens;
    arc* const arcs = copy_arcs(node);
    std::sort(arcs, arcs + own, [](arc const& a, arc const& b) { return b < a; });
    wide lacking = shares_.lacking();

    for (std::uint32_t i = 0; i < own; ++i) {
      std::uint32_t const token = arcs[i].token;
      wide const length = wide{arcs[i].spare} + 1;
      if (length > excess || (part > 0 && shares_[node].tokens == 1)) continue;
      excess -= length;
      std::uint32_t const next = tokens_[tokens_[token].next].node;
      bool const falls = next != node && has_room(next, length, excess, lacking);
      std::uint32_t const to = falls ? next : taker_of(token, length, node);
      tokens_[token].node = to;
      if (lacking > 0) lacking -= std::min(shares_.lack_of(to), length);
      shares_[to].owned += length;
      ++shares_[to].tokens;
      --shares_[node].tokens;
      shares_.rank(to);
      heaps_[to] = no_heap;
    }
    shares_[node].owned = part + excess;
    relist(node, arcs, own);
    return true;
  }

  // Modulo 2^64, which also holds for the only token.
  std::uint64_t spare_of(std::uint32_t token) const noexcept {
    return tokens_[token].point - tokens_[tokens_[token].previous].point - 1;
  }

  // Writes the arcs of a node behind the heaps.
  arc* copy_arcs(std::uint32_t node) noexcept {
    std::uint32_t const count = shares_[node].tokens;
    if (count > arcs_.size() - heaps_end_) forget_heaps();
    arc* const out = arcs_.data() + heaps_end_;
    std::uint32_t entry = heads_[node];
    for (std::uint32_t i = 0; i < count; ++i, entry = entries_[entry].next) {
      std::uint32_t const t = entries_[entry].token;
      out[i] = {spare_of(t), tokens_[t].point, t, entry};
    }
    return out;
  }
  // The arcs of a node, the longest on top. The heap lasts as long as the node only gives.
  arc* heap_of(std::uint32_t node) noexcept {
    if (heaps_[node] == no_heap) {
      arc* const arcs = copy_arcs(node);
      std::size_t const count = shares_[node].tokens;
      for (std::size_t i = count / 2; i-- > 0;) sift_down(arcs, count, i, arcs[i]);
      heaps_[node] = heaps_end_;
      heaps_end_ += shares_[node].tokens;
    }
    return arcs_.data() + heaps_[node];
  }
  // Unlike the standard algorithms, it picks the child without a branch.
  static void sift_down(arc* heap, std::size_t count, std::size_t at, arc moved) noexcept {
    for (std::size_t child = (2 * at) + 1; child < count; child = (2 * at) + 1) {
      if (4 * child + 6 < count) {
        SYNOD_PREFETCH(heap + (4 * child) + 3);
        SYNOD_PREFETCH(heap + (4 * child) + 6);
      }
      child += heap[child] < heap[std::min(child + 1, count - 1)] ? 1U : 0U;
      if (!(moved < heap[child])) break;
      heap[at] = heap[child];
      at = child;
    }
    heap[at] = moved;
  }
  void forget_heaps() noexcept {
    std::fill(heaps_.data(), heaps_.data() + heaps_.size(), no_heap);
    heaps_end_ = 0;
  }

  void list_with_owner(std::uint32_t token, std::uint32_t entry) noexcept {
    std::uint32_t& head = heads_[tokens_[token].node];
    entries_[entry] = {token, head};
    head = entry;
  }

  void insert_before(std::uint32_t next, ring_point token) noexcept {
    std::uint32_t const t = used_;
    append(token);
    tokens_[t].previous = tokens_[next].previous;
    tokens_[t].next = next;
    tokens_[tokens_[t].previous].next = t;
    tokens_[next].previous = t;
    if (token.point < tokens_[lowest_].point) lowest_ = t;
    list_with_owner(t, t);
    ++shares_[token.node].tokens;
    ++size_;
  }

  // Whether a node may have so much more: it stays within a hundredth above its part, and what is
  // left to give makes up for all that the nodes lack.
  bool has_room(std::uint32_t node, wide more, wide left, wide lacking) const noexcept {
    wide const part = shares_.part_of(node);
    return shares_[node].owned + more <= part + part / 100 &&
           (lacking <= left || lacking - std::min(shares_.lack_of(node), more) <= left);
  }

  // Who is to have an arc that does not fall to its successor.
  std::uint32_t taker_of(std::uint32_t token, wide length, std::uint32_t node) const noexcept {
    std::uint32_t const next = tokens_[tokens_[token].next].node;
    if (std::uint32_t const other = shares_.taker(); other != no_node) {
      bool const prefers_next =
          next != node && (shares_[next].owned + length) * shares_[other].quota <=
                              (shares_[other].owned + length) * shares_[next].quota;
      return prefers_next ? next : other;
    }
    std::uint32_t t = token;
    do t = tokens_[t].next;
    while (tokens_[t].node == node);
    return tokens_[t].node;
  }

  // Lists the `count` former tokens of `node` with their present owners. One
  // that went to the owner of the next arc is redundant and is dropped.
  void relist(std::uint32_t node, arc const* arcs, std::uint32_t count) noexcept {
    for (std::uint32_t i = 0; i < count; ++i) {
      std::uint32_t const t = arcs[i].token;
      auto const [point, owner, previous, next] = tokens_[t];
      if (owner == node || owner != tokens_[next].node) {
        list_with_owner(t, arcs[i].entry);
        continue;
      }
      tokens_[previous].next = next;
      tokens_[next].previous = previous;
      if (t == lowest_) lowest_ = next;
      if (shares_[owner].tokens-- == 2 * std::uint64_t{shares_[owner].quota}) shares_.rank(owner);
      --size_;
    }
  }

  shared_array<linked_token> tokens_;
  shared_array<list_entry> entries_;
  shared_array<arc> arcs_;             // the heaps, and scratch space behind them
  shared_array<std::uint32_t> heads_;  // the first entry of each node
  shared_array<std::uint32_t> heaps_;  // where each node's begins, or `no_heap`
  token_shares shares_;
  std::uint32_t heaps_end_ = 0;
  std::uint32_t size_ = 0;    // tokens on the ring
  std::uint32_t used_ = 0;    // elements of tokens_, including dropped ones
  std::uint32_t lowest_ = 0;  // the token with the lowest point
};

}  // namespace synod::inline SYNOD_ABI::detail
