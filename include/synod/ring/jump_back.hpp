// SPDX-License-Identifier: BSL-1.0
// JumpBackHash (Ertl 2024, arXiv 2403.18682): jump hashing in constant time, in integers.
#pragma once

#include <bit>
#include <cstdint>
#include <source_location>
#include <string_view>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/contract.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/random.hpp"
#include "synod/hash/xxh3.hpp"
#include "synod/ring/bucket.hpp"
#include "synod/ring/bucket_placement.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// `first ? a : b`, which compilers make a branch of; here nobody foresees which way it goes.
constexpr std::uint32_t either(bool first, std::uint32_t a, std::uint32_t b) noexcept {
  return b ^ ((a ^ b) & (0u - static_cast<std::uint32_t>(first)));
}

/// JumpBackHash splits the buckets into 0 and the ranges [2^k, 2^(k+1)). `ranges`, the exclusive or
/// of both halves of `random` as far as there are buckets, names those in which one is proposed.
/// These are the bits of the proposal in the highest: from the lower half of `random` if the number
/// of set bits is even, from the upper if it is odd.
constexpr std::uint32_t jump_back_bits(std::uint64_t random, std::uint32_t ranges) noexcept {
  return static_cast<std::uint32_t>(random >> (static_cast<unsigned>(SYNOD_PARITY32(ranges)) << 5));
}
/// The proposal that counts, that of the highest range; 0 without one.
constexpr std::uint32_t jump_back_proposal(std::uint64_t random, std::uint32_t ranges) noexcept {
  if (ranges == 0) return 0;
  std::uint32_t const begin = 0x80000000u >> std::countl_zero(ranges);
  return begin | (jump_back_bits(random, ranges) & (begin - 1));
}

/// The bucket where the last range may propose one beyond the end: then one draws on, until one is
/// before the end. If that is before the last range too, the proposal of the next lower range
/// stands. The first of these draws is made for all, and no branch goes now this way, now that.
SYNOD_NOINLINE constexpr std::uint32_t jump_back_draws(splitmix64 draw, std::uint64_t first,
                                                       std::uint32_t ranges, std::uint32_t all,
                                                       std::uint32_t buckets) noexcept {
  std::uint32_t const below = all >> 1;
  std::uint32_t const proposed = (ranges & ~below) | (jump_back_bits(first, ranges) & below);
  std::uint32_t const lower = jump_back_proposal(first, ranges & below);
  for (;;) {
    std::uint64_t const more = draw();
    auto const low = static_cast<std::uint32_t>(more) & all;
    auto const high = static_cast<std::uint32_t>(more >> 32) & all;
    std::uint32_t const drawn = low < buckets ? low : high;
    std::uint32_t const found = either(proposed < buckets, proposed, drawn);
    if (found < buckets) {
      return SYNOD_MUTANT(jump_back_keeps_the_draw, either(found <= below, lower, found), found);
    }
  }
}

/// `jump_back_bucket` for one number of buckets and many hashes.
class jump_back_buckets {
 public:
  /// 1 to `max_buckets`; anything else (0, or what was negative) is a contract violation.
  constexpr explicit jump_back_buckets(
      std::uint32_t buckets, std::source_location by = std::source_location::current()) noexcept
      : buckets_(buckets), all_(buckets == 1 ? 0 : 0xffffffffu >> std::countl_zero(buckets - 1)) {
    SYNOD_EXPECTS_OF(by, buckets - 1 < max_buckets, "jump_back: no buckets, or more than 2^31 - 1");
  }

  constexpr std::uint32_t operator()(std::uint64_t hash) const noexcept {
    splitmix64 draw{hash};
    std::uint64_t const first = draw();
    std::uint32_t const ranges = static_cast<std::uint32_t>(first ^ (first >> 32)) & all_;
    // Where the last range is at least half full, few proposals are beyond the end.
    if (buckets_ - 1 >= all_ - all_ / 4) {
      std::uint32_t const proposed = jump_back_proposal(first, ranges);
      if (proposed < buckets_) [[likely]]
        return proposed;
    }
    return jump_back_draws(draw, first, ranges, all_, buckets_);
  }

 private:
  std::uint32_t buckets_;
  std::uint32_t all_;  // the bits that a bucket may have
};

}  // namespace detail

/// The bucket of a hash among `buckets`: with a bucket more, a hash stays or goes to the new one.
/// 1 to `max_buckets`; anything else (0, or what was negative) is a contract violation. Expected
/// constant time, no floating point.
///
/// The random numbers are those of SplitMix64 seeded with the hash, which makes good any hash that
/// is unique: so the buckets are those of `jumpBackHash` with `splitMix64_V1` in the author's
/// library hash4j. A change of any is a breaking release.
constexpr std::uint32_t jump_back_bucket(
    std::uint64_t hash, std::uint32_t buckets,
    std::source_location by = std::source_location::current()) noexcept {
  return detail::jump_back_buckets{buckets, by}(hash);
}

namespace detail {
struct jump_back_rule {
  static constexpr std::uint32_t bucket(std::uint64_t hash, std::uint32_t buckets) noexcept {
    return jump_back_bucket(hash, buckets);
  }
  static constexpr char const* only_the_last =
      "jump_back: only the last node can be removed; any other would renumber the buckets";
  static constexpr char const* has_no_weights = "jump_back: weights must be 1";
};
}  // namespace detail

/// Keys on nodes by `jump_back_bucket`, in the order in which the nodes are given.
template <class Hash = xxh3, class Name = std::string_view>
using basic_jump_back = bucket_placement<detail::jump_back_rule, Hash, Name>;
using jump_back = basic_jump_back<>;
using numbered_jump_back = basic_jump_back<xxh3, node_id>;

}  // namespace synod::inline SYNOD_ABI
