// SPDX-License-Identifier: BSL-1.0
// The choice of instruction set for batched lookups, and the AVX2 arithmetic that they share.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"

#if defined(SYNOD_X86)
#include <immintrin.h>
#endif

namespace synod::inline SYNOD_ABI::detail {

/// Batches are processed in blocks of at most this many keys, so a position fits in a byte.
inline constexpr std::size_t batch_block = 256;

enum class batch_path : std::uint8_t { portable, vector };

inline batch_path best_batch_path() noexcept {
#if defined(SYNOD_X86)
  if (SYNOD_X86_SUPPORTS("avx2") != 0) return batch_path::vector;
#endif
  return batch_path::portable;
}

#if defined(SYNOD_X86)

#define SYNOD_AVX2 SYNOD_X86_TARGET("avx2") inline
#define SYNOD_AVX2_INLINE SYNOD_ALWAYS_INLINE SYNOD_AVX2

// Runs only on `batch_path::vector`. Lambdas and standard templates are compiled for the unit's own
// instruction set, so vectors must never be passed to them.
namespace avx2 {

inline constexpr std::uint32_t lanes = 8;

using u32x8 SYNOD_VECTOR(32) = std::uint32_t;
using i32x8 SYNOD_VECTOR(32) = std::int32_t;
using u64x4 SYNOD_VECTOR(32) = std::uint64_t;

inline constexpr u32x8 lane_numbers{0, 1, 2, 3, 4, 5, 6, 7};

/// Eight 64-bit numbers as their halves, because AVX2 has no 64-bit multiplication.
struct u64x8 {
  u32x8 low;
  u32x8 high;
};

SYNOD_AVX2_INLINE u32x8 broadcast(std::uint32_t x) noexcept {
  return u32x8(_mm256_set1_epi32(static_cast<int>(x)));
}
SYNOD_AVX2_INLINE u64x8 broadcast_at(std::uint64_t const* from) noexcept {
  std::uint32_t low = 0;
  std::uint32_t high = 0;
  SYNOD_STD(memcpy)(&low, from, 4);
  SYNOD_STD(memcpy)(&high, reinterpret_cast<char const*>(from) + 4, 4);
  return {broadcast(low), broadcast(high)};
}

/// Eight numbers, each plus `offset`.
SYNOD_AVX2_INLINE u64x8 load(std::uint64_t const* from, std::uint64_t offset = 0) noexcept {
  auto const* const pairs = reinterpret_cast<__m128i const*>(from);
  auto const a = __m256(u64x4(_mm256_loadu2_m128i(pairs + 2, pairs)) + offset);
  auto const b = __m256(u64x4(_mm256_loadu2_m128i(pairs + 3, pairs + 1)) + offset);
  return {u32x8(_mm256_shuffle_ps(a, b, 0x88)), u32x8(_mm256_shuffle_ps(a, b, 0xdd))};
}
SYNOD_AVX2_INLINE void store(std::uint32_t* to, u32x8 x) noexcept {
  SYNOD_STD(memcpy)(to, &x, sizeof x);
}

/// Bit i is set if lane i of a comparison is true.
SYNOD_AVX2_INLINE unsigned lane_mask(i32x8 condition) noexcept {
  return static_cast<unsigned>(_mm256_movemask_ps(__m256(condition)));
}
SYNOD_AVX2_INLINE u32x8 smaller(u32x8 a, u32x8 b) noexcept {
  return u32x8(_mm256_min_epu32(__m256i(a), __m256i(b)));
}
SYNOD_AVX2_INLINE u32x8 larger(u32x8 a, u32x8 b) noexcept {
  return u32x8(_mm256_max_epu32(__m256i(a), __m256i(b)));
}

/// The full products of 32-bit numbers.
SYNOD_AVX2_INLINE u64x8 widening_product(u32x8 x, std::uint32_t factor) noexcept {
  auto const by = __m256i(broadcast(factor));
  __m256i const even = _mm256_mul_epu32(__m256i(x), by);
  __m256i const odd = _mm256_mul_epu32(__m256i(u64x4(x) >> 32), by);
  return {x * factor, u32x8(_mm256_blend_epi32(_mm256_srli_epi64(even, 32), odd, 0xaa))};
}
SYNOD_AVX2_INLINE u64x8 product(u64x8 const& x, std::uint64_t factor) noexcept {
  auto const low = static_cast<std::uint32_t>(factor);
  auto const high = static_cast<std::uint32_t>(factor >> 32);
  u64x8 const base = widening_product(x.low, low);
  return {base.low, base.high + (x.low * high + x.high * low)};
}
/// `x ^ (x >> bits)`, for 1 to 31 bits.
SYNOD_AVX2_INLINE u64x8 xorshift(u64x8 const& x, int bits) noexcept {
  return {x.low ^ (x.low >> bits) ^ (x.high << (32 - bits)), x.high ^ (x.high >> bits)};
}

// `mix64` between its first and last xorshift, in two stages. Loops keep the stages apart, because
// one long dependency chain fills the CPU's scheduler before the next can start.
SYNOD_AVX2_INLINE u64x8 mix_first_stage(u64x8 const& x) noexcept {
  return product(x, 0xbf58476d1ce4e5b9);
}
SYNOD_AVX2_INLINE u64x8 mix_second_stage(u64x8 const& x) noexcept {
  return product(xorshift(x, 27), 0x94d049bb133111eb);
}

/// `mix64(hash + offset)` of `count` hashes, rounded up to a multiple of `lanes`.
SYNOD_AVX2 void mix_all(std::uint64_t const* hashes, std::size_t count, std::uint64_t offset,
                        u64x8* out) noexcept {
  std::size_t const groups = (count + lanes - 1) / lanes;
  for (std::size_t i = 0; i < groups; ++i)
    out[i] = mix_first_stage(xorshift(load(hashes + i * lanes, offset), 30));
  for (std::size_t i = 0; i < groups; ++i) out[i] = xorshift(mix_second_stage(out[i]), 31);
}

}  // namespace avx2
#endif

}  // namespace synod::inline SYNOD_ABI::detail
