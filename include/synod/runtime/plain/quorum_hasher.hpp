// SPDX-License-Identifier: BSL-1.0
// Hashes the quorum rule of a core, so that nodes can compare their rules.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/raft/core.hpp"
#include "synod/raft/quorums.hpp"
#include "synod/runtime/plain/rule_guard.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Depends only on which sets of `voters` are quorums, and is 0 if those are the majorities.
std::uint64_t hash_of_quorums(std::size_t voters, auto const& elect, auto const& commit) {
  std::uint64_t hash = 0;
  for (std::uint64_t bits = 0; bits >> voters == 0; ++bits) {
    voter_set who;
    std::size_t count = 0;
    for (std::size_t slot = 0; slot < voters; ++slot) {
      if ((bits >> slot & 1) != 0) who.insert(slot), ++count;
    }
    bool const is_majority = 2 * count > voters;
    std::uint64_t const differences = (elect.is_quorum(who) != is_majority ? 1U : 0U) +
                                      (commit.is_quorum(who) != is_majority ? 2U : 0U);
    if (differences != 0) hash = mix64(hash + 4 * bits + differences) | 1;
  }
  return hash;
}

/// For a system that is constructed from the number of voters.
template <class System>
std::uint64_t hash_for_size(std::size_t voters) {
  if (voters == 0) return 0;
  return hash_of_quorums(voters, election_quorum<System>(voters), commit_quorum<System>(voters));
}

template <class System, std::size_t N>
std::uint64_t hash_for_voters(std::span<node_id const> voters) {
  if (voters.size() > raft::table_for<N>::max_members) return 1;
  if constexpr (quorum_rule<System>) {
    if (voters.empty()) return 1;
    // Never 0: a follower with such a rule stops under a leader without one.
    return 1 | hash_of_quorums(voters.size(), raft::table_by_rule<System, true, N>(voters),
                               raft::table_by_rule<System, false, N>(voters));
  } else {
    return hash_for_size<System>(voters.size());
  }
}

/// A core that the library does not know counts as using majorities.
template <class Core>
quorum_hasher hasher_of(std::type_identity<Core>) {
  return {};
}
template <class Config>
  requires(!std::same_as<typename Config::quorum, majority>)
quorum_hasher hasher_of(std::type_identity<raft::core<Config>>) {
  using system = typename Config::quorum;
  quorum_hasher hasher{hash_for_voters<system, member_capacity_of<Config>>,
                       quorum_summary::unknown_sizes};
  if constexpr (!quorum_rule<system>) {
    // Another system may abort for a size that it is not meant for.
    if constexpr (requires {
                    typename std::bool_constant<raft::meets_in_all_groups<system>(false)>;
                  }) {
      hasher.for_sizes = 0;
      for (std::size_t voters = 1; voters <= max_group_size; ++voters)
        hasher.for_sizes = 6 * hasher.for_sizes + 2 * hash_for_size<system>(voters);
    }
  }
  return hasher;
}

}  // namespace synod::inline SYNOD_ABI::runtime
