// SPDX-License-Identifier: BSL-1.0
// Jump, JumpBack and anchor for a block of hashes.
#pragma once

#include <array>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/random.hpp"
#include "synod/ring/bucket.hpp"
#include "synod/ring/detail/anchor_table.hpp"
#include "synod/ring/detail/batch_lanes.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/jump_back.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The first draw of an anchor with a fixed capacity.
struct anchored_draw {
  static constexpr std::uint32_t bucket(std::uint64_t hash, std::uint32_t buckets) noexcept {
    return scaled_to(chained_hash(hash, 1), buckets);
  }
};

#if defined(SYNOD_X86)
// Each `find_buckets` takes a multiple of `lanes` hashes, at most `batch_block`.
namespace avx2 {

/// The loop of jump hashing for four keys, in the paper's double arithmetic.
struct jump_lanes {
  __m256d bucket;
  __m256d factor;  // the last target plus one; above `limit` once the lane has finished

  /// Jumps by four 31-bit draws. Returns a mask of the lanes that are still below `limit`.
  SYNOD_AVX2_INLINE int step(__m128i draws, __m256d limit) noexcept {
    // Volatile, so that no compiler option reorders the division and the multiplication.
    __m256d const volatile ratio = _mm256_set1_pd(0x1p31) / (_mm256_cvtepi32_pd(draws) + 1);
    __m256d const target = _mm256_floor_pd(factor * ratio);
    __m256d const inside = _mm256_cmp_pd(target, limit, _CMP_LT_OQ);
    bucket = _mm256_max_pd(bucket, _mm256_and_pd(inside, target));
    factor = _mm256_min_pd(target, limit) + 1;
    return _mm256_movemask_pd(inside);
  }
};

SYNOD_AVX2 void find_buckets(jump_rule, std::uint64_t const* hashes, std::size_t count,
                             std::uint32_t buckets, std::uint32_t* out) noexcept {
  __m256d const limit = _mm256_set1_pd(buckets);
  for (std::size_t i = 0; i < count; i += lanes) {
    u64x8 state = load(hashes + i);
    jump_lanes front{_mm256_setzero_pd(), _mm256_set1_pd(1)};
    jump_lanes back = front;
    for (int active = 1; active != 0;) {
      state = product(state, jump_multiplier);
      state.low += 1;
      state.high -= u32x8(state.low == 0);  // the carry: true is -1
      auto const draws = __m256i(state.high >> 1);
      active = front.step(_mm256_castsi256_si128(draws), limit) |
               back.step(_mm256_extracti128_si256(draws, 1), limit);
    }
    store(out + i, u32x8(_mm256_set_m128i(_mm256_cvttpd_epi32(back.bucket),
                                          _mm256_cvttpd_epi32(front.bucket))));
  }
}

/// For each mask, the positions of its set bits, one in each byte.
inline constexpr auto set_bit_positions = [] {
  std::array<std::uint64_t, 256> table{};
  for (unsigned mask = 1; mask < 256; ++mask) {
    table[mask] = table[mask & (mask - 1)] << 8 | static_cast<unsigned>(std::countr_zero(mask));
  }
  return table;
}();

/// Appends `first + lane` for each lane that is true, and returns the new end. Writes eight bytes.
SYNOD_AVX2_INLINE std::uint8_t* append_lanes(std::uint8_t* end, std::size_t first,
                                             i32x8 condition) noexcept {
  unsigned const mask = lane_mask(condition);
  std::uint64_t const positions = set_bit_positions[mask] + first * 0x0101010101010101u;
  SYNOD_STD(memcpy)(end, &positions, sizeof positions);
  return end + std::popcount(mask);
}

SYNOD_AVX2_INLINE i32x8 has_odd_parity(u32x8 x) noexcept {
  x ^= x << 1;
  x ^= x << 2;
  return i32x8((x & 0x88888888) * 0x11111111) < 0;  // adds the parities of the eight nibbles
}

/// The highest set bit of `ranges` (below 2^31) followed by the lower bits of `bits`; 0 for 0.
SYNOD_AVX2_INLINE u32x8 in_highest_range(u32x8 ranges, u32x8 bits) noexcept {
  // With the second highest bit cleared, the conversion cannot round up to a power of two.
  auto const as_float = u32x8(_mm256_cvtepi32_ps(__m256i(ranges & ~(ranges >> 1))));
  auto const lower = u32x8(_mm256_srlv_epi32(__m256i(~u32x8{}), __m256i(159 - (as_float >> 23))));
  return ranges ^ ((ranges ^ bits) & lower);
}

/// `jump_back_draws` for the `pending` positions, where `out` holds the lower range's proposal.
SYNOD_AVX2 void redraw(std::uint64_t const* hashes, std::uint8_t* pending, std::size_t count,
                       std::uint32_t buckets, std::uint32_t* out) noexcept {
  std::uint32_t const all = std::bit_ceil(buckets) - 1;
  std::uint64_t packed[batch_block + lanes];
  u64x8 draws[batch_block / lanes];
  std::uint32_t found[batch_block];
  std::uint8_t again[batch_block];
  for (std::uint64_t draw = 2; count != 0; ++draw) {
    for (std::size_t i = 0; i < count; ++i) packed[i] = hashes[pending[i]];
    SYNOD_STD(memset)(packed + count, 0, lanes * sizeof packed[0]);
    mix_all(packed, count, draw * splitmix64::increment, draws);
    std::uint8_t* end = again;
    for (std::uint32_t i = 0; i < count; i += lanes) {
      u64x8 const& random = draws[i / lanes];
      u32x8 const drawn = ((random.low & all) < buckets ? random.low : random.high) & all;
      i32x8 const beyond = drawn >= buckets;
      store(found + i, drawn & u32x8(~beyond & (drawn > all / 2)));
      end = append_lanes(end, i, beyond & (lane_numbers + i < static_cast<std::uint32_t>(count)));
    }
    for (std::size_t i = 0; i < count; ++i) {
      std::uint32_t const lower = out[pending[i]];
      out[pending[i]] = either(found[i] != 0, found[i], lower);
    }
    count = static_cast<std::size_t>(end - again);
    for (std::size_t i = 0; i < count; ++i) pending[i] = pending[again[i]];
  }
}

SYNOD_AVX2 void find_buckets(jump_back_rule, std::uint64_t const* hashes, std::size_t count,
                             std::uint32_t buckets, std::uint32_t* out) noexcept {
  std::uint32_t const all = std::bit_ceil(buckets) - 1;
  u64x8 draws[batch_block / lanes];
  mix_all(hashes, count, splitmix64::increment, draws);
  for (std::size_t i = 0; i < count / lanes; ++i) {  // each draw becomes its ranges and their bits
    u32x8 const ranges = (draws[i].low ^ draws[i].high) & all;
    draws[i] = {ranges, has_odd_parity(ranges) ? draws[i].high : draws[i].low};
  }
  std::uint8_t pending[batch_block];
  std::uint8_t* end = pending;
  for (std::size_t i = 0; i < count; i += lanes) {
    auto const& [ranges, bits] = draws[i / lanes];
    u32x8 const last_range = ranges & ~(all / 2);
    i32x8 const beyond = i32x8(last_range | (bits & (all / 2))) > static_cast<int>(buckets - 1);
    // Dropping the last range flips the parity, which selects the other half of the draw.
    store(out + i,
          in_highest_range(ranges ^ (last_range & u32x8(beyond)), bits ^ (ranges & u32x8(beyond))));
    end = append_lanes(end, i, beyond);
  }
  redraw(hashes, pending, static_cast<std::size_t>(end - pending), buckets, out);
}

SYNOD_AVX2 void find_buckets(anchored_draw, std::uint64_t const* hashes, std::size_t count,
                             std::uint32_t buckets, std::uint32_t* out) noexcept {
  u64x8 draws[batch_block / lanes];
  mix_all(hashes, count, chain_increment, draws);
  for (std::size_t i = 0; i < count; i += lanes) {
    u64x8 const& random = draws[i / lanes];
    u64x8 const upper = widening_product(random.high, buckets);
    i32x8 const carry = widening_product(random.low, buckets).high > ~upper.low;
    store(out + i, upper.high - u32x8(carry));
  }
}

/// Lists the positions of the values from `limit` up, and returns their number.
SYNOD_AVX2 std::size_t positions_from(std::uint32_t const* values, std::size_t count,
                                      std::uint32_t limit, std::uint8_t* out) noexcept {
  std::uint8_t* end = out;
  for (std::size_t i = 0; i < count; i += lanes) {
    u32x8 group;
    SYNOD_STD(memcpy)(&group, values + i, sizeof group);
    end = append_lanes(end, i, group >= limit);
  }
  return static_cast<std::size_t>(end - out);
}

}  // namespace avx2
#endif

/// `Rule::bucket` of at most `batch_block` hashes.
template <class Rule>
void block_buckets([[maybe_unused]] batch_path path, std::span<std::uint64_t const> hashes,
                   std::uint32_t buckets, std::uint32_t* out) noexcept {
  std::size_t done = 0;
#if defined(SYNOD_X86)
  if constexpr (std::same_as<Rule, jump_rule> || std::same_as<Rule, jump_back_rule> ||
                std::same_as<Rule, anchored_draw>) {
    if (path == batch_path::vector && hashes.size() >= avx2::lanes) {
      done = hashes.size() - hashes.size() % avx2::lanes;
      avx2::find_buckets(Rule{}, hashes.data(), done, buckets, out);
    }
  }
#endif
  for (; done < hashes.size(); ++done) out[done] = Rule::bucket(hashes[done], buckets);
}

/// Replaces the first draws in `out` by node indices. Keys that hit a removed bucket are collected
/// and drawn again together, which avoids an unpredictable branch for each key.
inline void resolve_anchor_draws(anchor_view view, std::span<std::uint64_t const> hashes,
                                 std::uint32_t* out) noexcept {
  std::uint32_t pending[batch_block];
  std::uint32_t left[batch_block];
  std::size_t count = 0;
  auto const visit = [&](std::uint32_t key, std::uint32_t bucket) {
    anchor_bucket const hit = view.buckets[bucket];
    out[key] = hit.link;
    left[key] = hit.left;
    pending[count] = key;
    count += hit.left != 0 ? 1u : 0u;
  };
  for (std::uint32_t key = 0; key < hashes.size(); ++key) visit(key, out[key]);
  for (std::uint64_t draw = 2; count != 0; ++draw) {
    std::span<std::uint32_t const> const keys{pending, count};
    for (std::uint32_t const key : keys) {
      out[key] = scaled_to(chained_hash(hashes[key], draw), left[key]);
    }
    count = 0;
    for (std::uint32_t const key : keys) visit(key, view.as_seen_by(out[key], left[key]));
  }
}

/// The same for `anchor_table::sequential()`, which needs no table: a spare bucket b draws below b.
inline void resolve_spare_draws([[maybe_unused]] batch_path path, std::uint32_t working,
                                std::span<std::uint64_t const> hashes,
                                std::uint32_t* out) noexcept {
  std::uint8_t pending[batch_block];
  std::size_t count = 0;
  std::size_t done = 0;
#if defined(SYNOD_X86)
  if (path == batch_path::vector) {
    done = hashes.size() - hashes.size() % avx2::lanes;
    count = avx2::positions_from(out, done, working, pending);
  }
#endif
  auto const visit = [&](std::uint8_t key, std::uint32_t bucket) {
    out[key] = bucket;
    pending[count] = key;
    count += bucket >= working ? 1u : 0u;
  };
  for (; done < hashes.size(); ++done) visit(static_cast<std::uint8_t>(done), out[done]);
  for (std::uint64_t draw = 2; count != 0; ++draw) {
    for (std::uint8_t const key : std::span{pending, std::exchange(count, 0)}) {
      visit(key, scaled_to(chained_hash(hashes[key], draw), out[key]));
    }
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
