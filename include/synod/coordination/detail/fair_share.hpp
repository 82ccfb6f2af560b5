// SPDX-License-Identifier: BSL-1.0
// Keeps one client from using up a limit that all clients share.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/context.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// From version 1 of a state machine on, whoever has less than a hundredth of the limit is admitted
/// up to twice the limit. `has_less_than(share)` is called only then.
bool has_room(context const& in, std::uint64_t used, std::uint64_t limit,
              auto const& has_less_than) {
  if (used < limit) return true;
  return in.version >= 1 && used / 2 < limit && has_less_than(limit / 100);
}

/// `by_request` is ordered by lease, and each entry counts as `weight(value)`. O(share).
bool lease_has_less(auto const& by_request, lease_id lease, std::uint64_t share,
                    auto const& weight) {
  std::uint64_t sum = 0;
  for (auto at = by_request.lower_bound({lease.value, 0});
       sum < share && at != by_request.end() && at->first.first == lease.value; ++at)
    sum += weight(at->second);
  return sum < share;
}

/// For a limit on the entries of `by_request`, and on any others that `used` counts.
bool lease_has_room(context const& in, std::uint64_t used, std::uint64_t limit,
                    auto const& by_request, lease_id lease) {
  return detail::has_room(in, used, limit, [&](std::uint64_t share) {
    return detail::lease_has_less(by_request, lease, share, [](auto const&) { return 1U; });
  });
}

}  // namespace synod::inline SYNOD_ABI::detail
