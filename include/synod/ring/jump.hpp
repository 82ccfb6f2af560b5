// SPDX-License-Identifier: BSL-1.0
// Jump consistent hashing (Lamping & Veach 2014, arXiv 1406.2294).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <source_location>
#include <string_view>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/uint128.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/ring/detail/bucket.hpp"
#include "synod/ring/detail/bucket_placement.hpp"
#include "synod/ring/detail/ieee_double.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
inline constexpr std::uint64_t jump_multiplier = 2862933555777941757u;

/// The paper rounds the quotient and the product to double, one by one. Here the product is one of
/// integers, which is sooner there, unless it is so near to a whole number that rounding
/// decides.
struct jump_walk {
  std::uint64_t state;
  std::uint64_t limit;  // 0 once the walk has ended
  std::uint64_t bucket = 0;
  std::uint64_t next = whole(draw(0x1p31));

  /// The fraction of a product from which rounding may decide, for buckets up to `most`.
  static constexpr std::uint64_t doubtful_from(std::uint64_t most) noexcept {
    constexpr std::uint64_t rounding = 1024;  // at most: 2^31 in 53 bits, in units of 2^-31
    return most + rounding < max_buckets ? (max_buckets - most - rounding) << 33 : 0;
  }

  /// Moves to `next` if that is below the limit.
  SYNOD_ALWAYS_INLINE constexpr void step(std::uint64_t doubtful) noexcept {
    bucket = if_below(next, limit, next, bucket);
    limit = if_below<std::uint64_t>(next, limit, limit, 0);
    double part = draw(0x1p62);
    // In units of 2^-64, and too small by less than its first factor, as `part` loses its fraction.
    uint128 const product = static_cast<uint128>((next + 1) << 33) * whole(part);
    next = static_cast<std::uint64_t>(product >> 64);
    if (static_cast<std::uint64_t>(product) >= doubtful) [[unlikely]] {
#if defined(__FAST_MATH__)  // which would multiply first and divide then
      if (!SYNOD_STD(is_constant_evaluated)()) part = rounded(part);
#endif
      next = whole(ieee_product(static_cast<std::uint32_t>(bucket) + 1.0, part * 0x1p-31));
    }
  }

  // `power` over a random number from 1 to 2^31. Signed numbers are converted faster.
  constexpr double draw(double power) noexcept {
    state = state * jump_multiplier + 1;
    return ieee_quotient(power, static_cast<double>(static_cast<std::int64_t>((state >> 33) + 1)));
  }
  static constexpr std::uint64_t whole(double x) noexcept {
    return static_cast<std::uint64_t>(static_cast<std::int64_t>(x));
  }
};
}  // namespace detail

/// The bucket of a hash among `buckets`, by the function of the paper, to the bit: with a bucket
/// more, a hash stays or goes to the new one. 1 to `max_buckets`; anything else (0, or what was
/// negative) is a contract violation. O(log buckets), no memory.
constexpr std::uint32_t jump_bucket(
    std::uint64_t hash, std::uint32_t buckets,
    std::source_location by = std::source_location::current()) noexcept {
  SYNOD_EXPECTS_OF(by, buckets - 1 < max_buckets, "jump: no buckets, or more than 2^31 - 1");
  detail::jump_walk walk{hash, buckets};
  // Nine in ten keys need no more steps than these. Idling through the rest of them is cheaper than
  // a branch that the CPU cannot predict, unless `buckets` is too loose a bound for rounding.
  int const bits = 64 - SYNOD_COUNTL_ZERO64(buckets);
  std::uint64_t const doubtful = detail::jump_walk::doubtful_from(buckets);
  for (int steps = bits < 27 ? bits * 7 / 8 + 1 : 0; steps > 0; --steps) walk.step(doubtful);
  while (walk.next < walk.limit) walk.step(detail::jump_walk::doubtful_from(walk.next));
  return static_cast<std::uint32_t>(walk.bucket);
}

namespace detail {
struct jump_rule {
  static constexpr std::uint32_t bucket(std::uint64_t hash, std::uint32_t buckets) noexcept {
    return jump_bucket(hash, buckets);
  }
  static constexpr char const* only_the_last =
      "jump: only the last node can be removed; any other would renumber the buckets";
  static constexpr char const* has_no_weights = "jump: weights must be 1";
};
}  // namespace detail

/// Keys on nodes by `jump_bucket`, in the order in which the nodes are given.
template <class Hash = xxh3, class Name = std::string_view>
using basic_jump = bucket_placement<detail::jump_rule, Hash, Name>;
using jump = basic_jump<>;
using numbered_jump = basic_jump<xxh3, node_id>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
