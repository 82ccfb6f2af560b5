// SPDX-License-Identifier: BSL-1.0
// The invariants of a Raft node, and the parts of its state that go into a fingerprint.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Returns the name of the first violated invariant, or null if all hold.
template <class System, std::size_t N>
char const* broken_invariant(state<System, N> const& s) noexcept {
  log_index const last = s.log.last_index();
  if (s.commit > last) return "raft: commit <= last entry";
  if (s.on_disk.last() > last) return "raft: durable entries <= last entry";
  if (s.log.last().ballot > s.term) return "raft: no entry of a later term";
  if (s.in_force.at.index > last) return "raft: the configuration in force is in the log";
  if (s.receiving.received > s.receiving.total) return "raft: no more of a snapshot than there is";
  // A node that accepts a read leads or follows, so it has voted in that term.
  if ((s.role == role::candidate || !s.vote) && !s.reads.waiting.empty())
    return "raft: reads end with their term";
  if (s.role == role::follower || s.role == role::pre_candidate) return nullptr;
  if (s.vote != s.options.self) return "raft: candidates and leaders voted for themselves";
  if (s.role == role::candidate) return nullptr;
  if (!s.term_is_durable()) return "raft: a leader's term is durable";
  for (std::size_t place = 0; place < s.member_count(); ++place) {
    progress const& peer = s.peers[place];
    if (peer.match_index > last) return "raft: match <= last entry";
    if (peer.confirmed > s.reads.waiting.size()) return "raft: reads confirmed <= reads waiting";
    if (peer.state == replication_state::snapshot) continue;
    if (peer.match_index >= peer.next_index) return "raft: match < next";
    if (peer.next_index > next(last)) return "raft: next <= last entry + 1";
  }
  return nullptr;
}

/// Calls `visitor(name, value)` once for each part of the state that goes into a fingerprint.
template <class System, class Visitor, std::size_t N>
void visit(state<System, N> const& s, Visitor& visitor) {
  visitor("self", std::optional{s.options.self});
  visitor("term", s.term);
  visitor("vote", s.vote);
  visitor("term is durable", std::uint64_t{s.term_is_durable()});
  visitor("writes outstanding", s.writes.outstanding());
  visitor("writes completed out of order", s.writes.early());
  visitor("log before", s.log.before());
  for (std::size_t n = 0; n < s.log.size(); ++n) visitor("run", s.log.nth(n));
  visitor("on disk", s.on_disk.last());
  s.on_disk.visit(visitor, s.writes.latest().sequence - s.writes.outstanding());
  visitor("in force at", s.in_force.at);
  visitor("in force", s.in_force.who);
  visitor("role", static_cast<std::uint64_t>(s.role));
  visitor("has restarted", std::uint64_t{s.has_restarted});
  visitor("quick elections", std::uint64_t{s.quick_elections});
  visitor("leader", s.leader);
  visitor("commit", s.commit);
  visitor("deadline armed", std::uint64_t{s.deadline.has_value()});
  visitor("snapshot coming in", s.receiving.at);
  visitor("its bytes", s.receiving.total);
  visitor("received", s.receiving.received);
  if (s.role == role::candidate || s.role == role::pre_candidate) {
    visitor("votes yes", s.votes.yes().mask());
    visitor("votes no", s.votes.no().mask());
  }
  if (s.role == role::leader) {
    visitor("term start", s.term_start);
    for (std::size_t place = 0; place < s.member_count(); ++place) {
      visitor("match", s.peers[place].match_index);
      visitor("next", s.peers[place].next_index);
      visitor("replication state", static_cast<std::uint64_t>(s.peers[place].state));
      visitor("probe sent", std::uint64_t{s.peers[place].probe_sent});
      visitor("reads confirmed", std::uint64_t{s.peers[place].confirmed});
      visitor("heartbeats since a chunk", std::uint64_t{s.peers[place].chunk_elapsed});
      visitor("heartbeats to a repetition", std::uint64_t{s.peers[place].chunk_timeout});
      if (s.peers[place].is_lagging) visitor("is lagging", std::uint64_t{1});
      if (!s.has_follower_reads) continue;
      visitor("confirms the followers' reads", std::uint64_t{s.peers[place].confirms_followers});
      visitor("read request", s.peers[place].read_request);
    }
    if (s.has_follower_reads)
      visitor("later rounds", std::uint64_t{s.reads.rounds_after_followers});
    if (!s.reads.waiting.empty()) visitor("unsent rounds", std::uint64_t{s.reads.unsent});
    visitor("successor", s.successor);
    if (s.successor != node_id{}) visitor("chose it", std::uint64_t{s.chose_successor});
    visitor("transfer heartbeats left", std::uint64_t{s.transfer_heartbeats_left});
    visitor("reads at", s.reads.at);
  } else if (s.successor != node_id{}) {
    visitor("successor", s.successor);
  }
  for (auto reads = s.reads.waiting; !reads.empty();) visitor("read", reads.pop_front());
}

}  // namespace synod::inline SYNOD_ABI::raft
