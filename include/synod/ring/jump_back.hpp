// SPDX-License-Identifier: BSL-1.0
// JumpBackHash (Ertl 2024, arXiv 2403.18682): jump hashing in constant time, in integers.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <bit>
#include <cstdint>
#include <source_location>
#include <string_view>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/ring/detail/bucket.hpp"
#include "synod/ring/detail/bucket_placement.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// For a 32-bit number in 64 bits, BSR gives 0 to 31 and LZCNT gives 32 to 64.
inline constexpr auto bits_below_position = [] {
  std::array<std::uint32_t, 65> table{};
  for (unsigned bit = 0; bit < 32; ++bit) table[bit] = table[63 - bit] = (1U << bit) - 1;
  return table;
}();

/// The bits below the highest set bit; 0 for 0.
SYNOD_ALWAYS_INLINE constexpr std::uint32_t bits_below_highest(std::uint32_t x) noexcept {
#if defined(SYNOD_X86_LZCNT_OR_BSR)
  if (!SYNOD_STD(is_constant_evaluated)()) {
    std::uint64_t position = x;
    SYNOD_X86_LZCNT_OR_BSR(position);
    return bits_below_position[position];
  }
#endif
  return 0x7fffffffU >> std::countl_zero(x | 1);
}

/// JumpBackHash splits the buckets into 0 and the ranges [2^k, 2^(k+1)). `ranges`, the exclusive or
/// of both halves of the first draw as far as there are buckets, names those in which one is
/// proposed. The proposal in the highest has its low bits from the lower half if the number of set
/// bits is even, and from the upper if it is odd. This is the other half, from which the proposal
/// in one range more has them.
constexpr std::uint32_t jump_back_other_half(std::uint64_t draw, std::uint32_t ranges) noexcept {
  return static_cast<std::uint32_t>(SYNOD_PARITY32(ranges) != 0 ? draw : draw >> 32);
}
/// The proposal that counts, that of the highest range; 0 without one.
constexpr std::uint32_t jump_back_proposal(std::uint32_t ranges, std::uint32_t other) noexcept {
  return ranges ^ (other & bits_below_highest(ranges));
}

/// `jump_back_bucket` for one number of buckets and many hashes.
class jump_back_buckets {
 public:
  /// 1 to `max_buckets`; anything else (0, or what was negative) is a contract violation.
  constexpr explicit jump_back_buckets(
      std::uint32_t buckets, std::source_location by = std::source_location::current()) noexcept
      : buckets_(buckets), all_(bits_below_highest(2 * buckets - 1)) {
    SYNOD_EXPECTS_OF(by, buckets - 1 < max_buckets, "jump_back: no buckets, or more than 2^31 - 1");
  }

  SYNOD_ALWAYS_INLINE constexpr std::uint32_t operator()(std::uint64_t hash) const noexcept {
    splitmix64 random{hash};
    std::uint64_t const first = random();
    std::uint32_t const ranges = static_cast<std::uint32_t>(first ^ (first >> 32)) & all_;
    // Where few proposals are beyond the end, a branch costs less than a second draw for all.
    if (buckets_ > all_ - all_ / 8) {
      std::uint32_t const proposed =
          jump_back_proposal(ranges, jump_back_other_half(first, ranges));
      if (proposed < buckets_) [[likely]]
        return proposed;
    }
    // A proposal beyond the end is drawn again. If it then falls before the last range, the
    // proposal of the next lower range stands.
    std::uint32_t const below = all_ >> 1;
    std::uint32_t const other = jump_back_other_half(first, ranges & below);
    std::uint32_t const lower = jump_back_proposal(ranges & below, other);
    std::uint32_t found = (ranges & ~below) | (other & below);
    do {
      std::uint64_t const more = random();
      found = first_inside(found, first_inside(static_cast<std::uint32_t>(more) & all_,
                                               static_cast<std::uint32_t>(more >> 32) & all_));
    } while (found >= buckets_);
    return if_below(below, found, found, lower);
  }

 private:
  constexpr std::uint32_t first_inside(std::uint32_t a, std::uint32_t b) const noexcept {
    return if_below(a, buckets_, a, b);
  }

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

#include "synod/base/detail/restore_macros.inc"
