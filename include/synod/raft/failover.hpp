// SPDX-License-Identifier: BSL-1.0
// Fail-over without an election time-out: the connection to the leader broke, so it may be gone.
// The followers start pre-votes in turn, so that they do not split the vote. A node that still
// hears the leader refuses, and nothing changes. Each follower retries after pauses of 1, 2, 4, 8
// and 16 rounds, in each of which every member has one turn. With five members the last pause is
// about a third of an election time-out.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/time.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::raft {

inline constexpr std::uint8_t max_quick_elections = 5;

/// A round has one turn for each member. A turn lasts 1/256 of an election time-out.
template <class System>
duration failover_round(state<System> const& s) noexcept {
  return {s.options.election_timeout.ns / 256 * s.member_count()};
}

/// The connection to the leader has ended. The first to ask is the member whose place follows the
/// leader's.
template <class System>
void start_failover(state<System>& s, instant now) noexcept {
  std::size_t const after =
      (s.own_place() + s.member_count() - s.in_force.who.place_of(*s.leader)) % s.member_count();
  std::size_t const turns = after == 0 ? 0 : after - 1;
  s.deadline = now + duration{failover_round(s).ns / s.member_count() * turns};
  s.leader.reset();
  if (SYNOD_MUTANT(OM02, false, true)) s.vote.reset();
  s.quick_elections = max_quick_elections;
}

/// This node has granted a pre-vote: its own waits until at least a round from now, so the other
/// can win.
template <class System>
void skip_failover_round(state<System>& s, instant now) noexcept {
  if (s.quick_elections == 0) return;
  duration const round = failover_round(s);
  instant const next = now + round + duration{round.ns / s.member_count() * s.own_place()};
  if (*s.deadline < next) s.deadline = next;
}

/// In a fail-over, sets when a pre-candidate asks again if too few say yes.
template <class System>
void plan_quick_retry(state<System>& s, instant now) noexcept {
  if (s.quick_elections == 0) return;
  s.deadline = now + duration{failover_round(s).ns << (max_quick_elections - s.quick_elections)};
  --s.quick_elections;
}

/// In a fail-over a candidate waits an eighth of its time-out: time for voters to write their
/// votes.
template <class System>
void shorten_election(state<System>& s, instant now) noexcept {
  if (s.quick_elections == 0) return;
  s.deadline = now + duration{s.randomized_election_timeout.ns / 8};
}

}  // namespace synod::inline SYNOD_ABI::raft
