// SPDX-License-Identifier: BSL-1.0
// Lets bounded loads skip the full nodes that a hot key would pass in each assignment.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The first nodes that one key tries, in order, and a tree that finds the first of them with room.
///
/// A full node has room again once the total of all items reaches some number. Each leaf holds a
/// lower bound of that number, and each inner entry the least of its children. An assignment only
/// raises the true number, so a bound is corrected when a search finds it too low.
class overflow_order {
 public:
  static constexpr std::uint32_t never = ~std::uint32_t{0};

  static std::uint64_t words_for(std::uint32_t nodes) noexcept {
    return 2 * (nodes + std::bit_ceil(std::uint64_t{nodes}));
  }

  bool empty() const noexcept { return size_ == 0; }

  /// Records the order of `visit(stop)`, which calls `stop(node)` until that is true, up to twice
  /// as far as the first node with room. O(nodes), plus that walk.
  void record(std::uint32_t* memory, std::uint32_t nodes, auto visit, auto has_room) noexcept {
    ranks_ = memory;
    order_ = ranks_ + nodes;
    tree_ = order_ + nodes;
    size_ = 0;
    std::fill_n(ranks_, nodes, no_node);
    std::size_t steps = 0;
    std::size_t last_step = 0;
    visit([&](std::uint32_t node) {
      ++steps;
      if (ranks_[node] == no_node) {
        ranks_[node] = size_;
        order_[size_++] = node;
        if (last_step == 0 && has_room(node)) last_step = 2 * steps;
      }
      return steps == last_step || size_ == nodes;
    });
    leaves_ = std::bit_ceil(std::size_t{size_});
    std::fill_n(tree_ + leaves_, size_, 0);
    std::fill_n(tree_ + leaves_ + size_, leaves_ - size_, never);
    for (std::size_t at = leaves_; --at > 0;) tree_[at] = least_child(at);
  }

  /// The first recorded node with room at this total, which is below `never`, or `no_node`.
  /// `room_from(node)` is the least total at which a node has room. Amortized O(log nodes).
  std::uint32_t first_with_room(std::uint32_t total, auto room_from) noexcept {
    std::size_t at = 1;
    while (tree_[at] <= total) {
      while (at < leaves_) at = 2 * at + (tree_[2 * at] > total ? 1 : 0);
      std::uint32_t const node = order_[at - leaves_];
      std::uint32_t const exact = room_from(node);
      if (exact <= total) return node;
      // Also above the next leaf to try, so that each entry stays the least of its children.
      tree_[at] = exact;
      std::size_t next = 1;
      for (; at > 1; at /= 2) {
        std::uint32_t const least = least_child(at / 2);
        if (least <= total && next == 1) next = at / 2;
        if (least == tree_[at / 2]) break;
        tree_[at / 2] = least;
      }
      at = next;
    }
    return no_node;
  }

  /// The node may have room sooner than before.
  void reconsider(std::uint32_t node) noexcept {
    if (empty() || ranks_[node] == no_node) return;
    for (std::size_t at = leaves_ + ranks_[node]; at > 0 && tree_[at] != 0; at /= 2) tree_[at] = 0;
  }

 private:
  std::uint32_t least_child(std::size_t at) const noexcept {
    return std::min(tree_[2 * at], tree_[2 * at + 1]);
  }

  std::uint32_t* ranks_ = nullptr;  // by node: its place in `order_`, or `no_node`
  std::uint32_t* order_ = nullptr;
  std::uint32_t* tree_ = nullptr;  // the root is at 1, and the leaves follow the inner entries
  std::size_t leaves_ = 0;
  std::uint32_t size_ = 0;
};

/// The orders of the few keys that have recently cost the most steps.
class hot_keys {
 public:
  /// A walk of up to so many steps is as fast as the tree.
  static constexpr std::uint32_t short_walk = 24;

  /// For a new object. Returns false if there is no memory.
  [[nodiscard]] bool reserve(std::uint32_t nodes) noexcept {
    if (nodes <= short_walk) return true;
    nodes_ = nodes;
    memory_ = shared_array<std::uint32_t>::allocate(most * overflow_order::words_for(nodes));
    return static_cast<bool>(memory_);
  }

  /// False until a key is recorded; then only `walked` needs to be called.
  bool any() const noexcept { return any_; }

  /// As of `overflow_order`; also `no_node` if the key is not recorded.
  std::uint32_t first_with_room(std::uint64_t hash, std::uint64_t total, auto room_from) noexcept {
    for (key& one : keys_) {
      if (one.hash != hash || one.order.empty() || total >= overflow_order::never) continue;
      one.credit = recording_cost();
      return one.order.first_with_room(static_cast<std::uint32_t>(total), room_from);
    }
    return no_node;
  }
  void reconsider(std::uint32_t node) noexcept {
    for (key& one : keys_) one.order.reconsider(node);
  }
  void forget() noexcept {
    if (any_) keys_ = {};
    any_ = false;
  }

  /// Counts a long walk. A key is recorded once its walks have cost as much as recording does, and
  /// loses its entry once other keys have walked that far since its last use.
  void walked(std::uint64_t hash, std::size_t steps, auto visit, auto has_room) noexcept {
    if (nodes_ == 0) return;
    std::size_t own = 0;
    while (own < most && keys_[own].hash != hash) ++own;
    if (own == most) return compete(hash, steps);
    keys_[own].credit += steps;
    if (keys_[own].credit < recording_cost()) return;
    auto const offset = static_cast<std::size_t>(own * overflow_order::words_for(nodes_));
    keys_[own].order.record(memory_.data() + offset, nodes_, visit, has_room);
    keys_[own].credit = recording_cost();
    any_ = true;
  }

 private:
  static constexpr std::size_t most = 8;

  struct key {
    std::uint64_t hash = 0;
    std::size_t credit = 0;  // in steps
    overflow_order order;
  };

  std::size_t recording_cost() const noexcept { return 4 * std::size_t{nodes_}; }  // in steps

  // The frequent items algorithm of Misra and Gries, weighted by steps.
  void compete(std::uint64_t hash, std::size_t steps) noexcept {
    key* weakest = keys_.data();
    for (key& one : keys_) weakest = one.credit < weakest->credit ? &one : weakest;
    std::size_t const paid = std::min(steps, weakest->credit);
    for (key& one : keys_) one.credit -= paid;
    if (steps > paid) *weakest = {hash, steps - paid, {}};
  }

  bool any_ = false;
  std::uint32_t nodes_ = 0;
  shared_array<std::uint32_t> memory_;  // never shared: this is its only owner
  std::array<key, most> keys_{};
};

}  // namespace synod::inline SYNOD_ABI::detail
