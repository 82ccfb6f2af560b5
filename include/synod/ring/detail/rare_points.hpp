// SPDX-License-Identifier: BSL-1.0
// An index that lets a replica set skip the zones or nodes that have nearly all points.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/detail/zone_map.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/point.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// One of the groups (zones, or single nodes) with the most points. They are listed by falling
/// size.
struct common_group {
  std::uint32_t node = no_node;  // any of its nodes; `no_node` ends the list
  /// The points of all groups after this one, in order. Null unless they are rare.
  std::span<ring_point const> others;
};

/// The index, and where a key's walk begins in it. Shares no memory.
struct rare_view {
  static constexpr std::uint32_t listed = 16;

  common_group const* groups = nullptr;  // a list of nodes, then one of zones; or null
  std::uint64_t position = 0;

  /// The shortest list that has the points of all groups that `accepts`. Null if there is none.
  constexpr std::span<ring_point const> points(bool by_zone, auto accepts) const noexcept {
    std::span<ring_point const> shortest;
    common_group const* at = groups + (by_zone ? listed : 0);
    for (; at->node != no_node && !accepts(at->node); ++at) {
      if (at->others.data() != nullptr) shortest = at->others;
    }
    return shortest;
  }
};

/// The first of the points from `position` on, once round, that `accepts`; or `no_node`.
constexpr std::uint32_t first_from(std::span<ring_point const> points, std::uint64_t position,
                                   auto accepts) noexcept {
  std::size_t at = 0;
  for (std::size_t count = points.size() + 1; count > 1; count -= count / 2) {
    at += points[at + count / 2 - 1].point < position ? count / 2 : 0;
  }
  for (std::size_t left = points.size(); left > 0; --left, ++at) {
    if (at == points.size()) at = 0;
    if (accepts(points[at])) return points[at].node;
  }
  return no_node;
}

/// The first candidate of a cursor whose node `accepts`, given all `points` of such nodes; or
/// `no_node` if stepping is better. Cursors that do not go round a ring provide their own.
template <class Cursor>
constexpr std::uint32_t first_among(Cursor const& at, std::span<ring_point const> points,
                                    std::uint64_t position, auto accepts) noexcept {
  if constexpr (requires { at.first_among(points, position, accepts); }) {
    return at.first_among(points, position, accepts);
  } else {
    return first_from(points, position, [&](ring_point each) { return accepts(each.node); });
  }
}

/// Takes no memory unless up to 15 zones, or nodes, have 31 of 32 points.
class rare_points {
 public:
  /// `reserve` and `fill`. Returns false when out of memory.
  bool build(zone_map const& zones, std::size_t nodes, auto count_of,
             auto for_each_point) noexcept {
    if (!reserve(zones, nodes, count_of)) return false;
    fill(for_each_point);
    return true;
  }

  /// The same for placements without points, where each node counts as one point at its index.
  bool build(zone_map const& zones, std::size_t nodes) noexcept {
    auto const for_each_node = [nodes](auto visit) {
      for (std::uint32_t i = 0; i < nodes; ++i) visit(ring_point{i, i});
    };
    *this = {};
    return zones.trivial() || build(zones, nodes, [](std::uint32_t) { return 1U; }, for_each_node);
  }

  /// Allocates the index for nodes with `count_of(node)` points. Returns false when out of memory.
  /// O(nodes).
  bool reserve(zone_map const& zones, std::size_t nodes, auto count_of) noexcept {
    *this = {};
    ranking by_node;
    for (std::uint32_t i = 0; i < nodes; ++i) by_node.add({count_of(i), i});
    if (!reserve(by_node, nullptr, nodes)) return false;
    if (zones.trivial()) return true;
    auto sizes = shared_array<ring_point>::allocate(zones.count());
    if (!sizes) return false;
    for (std::size_t z = 0; z < sizes.size(); ++z) sizes[z] = {};
    for (std::uint32_t i = 0; i < nodes; ++i) {
      sizes[zones[i]] = {sizes[zones[i]].point + count_of(i), i};
    }
    ranking by_zone;
    for (std::size_t z = 0; z < sizes.size(); ++z) by_zone.add(sizes[z]);
    return reserve(by_zone, zones.data(), nodes);
  }

  /// `for_each_point(visit)` visits all points in order. It is called only if there is an index.
  void fill(auto for_each_point) noexcept {
    for (std::size_t kind = 0; kind < 2; ++kind) {
      if (!points_[kind]) continue;
      shared_array<std::uint8_t> const ranks = std::move(ranks_[kind]);
      common_group const* const list = groups_.data() + (kind * rare_view::listed);
      ring_point* end = points_[kind].data();
      std::span<ring_point const> before;
      for (std::uint32_t i = 0; list[i].node != no_node; ++i) {
        if (list[i].others.data() == nullptr) continue;
        auto const keep = [&](ring_point each) {
          if (ranks[each.node] > i) *end++ = each;
        };
        if (before.data() == nullptr) for_each_point(keep);
        for (ring_point const each : before) keep(each);
        before = list[i].others;
      }
    }
  }

  rare_view view(std::uint64_t position) const noexcept { return {groups_.data(), position}; }

 private:
  static constexpr std::uint32_t most = rare_view::listed - 1;
  static constexpr std::uint64_t rarity = 32;
  static constexpr std::uint64_t no_lists = ~std::uint64_t{0};

  struct ranking {
    ring_point groups[most + 1];  // each size with one of its nodes, by falling size
    bool has_list[most] = {};
    std::uint32_t count = 0;
    std::uint64_t total = 0;

    void add(ring_point group) noexcept {
      total += group.point;
      if (count > most && group.point <= groups[most].point) return;
      std::uint32_t at = count > most ? most : count++;
      for (; at > 0 && groups[at - 1].point < group.point; --at) groups[at] = groups[at - 1];
      groups[at] = group;
    }
    // Each list is `rarity` times as short as the one before. Returns the sum of their sizes.
    std::uint64_t choose_lists() noexcept {
      std::uint64_t room = 0;
      std::uint64_t before = total;
      std::uint64_t rest = total;
      for (std::uint32_t i = 0; i + 1 < count; ++i) {
        rest -= groups[i].point;
        has_list[i] = before >= rarity && rest <= before / rarity;
        if (has_list[i]) room += before = rest;
      }
      return before == total ? no_lists : room;
    }
  };

  bool reserve(ranking& largest, std::uint32_t const* zone_of, std::size_t nodes) noexcept {
    std::uint64_t const room = largest.choose_lists();
    if (room == no_lists) return true;
    if (!groups_) {
      groups_ = shared_array<common_group>::allocate(2 * std::size_t{rare_view::listed});
      for (std::size_t i = 0; i < groups_.size(); ++i) groups_[i] = {};
    }
    std::size_t const kind = zone_of == nullptr ? 0 : 1;
    points_[kind] = shared_array<ring_point>::allocate(room);
    ranks_[kind] = shared_array<std::uint8_t>::allocate(nodes);
    if (!groups_ || !points_[kind] || !ranks_[kind]) return false;
    auto const group_of = [&](std::uint32_t i) { return zone_of == nullptr ? i : zone_of[i]; };
    for (std::uint32_t i = 0; i < nodes; ++i) {
      std::uint8_t rank = 0;
      while (rank < largest.count && group_of(largest.groups[rank].node) != group_of(i)) ++rank;
      ranks_[kind][i] = rank;
    }
    common_group* const list = groups_.data() + (kind * rare_view::listed);
    ring_point const* first = points_[kind].data();
    std::uint64_t rest = largest.total;
    for (std::uint32_t i = 0; i + 1 < largest.count; ++i) {
      list[i].node = largest.groups[i].node;
      rest -= largest.groups[i].point;
      if (!largest.has_list[i]) continue;
      list[i].others = {first, static_cast<std::size_t>(rest)};
      first += list[i].others.size();
    }
    return true;
  }

  shared_array<common_group> groups_;
  shared_array<ring_point> points_[2];   // by node, by zone
  shared_array<std::uint8_t> ranks_[2];  // of each node's group, from `reserve` until `fill`
};

}  // namespace synod::inline SYNOD_ABI::detail
