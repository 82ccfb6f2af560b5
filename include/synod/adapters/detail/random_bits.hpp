// SPDX-License-Identifier: BSL-1.0
// Random bits of the system, for seeds and for what must differ between processes.
#pragma once

#if defined(__linux__) || defined(__APPLE__)
#include <sys/random.h>
#include <unistd.h>
#else
#include <random>
#endif

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// 64 of them; takes microseconds.
inline std::uint64_t random_bits() {
#if defined(__linux__) || defined(__APPLE__)
  std::uint64_t bits = 0;
  int const failed = ::getentropy(&bits, sizeof bits);
  SYNOD_EXPECTS(failed == 0, "random_bits: the system's random number source failed");
  return bits;
#else
  std::random_device device;
  return std::uniform_int_distribution<std::uint64_t>{}(device);
#endif
}

namespace detail {
inline std::uint64_t given_or_random(std::uint64_t entropy) {
  return entropy != 0 ? entropy : random_bits();
}
}  // namespace detail

}  // namespace synod::inline SYNOD_ABI::adapters
