// SPDX-License-Identifier: BSL-1.0
// When a leader counts as alive. This is not a read lease: see read_index.hpp. A leader without a
// quorum steps down (check-quorum, Raft dissertation, section 6.2), and a node with a live leader
// votes for nobody else (section 4.2.3).
#pragma once

#include <cstddef>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/time.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Whether a quorum, this leader included, has answered it within the last election time-out.
template <class System>
bool is_quorum_active(state<System> const& s, instant now) noexcept {
  instant const since =
      reached_by_quorum(s, now, [&](std::size_t place) { return s.last_contact[place]; });
  duration const silence = SYNOD_MUTANT(R27, now - since, duration{});
  return silence <= s.options.election_timeout;
}

/// Whether this leader's own disk, if it has something to write, has written within the last
/// election time-out: a leader that only sends heartbeats keeps the others from electing one that
/// works.
template <class System>
bool is_disk_active(state<System> const& s, instant now) noexcept {
  return s.writes.outstanding() == 0 || is_heard(s, s.own_place(), now);
}

/// Whether this node knows of a leader that works: itself, in touch with a quorum, or one whose
/// last request came less than an election time-out ago (its timer was last reset then). It then
/// refuses whoever asks for votes, and does not enter its term. So does a node that restarted
/// less than an election time-out ago: it may have had a live leader.
template <class Config, class Host>
inline bool in_lease(step_context<Config, Host> const& node) noexcept {
  auto const& s = node.state;
  if constexpr (!Config::pre_vote && !Config::check_quorum) return false;
  if (s.role == role::leader) return Config::check_quorum && is_quorum_active(s, node.now);
  return (SYNOD_MUTANT(OM01, s.leader.has_value(), false) ||
          SYNOD_MUTANT(votes_after_restart, s.has_restarted, false)) &&
         is_timer_fresh(s, node.now);
}

}  // namespace synod::inline SYNOD_ABI::raft
