// SPDX-License-Identifier: BSL-1.0
// ReadIndex: linearizable reads without a log entry (Raft dissertation, section 6.4). A read waits
// until a quorum answers a read round (a `confirm` broadcast) started after the read arrived. This
// proves that no newer leader had been elected by then, so this leader had every committed entry.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/consensus/log_protocol.hpp"
#include "synod/consensus/progress.hpp"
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
  node.for_each_peer([&](std::size_t place) { request_confirmation(node, place); });
}

/// Answers the reads that a quorum has confirmed, the oldest first.
template <class Config, class Host>
inline void answer_reads(step_context<Config, Host>& node) noexcept {
  if constexpr (read_host<Host>) {
    auto& s = node.state;
    std::size_t const all = s.reads.waiting.size();
    std::size_t const confirmed = reached_by_quorum(
        s, all, [&](std::size_t place) -> std::size_t { return s.peers[place].confirmed; });
    std::size_t n = SYNOD_MUTANT(reads_unconfirmed, confirmed, all);
    for (std::size_t i = 0; i < n; ++i) node.host.read_ready(s.reads.waiting[i], s.reads.at);
    s.reads.waiting.drop_front(n);
    for (progress& peer : s.peers) {
      peer.confirmed = static_cast<std::uint8_t>(peer.confirmed < n ? 0 : peer.confirmed - n);
    }
  }
}

/// Queues a read and starts a new read round. A new leader's commit index may be stale until an
/// entry of its own term commits, so the read index is at least `term_start`.
inline void start_read(auto& node, ticket read) noexcept {
  auto& s = node.state;
  s.reads.waiting.push_back(read);
  s.reads.at = s.commit < s.term_start ? s.term_start : s.commit;
  ++s.reads.round;
  answer_reads(node);  // a single voter is a quorum
  if (!s.reads.waiting.empty()) request_confirmations(node);
}

// --- receiving the request ---

/// Echoes the read round. A stale leader instead gets round 0 and the newer term: round numbers are
/// reset by a restart, so echoing an old number could confirm a read of a later term.
inline void handle_confirm(auto& node, node_id from, auto const& request) noexcept {
  if (request.term == node.state.term && !follow_leader(node, from)) return;
  node.write_term_if_new();
  node.send(from, node.needs_term(), message_type::confirm_reply, [&](auto& reply) {
    bool const counts = request.term == node.state.term;
    reply.number = SYNOD_MUTANT(confirms_old_terms, counts, true) ? request.number : 0;
  });
}

// --- receiving the reply ---

inline void handle_confirm_reply(auto& node, std::size_t place, auto const& reply) noexcept {
  pending_reads const& reads = node.state.reads;
  std::uint64_t const before = reads.round - reads.waiting.size();
  if (reply.number > before && reply.number <= reads.round) {
    auto const confirmed = static_cast<std::uint8_t>(reply.number - before);
    progress& peer = node.state.peers[place];
    if (peer.confirmed < confirmed) peer.confirmed = confirmed;
  }
  answer_reads(node);
}

}  // namespace synod::inline SYNOD_ABI::raft
