// SPDX-License-Identifier: BSL-1.0
// The layout of twemproxy's `distribution: ketama` (docs/ring-layouts.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <string_view>

#include "synod/base/abi.hpp"
#include "synod/base/random.hpp"
#include "synod/ring/detail/crc32_hash.hpp"
#include "synod/ring/ketama.hpp"

namespace synod::inline SYNOD_ABI {

/// A pool's `hash` setting.
enum class twemproxy_hash : std::uint8_t { fnv1a_64, md5, one_at_a_time, crc32a };

namespace detail {

/// Its points are libmemcached's; only keys are hashed differently.
template <twemproxy_hash Hash>
struct twemproxy_layout : ketama_layout<ketama::libmemcached> {
  struct hasher {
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
};

}  // namespace detail

/// Every key has the owner that it has in a twemproxy pool on x86-64. A name is the server's name
/// in the pool, or else `host:port`. Errors are those of `ketama_ring`.
template <twemproxy_hash Hash = twemproxy_hash::fnv1a_64>
using twemproxy_ring = basic_layout_ring<detail::twemproxy_layout<Hash>>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
