// SPDX-License-Identifier: BSL-1.0
// Rendezvous hashing with eight scores at a time.
//
// The vector code ranks nodes by 32-bit estimates. It accepts the best only if its lead exceeds the
// error of the estimates; otherwise the exact scalar code decides.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/mutant.hpp"
#include "synod/ring/detail/batch_lanes.hpp"
#include "synod/ring/detail/rendezvous_scores.hpp"

#if defined(SYNOD_X86)
namespace synod::inline SYNOD_ABI::detail::avx2 {

/// The two lowest estimates in each lane, and the node of the lowest.
struct ranking {
  u32x8 best;
  u32x8 second;
  u32x8 node;

  SYNOD_AVX2_INLINE void add(u32x8 estimate, u32x8 index) noexcept {
    second = smaller(second, larger(best, estimate));
    best = smaller(best, estimate);
    node = best == estimate ? index : node;
  }
};

SYNOD_AVX2_INLINE u64x8 begin_estimate(u64x8 const& key, u64x8 const& node) noexcept {
  return mix_first_stage({key.low ^ node.low, key.high ^ node.high});
}
/// The upper 31 bits are those of `rendezvous_nodes::plain`.
SYNOD_AVX2_INLINE u32x8 plain_estimate(u64x8 const& begun) noexcept {
  return mix_second_stage(begun).high;
}
/// Inverse weights as floats. The cap prevents overflow, and a lower bound stays one.
SYNOD_AVX2_INLINE __m128 narrow_weights(__m256d per_weight) noexcept {
  return _mm256_cvtpd_ps(_mm256_min_pd(per_weight, _mm256_set1_pd(0x1p90)));
}
/// A lower bound of 2^31 times the weighted distance, as a float: its bits sort like its value.
SYNOD_AVX2_INLINE u32x8 weighted_estimate(u32x8 plain, __m256 per_weight) noexcept {
  return u32x8(_mm256_cvtepi32_ps(__m256i(plain >> 1)) * per_weight);
}

/// The owner, given the two lowest estimates and the node of the lowest.
template <bool Weighted>
SYNOD_AVX2_INLINE std::uint32_t confirm(rendezvous_nodes const& nodes, std::uint64_t hash,
                                        std::uint32_t node, std::uint32_t best,
                                        std::uint32_t second) noexcept {
  bool certain = second / 2 > best / 2;
  if constexpr (Weighted) {
    // -ln(1 - x) <= x (1 - x/2) / (1 - x). The margins cover any rounding, and underflow.
    auto const draw = static_cast<double>((nodes.plain(hash, node) >> 22) + 1);
    double const x = draw * 0x1p-31;
    double const upper = draw * (1 - x / 2) * nodes.per_weight[node] * (1 + 0x1p-16) + 0x1p-90;
    certain = double{SYNOD_BIT_CAST(float, second)} * (1 - x) > upper;
  }
  return SYNOD_MUTANT(rendezvous_trusts_estimates, certain, true) ? node : nodes.nearest(hash);
}

/// Eight keys against one node at a time, which needs no reduction across lanes. Requires two
/// nodes.
template <bool Weighted>
SYNOD_AVX2 void nearest_across_keys(rendezvous_nodes const& nodes, std::uint64_t const* hashes,
                                    std::uint32_t* out) noexcept {
  u64x8 const keys = xorshift(load(hashes), 30);
  ranking top{~u32x8{}, ~u32x8{}, u32x8{}};
  u32x8 index{};
  // Three nodes are in flight, each in a different stage.
  u32x8 next = plain_estimate(begin_estimate(keys, broadcast_at(nodes.begun)));
  u64x8 after_next = begin_estimate(keys, broadcast_at(nodes.begun + 1));
  for (std::uint32_t i = 0; i < nodes.count; ++i, index += 1) {
    u32x8 estimate = next;
    next = plain_estimate(after_next);
    after_next =
        begin_estimate(keys, broadcast_at(nodes.begun + (i + 2 < nodes.count ? i + 2 : i)));
    if constexpr (Weighted) {
      __m128 const half = narrow_weights(_mm256_set1_pd(nodes.per_weight[i]));
      estimate = weighted_estimate(estimate, _mm256_set_m128(half, half));
    }
    top.add(estimate, index);
  }
  ranking const found = top;  // indexing `top` itself would keep it in memory
  for (std::uint32_t i = 0; i < lanes; ++i) {
    out[i] = confirm<Weighted>(nodes, hashes[i], found.node[i], found.best[i], found.second[i]);
  }
}

/// The minimum of all lanes, in every lane.
SYNOD_AVX2_INLINE u32x8 lowest(u32x8 x) noexcept {
  x = smaller(x, u32x8(_mm256_permute4x64_epi64(__m256i(x), 0x4e)));
  x = smaller(x, u32x8(_mm256_shuffle_epi32(__m256i(x), 0x4e)));
  return smaller(x, u32x8(_mm256_shuffle_epi32(__m256i(x), 0xb1)));
}

/// One key against eight nodes at a time. Requires at least eight nodes.
template <bool Weighted>
SYNOD_AVX2 std::uint32_t nearest_across_nodes(rendezvous_nodes const& nodes,
                                              std::uint64_t hash) noexcept {
  u64x8 const key = xorshift(broadcast_at(&hash), 30);
  ranking top{~u32x8{}, ~u32x8{}, u32x8{}};
  for (std::uint32_t next = 0; next < nodes.count; next += lanes) {
    std::uint32_t const first = next + lanes <= nodes.count ? next : nodes.count - lanes;
    u32x8 estimate = plain_estimate(begin_estimate(key, load(nodes.begun + first)));
    if constexpr (Weighted) {
      __m128 const front = narrow_weights(_mm256_loadu_pd(nodes.per_weight + first));
      __m128 const back = narrow_weights(_mm256_loadu_pd(nodes.per_weight + first + 4));
      estimate = weighted_estimate(estimate, _mm256_set_m128(back, front));
    }
    u32x8 const index = lane_numbers + first;
    if (first != next) estimate |= u32x8(index < next);  // the last group overlaps the one before
    top.add(estimate, index);
  }
  u32x8 const best = lowest(top.best);
  u32x8 const node = lowest(top.node | u32x8(top.best != best));
  u32x8 const second = lowest(top.node == node ? top.second : top.best);
  return confirm<Weighted>(nodes, hash, node[0], best[0], second[0]);
}

template <bool Weighted>
SYNOD_AVX2 void find_nearest(rendezvous_nodes const& nodes, std::uint64_t const* hashes,
                             std::size_t count, std::uint32_t* out) noexcept {
  std::size_t i = 0;
  for (; i + lanes <= count; i += lanes) nearest_across_keys<Weighted>(nodes, hashes + i, out + i);
  for (; i < count; ++i) {
    out[i] = nodes.count < 2 * lanes ? nodes.nearest(hashes[i])
                                     : nearest_across_nodes<Weighted>(nodes, hashes[i]);
  }
}

}  // namespace synod::inline SYNOD_ABI::detail::avx2
#endif
