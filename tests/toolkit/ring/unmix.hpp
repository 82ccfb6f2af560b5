// SPDX-License-Identifier: BSL-1.0
// Inverses modulo 2^64, to construct hashes that reach cases too rare to be drawn.
#pragma once

#include <cstdint>

namespace synod::test {

inline std::uint64_t inverse(std::uint64_t odd) {
  std::uint64_t x = odd;
  for (int i = 0; i < 5; ++i) x *= 2 - odd * x;
  return x;
}

inline std::uint64_t unmix(std::uint64_t x) {
  x = (x ^ x >> 31 ^ x >> 62) * inverse(0x94d049bb133111eb);
  x = (x ^ x >> 27 ^ x >> 54) * inverse(0xbf58476d1ce4e5b9);
  return x ^ x >> 30 ^ x >> 60;
}

}  // namespace synod::test
