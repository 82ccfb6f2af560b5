// SPDX-License-Identifier: BSL-1.0
// xxHash, inlined into a namespace of its own. Its macros are restored afterwards, so a program may
// include <xxhash.h> in any mode, before or after this file (docs/internals.md).
#pragma once

#if defined(__GNUC__) && __INCLUDE_LEVEL__ != 0
#pragma GCC system_header  // macros are redefined below
#endif

// What xxhash.h includes must not be opened inside the namespace.
// NOLINTBEGIN(modernize-deprecated-headers)
#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
// NOLINTEND(modernize-deprecated-headers)
#if defined(_MSC_VER)
#include <intrin.h>
#endif
#if defined(__ARM_FEATURE_SVE)
#include <arm_sve.h>
#endif
#if defined(__ARM_NEON) || defined(__ARM_NEON__) || defined(__wasm_simd128__)
#if __has_include(<arm_neon.h>)
#include <arm_neon.h>
#endif
#elif defined(__AVX2__)
#include <immintrin.h>
#elif defined(__SSE2__)
#include <emmintrin.h>
#elif defined(__loongarch_sx)
#include <lsxintrin.h>
#endif

#include "synod/base/detail/abi.hpp"

#include "synod/hash/detail/push_macros.inc"

#undef XXHASH_H_5627135585666179
#undef XXHASH_H_STATIC_13879238742
#undef XXH_IMPLEM_13a8737387
#undef XXH_INLINE_ALL_31684351384
#undef XXH_DEBUGLEVEL
#undef XXH_INLINE_ALL
#undef XXH_NO_LONG_LONG
#undef XXH_NO_STREAM
#undef XXH_NO_XXH3
#undef XXH_OLD_NAMES
#define XXH_DEBUGLEVEL 0
#define XXH_INLINE_ALL
#if defined(__powerpc__) || defined(__s390x__)  // their vector headers define `vector` and `bool`
#undef XXH_VECTOR
#define XXH_VECTOR 0
#endif

namespace synod::inline SYNOD_ABI::detail::xxhash {

// Or xxHash's typedefs would find the structs of a copy that the program has inlined.
// NOLINTBEGIN
struct XXH_NAMESPACEXXH32_state_s;
struct XXH_NAMESPACEXXH64_state_s;
struct XXH_NAMESPACEXXH3_state_s;
struct XXH_INLINE_XXH32_state_s;
struct XXH_INLINE_XXH64_state_s;
struct XXH_INLINE_XXH3_state_s;
// NOLINTEND

// Inside `extern "C"`, GCC leaves the namespace out of the symbols of static functions.
#if defined(__GNUC__) && !defined(__clang__)
#pragma push_macro("__cplusplus")
#undef __cplusplus
#include <xxhash.h>
#pragma pop_macro("__cplusplus")
#else
#include <xxhash.h>
#endif

#if XXH_VERSION_NUMBER < 801
#error "synod needs xxHash 0.8.1 or later, which can be included twice"
#endif

inline uint64_t xxh64(void const* bytes, size_t size, uint64_t seed) noexcept {
  return XXH64(bytes, size, seed);
}
inline uint64_t xxh3(void const* bytes, size_t size) noexcept { return XXH3_64bits(bytes, size); }
inline uint64_t xxh3(void const* bytes, size_t size, uint64_t seed) noexcept {
  return XXH3_64bits_withSeed(bytes, size, seed);
}

/// XXH3 of an input in parts. Begin with `reset`.
class xxh3_stream {
 public:
  void reset(uint64_t seed = 0) noexcept { XXH3_64bits_reset_withSeed(&state_, seed); }
  void add(void const* bytes, size_t size) noexcept {
    if (size != 0) XXH3_64bits_update(&state_, bytes, size);
  }
  uint64_t digest() const noexcept {
#if XXH_VERSION_NUMBER == 801  // g++ 12 cannot compile its branch for secrets with -Og
    if (state_.totalLen <= XXH3_MIDSIZE_MAX)
      return xxh3(state_.buffer, static_cast<size_t>(state_.totalLen), state_.seed);
    unsigned char const* const secret = state_.extSecret ? state_.extSecret : state_.customSecret;
    alignas(XXH_ACC_ALIGN) XXH64_hash_t sums[XXH_ACC_NB];
    XXH3_digest_long(sums, &state_, secret);
    return XXH3_mergeAccs(sums, secret + XXH_SECRET_MERGEACCS_START,
                          state_.totalLen * XXH_PRIME64_1);
#else
    return XXH3_64bits_digest(&state_);
#endif
  }

 private:
  XXH3_state_t state_{};
};

}  // namespace synod::inline SYNOD_ABI::detail::xxhash

#include "synod/hash/detail/pop_macros.inc"
