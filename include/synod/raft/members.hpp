// SPDX-License-Identifier: BSL-1.0
// Membership changes (Raft, section 6; dissertation, chapter 4), using joint consensus.
//
// A change is a sequence of configurations, each a log entry (`basic_membership::toward`,
// `following`). The current leader appends each after the previous one is committed, so a
// change survives the loss of its leader. New members are learners until they have caught up. Until
// then, or until they are removed again, no voter is removed or demoted. A departing
// leader first transfers leadership, so a node never leads a group that it is not in.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <span>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/lease.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"
#include "synod/raft/transfer.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Moves each peer's progress to its place (member index) in `next`. New members are treated as
/// having just replied.
template <class System, std::size_t N>
void rearrange_peers(state<System, N>& s, basic_membership<N> const& next, instant now) noexcept {
  auto const peers = s.peers;
  auto const last_contact = s.last_contact;
  for (std::size_t place = 0; place < next.members.size(); ++place) {
    std::size_t const before = s.in_force.who.place_of(next.members[place].node);
    bool const is_new = before == s.member_count();
    s.peers[place] = is_new ? progress::after(s.log.last_index()) : peers[before];
    s.last_contact[place] = is_new ? now : last_contact[before];
  }
}

/// Returns the first configuration of a change. An explicit joint configuration lasts until the
/// caller ends it with an empty change (etcd's ConfChangeTransitionJointExplicit). That change only
/// sets `auto_leave`, so that a departing leader first transfers leadership, as in other changes.
/// Errors: those of `membership::toward` and `entered`; `bad_input` if there is no joint
/// configuration to leave, a witness is added, or members added by another change are catching up.
template <std::size_t N = max_group_size>
result<basic_membership<N>> first_configuration(basic_membership<N> who,
                                                basic_change_members<N> const& asked) noexcept {
  std::span const changes{asked.changes.begin(), asked.changes.size()};
  if (changes.empty()) {
    if (!who.is_joint() || who.auto_leave)
      return error{errc::bad_input, "raft: not in a joint configuration"};
    who.auto_leave = true;
    return who;
  }
  if (asked.leave == leave_joint::automatically) return who.toward(changes);
  for (membership_change const& one : changes) {
    if (one.role == role_change::witness) return error{errc::bad_input, "raft: no witnesses"};
  }
  if (who.awaits_anybody())
    return error{errc::bad_input, "raft: new members are still catching up"};
  return who.entered(changes, false);
}

/// Leader only: appends a configuration, which takes effect immediately.
inline void configure(auto& node, auto const& who) noexcept {
  auto& s = node.state;
  log_position const at{next(s.log.last_index()), s.term};
  rearrange_peers(s, who, node.now);
  s.adopt({at, who});
  node.append({at, at.index, entry_kind::configuration}, &who);
}

/// Whether the leader may append a configuration. The previous one must be committed (one change at
/// a time: dissertation, section 4.1). An entry of this term must be committed too; otherwise an
/// earlier leader's change could still take effect alongside the new change.
template <class System, std::size_t N>
bool may_configure(state<System, N> const& s) noexcept {
  bool const is_committed = s.commit >= s.in_force.at.index && s.commit >= s.term_start;
  return is_committed && !s.writes.full();
}

/// Whether the voters that replied within the last election time-out form a quorum of `next` (of
/// both voter sets, if joint). If not, `next` would stall the group. `is_heard` alone is too weak:
/// it is true for all members just after an election, and for a while after a node has died.
template <class System, std::size_t N>
bool has_live_quorum(state<System, N> const& s, basic_membership<N> const& next,
                     instant now) noexcept {
  auto heard = tally{commit_quorum<System>(next)};
  verdict outcome = verdict::pending;
  std::size_t slot = 0;
  for (node_id const voter : next.voters()) {
    std::size_t const place = s.in_force.who.place_of(voter);
    bool const works =
        voter == s.options.self ||
        (place < s.member_count() && is_heard(s, place, now) && s.peers[place].has_replied);
    outcome = heard.vote(slot++, works);
  }
  return outcome == verdict::won;
}

/// Whether all committed entries have been sent to this member, so that it is at most
/// `max_in_flight` behind a quorum. (Under load, no follower has been sent the whole log.) The
/// member must also have acknowledged an entry: with an empty log it cannot vote. And it must be
/// able to apply what it has.
template <class System, std::size_t N>
bool has_caught_up(state<System, N> const& s, std::size_t place) noexcept {
  progress const& peer = s.peers[place];
  return peer.state == replication_state::replicate && peer.match_index != log_index{} &&
         !peer.is_lagging && peer.next_index > s.commit;
}
/// Whether all `joining` members have caught up.
template <class System, std::size_t N>
bool joiners_caught_up(state<System, N> const& s) noexcept {
  for (std::size_t place = 0; place < s.member_count(); ++place) {
    bool const has = has_caught_up(s, place);
    if (s.in_force.who.members[place].joining && !has) {
      return false;
    }
  }
  return true;
}

/// Whether all members that gain a vote in `joint` have caught up.
template <class System, std::size_t N>
bool new_voters_caught_up(state<System, N> const& s, basic_membership<N> const& joint) noexcept {
  for (group_member const& one : joint.members) {
    if (!one.incoming || votes_in(s.in_force.who, one.node)) continue;
    std::size_t const place = s.in_force.who.place_of(one.node);
    if (place == s.member_count() || !has_caught_up(s, place)) return false;
  }
  return true;
}

/// Returns the next configuration of the change in progress, or nullopt if none is ready.
template <class System, std::size_t N>
SYNOD_NOINLINE std::optional<basic_membership<N>> next_configuration(state<System, N> const& s,
                                                                     instant now) noexcept {
  if (s.successor != node_id{} || !may_configure(s) || !joiners_caught_up(s)) return std::nullopt;
  std::optional<basic_membership<N>> const next = s.in_force.who.following();
  return next && (s.in_force.who.is_joint() || has_live_quorum(s, *next, now)) ? next
                                                                               : std::nullopt;
}

/// Called on every heartbeat. Appends the next configuration if it is ready. A leader that would
/// not be a voter in that configuration transfers leadership instead.
inline void continue_change(auto& node) noexcept {
  auto& s = node.state;
  if (s.all_vote) return;
  auto const next = next_configuration(s, node.now);
  if (!next) return;
  if (votes_in(*next, s.options.self)) {
    return configure(node, *next);
  }
  if (s.transfer_heartbeats_left != 0) {
    --s.transfer_heartbeats_left;
  } else if (best_successor(s, node.now, s.options.election_timeout) != node_id{}) {
    start_transfer(s, {}, node.now);
  }
}

SYNOD_NOINLINE void schedule_if_ready(auto&& node) noexcept {
  auto& s = node.state;
  auto const next = next_configuration(s, node.now);
  if (!next) return;
  // Without a possible successor, replies and heartbeats would trigger each other forever.
  bool const can_go_on = votes_in(*next, s.options.self) ||
                         (s.transfer_heartbeats_left == 0 &&
                          best_successor(s, node.now, s.options.election_timeout) != node_id{});
  if (can_go_on) heartbeat_at_once(s, node.now);
}
/// If the next configuration is ready, schedules an immediate heartbeat to append it. The current
/// step cannot append: it may already have sent messages, and a step must write before it sends.
SYNOD_ALWAYS_INLINE inline void schedule_change(auto& node) noexcept {
  if (!node.state.all_vote) [[unlikely]]
    schedule_if_ready(node.copy());
}

}  // namespace synod::inline SYNOD_ABI::raft
