// SPDX-License-Identifier: BSL-1.0
// Transitions between follower, candidate and leader (Raft, figure 4), and the election timer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/raft/failover.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// In heartbeats. A leader that leaves the group repeats its transfer, and must serve in between.
template <class System, std::size_t N>
std::uint8_t pause_after_failed_transfer(raft::state<System, N> const& s) noexcept {
  group_member const* const self = s.in_force.who.find(s.options.self);
  bool const is_leaving = self != nullptr && (self->retiring || !self->incoming);
  return is_leaving ? 50 : 0;
}

}  // namespace synod::inline SYNOD_ABI::detail

namespace synod::inline SYNOD_ABI::raft {

/// Picks a time-out in [election_timeout, 2 * election_timeout), so that split votes are rare.
template <class System, std::size_t N>
void randomize_election_timeout(state<System, N>& s) noexcept {
  std::uint64_t const least = s.options.election_timeout.ns;
  s.randomized_election_timeout = {least + s.random.below(least)};
}

template <class System, std::size_t N>
void reset_election_timer(state<System, N>& s, instant now) noexcept {
  s.deadline = now + s.randomized_election_timeout;
}
/// Whether the election timer was reset less than `election_timeout` ago.
template <class System, std::size_t N>
bool is_timer_fresh(state<System, N> const& s, instant now) noexcept {
  return now + s.randomized_election_timeout < *s.deadline + s.options.election_timeout;
}

/// Leader only: makes the next heartbeat due now. On a leader, `deadline` is the heartbeat timer.
template <class System, std::size_t N>
void heartbeat_at_once(state<System, N>& s, instant now) noexcept {
  s.deadline = now;
}

/// Becomes a follower, keeping `term`, `leader` and `vote`. Only a new term clears the vote.
template <class System, std::size_t N>
void become_follower(state<System, N>& s, instant now) noexcept {
  s.role = role::follower;
  s.has_restarted = false;
  s.quick_elections = 0;
  reset_election_timer(s, now);
}

/// Becomes a follower without a known leader, so `in_lease` no longer makes it refuse candidates.
template <class System, std::size_t N>
void forget_leader(state<System, N>& s, instant now) noexcept {
  s.leader.reset();
  become_follower(s, now);
}

/// Becomes a follower of `leader`. Picks a new random time-out if the leader changed: the old
/// time-out tends to be long, since another node timed out first.
template <class System, std::size_t N>
SYNOD_ALWAYS_INLINE inline void follow(state<System, N>& s, node_id leader, instant now) noexcept {
  if (s.leader != leader) {
    s.leader = leader;
    s.successor = node_id{};
    randomize_election_timeout(s);
  }
  become_follower(s, now);
}

/// Enters a higher term and clears the vote. A leader or candidate steps down. A running election
/// timer is not reset, since a message with a new term need not come from that term's leader.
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
/// limits the harm of a reused node id (see `options::self`): its previous owner may have voted in
/// this term, so this node must not help to elect a second leader. Returns false if this node leads
/// the term itself; if `from` is a member, there are then two leaders, and this node stops.
SYNOD_ALWAYS_INLINE inline bool follow_leader(auto& node, node_id from) noexcept {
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

/// Clears the vote tally and restarts the election timer with a new random time-out. Also forgets
/// the leader, so that `in_lease` does not make this node refuse other candidates.
template <class System, std::size_t N>
void reset_election(state<System, N>& s, instant now) noexcept {
  s.leader.reset();
  s.has_restarted = false;
  s.votes = s.new_votes();
  randomize_election_timeout(s);
  reset_election_timer(s, now);
}

/// Becomes a pre-candidate without changing the term.
template <class System, std::size_t N>
void become_pre_candidate(state<System, N>& s, instant now) noexcept {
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

/// Becomes leader; followers are probed starting at the end of the log. Returns the no-op entry to
/// append: older entries commit only through an entry of the current term (sections 5.4.2 and 8).
template <class System, std::size_t N>
entry_run become_leader(state<System, N>& s, instant now) noexcept {
  s.role = role::leader;
  s.leader = s.options.self;
  s.term_start = next(s.log.last_index());
  for (progress& peer : s.peers) peer = progress::after(s.log.last_index());
  s.last_contact.fill(now);
  s.has_follower_reads = false;
  // No other node has led since this one's last transfer, if `successor` is still set.
  s.transfer_heartbeats_left =
      s.successor != node_id{} ? detail::pause_after_failed_transfer(s) : std::uint8_t{0};
  s.successor = node_id{};
  s.quick_elections = 0;
  s.deadline = now + s.options.heartbeat;
  return {{s.term_start, s.term}, s.term_start, entry_kind::no_op};
}

}  // namespace synod::inline SYNOD_ABI::raft
