// SPDX-License-Identifier: BSL-1.0
// RequestVote (Raft, sections 5.2 and 5.4.1), and the pre-vote: a node asks whether it would win
// before it raises its term (Raft dissertation, section 9.6).
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/raft/append.hpp"
#include "synod/raft/lease.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/removal.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// The `number` of a vote request in a leadership transfer. Such a request bypasses `in_lease`.
inline constexpr std::uint64_t by_transfer = 1;
constexpr bool is_by_transfer(auto const& request) noexcept {
  return request.type == message_type::vote && request.number == by_transfer;
}

// --- sending the request ---

/// A host that reuses node IDs may know that the configuration means an earlier holder.
inline bool counts_as_voter(auto const& node) noexcept {
  if constexpr (requires { node.host.may_campaign(); }) {
    if (!node.host.may_campaign()) return false;
  }
  return node.state.is_voter();
}

inline bool may_campaign(auto const& node) noexcept {
  return counts_as_voter(node) && !node.state.writes.full();
}

template <class Config, class Host>
inline void request_votes(step_context<Config, Host>& node, message_type type, ballot term,
                          write_id needs, bool transfer = false) noexcept {
  node.for_each_peer([&](std::size_t place) {
    node.send(node.peer(place), needs, type, [&](auto& request) {
      request.term = term;
      request.position = node.state.log.last();
      if (transfer) request.number = by_transfer;
      if constexpr (Config::elections::tells_members) request.who = node.state.in_force.who;
    });
  });
}

/// Requests votes for a later term. The requests are sent once the node's own vote is durable.
/// `transfer` marks a leadership transfer. The node stops if `term` exceeds `max_ballot`.
inline void campaign(auto& node, ballot term, bool transfer = false) noexcept {
  if (term.value > max_ballot) return node.stop({errc::exhausted, "raft: no term is left"});
  become_candidate(node, term);
  node.write_hard_state();
  write_id const own_vote = node.needs_all_writes();
  request_votes(node, message_type::vote, term, own_vote, transfer);
}

/// Starts an election, with a pre-vote if enabled. Called when the election timer expires.
template <class Config, class Host>
inline void start_election(step_context<Config, Host>& node) noexcept {
  if constexpr (Config::pre_vote) {
    auto& s = node.state;
    become_pre_candidate(s, node.now);
    if (s.count_vote(s.options.self, true) == verdict::won) return campaign(node, next(s.term));
    request_votes(node, message_type::pre_vote, next(s.term), node.needs_term());
  } else {
    campaign(node, next(node.state.term));
  }
}

// --- receiving the request ---

/// The election restriction: whether a log ending at `candidate` is at least as up to date as a log
/// ending at `own`, that is, has a later last term, or the same last term and no fewer entries.
constexpr bool up_to_date(log_position candidate, log_position own) noexcept {
  bool const fresh = candidate.ballot > own.ballot ||
                     (candidate.ballot == own.ballot && candidate.index >= own.index);
  return fresh;
}

/// Whether this node may vote for `candidate`. A node votes once per term, but grants repeated
/// requests from the same candidate. A node that has no configuration yet does not vote.
template <class System, std::size_t N>
bool can_vote_for(state<System, N> const& s, node_id candidate, ballot term) noexcept {
  return term == s.term && s.member_count() != 0 &&
         (s.role == role::follower || s.role == role::pre_candidate) &&
         (!s.vote || *s.vote == candidate);
}

/// Grants or refuses the vote that `from` requested. `fill` sets additional fields of the reply.
template <class Fill>
inline void answer_vote(auto& node, node_id from, bool granted, Fill&& fill) noexcept {
  auto& s = node.state;
  bool const first = granted && !s.vote;
  if (granted) {
    s.vote = from;
    s.role = role::follower;
    s.has_restarted = false;  // or the lease would reject this candidate's repeated request
    reset_election_timer(s, node.now);
  }
  if (first || node.hard_state_dirty) node.write_hard_state();
  node.send(from, granted ? node.needs_all_writes() : node.needs_term(), message_type::vote_reply,
            [&](auto& reply) {
              reply.yes = granted;
              reply.position = removed_by(s, from);
              fill(reply);
            });
}

/// Handles a vote request. Grants the vote only if the candidate's log is up to date.
inline void handle_vote(auto& node, node_id from, auto const& request) noexcept {
  bool const is_fit = up_to_date(request.position, node.state.log.last());
  bool const granted = can_vote_for(node.state, from, request.term) && is_fit;
  answer_vote(node, from, granted, [](auto&) {});
}

/// Sends a non-binding reply. Changes no state, except that a grant may delay this node's own
/// pre-vote in a fail-over.
inline void answer_pre_vote(auto& node, node_id from, auto const& request,
                            bool is_candidate_fit) noexcept {
  bool const granted = request.term > node.state.term && is_candidate_fit;
  if (granted) skip_failover_round(node.state, node.now);
  node.send(from, node.needs_term(), message_type::pre_vote_reply, [&](auto& reply) {
    reply.yes = granted;
    reply.position = removed_by(node.state, from);
    if (granted) reply.term = request.term;
  });
}

inline void handle_pre_vote(auto& node, node_id from, auto const& request) noexcept {
  bool const can_vote = node.state.member_count() != 0;
  answer_pre_vote(node, from, request,
                  can_vote && up_to_date(request.position, node.state.log.last()));
}

/// Refuses a vote or pre-vote. The reply carries this node's term, not the candidate's.
inline void reject_vote(auto& node, node_id from, auto const& request) noexcept {
  message_type const reply =
      request.type == message_type::vote ? message_type::vote_reply : message_type::pre_vote_reply;
  node.send(from, node.needs_term(), reply,
            [&](auto& refused) { refused.position = removed_by(node.state, from); });
}

// --- receiving the reply ---

/// Whether `reply` matches the outstanding vote or pre-vote request in type and term. A candidate
/// has no request outstanding until its own vote is durable.
template <class System, std::size_t N>
bool answers_request(state<System, N> const& s, auto const& reply) noexcept {
  if (s.role == role::pre_candidate) {
    return reply.type == message_type::pre_vote_reply && reply.yes && reply.term == next(s.term);
  }
  bool const of_its_kind = reply.type == message_type::vote_reply;
  return s.role == role::candidate && of_its_kind && reply.term == s.term && s.term_is_durable();
}

inline void lead(auto& node) noexcept {
  if (node.state.log.last_index().value == max_index) {
    return node.stop({errc::exhausted, "raft: no index is left"});
  }
  entry_run const first = become_leader(node.state, node.now);
  node.append(first);
  replicate_to_all(node);
}

inline void count_vote(auto& node, node_id voter, bool granted) noexcept {
  auto& s = node.state;
  if (s.count_vote(voter, granted) != verdict::won) return;
  s.role == role::pre_candidate ? campaign(node, next(s.term)) : lead(node);
}

/// Raft's election rules, as the core calls them. Paxos and Zab plug in their own
/// (paxos/phase_one.hpp, zab/discovery.hpp).
struct elections {
  static constexpr char const* name = "raft";

  static void begin(auto& node) noexcept { start_election(node); }
  /// Called when the leader transfers leadership to this node.
  static void on_timeout_now(auto& node) noexcept { campaign(node, next(node.state.term), true); }
  static void on_vote(auto& node, node_id from, auto const& f) noexcept {
    handle_vote(node, from, f);
  }
  static void on_pre_vote(auto& node, node_id from, auto const& f) noexcept {
    handle_pre_vote(node, from, f);
  }
  static void on_reply(auto& node, node_id from, auto const& f) noexcept {
    if (answers_request(node.state, f)) count_vote(node, from, f.yes);
  }
  /// Called when the candidate's vote for itself is durable.
  static void on_persisted(auto& node) noexcept { count_vote(node, node.state.options.self, true); }
  static constexpr message_type entries_also_in =
      message_type::append;                     ///< no other message carries entries
  static constexpr bool tells_members = false;  ///< whether vote requests carry the membership

  static void visit(auto&, role = role::candidate) noexcept {}
  friend constexpr bool operator==(elections, elections) = default;
};

}  // namespace synod::inline SYNOD_ABI::raft
