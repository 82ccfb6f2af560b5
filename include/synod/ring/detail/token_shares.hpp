// SPDX-License-Identifier: BSL-1.0
// What the nodes of a token ring own while it changes, and who gives or takes next.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/node_tournament.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/interval.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A node's part is its quota among all quotas; nodes that have not joined have quota 0 and no
/// tokens. Each node changes its quota at most once, to the one that was planned.
///
/// The rankings last from one change to the next, so that a change does not visit all nodes.
class token_shares {
 public:
  using wide = ring_share::count;

  struct account {
    wide owned = 0;
    std::uint32_t quota = 0;
    std::uint32_t planned = 0;
    std::uint32_t tokens = 0;
  };

  /// Returns false when out of memory.
  bool allocate(std::size_t nodes) noexcept {
    accounts_ = shared_array<account>::allocate(nodes);
    for (std::size_t i = 0; i < accounts_.size(); ++i) accounts_[i] = {};
    return static_cast<bool>(accounts_);
  }
  std::uint32_t size() const noexcept { return static_cast<std::uint32_t>(accounts_.size()); }
  /// After loading, whoever changes an account calls `rank` before changing another.
  account& operator[](std::uint32_t node) noexcept { return accounts_[node]; }
  account const& operator[](std::uint32_t node) const noexcept { return accounts_[node]; }

  void load_quotas(std::uint32_t node, std::uint32_t now, std::uint32_t planned) noexcept {
    accounts_[node].quota = now;
    accounts_[node].planned = planned;
    whole_ += now;
  }

  /// Gives the node its planned quota. It is in no ranking until `end_change`.
  void begin_change(std::uint32_t node) noexcept {
    changing_ = node;
    rank(node);
    whole_ = whole_ + accounts_[node].planned - accounts_[node].quota;
    accounts_[node].quota = accounts_[node].planned;
    unit_ = ring_share::whole().hashes / whole_;
    remainder_ = static_cast<std::uint64_t>(ring_share::whole().hashes % whole_);
  }
  void end_change() noexcept {
    std::uint32_t const node = changing_;
    changing_ = no_node;
    if (has_spent_givers_) givers_ = {};
    has_spent_givers_ = false;
    rank(node);
  }

  void rank(std::uint32_t node) noexcept {
    if (givers_.is_built()) givers_.update(seat_of(node), node, is_ranked(node), gives_first{this});
    takers_.update(node, node, can_take(node), takes_first{this});
    poorest_.update(node, node, is_ranked(node), takes_first{this});
  }

  wide part_of(std::uint32_t node) const noexcept {
    std::uint32_t const quota = accounts_[node].quota;
    return unit_ * quota + remainder_ * quota / whole_;
  }
  /// What a node lacks of 99 hundredths of its part.
  wide lack_of(std::uint32_t node) const noexcept {
    wide const least = part_of(node) / 100 * 99;
    return accounts_[node].owned < least ? least - accounts_[node].owned : 0;
  }

  /// Ranks the nodes by what they keep of their parts after giving `cut`. O(distinct quotas), up to
  /// a logarithm, except the first time. Returns false when out of memory.
  bool rank_givers(wide cut) noexcept {
    cut_ = cut;
    if (!givers_.is_built()) return seat_givers();
    for (std::size_t i = 0; i < mixed_count_; ++i) givers_.replay(mixed_[i], gives_first{this});
    return true;
  }
  /// The node that keeps the most, or `no_node`.
  std::uint32_t giver() const noexcept { return givers_.winner(); }
  /// Passes over it for the rest of this change.
  void drop_giver() noexcept {
    has_spent_givers_ = true;
    givers_.update(seat_of(giver()), giver(), false, gives_first{this});
  }

  /// Returns false when out of memory.
  bool rank_takers() noexcept {
    auto const build = [this](node_tournament& ranking, auto is_seated) {
      auto const seated = [&](std::size_t i) {
        auto const node = static_cast<std::uint32_t>(i);
        return (this->*is_seated)(node) ? node : no_node;
      };
      return ranking.is_built() || ranking.build(size(), seated, takes_first{this});
    };
    return build(takers_, &token_shares::can_take) && build(poorest_, &token_shares::is_ranked);
  }
  /// Of the nodes with less than twice their quota of tokens, the one that has the least of its
  /// part; or `no_node`.
  std::uint32_t taker() const noexcept { return takers_.winner(); }
  /// The sum of `lack_of` over the other nodes. Visits only those that lack something, or nearly.
  wide lacking() const noexcept {
    wide const enough = ((unit_ + 1) / 100 + 1) * 99;  // for each unit of a quota
    wide sum = 0;
    poorest_.for_each(
        [&](std::uint32_t i) { return accounts_[i].owned < enough * accounts_[i].quota; },
        [&](std::uint32_t i) { sum += lack_of(i); });
    return sum;
  }

 private:
  struct gives_first {
    token_shares const* of;
    bool operator()(std::uint32_t a, std::uint32_t b) const noexcept {
      constexpr wide sign = wide{1} << 127;  // flipped, so that unsigned order is signed order
      wide const left = (((*of)[a].owned - of->cut_) * (*of)[b].quota) ^ sign;
      wide const right = (((*of)[b].owned - of->cut_) * (*of)[a].quota) ^ sign;
      return left + (a < b ? 1U : 0U) > right;
    }
  };
  struct takes_first {
    token_shares const* of;
    bool operator()(std::uint32_t a, std::uint32_t b) const noexcept {
      return (*of)[a].owned * (*of)[b].quota < (*of)[b].owned * (*of)[a].quota + (a < b ? 1U : 0U);
    }
  };

  bool is_ranked(std::uint32_t node) const noexcept {
    return node != changing_ && accounts_[node].tokens != 0;
  }
  bool can_take(std::uint32_t node) const noexcept {
    return is_ranked(node) && accounts_[node].tokens < 2 * std::uint64_t{accounts_[node].quota};
  }
  // The key of a node's seat among the givers: it has one for each of its two quotas.
  std::uint32_t key_of(std::uint32_t node) const noexcept {
    return 2 * node + (accounts_[node].quota == accounts_[node].planned ? 1 : 0);
  }
  std::uint32_t seat_of(std::uint32_t node) const noexcept { return seats_[key_of(node)]; }

  // The cut does not affect the order of nodes with equal quotas. So seats are sorted by quota, and
  // another cut replays only the matches between different quotas.
  bool seat_givers() noexcept {
    auto order = shared_array<ring_point>::allocate(2 * std::size_t{size()});  // quota and key
    seats_ = shared_array<std::uint32_t>::allocate(order.size());
    mixed_ = shared_array<std::uint32_t>::allocate(2 * order.size());
    if (!order || !seats_ || !mixed_) return false;
    std::uint32_t count = 0;
    for (std::uint32_t i = 0; i < size(); ++i) {
      if (key_of(i) == 2 * i) order[count++] = {accounts_[i].quota, 2 * i};
      order[count++] = {accounts_[i].planned, 2 * i + 1};
    }
    std::sort(order.data(), order.data() + count);
    for (std::uint32_t i = 0; i < count; ++i) seats_[order[i].node] = i;
    auto const seated = [&](std::size_t seat) {
      std::uint32_t const node = order[seat].node / 2;
      return order[seat].node == key_of(node) && is_ranked(node) ? node : no_node;
    };
    if (!givers_.build(count, seated, gives_first{this})) return false;
    mixed_count_ = 0;
    for (std::size_t width = 2; width <= givers_.matches(); width *= 2) {
      for (std::size_t first = 0; first < count; first += width) {
        if (order[first].point != order[std::min<std::size_t>(first + width, count) - 1].point)
          mixed_[mixed_count_++] = static_cast<std::uint32_t>((givers_.matches() + first) / width);
      }
    }
    return true;
  }

  wide unit_ = 0;  // the part of a quota of 1, rounded down
  wide cut_ = 0;
  std::uint64_t remainder_ = 0;
  std::uint64_t whole_ = 0;  // all quotas
  shared_array<account> accounts_;
  node_tournament givers_;
  node_tournament takers_;
  node_tournament poorest_;
  shared_array<std::uint32_t> seats_;  // by `key_of`
  shared_array<std::uint32_t> mixed_;  // matches, the earliest first
  std::size_t mixed_count_ = 0;
  std::uint32_t changing_ = no_node;
  bool has_spent_givers_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
