// SPDX-License-Identifier: BSL-1.0
// Selects the instruction set of the vector kernels at run time. All paths give the same results.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

#define SYNOD_KERNELS "synod/ring/detail/lanes.inc"
#include "synod/ring/detail/each_path.inc"

namespace synod::inline SYNOD_ABI::detail {

/// A path's value is the number of 32-bit lanes in its vectors.
enum class vector_path : std::uint8_t { scalar = 1, neon = 4, avx2 = 8, avx512 = 16 };
inline constexpr std::uint32_t max_lanes = 16;

inline vector_path current_vector_path() noexcept {
#if defined(SYNOD_X86)
  // VBMI2 implies the subsets that we use, and excludes the CPUs that AVX-512 slows down.
  if (SYNOD_X86_SUPPORTS("avx512vbmi2") != 0) return vector_path::avx512;
  if (SYNOD_X86_SUPPORTS("avx2") != 0) return vector_path::avx2;
  return vector_path::scalar;
#elif defined(SYNOD_NEON)
  return vector_path::neon;
#else
  return vector_path::scalar;
#endif
}

/// Calls `run(isa)`, where the argument leads to the current path's kernels by argument-dependent
/// lookup. Returns false, without a call, on the scalar path.
template <class Run>
SYNOD_ALWAYS_INLINE inline bool run_kernel([[maybe_unused]] Run run) noexcept {
  vector_path const path = current_vector_path();
#if defined(SYNOD_X86)
  if (path == vector_path::avx2) run(avx2::isa{});
  if (path == vector_path::avx512) run(avx512::isa{});
#elif defined(SYNOD_NEON)
  if (path == vector_path::neon) run(neon::isa{});
#endif
  return path != vector_path::scalar;
}

}  // namespace synod::inline SYNOD_ABI::detail
