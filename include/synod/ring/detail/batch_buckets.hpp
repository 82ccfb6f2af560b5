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

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/ring/detail/anchor_table.hpp"
#include "synod/ring/detail/bucket.hpp"
#include "synod/ring/detail/vector_path.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/jump_back.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Batches are processed in blocks of at most this many keys, so a position fits in a byte.
inline constexpr std::size_t batch_block = 256;

/// The first draw of an anchor with a fixed capacity.
struct anchored_draw {
  static constexpr std::uint32_t bucket(std::uint64_t hash, std::uint32_t buckets) noexcept {
    return scaled_to(chained_hash(hash, 1), buckets);
  }
};

/// For each mask, the positions of its set bits, one in each byte.
inline constexpr auto set_bit_positions = [] {
  std::array<std::uint64_t, 256> table{};
  for (unsigned mask = 1; mask < 256; ++mask) {
    table[mask] = table[mask & (mask - 1)] << 8 | static_cast<unsigned>(std::countr_zero(mask));
  }
  return table;
}();

}  // namespace synod::inline SYNOD_ABI::detail

#define SYNOD_KERNELS "synod/ring/detail/bucket_lanes.inc"
#include "synod/ring/detail/each_path.inc"

namespace synod::inline SYNOD_ABI::detail {

/// `Rule::bucket` of at most `batch_block` hashes.
template <class Rule>
void block_buckets(std::span<std::uint64_t const> hashes, std::uint32_t buckets,
                   std::uint32_t* out) noexcept {
  std::size_t done = 0;
  if constexpr (std::same_as<Rule, jump_rule> || std::same_as<Rule, jump_back_rule> ||
                std::same_as<Rule, anchored_draw>) {
    run_kernel([&](auto isa) {
      done = hashes.size() - hashes.size() % isa.width;
      if (done != 0) find_buckets(isa, Rule{}, hashes.data(), done, buckets, out);
    });
  }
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
inline void resolve_spare_draws(std::uint32_t working, std::span<std::uint64_t const> hashes,
                                std::uint32_t* out) noexcept {
  std::uint8_t pending[batch_block + 8];
  std::size_t count = 0;
  std::size_t done = 0;
  run_kernel([&](auto isa) {
    done = hashes.size() - hashes.size() % isa.width;
    count = positions_from(isa, out, done, working, pending);
  });
  auto const keep_if_spare = [&](std::uint8_t key) {
    pending[count] = key;
    count += out[key] >= working ? 1U : 0U;
  };
  for (; done < hashes.size(); ++done) keep_if_spare(static_cast<std::uint8_t>(done));
  for (std::uint64_t draw = 2; count != 0; ++draw) {
    std::span<std::uint8_t const> const keys{pending, std::exchange(count, 0)};
    std::uint64_t const offset = draw * chain_increment;
    // Two loops: a store whose address is known late would hold up the loads behind it.
    for (std::uint8_t const key : keys) out[key] = scaled_to(mix64(hashes[key] + offset), out[key]);
    for (std::uint8_t const key : keys) keep_if_spare(key);
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
