// SPDX-License-Identifier: BSL-1.0
// Load balancers and what they keep, for people, a short line each.
#pragma once

#include <cstdint>

#include "synod/balance/backend.hpp"
#include "synod/balance/load_balancer.hpp"
#include "synod/balance/zone_load.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/text_stream.hpp"

namespace synod::inline SYNOD_ABI {

constexpr char const* name_of(backend_health h) noexcept {
  return h == backend_health::healthy     ? "healthy"
         : h == backend_health::unhealthy ? "unhealthy"
                                          : "drained";
}

/// `healthy, 3 requests`
template <text_stream Stream>
Stream& operator<<(Stream& out, backend_state const& one) {
  if (one.life == 0) return out << "not there", out;
  return out << (one.ejected ? "ejected" : name_of(one.health)) << ", " << std::uint64_t{one.active}
             << " requests",
         out;
}

/// `70 %`; `50 %, in a panic`
template <text_stream Stream>
Stream& operator<<(Stream& out, zone_load const& zone) {
  return out << std::uint64_t{zone.percent} << (zone.panic ? " %, in a panic" : " %"), out;
}

/// `4 backends, 3 of them healthy, 17 requests`
template <text_stream Stream, class Policy>
Stream& operator<<(Stream& out, load_balancer<Policy> const& pool) {
  std::uint64_t healthy = 0;
  std::uint64_t requests = 0;
  for (std::uint32_t i = 0; i < pool.capacity(); ++i) {
    backend_state const one = pool.state_of(i);
    healthy += one.life != 0 && one.is_well() ? 1 : 0;
    requests += one.active;
  }
  out << std::uint64_t{pool.size()} << " backends, " << healthy << " of them healthy, ";
  return out << requests << " requests", out;
}

}  // namespace synod::inline SYNOD_ABI
