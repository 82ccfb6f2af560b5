// SPDX-License-Identifier: BSL-1.0
// Leadership transfer (Raft dissertation, section 3.10): a leader that is about to stop or leave
// the group refuses proposals, waits until its successor has the whole log, and tells it to start
// an election at once. The other nodes vote in that election even though they have a live leader.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"
#include "synod/raft/vote.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <std::size_t N>
node_id longest_log(raft::common_state<N> const& s, instant now, duration within,
                    bool may_lag) noexcept {
  node_id best;
  log_index best_match;
  for (std::size_t place = 0; place < s.member_count(); ++place) {
    group_member const& one = s.in_force.who.members[place];
    bool const is_there = now - s.last_contact[place] <= within;
    bool const may_lead = one.incoming && !one.retiring && one.node != s.options.self &&
                          (may_lag || !s.peers[place].is_lagging);
    if (may_lead && is_there && (best == node_id{} || s.peers[place].match_index > best_match)) {
      best = one.node;
      best_match = s.peers[place].match_index;
    }
  }
  return best;
}

/// The report of a lagging successor may be a heartbeat old, so it gets two to change it.
template <class System, std::size_t N>
void replace_lagging_successor(raft::state<System, N>& s, instant now,
                               int heartbeats_sent) noexcept {
  if (!s.peers[s.in_force.who.place_of(s.successor)].is_lagging) return;
  node_id const other =
      s.chose_successor ? longest_log(s, now, s.options.election_timeout, false) : node_id{};
  if (other != node_id{} || heartbeats_sent >= 2) s.successor = other;
  if (s.successor == node_id{}) s.transfer_heartbeats_left = 0;
}

}  // namespace synod::inline SYNOD_ABI::detail

namespace synod::inline SYNOD_ABI::raft {

/// Returns the voter with the highest match index among the peers that stay in the group, can apply
/// entries and last replied at most `within` ago, or 0 if there is none. Ties go to the lowest
/// place (member index).
template <class System, std::size_t N>
node_id best_successor(state<System, N> const& s, instant now, duration within) noexcept {
  return detail::longest_log(s, now, within, false);
}

// --- sending the request ---

/// The leader aborts a transfer that has not completed after this many heartbeats.
inline constexpr std::uint8_t max_transfer_heartbeats = 10;

/// Starts a transfer to `to`, during which the leader refuses proposals. If `to` is 0, uses
/// `best_successor`, or else waits briefly for a lagging voter. Without either, none starts.
template <class System, std::size_t N>
void start_transfer(state<System, N>& s, node_id to, instant now) noexcept {
  s.chose_successor = to == node_id{};
  s.successor = s.chose_successor ? best_successor(s, now, s.options.election_timeout) : to;
  if (s.successor == node_id{})
    s.successor = detail::longest_log(s, now, s.options.election_timeout, true);
  if (s.successor != node_id{}) s.transfer_heartbeats_left = max_transfer_heartbeats;
}

template <class System, std::size_t N>
bool successor_has_all(state<System, N> const& s) noexcept {
  progress const& peer = s.peers[s.in_force.who.place_of(s.successor)];
  bool const has_all =
      peer.state != replication_state::snapshot && peer.match_index == s.log.last_index();
  return has_all && !peer.is_lagging;
}

/// Replaces a successor that has not replied for more than two heartbeats with a voter that has, if
/// any. The old successor may be down, as when several nodes are shut down at once. If both nodes
/// campaign, the normal election rules apply.
template <class System, std::size_t N>
void replace_silent_successor(state<System, N>& s, instant now) noexcept {
  duration const within{2 * s.options.heartbeat.ns};
  if (now - s.last_contact[s.in_force.who.place_of(s.successor)] <= within) return;
  if (node_id const other = best_successor(s, now, within); other != node_id{}) s.successor = other;
}

/// Called on every heartbeat. Sends `timeout_now` once the successor has the whole log.
inline void continue_transfer(auto& node) noexcept {
  auto& s = node.state;
  if (s.successor == node_id{}) [[likely]]
    return;
  if (s.transfer_heartbeats_left == 0) {
    s.successor = {};
    s.transfer_heartbeats_left = detail::pause_after_failed_transfer(s);
    return;
  }
  detail::replace_lagging_successor(s, node.now,
                                    max_transfer_heartbeats - s.transfer_heartbeats_left--);
  if (s.successor == node_id{}) return;
  if (s.chose_successor) {
    replace_silent_successor(s, node.now);
  }
  if (successor_has_all(s)) {
    node.send(s.successor, node.needs_nothing(), message_type::timeout_now, [](auto&) {});
  }
}

// --- receiving the request ---

/// Starts an election, but only if this node is a voter and `from` is its leader in this term.
inline void handle_timeout_now(auto& node, node_id from, auto const& request,
                               auto& elections) noexcept {
  auto& s = node.state;
  bool const heard_leader = s.role == role::follower && request.term == s.term && s.leader == from;
  if (heard_leader && may_campaign(node)) return elections.on_timeout_now(node);
  node.write_term_if_new();
}

}  // namespace synod::inline SYNOD_ABI::raft
