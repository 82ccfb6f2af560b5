// SPDX-License-Identifier: BSL-1.0
// Buckets numbered 0, 1, 2 ...: what the functions share that name one of them for a hash.
#pragma once

#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/uint128.hpp"

namespace synod::inline SYNOD_ABI {

/// The most buckets that `jump_bucket` and `jump_back_bucket` know: 2^31 - 1.
inline constexpr std::uint32_t max_buckets = 0x7fffffff;

namespace detail {

/// What a rule is, and for whom: `bucket(hash, n)`, with n in 1 .. max_buckets, is below n, and for
/// n + 1 it is the same or n. So the last bucket may come and go and moves nothing but its own.
template <class Rule>
concept bucket_rule = requires(std::uint64_t hash, std::uint32_t n) {
  { Rule::bucket(hash, n) } noexcept;
};

inline constexpr std::uint64_t chain_increment = 0xd1b54a32d192ed03;

/// The i-th of the hashes that follow from one; the 0-th is itself.
constexpr std::uint64_t chained_hash(std::uint64_t hash, std::uint64_t i) noexcept {
  return i == 0 ? hash : mix64(hash + i * chain_increment);
}

/// `x < limit ? a : b` without a branch, for comparisons that the CPU cannot predict.
template <class Unsigned>
SYNOD_ALWAYS_INLINE constexpr Unsigned if_below(Unsigned x, Unsigned limit, Unsigned a,
                                                Unsigned b) noexcept {
#if defined(SYNOD_X86_MOVE_IF_BELOW)
  if (!SYNOD_STD(is_constant_evaluated)()) {
    SYNOD_X86_MOVE_IF_BELOW(x, limit, a, b);
    return b;
  }
#endif
  return x < limit ? a : b;
}

/// A number below n from 64 random bits, by the high half of their product.
constexpr std::uint32_t scaled_to(std::uint64_t random, std::uint32_t n) noexcept {
  using wide = detail::uint128;
  return static_cast<std::uint32_t>((static_cast<wide>(random) * n) >> 64);
}

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
