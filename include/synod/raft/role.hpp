// SPDX-License-Identifier: BSL-1.0
// How a node becomes a follower, a candidate, a leader (Raft, figure 4), and its election timer.
#pragma once

#include <cstdint>
#include <optional>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/result.hpp"
#include "synod/base/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/progress.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/raft/failover.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Draws from [election_timeout, twice that), so that votes are seldom split.
template <class System>
void randomize_election_timeout(state<System>& s) noexcept {
  std::uint64_t const least = s.options.election_timeout.ns;
  s.randomized_election_timeout = {least + s.random.below(least)};
}

template <class System>
void reset_election_timer(state<System>& s, instant now) noexcept {
  s.deadline = now + s.randomized_election_timeout;
}
/// Whether the election timer was reset less than `election_timeout` ago.
template <class System>
bool is_timer_fresh(state<System> const& s, instant now) noexcept {
  return now + s.randomized_election_timeout < *s.deadline + s.options.election_timeout;
}

/// A leader's timer is that of its heartbeats.
template <class System>
void heartbeat_at_once(state<System>& s, instant now) noexcept {
  s.deadline = now;
}

/// Stays in its term, and keeps its vote: only a new term clears it. `leader` stays, too.
template <class System>
void become_follower(state<System>& s, instant now) noexcept {
  s.role = role::follower;
  s.has_restarted = false;
  s.quick_elections = 0;
  reset_election_timer(s, now);
}

/// Becomes a follower without a known leader, so `in_lease` no longer makes it refuse candidates.
template <class System>
void forget_leader(state<System>& s, instant now) noexcept {
  s.leader.reset();
  become_follower(s, now);
}

/// Draws a new time-out when the leader changes. The old time-out tends to be long, since another
/// node's expired first.
template <class System>
[[gnu::always_inline]] inline void follow(state<System>& s, node_id leader, instant now) noexcept {
  if (s.leader != leader) {
    s.leader = leader;
    randomize_election_timeout(s);
  }
  become_follower(s, now);
}

/// Enters a higher term, in which nobody has this node's vote. A leader or candidate steps down. An
/// election timer runs on, since a message of a new term need not be from its leader.
inline void enter_term(auto& node, ballot term) noexcept {
  auto& s = node.state;
  s.term = term;
  node.hard_state_dirty = true;
  s.vote.reset();
  s.leader.reset();
  s.receiving = {};
  if (s.role == role::leader) reset_election_timer(s, node.now);
  s.role = role::follower;
}

/// Accepts `from` as the leader of this term, and records a vote for it if none was cast. This
/// limits the harm of an id that is used again (see `options::self`): the earlier node may have
/// voted in this term, so this one must not help to elect a second leader. Returns false if this
/// node leads the term itself; if `from` is a member, there are two leaders, and this node stops.
[[gnu::always_inline]] inline bool follow_leader(auto& node, node_id from) noexcept {
  if (node.state.role != role::leader) {
    follow(node.state, from, node.now);
    if (!node.state.vote) {
      node.state.vote = from;
      node.hard_state_dirty = true;
    }
    return true;
  }
  if (node.state.in_force.who.find(from) != nullptr) {
    node.stop({errc::broken_invariant, "raft: another leader in the same term (its number)",
               node.state.term.value});
  }
  return false;
}

/// No votes yet, and a new time-out. The node forgets its leader, so that it does not stand in the
/// way of other candidates.
template <class System>
void reset_election(state<System>& s, instant now) noexcept {
  s.leader.reset();
  s.has_restarted = false;
  s.votes = s.new_votes();
  randomize_election_timeout(s);
  reset_election_timer(s, now);
}

/// Stays in its term.
template <class System>
void become_pre_candidate(state<System>& s, instant now) noexcept {
  s.role = role::pre_candidate;
  reset_election(s, now);
  plan_quick_retry(s, now);
}

/// Enters a later term, and votes for itself.
inline void become_candidate(auto& node, ballot term) noexcept {
  enter_term(node, term);
  node.state.role = role::candidate;
  node.state.vote = node.state.options.self;
  reset_election(node.state, node.now);
  shorten_election(node.state, node.now);
}

/// Every follower is probed from the end of the log on. Gives the entry that the leader adds there:
/// only through one of its own term do older entries commit (sections 5.4.2 and 8).
template <class System>
entry_run become_leader(state<System>& s, instant now) noexcept {
  s.role = role::leader;
  s.leader = s.options.self;
  s.term_start = next(s.log.last_index());
  for (progress& peer : s.peers) peer = progress::after(s.log.last_index());
  s.last_contact.fill(now);
  s.successor = SYNOD_MUTANT(R26, node_id{}, s.successor);
  s.quick_elections = 0;
  s.deadline = now + s.options.heartbeat;
  return {{s.term_start, s.term}, s.term_start, entry_kind::no_op};
}

}  // namespace synod::inline SYNOD_ABI::raft
