// SPDX-License-Identifier: BSL-1.0
// Decides whether a leader counts as alive. This is not a read lease (docs/calls.md). A leader
// without a quorum steps down (check-quorum, Raft dissertation, section 6.2), and a node with a
// live leader votes for no other node (section 4.2.3).
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Whether a quorum, this leader included, has answered it within the last election time-out.
template <class System, std::size_t N>
bool is_quorum_active(state<System, N> const& s, instant now) noexcept {
  instant const since =
      reached_by_quorum(s, now, [&](std::size_t place) { return s.last_contact[place]; });
  duration const silence = now - since;
  return silence <= s.options.election_timeout;
}

/// Whether this leader's disk is idle or has completed a write within the last election time-out. A
/// leader with a hung disk must step down, or its heartbeats would keep the other nodes from
/// electing a working leader.
template <class System, std::size_t N>
bool is_disk_active(state<System, N> const& s, instant now) noexcept {
  return s.writes.outstanding() == 0 || is_heard(s, s.own_place(), now);
}

/// Whether this node assumes a live leader, and so refuses vote requests without adopting their
/// term. Returns true if it is the leader and has an active quorum, or if the leader's last request
/// (which reset the election timer) arrived less than an election time-out ago. Also returns true
/// for one election time-out after a restart, since the node may have had a live leader before.
/// The leader's case needs check-quorum; the others need check-quorum or pre-vote.
template <class Config, class Host>
inline bool in_lease(step_context<Config, Host> const& node) noexcept {
  auto const& s = node.state;
  if constexpr (!Config::pre_vote && !Config::check_quorum) return false;
  if (s.role == role::leader) return Config::check_quorum && is_quorum_active(s, node.now);
  return (s.leader.has_value() || s.has_restarted) && is_timer_fresh(s, node.now);
}

}  // namespace synod::inline SYNOD_ABI::raft
