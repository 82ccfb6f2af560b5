// SPDX-License-Identifier: BSL-1.0
// The layout of nginx's `hash ... consistent` (docs/placements.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/crc32_hash.hpp"
#include "synod/ring/detail/layout_ring.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

class nginx_layout {
 public:
  using hasher = crc32_hash;
  struct options {
    friend constexpr bool operator==(options, options) = default;
  };
  static constexpr bool last_wins = false;

  static error count(std::span<ring_node_view const> nodes, options,
                     std::uint32_t* counts) noexcept {
    constexpr std::uint32_t per_weight = 160;
    constexpr std::uint64_t max_weight = max_ring_points / per_weight;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      double const weight = nodes[i].weight;
      if (weight > static_cast<double>(max_weight))
        return {errc::too_large, "ring: more than 2^31 points", i};
      auto const whole = static_cast<std::uint32_t>(weight);
      if (weight != whole) return {errc::bad_input, "nginx: weights must be integers", i};
      counts[i] = per_weight * whole;
    }
    return {};
  }

  /// Each point is the CRC-32 of the host, a zero byte, the port and the previous point.
  static bool place(std::string_view name, std::uint32_t count, std::uint64_t* points) noexcept {
    auto const [host, port] = split(name);
    char const zero = 0;
    std::uint32_t const address = crc32_of(port, crc32_of({&zero, 1}, crc32_of(host)));
    std::uint32_t previous = 0;
    for (std::uint64_t& point : std::span{points, count}) {
      char bytes[4];
      for (int i = 0; i < 4; ++i) bytes[i] = static_cast<char>(previous >> 8 * i);
      previous = crc32_of({bytes, sizeof bytes}, address);
      point = std::uint64_t{previous} << 32 | UINT32_MAX;
    }
    return true;
  }

 private:
  static std::pair<std::string_view, std::string_view> split(std::string_view name) noexcept {
    constexpr std::string_view socket = "unix:";
    auto const matches = [](char lower, char given) {
      return given == lower || (lower != ':' && given == lower - 'a' + 'A');
    };
    if (name.size() >= socket.size() &&
        std::equal(socket.begin(), socket.end(), name.begin(), matches))
      return {name.substr(socket.size()), ""};
    std::size_t const colon = name.find_last_not_of("0123456789");
    if (colon == std::string_view::npos || name[colon] != ':') return {name, ""};
    return {name.substr(0, colon), name.substr(colon + 1)};
  }
};

}  // namespace detail

/// Every key has the owner that it has in an `upstream` block with `hash KEY consistent`. A name is
/// the address exactly as the `server` directive spells it. Weights must be integers (`bad_input`).
using nginx_ring = basic_layout_ring<detail::nginx_layout>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
