// SPDX-License-Identifier: BSL-1.0
// Fail-over without an election time-out: the connection to the leader broke, so it may be down.
// Followers start pre-votes one after another, so that they do not split the vote. A node that
// still hears from the leader refuses, and nothing changes. A fail-over round has one turn (time
// slot) per member. Each follower retries after pauses of 1, 2, 4, 8 and 16 such rounds. With five
// members the last pause is about a third of an election time-out.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::raft {

inline constexpr std::uint8_t max_quick_elections = 5;

/// Returns the length of a fail-over round: one turn per member, 1/256 election time-out each.
template <class System, std::size_t N>
duration failover_round(state<System, N> const& s) noexcept {
  return {s.options.election_timeout.ns / 256 * s.member_count()};
}

/// Schedules this node's pre-vote after the connection to the leader broke. Members take turns in
/// order of place (index in the member list), starting after the leader.
template <class System, std::size_t N>
void start_failover(state<System, N>& s, instant now) noexcept {
  std::size_t const after =
      (s.own_place() + s.member_count() - s.in_force.who.place_of(*s.leader)) % s.member_count();
  std::size_t const turns = after == 0 ? 0 : after - 1;
  s.deadline = now + duration{failover_round(s).ns / s.member_count() * turns};
  s.leader.reset();
  s.quick_elections = max_quick_elections;
}

/// Called when this node grants a pre-vote. In a fail-over, delays its own pre-vote until at least
/// one fail-over round from now, so that the other node can win.
template <class System, std::size_t N>
void skip_failover_round(state<System, N>& s, instant now) noexcept {
  if (s.quick_elections == 0) return;
  duration const round = failover_round(s);
  instant const next = now + round + duration{round.ns / s.member_count() * s.own_place()};
  if (*s.deadline < next) s.deadline = next;
}

/// In a fail-over, schedules a retry of the pre-vote, in case too few voters grant it.
template <class System, std::size_t N>
void plan_quick_retry(state<System, N>& s, instant now) noexcept {
  if (s.quick_elections == 0) return;
  s.deadline = now + duration{failover_round(s).ns << (max_quick_elections - s.quick_elections)};
  --s.quick_elections;
}

/// In a fail-over, waits for the host's veto to end. Turns are longer, since such hosts are busy.
template <class System, std::size_t N>
void postpone_failover(state<System, N>& s, instant now) noexcept {
  s.deadline = now + duration{s.options.election_timeout.ns / 32 * (4 + s.own_place())};
  --s.quick_elections;
}

/// In a fail-over, cuts a candidate's election time-out to an eighth, which leaves the voters time
/// to persist their votes.
template <class System, std::size_t N>
void shorten_election(state<System, N>& s, instant now) noexcept {
  if (s.quick_elections == 0) return;
  s.deadline = now + duration{s.randomized_election_timeout.ns / 8};
}

}  // namespace synod::inline SYNOD_ABI::raft
