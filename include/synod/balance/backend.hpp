// SPDX-License-Identifier: BSL-1.0
// Backends: what a program says of one, and what a load balancer keeps of it.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// The number of a backend where there is none.
inline constexpr std::uint32_t no_backend = 0xffffffff;
/// Limits, beyond which a load balancer answers with an error.
inline constexpr std::uint32_t max_backends = 1u << 24;
inline constexpr std::uint32_t max_backend_zones = 16;
inline constexpr double min_backend_weight = 1e-9;
inline constexpr double max_backend_weight = 1e9;

enum class backend_health : std::uint8_t {
  healthy,
  unhealthy,  ///< gets requests only in a panic, when too few healthy ones are left
  drained,    ///< taken out on purpose: gets none, not even in a panic
};

/// What a program says of a backend.
struct backend_options {
  /// Relative capacity, from 1e-9 to 1e9; 2.0 gets twice the requests of 1.0.
  double weight = 1.0;
  /// How far away it is: 0 is the caller's own zone, 1 the next one, up to 15.
  std::uint32_t zone = 0;
};

/// What a load balancer keeps of a backend, for its policy to read. 32 bytes.
struct backend_state {
  /// Another one for each backend that ever was there; 0: the number is free.
  std::uint64_t life = 0;
  double weight = 1.0;
  /// When it came or turned healthy again; 0: it was there from the start, and is not new.
  instant healthy_since;
  /// Requests that it has now. A permit for each takes more memory than would let this overflow.
  std::uint32_t active = 0;
  std::uint8_t zone = 0;
  backend_health health = backend_health::healthy;
  /// Out for a while, since it fails more than the others: as good as unhealthy.
  bool ejected = false;

  constexpr bool is_well() const noexcept { return health == backend_health::healthy && !ejected; }
};

/// By bits, so that -ffast-math cannot reason NaN away.
constexpr bool is_backend_weight(double weight) noexcept {
  auto const bits = SYNOD_BIT_CAST(std::uint64_t, weight);
  return bits >= SYNOD_BIT_CAST(std::uint64_t, min_backend_weight) &&
         bits <= SYNOD_BIT_CAST(std::uint64_t, max_backend_weight);
}

}  // namespace synod::inline SYNOD_ABI
