// SPDX-License-Identifier: BSL-1.0
// The usual rules of who counts how much: votes by node, and groups of nodes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/quorum/detail/quorum_rule.hpp"
#include "synod/quorum/hierarchy.hpp"
#include "synod/quorum/voter_set.hpp"
#include "synod/quorum/weighted.hpp"

namespace synod::inline SYNOD_ABI {

/// More than half of the votes, where `Votes(node)` tells how many a node has, possibly 0:
///
///     constexpr int votes(synod::node_id node) { return node.value == 1 ? 2 : 1; }
///     option::quorum<synod::by_votes<votes>>
///
/// Any two quorums meet, whoever votes. Gifford, Weighted Voting for Replicated Data, 1979.
template <auto Votes>
struct by_votes {
  /// Errors: those of `weighted::make`; `bad_input` (negative votes; place: the node's id).
  static constexpr result<weighted> of(std::span<node_id const> voters) noexcept {
    std::array<std::uint64_t, voter_set::max_slots> votes{};
    if (voters.size() > votes.size()) {
      return error{errc::too_large, "by_votes: more than 64 voters", voters.size()};
    }
    for (std::size_t slot = 0; slot < voters.size(); ++slot) {
      auto const given = Votes(voters[slot]);
      if (given != 0 && !(given > 0)) {
        return error{errc::bad_input, "by_votes: a node has negative votes", voters[slot].value};
      }
      votes[slot] = static_cast<std::uint64_t>(given);
    }
    return weighted::make(std::span<std::uint64_t const>{votes}.first(voters.size()));
  }
};

/// A majority of the groups, each by a majority of its own nodes, where `Group(node)` tells the
/// group of a node (a site, a rack) in anything that can be compared:
///
///     constexpr std::uint64_t site(synod::node_id node) { return node.value / 10; }  // 11, 12, 21
///     option::quorum<synod::by_groups<site>>
///
/// Any two quorums meet, whoever votes. Kumar, Hierarchical Quorum Consensus, 1991.
template <auto Group>
struct by_groups {
  /// Errors: those of `hierarchy::make`.
  static constexpr result<hierarchy> of(std::span<node_id const> voters) noexcept {
    std::array<grouped, voter_set::max_slots> members{};
    if (voters.size() > members.size()) {
      return error{errc::too_large, "by_groups: more than 64 voters", voters.size()};
    }
    for (std::size_t slot = 0; slot < voters.size(); ++slot) {
      std::uint32_t first = 0;  // of its group
      while (Group(voters[first]) != Group(voters[slot])) ++first;
      members[slot].group = first;
    }
    return hierarchy::make(std::span<grouped const>{members}.first(voters.size()));
  }
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
