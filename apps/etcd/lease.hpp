// SPDX-License-Identifier: BSL-1.0
// Converts etcd's lease IDs and TTLs.
#pragma once

#include <algorithm>
#include <cstdint>

#include "synod/machine/detail/context.hpp"

namespace synod_etcd {

synod::lease_id lease_named_in(auto const& request) {
  return {static_cast<std::uint64_t>(request.id())};
}

/// Saturates, so that an invalid TTL stays invalid.
inline synod::duration lease_ttl(std::int64_t seconds) {
  constexpr std::int64_t longest = INT64_MAX / 1'000'000'000;
  return synod::seconds(static_cast<std::uint64_t>(std::clamp<std::int64_t>(seconds, 0, longest)));
}

}  // namespace synod_etcd
