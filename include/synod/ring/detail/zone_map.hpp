// SPDX-License-Identifier: BSL-1.0
// Which nodes share a zone.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/shared_array.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Nodes' zones as numbers. A node that names no zone is a zone of its own. Without any zone named
/// it takes no memory.
class zone_map {
 public:
  zone_map() = default;
  zone_map(zone_map const&) = default;
  zone_map& operator=(zone_map const&) = default;
  /// What is moved from has no zones, as its table has no nodes.
  zone_map(zone_map&& other) noexcept
      : zone_of_(std::move(other.zone_of_)), count_(std::exchange(other.count_, 0)) {}
  zone_map& operator=(zone_map&& other) noexcept {
    zone_of_ = std::move(other.zone_of_);
    count_ = std::exchange(other.count_, 0);
    return *this;
  }
  ~zone_map() = default;

  /// False when the memory is not to be had.
  template <class Name>
  bool build(std::span<basic_ring_node<Name> const> nodes) noexcept {
    count_ = static_cast<std::uint32_t>(nodes.size());
    zone_of_ = {};
    if (are_unnamed(nodes)) return true;

    auto order = shared_array<std::uint32_t>::allocate(nodes.size());
    zone_of_ = shared_array<std::uint32_t>::allocate(nodes.size());
    if (!order || !zone_of_) return false;
    for (std::uint32_t i = 0; i < nodes.size(); ++i) order[i] = i;
    std::sort(order.data(), order.data() + nodes.size(),
              [&](std::uint32_t a, std::uint32_t b) { return nodes[a].zone < nodes[b].zone; });
    count_ = 0;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      std::string_view const zone = nodes[order[i]].zone;
      bool const another = i == 0 || zone.empty() || zone != nodes[order[i - 1]].zone;
      count_ += another ? 1 : 0;
      zone_of_[order[i]] = count_ - 1;
    }
    return true;
  }

  /// Becomes the map of `nodes`, which are the present ones as of `node_table::renumber`. When out
  /// of memory it returns false and stays as it was.
  template <class Name>
  bool renumber(std::span<std::uint32_t const> moved_to,
                std::span<basic_ring_node<Name> const> nodes) noexcept {
    if (trivial() || are_unnamed(nodes)) return build(nodes);
    auto numbers = shared_array<std::uint32_t>::allocate(count_);
    auto zone_of = shared_array<std::uint32_t>::allocate(nodes.size());
    if (!numbers || !zone_of) return false;
    for (std::size_t z = 0; z < count_; ++z) numbers[z] = no_node;
    for (std::size_t i = 0; i < moved_to.size(); ++i) {
      if (moved_to[i] != no_node) numbers[zone_of[moved_to[i]] = zone_of_[i]] = 0;
    }
    count_ = 0;
    for (std::size_t z = 0; z < numbers.size(); ++z) {
      if (numbers[z] != no_node) numbers[z] = count_++;
    }
    for (std::size_t i = 0; i < nodes.size(); ++i) zone_of[i] = numbers[zone_of[i]];
    zone_of_ = std::move(zone_of);
    return true;
  }

  /// How many zones there are, at most as many as nodes.
  std::uint32_t count() const noexcept { return count_; }
  /// No two nodes share one.
  bool trivial() const noexcept { return !zone_of_; }
  std::uint32_t operator[](std::uint32_t node) const noexcept {
    return zone_of_ ? zone_of_[node] : node;
  }
  /// For walks, which do not share the memory: null where the map is trivial.
  std::uint32_t const* data() const noexcept { return zone_of_.data(); }

 private:
  static bool are_unnamed(auto nodes) noexcept {
    return std::all_of(nodes.begin(), nodes.end(), [](auto const& at) { return at.zone.empty(); });
  }

  shared_array<std::uint32_t> zone_of_;
  std::uint32_t count_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
