// SPDX-License-Identifier: BSL-1.0
// Standard C++ equivalents of the integer builtins in base/compiler.hpp.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

constexpr std::uint64_t byteswap64(std::uint64_t value) noexcept {
  std::uint64_t swapped = 0;
  for (int i = 0; i < 8; ++i, value >>= 8) swapped = swapped << 8 | (value & 0xff);
  return swapped;
}

// Each stores the result modulo 2^64 and returns whether it overflowed.

constexpr bool add_overflow(std::int64_t a, std::int64_t b, std::int64_t* out) noexcept {
  *out = static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
  return (*out < a) != (b < 0);
}

constexpr bool sub_overflow(std::int64_t a, std::int64_t b, std::int64_t* out) noexcept {
  *out = static_cast<std::int64_t>(static_cast<std::uint64_t>(a) - static_cast<std::uint64_t>(b));
  return (*out > a) != (b < 0);
}

constexpr bool mul_overflow(std::int64_t a, std::int64_t b, std::int64_t* out) noexcept {
  *out = static_cast<std::int64_t>(static_cast<std::uint64_t>(a) * static_cast<std::uint64_t>(b));
  return b == -1 ? a == INT64_MIN : b != 0 && *out / b != a;
}

}  // namespace synod::inline SYNOD_ABI::detail
