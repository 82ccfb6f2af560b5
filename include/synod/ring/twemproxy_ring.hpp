// SPDX-License-Identifier: BSL-1.0
// The layout of twemproxy's `distribution: ketama` (docs/placements.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/ring/detail/crc32_hash.hpp"
#include "synod/ring/ketama.hpp"

namespace synod::inline SYNOD_ABI {

/// A pool's `hash` setting.
enum class twemproxy_hash : std::uint8_t { fnv1a_64, md5, one_at_a_time, crc32a };

namespace detail {

/// Its points are libmemcached's; keys, names and sockets are hashed differently.
template <twemproxy_hash Hash>
struct twemproxy_layout : ketama_layout<ketama::libmemcached> {
  struct hasher {
    static constexpr bool has_text_keys = true;
    static std::uint64_t hash(std::string_view bytes, std::uint64_t seed) noexcept {
      if (bytes.empty()) return mix64(seed);
      if (Hash == twemproxy_hash::md5) return ketama_hash::hash(bytes, seed);
      if (Hash == twemproxy_hash::one_at_a_time) return one_at_a_time_hash::hash(bytes, seed);
      if (Hash == twemproxy_hash::crc32a) return crc32_hash::hash(bytes, seed);
      // The lower halves of the 64-bit constants, with bytes as signed numbers.
      std::uint32_t sum = 0x84222325;
      for (char const each : bytes)
        sum = (sum ^ static_cast<std::uint32_t>(static_cast<signed char>(each))) * 0x1b3;
      return upper_half(sum) ^ mix64(seed);
    }
  };

  static error count(std::span<ring_node_view const> nodes, options chosen,
                     std::uint32_t* counts) noexcept {
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      if (contradicts_its_line(nodes[i]))
        return {errc::bad_input, "twemproxy: give the node the weight that its line has", i};
    }
    return ketama_layout::count(nodes, chosen, counts, server_name);
  }
  /// An unnamed socket is hashed as its path and a colon.
  static bool place(std::string_view name, std::uint32_t count, std::uint64_t* points) noexcept {
    bool const is_socket = name.starts_with('/') && pool_name(name).empty();
    return place_text(server_name(name), is_socket ? ":-" : "-", count, points);
  }

 private:
  /// Of `address:weight name`, a whole line of a pool; otherwise empty.
  static std::string_view pool_name(std::string_view line) noexcept {
    std::size_t const space = line.rfind(' ');
    if (space == line.npos) return {};
    std::size_t const colon = line.substr(0, space).find_last_not_of("0123456789");
    bool const has_weight = colon != line.npos && colon + 1 < space && line[colon] == ':';
    return has_weight ? line.substr(space + 1) : "";
  }
  static bool contradicts_its_line(ring_node_view const& node) noexcept {
    if (pool_name(node.name).empty()) return false;
    double weight = 0;
    for (char const digit : node.name.substr(node.name.rfind(':', node.name.rfind(' ')) + 1)) {
      if (digit == ' ') break;
      weight = (10 * weight) + (digit - '0');
    }
    return weight != node.weight;
  }
  static std::string_view server_name(std::string_view given) noexcept {
    if (std::string_view const name = pool_name(given); !name.empty()) return name;
    if (!given.starts_with('/')) return hashed_name(given);
    std::size_t const colon = given.find_last_not_of("0123456789");
    return given[colon] == ':' ? given.substr(0, colon) : given;
  }
};

}  // namespace detail

/// Every key has the owner that it has in a twemproxy pool on x86-64. A name is the server's name
/// in the pool, or else `host:port` or a socket's path. Errors are those of `ketama_ring`.
template <twemproxy_hash Hash = twemproxy_hash::fnv1a_64>
using twemproxy_ring = basic_layout_ring<detail::twemproxy_layout<Hash>>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
