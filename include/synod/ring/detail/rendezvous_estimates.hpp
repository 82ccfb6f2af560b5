// SPDX-License-Identifier: BSL-1.0
// 32-bit estimates of rendezvous distances, which vector code computes for many nodes at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/vector_path.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// What the kernels read. An estimate is a signed number that bounds a distance from below.
///
/// Let x be the upper 32 bits of a node's draw. Without weights, the estimate is at most
/// x + `bias`, as a signed number; with weights, it has the bits of a float that is at most
/// x / 2 times the inverse weight, but for rounding. An x near 2^32 may wrap around to a low
/// estimate. A tagged estimate has the node's index in its low bits.
struct rendezvous_estimates {
  /// Rounding and tagging lower x by less than this. It is added so that no low x wraps around.
  static constexpr std::uint32_t error = 0x3000;
  static constexpr std::uint32_t bias = 0x8000'0000 + error;
  static constexpr std::uint32_t max_tagged = 2048;
  static constexpr std::uint32_t tag_mask = max_tagged - 1;
  static constexpr std::uint32_t max_listed = 1024;
  static constexpr float max_inverse_weight = 0x1p90F;
  /// The kernels read this many elements behind the arrays.
  static constexpr std::uint32_t padding = 3 * max_lanes;

  std::uint64_t const* begun = nullptr;  // `begin_mix` of each node's hash
  /// The greatest weight over each node's, capped; null if all weights are equal.
  float const* inverse_weights = nullptr;
  std::uint32_t count = 0;
};

struct lowest_estimates {
  std::int32_t best;
  std::int32_t second;
};

}  // namespace synod::inline SYNOD_ABI::detail

#define SYNOD_KERNELS "synod/ring/detail/rendezvous_lanes.inc"
#include "synod/ring/detail/each_path.inc"
