// SPDX-License-Identifier: BSL-1.0
// Where tokens go so that shares stay even: what a node that joins takes, and from whom; what one
// that leaves gives, and to whom.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/interval.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Tokens of nodes, while they change. Whole numbers throughout: the same changes give the same
/// tokens on every machine. A node's part is its quota among all quotas; nodes that have not joined
/// have quota 0 and no tokens.
///
/// Load it with `append` and `set_quota`, call `index`, then make any number of changes. Tokens are
/// linked round the ring and listed by owner, so a change visits only those of the nodes involved.
class token_allocation {
  using wide = ring_share::count;

  struct arc {
    wide length;
    std::uint64_t end;
    std::uint32_t token;
    std::uint32_t entry;
  };
  struct ring_links {
    std::uint32_t previous;
    std::uint32_t next;
  };
  // An element of an owner's list, whose length is in `counts_`.
  struct list_entry {
    std::uint32_t token;
    std::uint32_t next;
  };
  struct giver {
    wide kept;  // in the middle of the next cut; two's complement
    std::uint32_t node;
    arc* arcs;  // a heap; null until it first gives
  };
  struct taker {
    wide owned;
    std::uint32_t node;
  };

  auto taking_later() const noexcept {
    return [this](taker const& a, taker const& b) {
      wide const left = a.owned * quotas_[b.node];
      wide const right = b.owned * quotas_[a.node];
      return left != right ? left > right : a.node > b.node;
    };
  }

 public:
  /// `room` tokens at most, the quotas of `nodes` nodes 0; false when the memory is not to be had.
  bool allocate(std::size_t room, std::uint32_t nodes) noexcept {
    tokens_ = shared_array<ring_point>::allocate(room);
    quotas_ = shared_array<std::uint32_t>::allocate(nodes);
    owned_ = shared_array<wide>::allocate(nodes);
    counts_ = shared_array<std::uint32_t>::allocate(nodes);
    links_ = shared_array<ring_links>::allocate(room);
    entries_ = shared_array<list_entry>::allocate(room);
    heads_ = shared_array<std::uint32_t>::allocate(nodes);
    arcs_ = shared_array<arc>::allocate(room);
    if (!links_ || !entries_ || !heads_ || !arcs_) return false;
    if (!tokens_ || !quotas_ || !owned_ || !counts_) return false;
    for (std::uint32_t i = 0; i < nodes; ++i) {
      owned_[i] = 0;
      quotas_[i] = counts_[i] = 0;
    }
    return true;
  }

  /// In order of their places, which differ. A token of a node that has joined.
  void append(ring_point token) noexcept { tokens_[used_++] = token; }
  void set_quota(std::uint32_t node, std::uint32_t quota) noexcept {
    whole_ += quota;
    whole_ -= quotas_[node];
    quotas_[node] = quota;
  }

  /// Ends loading; there is at least one token. O(tokens).
  void index() noexcept {
    size_ = used_;
    for (std::uint32_t t = 0; t < size_; ++t) {
      links_[t] = {(t == 0 ? size_ : t) - 1, t + 1 == size_ ? 0 : t + 1};
      owned_[tokens_[t].node] += length_of(t);
      ++counts_[tokens_[t].node];
    }
    std::uint32_t end = 0;
    for (std::uint32_t i = 0; i < nodes(); ++i) heads_[i] = end += counts_[i];
    for (std::uint32_t t = 0; t < size_; ++t) {
      std::uint32_t const entry = --heads_[tokens_[t].node];
      entries_[entry] = {t, entry + 1};
    }
  }

  /// Moves keys only to or from `node`. O(nodes + tokens of the nodes that give), up to logarithms.
  /// Returns false when out of memory.
  bool change_quota(std::uint32_t node, std::uint32_t quota) noexcept {
    std::uint32_t const old = quotas_[node];
    set_quota(node, quota);
    return quota > old ? claim(node, quota - old) : release(node);
  }

  std::uint32_t size() const noexcept { return size_; }
  /// Visits the tokens by ascending point.
  template <class Visit>
  void in_order(Visit visit) const noexcept {
    std::uint32_t t = lowest_;
    for (std::uint32_t i = 0; i < size_; ++i, t = links_[t].next) visit(tokens_[t]);
  }

 private:
  /// Gives a node up to `most` further tokens, until it has its part: each cuts the same length off
  /// the start of the longest arc of the node that is left the most above its part. No other keys
  /// move.
  bool claim(std::uint32_t node, std::uint32_t most) noexcept {
    wide const part = part_of(node);
    if (owned_[node] >= part || most == 0) return true;
    wide needed = part - owned_[node];
    auto const wish = [&](std::uint32_t tokens) { return (needed + tokens - 1) / tokens; };

    auto givers = shared_array<giver>::allocate(nodes());
    if (!givers) return false;
    auto const half = wish(most) / 2;
    std::uint32_t count = 0;
    for (std::uint32_t i = 0; i < nodes(); ++i) {
      if (i == node || counts_[i] == 0) continue;
      givers[count++] = {owned_[i] - half, i, nullptr};
    }
    auto const gives_later = [this](giver const& a, giver const& b) {
      constexpr wide sign = wide{1} << 127;  // flipped, so that unsigned order is signed order
      auto const left = (a.kept * quotas_[b.node]) ^ sign;
      auto const right = (b.kept * quotas_[a.node]) ^ sign;
      return left != right ? left < right : a.node > b.node;
    };
    std::make_heap(givers.data(), givers.data() + count, gives_later);

    arc* unused = arcs_.data();
    while (most > 0 && needed > 0 && count > 0) {
      std::pop_heap(givers.data(), givers.data() + count, gives_later);
      giver& from = givers[count - 1];
      if (from.arcs == nullptr) {
        from.arcs = unused;
        unused = copy_arcs(from.node, unused);
        std::make_heap(from.arcs, unused, shorter);
      }
      arc* const first = from.arcs;
      arc* const last = first + counts_[from.node];
      std::pop_heap(first, last, shorter);
      arc& longest = last[-1];
      wide const taken = std::min(wish(most), longest.length - 1);
      if (taken == 0) {
        --count;  // nothing left but single hashes
        continue;
      }
      longest.length -= taken;
      insert_before(longest.token,
                    {longest.end - static_cast<std::uint64_t>(longest.length), node});
      owned_[from.node] -= taken;
      owned_[node] += taken;
      std::push_heap(first, last, shorter);
      from.kept -= taken;
      std::push_heap(givers.data(), givers.data() + count, gives_later);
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
    wide const part = part_of(node);
    if (owned_[node] <= part) return true;
    wide excess = owned_[node] - part;

    auto takers = shared_array<taker>::allocate(nodes());
    if (!takers) return false;
    std::uint32_t const own = counts_[node];
    std::sort(arcs_.data(), copy_arcs(node, arcs_.data()),
              [](arc const& a, arc const& b) { return shorter(b, a); });
    std::uint32_t count = 0;
    wide lacking = 0;
    for (std::uint32_t i = 0; i < nodes(); ++i) {
      if (i == node || counts_[i] == 0) continue;
      takers[count++] = {owned_[i], i};
      lacking += lack_of(i);
    }
    std::make_heap(takers.data(), takers.data() + count, taking_later());

    for (std::uint32_t i = 0; i < own; ++i) {
      arc const& given = arcs_[i];
      if (given.length > excess || (part > 0 && counts_[node] == 1)) continue;
      excess -= given.length;
      std::uint32_t const next = tokens_[links_[given.token].next].node;
      bool const falls = next != node && has_room(next, given.length, excess, lacking);
      std::uint32_t const to = SYNOD_MUTANT(tokens_fall_to_successors, falls, next != node)
                                   ? next
                                   : taker_of(given, node, takers, count);
      tokens_[given.token].node = to;
      lacking -= lack_of(to);
      owned_[to] += given.length;
      lacking += lack_of(to);
      ++counts_[to];
      --counts_[node];
    }
    owned_[node] = part + excess;
    relist(node, own);
    return true;
  }

  static bool shorter(arc const& a, arc const& b) noexcept {
    return a.length != b.length ? a.length < b.length : a.end > b.end;
  }
  std::uint32_t nodes() const noexcept { return static_cast<std::uint32_t>(quotas_.size()); }
  wide part_of(std::uint32_t node) const noexcept {
    return ring_share::whole().hashes / whole_ * quotas_[node] +
           ring_share::whole().hashes % whole_ * quotas_[node] / whole_;
  }
  wide length_of(std::uint32_t token) const noexcept {
    if (size_ == 1) return ring_share::whole().hashes;
    return tokens_[token].point - tokens_[links_[token].previous].point;  // modulo 2^64
  }

  // Returns the end of what it wrote.
  arc* copy_arcs(std::uint32_t node, arc* out) const noexcept {
    std::uint32_t entry = heads_[node];
    for (std::uint32_t i = 0; i < counts_[node]; ++i, entry = entries_[entry].next) {
      std::uint32_t const t = entries_[entry].token;
      *out++ = {length_of(t), tokens_[t].point, t, entry};
    }
    return out;
  }

  void list_with_owner(std::uint32_t token, std::uint32_t entry) noexcept {
    std::uint32_t& head = heads_[tokens_[token].node];
    entries_[entry] = {token, head};
    head = entry;
  }

  void insert_before(std::uint32_t next, ring_point token) noexcept {
    std::uint32_t const t = used_;
    append(token);
    links_[t] = {links_[next].previous, next};
    links_[links_[t].previous].next = t;
    links_[next].previous = t;
    if (token.point < tokens_[lowest_].point) lowest_ = t;
    list_with_owner(t, t);
    ++counts_[token.node];
    ++size_;
  }

  // What a node lacks of 99 hundredths of its part.
  wide lack_of(std::uint32_t node) const noexcept {
    wide const least = part_of(node) / 100 * 99;
    return owned_[node] < least ? least - owned_[node] : 0;
  }
  // Whether a node may have so much more: it stays within a hundredth above its part, and what is
  // left to give makes up for all that the nodes lack.
  bool has_room(std::uint32_t node, wide more, wide left, wide lacking) const noexcept {
    wide const part = part_of(node);
    return owned_[node] + more <= part + part / 100 &&
           lacking - std::min(lack_of(node), more) <= left;
  }

  // Who is to have an arc that does not fall to its successor.
  std::uint32_t taker_of(arc const& given, std::uint32_t node, shared_array<taker>& takers,
                         std::uint32_t& count) noexcept {
    std::uint32_t const next = tokens_[links_[given.token].next].node;
    wide const then = owned_[next] + given.length;
    while (count > 0) {
      std::pop_heap(takers.data(), takers.data() + count, taking_later());
      taker& least = takers[count - 1];
      bool const is_as_it_was = least.owned == owned_[least.node];
      least.owned = owned_[least.node];
      if (counts_[least.node] >= 2 * std::uint64_t{quotas_[least.node]}) {
        --count;
        continue;
      }
      std::push_heap(takers.data(), takers.data() + count, taking_later());
      if (!is_as_it_was) continue;
      std::uint32_t const other = takers[0].node;
      wide const others = owned_[other] + given.length;
      return next != node && then * quotas_[other] <= others * quotas_[next] ? next : other;
    }
    std::uint32_t t = given.token;
    do t = links_[t].next;
    while (tokens_[t].node == node);
    return tokens_[t].node;
  }

  // Lists the `count` former tokens of `node`, which are in `arcs_`, with their present owners. One
  // that went to the owner of the next arc is redundant and is dropped.
  void relist(std::uint32_t node, std::uint32_t count) noexcept {
    for (std::uint32_t i = 0; i < count; ++i) {
      std::uint32_t const t = arcs_[i].token;
      std::uint32_t const owner = tokens_[t].node;
      auto const [previous, next] = links_[t];
      if (owner == node || owner != tokens_[next].node) {
        list_with_owner(t, arcs_[i].entry);
        continue;
      }
      links_[previous].next = next;
      links_[next].previous = previous;
      if (t == lowest_) lowest_ = next;
      --counts_[owner];
      --size_;
    }
  }

  shared_array<ring_point> tokens_;  // never shared: this is its only owner
  shared_array<ring_links> links_;   // by token
  shared_array<list_entry> entries_;
  shared_array<arc> arcs_;             // scratch space for one change
  shared_array<std::uint32_t> heads_;  // the first entry of each node
  shared_array<std::uint32_t> quotas_;
  shared_array<wide> owned_;
  shared_array<std::uint32_t> counts_;  // tokens of each node
  std::uint64_t whole_ = 0;             // all quotas
  std::uint32_t size_ = 0;              // tokens on the ring
  std::uint32_t used_ = 0;              // elements of tokens_, including dropped ones
  std::uint32_t lowest_ = 0;            // the token with the lowest point
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
