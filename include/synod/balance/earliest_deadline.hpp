// SPDX-License-Identifier: BSL-1.0
// Weighted round robin by earliest deadline first, in the order of Envoy.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/balance/detail/deadline_schedule.hpp"
#include "synod/balance/policy.hpp"
#include "synod/balance/slow_start.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// Each backend is due every 1 / weight; who is due first is picked, of equals the one that waits
/// longest. This is Envoy's round robin with weights, in its order (EdfScheduler). The order of
/// gRPC is `static_stride`. Any weights, exactly in proportion over time. O(log n).
///
/// Backends that come and go leave the deadlines of the others alone. A new weight counts
/// immediately.
class earliest_deadline : public plain_policy {
  auto weights(instant now) const noexcept {
    return [this, now](backend_state const& one) { return slow_start_.weight_of(one, now); };
  }

 public:
  struct options {
    /// Begins as if so many picks were over, modulo 429496729, as Envoy does with a random seed.
    /// Give every client its own, `random()`, or all begin with the same backends.
    std::uint64_t start = 0;
    synod::slow_start slow_start{};
  };

  explicit earliest_deadline(options const& given) noexcept
      : schedule_(given.start, given.slow_start.window), slow_start_(given.slow_start) {}

  static constexpr error check(options const& given) noexcept { return given.slow_start.check(); }

  bool reserve(std::uint32_t backends) noexcept { return schedule_.reserve(backends); }
  void regroup(backend_group const& group, instant now) noexcept {
    schedule_.regroup(group, now, weights(now));
  }
  std::uint32_t pick(backend_group const& group, instant now, splitmix64&) noexcept {
    return schedule_.pick(group, now, weights(now));
  }

 private:
  detail::deadline_schedule schedule_;
  synod::slow_start slow_start_;
};

}  // namespace synod::inline SYNOD_ABI
