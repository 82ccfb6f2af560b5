// SPDX-License-Identifier: BSL-1.0
// Ballots that belong to one node each.
// Its names are public; its path is not.
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI {

/// The first ballot above `above` that belongs to the voter in `slot`: each has every seventh, or
/// one in every `members` if those are more, so that no ballot ever has two leaders.
constexpr ballot next_ballot(ballot above, std::size_t slot,
                             std::size_t members = max_group_size) noexcept {
  std::size_t const owners = members > max_group_size ? members : max_group_size;
  ballot const of_this_round{above.value - above.value % owners + slot};
  return of_this_round > above ? of_this_round : ballot{of_this_round.value + owners};
}
/// The slot of the voter that a ballot belongs to, in a group of at most seven.
constexpr std::size_t owner_of(ballot which) noexcept {
  return static_cast<std::size_t>(which.value % max_group_size);
}

}  // namespace synod::inline SYNOD_ABI
