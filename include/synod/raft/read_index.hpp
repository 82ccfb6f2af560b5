// SPDX-License-Identifier: BSL-1.0
// ReadIndex on a leader: linearizable reads without a log entry (Raft dissertation, section 6.4).
// A read waits until a quorum has answered a `confirm` request that was sent after the read
// arrived. This proves that no newer leader had been elected by then, so this leader had every
// committed entry. The reads of followers (detail/follower_read.hpp) wait for the same requests.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"

namespace synod::inline SYNOD_ABI::raft {

// --- sending the request ---

inline void request_confirmation(auto& node, std::size_t place) noexcept {
  node.send(node.peer(place), node.needs_nothing(), message_type::confirm,
            [&](auto& request) { request.number = node.state.reads.round; });
}
inline void request_confirmations(auto& node) noexcept {
  node.state.reads.unsent = 0;
  node.for_each_peer([&](std::size_t place) { request_confirmation(node, place); });
}

/// Answers the leader's own reads that a quorum has confirmed, the oldest first.
template <class Config, class Host>
inline void answer_reads(step_context<Config, Host>& node) noexcept {
  if constexpr (read_host<Host>) {
    auto& s = node.state;
    std::uint32_t const all = s.reads.waiting.size();
    auto const confirmed = static_cast<std::uint32_t>(reached_by_quorum(
        s, std::size_t{all},
        [&](std::size_t place) -> std::size_t { return s.peers[place].confirmed; }));
    std::uint32_t const n = confirmed;
    if (n == 0) return;
    for (std::uint32_t i = 0; i < n; ++i)
      node.host.read_ready(s.reads.waiting.pop_front(), s.reads.at);
    for (progress& peer : s.peers) peer.confirmed = peer.confirmed < n ? 0 : peer.confirmed - n;
  }
}

/// So many waiting reads get a request each. Further ones share the next request.
inline constexpr std::uint32_t max_confirmations_in_flight = 8;

/// For the read that has just been queued. A new leader's commit index may be stale until an entry
/// of its own term commits, so the read index is at least `term_start`.
inline void start_read(auto& node) noexcept {
  auto& s = node.state;
  s.reads.at = s.commit < s.term_start ? s.term_start : s.commit;
  ++s.reads.round;
  ++s.reads.unsent;
  ++s.reads.rounds_after_followers;
  answer_reads(node);  // a single voter is a quorum
  if (!s.reads.waiting.empty() && s.reads.waiting.size() <= max_confirmations_in_flight)
    request_confirmations(node);
}

// --- the reads of followers ---

/// Whether the commit index is a read index, given that a quorum consists of this leader and the
/// members for which `has_confirmed(place)` is true.
template <class System, std::size_t N>
bool may_grant_reads(state<System, N> const& s, auto const& has_confirmed) noexcept {
  std::size_t const agreed = reached_by_quorum(
      s, std::size_t{1}, [&](std::size_t place) -> std::size_t { return has_confirmed(place); });
  return agreed != 0 && s.commit >= s.term_start;
}

inline void grant_read(auto& node, std::size_t place, std::uint64_t number) noexcept {
  node.send(node.peer(place), node.needs_nothing(), message_type::read_index_reply,
            [&](auto& reply) {
              reply.number = number;
              reply.position = {node.state.commit, node.state.term};
            });
}

/// Replies to the followers that wait, if their round is confirmed.
SYNOD_NOINLINE void grant_waiting_reads(auto& node) noexcept {
  auto& s = node.state;
  if (!may_grant_reads(s, [&](std::size_t place) { return s.peers[place].confirms_followers; }))
    return;
  s.has_follower_reads = false;
  node.for_each_peer([&](std::size_t place) {
    if (s.peers[place].read_request != 0) grant_read(node, place, s.peers[place].read_request);
    s.peers[place].read_request = 0;
  });
}

/// The request shows that its sender was in this term after its reads arrived, so it counts as a
/// confirmation. Among three voters, that completes a quorum. Otherwise all waiting followers share
/// a new round. Each has one request here at a time, so they cannot postpone each other for ever.
inline void handle_read_index(auto& node, node_id from, auto const& request) noexcept {
  auto& s = node.state;
  node.write_term_if_new();
  std::size_t const sender = s.in_force.who.place_of(from);
  if (s.role != role::leader || request.term != s.term || sender == s.member_count()) return;
  if (request.number == 0 || s.peers[sender].read_request != 0) return;
  if (may_grant_reads(s, [&](std::size_t place) { return place == sender; }))
    return grant_read(node, sender, request.number);
  s.peers[sender].read_request = request.number;
  s.has_follower_reads = true;
  ++s.reads.round;
  s.reads.rounds_after_followers = 0;
  for (progress& peer : s.peers) peer.confirms_followers = false;
  request_confirmations(node);
}

// --- receiving the request ---

/// Echoes the read round. A stale leader instead gets round 0 and the newer term: round numbers are
/// reset by a restart, so echoing an old number could confirm a read of a later term.
inline void handle_confirm(auto& node, node_id from, auto const& request) noexcept {
  if (request.term == node.state.term && !follow_leader(node, from)) return;
  node.write_term_if_new();
  node.send(from, node.needs_term(), message_type::confirm_reply, [&](auto& reply) {
    bool const counts = request.term == node.state.term;
    reply.number = counts ? request.number : 0;
  });
}

// --- receiving the reply ---

/// The waiting reads count as having the newest round numbers. After a round for followers, some
/// therefore wait for a later round than they need, which is safe.
inline void handle_confirm_reply(auto& node, std::size_t place, auto const& reply) noexcept {
  auto& s = node.state;
  pending_reads const& reads = s.reads;
  progress& peer = s.peers[place];
  if (reply.number != 0 && reply.number <= reads.round) {
    std::uint64_t const later_rounds = reads.round - reply.number;
    if (later_rounds + peer.confirmed < reads.waiting.size())
      peer.confirmed = static_cast<std::uint32_t>(reads.waiting.size() - later_rounds);
    if (later_rounds <= reads.rounds_after_followers) peer.confirms_followers = true;
  }
  answer_reads(node);
  if (s.has_follower_reads) grant_waiting_reads(node);
  if (!reads.waiting.empty() && reads.unsent >= reads.waiting.size()) request_confirmations(node);
}

}  // namespace synod::inline SYNOD_ABI::raft
