// SPDX-License-Identifier: BSL-1.0
// How often a long random test is repeated.
#pragma once

#include <cstdint>

namespace synod::test {

/// `usual`, or a fifth of it in CI and under the sanitizers, where everything runs many times
/// slower.
constexpr std::uint64_t repetitions(std::uint64_t usual) noexcept {
#if defined(SYNOD_TESTS_SANITIZED) || defined(SYNOD_TESTS_BRIEF)
  return usual / 5;
#else
  return usual;
#endif
}

}  // namespace synod::test
