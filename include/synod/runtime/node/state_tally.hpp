// SPDX-License-Identifier: BSL-1.0
// Decides from the digests at one index whose state is right.
#pragma once

#include <cstdint>
#include <map>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/runtime/node/state_digest.hpp"

namespace synod::inline SYNOD_ABI::runtime {

enum class state_verdict : std::uint8_t {
  open,      ///< too few digests, and no voter's differs
  verified,  ///< a majority of the voters has this node's state
  minority,  ///< a majority of the voters shares another state
  disputed,  ///< a voter has another state, and no state has a majority so far
};

using digests_by_node = std::map<node_id, state_digest>;

/// A joint configuration needs a majority of both halves.
bool holds_for_majority(synod::detail::wide_membership const& group, digests_by_node const& digests,
                        auto const& holds) {
  auto const in_half = [&](bool group_member::* half, bool if_empty) {
    int voters = 0;
    int matches = 0;
    for (group_member const& one : group.members) {
      if (!(one.*half)) continue;
      ++voters;
      auto const found = digests.find(one.node);
      if (found != digests.end() && holds(found->second)) ++matches;
    }
    return voters == 0 ? if_empty : 2 * matches > voters;
  };
  return in_half(&group_member::incoming, false) && in_half(&group_member::outgoing, true);
}

/// `group` is the configuration at the index of the digests, so all nodes count the same voters.
inline state_verdict tally_states(synod::detail::wide_membership const& group,
                                  digests_by_node const& digests, state_digest const& own) {
  auto const is_own = [&](state_digest const& other) {
    return compare_states(own, other) == comparison::equal;
  };
  auto const differs = [&](state_digest const& other) {
    return compare_states(own, other) == comparison::different;
  };
  if (holds_for_majority(group, digests, is_own)) return state_verdict::verified;
  state_verdict verdict = state_verdict::open;
  for (group_member const& one : group.members) {
    auto const rival = digests.find(one.node);
    if (!one.votes() || rival == digests.end() || !differs(rival->second)) continue;
    auto const is_rival = [&](state_digest const& other) {
      return differs(other) && compare_states(rival->second, other) == comparison::equal;
    };
    if (holds_for_majority(group, digests, is_rival)) return state_verdict::minority;
    verdict = state_verdict::disputed;
  }
  return verdict;
}

}  // namespace synod::inline SYNOD_ABI::runtime
