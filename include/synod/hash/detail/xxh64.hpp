// SPDX-License-Identifier: BSL-1.0
// XXH64: the hash that other systems' rings and Maglev tables are laid out by.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <string_view>

#include "synod/base/compiler.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/hash/detail/xxh64_constexpr.hpp"

namespace synod::inline SYNOD_ABI {

/// XXH64 of xxHash. Also while compiling.
struct xxh64 {
  static constexpr std::uint64_t hash(std::string_view bytes, std::uint64_t seed) noexcept {
    if (SYNOD_STD(is_constant_evaluated)()) return detail::constexpr_xxh64(bytes, seed);
    return detail::xxhash::xxh64(bytes.data(), bytes.size(), seed);
  }
};

static_assert(hash_policy<xxh64>);

}  // namespace synod::inline SYNOD_ABI
