// SPDX-License-Identifier: BSL-1.0
// Phase 1 of Multi-Paxos: how a node comes to lead, and learns what may have been chosen.
//
// Lamport, "Paxos Made Simple" (2001), sections 2.2 and 3. A node draws a ballot that is its own
// and asks everybody to promise it: to accept nothing more in lower ones (`prepare`). From the
// promises of a quorum it learns who has accepted the most. That log it takes over, since it holds
// everything that may have been chosen. Then it leads.
//
// In these messages a `vote` is a prepare, and its reply a promise:
//
// | message         | fields                                                                     |
// |-----------------|----------------------------------------------------------------------------|
// | vote, pre_vote  | who: the members whose promises are counted                                |
// | vote            | yes: asks for the entries after `position`                                 |
// | vote_reply, yes | number, total: index and ballot of the last entry that it has accepted     |
// |                 | position, entry_term, kind, count, who: entries that were asked for, as in |
// |                 | an append; commit: the index after which                                   |
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/ballots.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/raft/append.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"
#include "synod/raft/vote.hpp"

namespace synod::inline SYNOD_ABI::paxos {

using raft::message;
using raft::message_type;
using raft::role;
using synod::next_ballot;

/// The order in which logs hold more of what may have been chosen: the ballot of the last entry,
/// then the length.
constexpr bool holds_more(log_position one, log_position other) noexcept {
  if (one.ballot == other.ballot) {
    return one.index > other.index;
  }
  return one.ballot > other.ballot;
}

/// What a candidate has heard, and whose log it takes over. The elections of a core, as
/// `raft::elections` are.
class phase_one {
 public:
  static constexpr char const* name = "paxos";
  /// Promises carry entries, too.
  static constexpr message_type entries_also_in = message_type::vote_reply;
  static constexpr bool tells_members = true;

  /// Asks first whether others would promise (the pre-vote of Raft), so that a node that was cut
  /// off does not depose a leader that works.
  template <class Config, class Host>
  void begin(raft::step_context<Config, Host>& node) noexcept {
    is_taking_over_ = false;
    if constexpr (Config::pre_vote) {
      auto& s = node.state;
      become_pre_candidate(s, node.now);
      if (s.count_vote(s.options.self, true) == verdict::won) return prepare(node);
      request_votes(node, message_type::pre_vote, next(s.term), node.needs_term());
    } else {
      prepare(node);
    }
  }

  // --- an acceptor ---

  static void on_pre_vote(auto& node, node_id from, auto const& request) noexcept {
    answer_pre_vote(node, from, request, may_lead(node.state, request));
  }

  /// Promises a ballot once, to its owner, and repeats it as often as that one asks. The promise
  /// leaves when it is on disk, and with it all that was accepted before. Where the candidate lacks
  /// what is compacted here, this node should lead instead, and does not wait for it. Nor without
  /// a pre-vote: candidates that reach no quorum would keep it from its own turn for ever.
  template <class Config, class Host>
  static void on_vote(raft::step_context<Config, Host>& node, node_id from,
                      auto const& request) noexcept {
    auto& s = node.state;
    bool const promised =
        can_vote_for(s, from, request.term) && (request.yes || may_lead(s, request));
    std::optional<instant> const due = s.deadline;
    answer_vote(node, from, promised, [&](auto& promise) {
      promise.number = s.log.last().index.value;
      promise.total = s.log.last().ballot.value;
      if (promised && request.yes) add_entries(node, request.position, promise);
    });
    bool const may_win = Config::pre_vote || request.yes;
    if (!may_win || request.position.index < node.host.storage().base().index) s.deadline = due;
  }

  // --- the candidate ---

  void on_reply(auto& node, node_id from, auto const& reply) noexcept {
    if (!answers_request(node.state, reply)) return;
    if (is_taking_over_) return take_over(node, from, reply);
    log_position const last{{reply.number}, {reply.total}};
    if (reply.yes && node.state.role == role::candidate && holds_more(last, most_)) {
      most_ = last;
      holder_ = from;
    }
    count(node, from, reply.yes);
  }
  /// Its own promise is on its disk, or what it has taken over.
  void on_persisted(auto& node) noexcept {
    if (!is_taking_over_) return count(node, node.state.options.self, true);
    if (node.state.log.last() == most_) lead(node);
  }
  /// The leader hands over to this node.
  void on_timeout_now(auto& node) noexcept { prepare(node, true); }

  /// What counts of it while the node is a candidate.
  template <class Visitor>
  void visit(Visitor& visitor, role as = role::candidate) const {
    if (as != role::candidate) return;
    visitor("the log that holds the most", most_);
    visitor("its node", std::optional{holder_});
    visitor("is taken over", std::uint64_t{is_taking_over_});
    if (is_taking_over_) visitor("after", asked_);
  }
  friend constexpr bool operator==(phase_one const&, phase_one const&) = default;

 private:
  /// Any node may lead, whatever its log holds, if it counts the promises of the members that this
  /// one knows. Otherwise only one whose log holds no less, as in Raft.
  template <class System, std::size_t N>
  static bool may_lead(raft::state<System, N> const& s, auto const& request) noexcept {
    bool const knows_members = request.who == s.in_force.who;
    return knows_members || !holds_more(s.log.last(), request.position);
  }

  /// After a restart the ballot is not used again.
  void prepare(auto& node, bool transfer = false) noexcept {
    auto const& s = node.state;
    is_taking_over_ = false;
    most_ = s.log.last();
    holder_ = s.options.self;
    campaign(node, next_ballot(s.term, s.own_place(), s.member_count()), transfer);
  }

  template <class Config, class Host>
  void count(raft::step_context<Config, Host>& node, node_id voter, bool promised) noexcept {
    auto& s = node.state;
    verdict const promises = s.count_vote(voter, promised);
    bool const has_quorum = promises == verdict::won;
    if (!has_quorum) return;
    if (s.role == role::pre_candidate) return prepare(node);
    if (holder_ == s.options.self) return lead(node);
    is_taking_over_ = true;
    ask_after(node, s.log.last());
  }

  void ask_after(auto& node, log_position last) noexcept {
    asked_ = last;
    reset_election_timer(node.state, node.now);
    node.send(holder_, node.needs_nothing(), message_type::vote, [&](auto& request) {
      request.yes = true;
      request.position = last;
    });
  }

  /// The entries after `last`, as many as go into one message. None, and an earlier `position`:
  /// that one is not in this log. None after the same one: they are compacted.
  template <class Config, class Host>
  static void add_entries(raft::step_context<Config, Host> const& node, log_position last,
                          auto& promise) noexcept {
    auto const log = node.log();
    auto const& storage = node.host.storage();
    promise.commit = last.index;
    promise.position = log.holds(last) ? last : log.last_at_most(last);
    log_index const first = next(last.index);
    std::optional<entry_run> const held = storage.run_at(first);
    if (promise.position != last || !held || first <= storage.base().index) return;
    log_index end = held->last;
    promise.kind = held->kind;
    promise.entry_term = held->first.ballot;
    if (held->kind == entry_kind::payload) {
      end = storage.fits(first, end, node.state.options.max_message_bytes);
    } else if (held->kind == entry_kind::configuration) {
      promise.who = storage.configuration_before(next(end))->who;
    }
    promise.count = static_cast<std::uint32_t>(end.value - last.index.value);
  }

  /// Where its log and that one differ, it follows that one: what may have been chosen is there.
  void take_over(auto& node, node_id from, auto const& page) noexcept {
    auto& s = node.state;
    if (from != holder_ || !page.yes || s.log.last() == most_) return;
    if (page.commit != asked_.index) return;  // an answer to another question
    raft::verification const v = verify(s, node.log(), page);
    if (!v.matches) return ask_after(node, v.reject_hint);
    if (page.count == 0) {
      if (page.position != asked_) return ask_after(node, page.position);
      return leave_it_to_others(s, node.now);
    }
    append_missing(node, page, v);
    log_position const end{{page.position.index.value + page.count}, page.entry_term};
    if (end != most_) ask_after(node, end);
  }

  /// What it lacks is compacted there, and only a leader sends snapshots. It gives everybody else
  /// the time to ask for promises first.
  template <class System, std::size_t N>
  static void leave_it_to_others(raft::state<System, N>& s, instant now) noexcept {
    forget_leader(s, now);
    s.deadline = *s.deadline + duration{2 * s.options.election_timeout.ns};
  }

  log_position most_;  // the end of the log that holds the most, of those who have promised
  node_id holder_;     // whose it is
  bool is_taking_over_ = false;  // a quorum has promised, and that log is being taken over
  log_position asked_;           // the entries after this one were asked for last
};

}  // namespace synod::inline SYNOD_ABI::paxos

#include "synod/base/detail/restore_macros.inc"
