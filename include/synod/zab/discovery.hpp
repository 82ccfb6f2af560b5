// SPDX-License-Identifier: BSL-1.0
// How Zab comes to its next leader: fast leader election, as ZooKeeper runs it, and the discovery
// of the paper (Junqueira, Reed and Serafini, "Zab: High-performance broadcast for primary-backup
// systems", 2011).
//
// Nodes that look for a leader tell each other whom they would follow: whoever has the most recent
// history, and of several the one with the highest id. Who hears of a better one follows that one.
// When a quorum agrees, that node proposes a new epoch, which a quorum must acknowledge; each node
// acknowledges an epoch to one leader only. If then somebody has a more recent history after all,
// it begins anew.
//
// The best node may reach too few of the others, who hear of it only through a third. So a node
// that was agreed on twice and began no epoch is passed over, until a round ends without an
// agreement.
//
// Observers (learners of the configuration) take no part in this: they get the log, and forward
// what their clients ask, so that there may be more of them without a write waiting for more nodes.
//
// In these messages a `pre_vote` is a vote of the election, and a `vote` a new epoch:
//
// | message         | fields                                                                  |
// |-----------------|-------------------------------------------------------------------------|
// | pre_vote        | yes: its sender still looks, and wants an answer                        |
// |                 | term: the epoch after the last one that its sender has acknowledged     |
// |                 | number: whom it would follow; total: the round of its election          |
// |                 | position: the end of that one's history                                 |
// | vote            | term: the new epoch (NEWEPOCH)                                          |
// | vote_reply, yes | number, total: the end of the follower's history: index, epoch (ACK-E)  |
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"
#include "synod/raft/vote.hpp"

namespace synod::inline SYNOD_ABI::zab {

using raft::message;
using raft::message_type;
using raft::role;
using raft::votes_in;

/// Whom a node would follow.
struct preference {
  log_position history;  ///< the epoch of its last entry, and its length
  node_id leader;

  friend constexpr bool operator==(preference const&, preference const&) = default;
};

/// The more recent history: the later epoch, then the longer one.
constexpr bool is_more_recent(log_position one, log_position other) noexcept {
  return one.ballot != other.ballot ? one.ballot > other.ballot : one.index > other.index;
}
constexpr bool is_better(preference const& one, preference const& other) noexcept {
  if (one.history != other.history) return is_more_recent(one.history, other.history);
  return one.leader > other.leader;
}

/// The elections of a core, as `raft::elections` are.
template <std::size_t Capacity>
class basic_discovery {
 public:
  template <std::size_t Other>
  using sized = basic_discovery<Other>;

  static constexpr char const* name = "zab";
  static constexpr message_type entries_also_in = message_type::append;
  static constexpr bool tells_members = false;

  // --- fast leader election ---

  void begin(auto& node) noexcept {
    auto& s = node.state;
    become_pre_candidate(s, node.now);
    look(node, round_ + 1);
    tell_all(node);
    decide(node);
  }

  void on_pre_vote(auto& node, node_id from, auto const& vote) noexcept {
    auto& s = node.state;
    if (!raft::counts_as_voter(node) || !votes_in(s.in_force.who, from))
      return answer_stranger(node, from, vote);
    if (s.role == role::leader) return;
    preference const theirs{vote.position, {vote.number}};
    bool const has_decided = s.role != role::pre_candidate;
    if (vote.total == round_ && prefers(s, theirs) &&
        (waits_for_epoch(s) || has_given_up(s, from, vote))) {
      become_pre_candidate(s, node.now);
    } else if (vote.total < round_ || (has_decided && vote.total == round_)) {
      if (vote.yes) tell(node, from);
      return;
    }
    bool changes = vote.total > round_;
    if (changes) {  // it has lost its leader, too
      become_pre_candidate(s, node.now);
      look(node, vote.total);
    }
    if (prefers(s, theirs)) {
      mine_ = theirs;
      changes = true;
    }
    heard_[s.in_force.who.place_of(from)] = theirs;
    epoch_ = std::max(epoch_, vote.term);
    if (changes) tell_all(node);
    decide(node);
  }

  // --- discovery: the follower ---

  static void on_vote(auto& node, node_id from, auto const& epoch) noexcept {
    auto const& s = node.state;
    bool const acknowledged = can_vote_for(s, from, epoch.term);
    answer_vote(node, from, acknowledged, [&](auto& reply) {
      reply.number = s.log.last().index.value;
      reply.total = s.log.last().ballot.value;
    });
  }

  // --- discovery: the leader to be ---

  void on_reply(auto& node, node_id from, auto const& reply) noexcept {
    auto& s = node.state;
    if (s.role != role::candidate || !answers_request(s, reply)) return;
    if (!votes_in(s.in_force.who, from)) return;  // what only an observer has is not committed
    log_position const history{{reply.number}, {reply.total}};
    log_position const own = s.log.last();
    if (reply.yes && is_more_recent(history, own)) {
      if (!passes_over(s, from)) forget_leader(s, node.now);
      return;
    }
    count_vote(node, from, reply.yes);
  }
  static void on_persisted(auto& node) noexcept { count_vote(node, node.state.options.self, true); }
  /// The leader hands over to this node, whom the others need not look for.
  void on_timeout_now(auto& node) const noexcept { begin_epoch(node, true); }

  /// A follower's last election decides how it answers the next one.
  template <class Visitor>
  void visit(Visitor& visitor, role = role::candidate) const {
    auto const visit_one = [&](char const* what, preference const& one) {
      visitor(what, one.history);
      visitor(what, one.leader);
    };
    visitor("election round", round_);
    visit_one("own preference", mine_);
    for (preference const& theirs : heard_) visit_one("preference heard", theirs);
    visitor("next epoch", epoch_);
    visitor("agreed on", agreed_on_);
    visitor("failed once", failed_once_);
    visitor("passed over", passed_over_);
  }
  friend constexpr bool operator==(basic_discovery const&, basic_discovery const&) = default;

 private:
  /// Nobody's vote is known, but the own one: for itself.
  void look(auto& node, std::uint64_t round) noexcept {
    auto const& s = node.state;
    ballot const current_epoch = s.log.last().ballot;
    bool const has_waited_in_vain = agreed_on_ != node_id{} && s.log.last().ballot < epoch_;
    std::uint64_t const awaited = bit_of(s, agreed_on_);
    passed_over_ = has_waited_in_vain ? passed_over_ | (failed_once_ & awaited) : 0;
    failed_once_ = has_waited_in_vain ? failed_once_ | awaited : 0;
    agreed_on_ = {};
    round_ = round;
    mine_ = {{s.log.last_index(), current_epoch}, s.options.self};
    heard_.fill({});
    epoch_ = next(s.term);
  }
  static std::uint64_t bit_of(auto const& s, node_id member) noexcept {
    return std::uint64_t{1} << s.in_force.who.place_of(member) % 64;
  }
  bool passes_over(auto const& s, node_id member) const noexcept {
    return (passed_over_ & bit_of(s, member)) != 0;
  }
  bool prefers(auto const& s, preference const& theirs) const noexcept {
    return is_better(theirs, mine_) && !passes_over(s, theirs.leader);
  }
  void tell(auto& node, node_id to) const noexcept {
    node.send(to, node.needs_term(), message_type::pre_vote, [&](auto& vote) {
      vote.term = std::max(next(node.state.term), mine_.history.ballot);
      vote.yes = node.state.role == role::pre_candidate;
      vote.position = mine_.history;
      vote.number = mine_.leader.value;
      vote.total = round_;
    });
  }
  void tell_all(auto& node) const noexcept {
    node.for_each_peer([&](std::size_t place) {
      if (votes_in(node.state.in_force.who, node.peer(place))) tell(node, node.peer(place));
    });
  }

  /// Whether it has decided to follow a node that may still change its mind: those who were heard
  /// first may be a quorum before the best one is heard. Nobody would begin an epoch then.
  template <class System, std::size_t N>
  bool waits_for_epoch(raft::state<System, N> const& s) const noexcept {
    return s.role == role::follower && !s.leader && epoch_ > s.term;
  }

  /// Whether the node whose epoch it has acknowledged looks again: that epoch will never begin.
  template <class System, std::size_t N>
  static bool has_given_up(raft::state<System, N> const& s, node_id from,
                           auto const& vote) noexcept {
    bool const is_awaited = s.role == role::follower && !s.leader && s.vote == from;
    return is_awaited && vote.yes && vote.term > s.term;
  }

  /// Where a quorum would follow the same node, that one begins a new epoch, and the others wait.
  void decide(auto& node) noexcept {
    auto& s = node.state;
    heard_[s.own_place()] = mine_;
    auto agree = s.new_votes();
    verdict now = verdict::pending;
    for (std::size_t place = 0; place < s.member_count(); ++place) {
      if (heard_[place] != mine_) continue;
      now = agree.vote(s.in_force.who.slot_of(s.in_force.who.members[place].node), true);
    }
    if (now != verdict::won) return;
    if (mine_.leader == s.options.self) return begin_epoch(node);
    agreed_on_ = mine_.leader;
    forget_leader(s, node.now);
  }
  void begin_epoch(auto& node, bool transfer = false) const noexcept {
    campaign(node, std::max(epoch_, next(node.state.term)), transfer);
  }

  /// One of the two does not know yet, or no more, that both vote. If the sender counts this node,
  /// it agrees, unless it has a more recent history itself: then the sender may have left, and is
  /// told.
  static void answer_stranger(auto& node, node_id from, auto const& vote) noexcept {
    if (is_more_recent(node.state.log.last(), vote.position)) return reject_vote(node, from, vote);
    if (!vote.yes) return;
    node.send(from, node.needs_term(), message_type::pre_vote, [&](auto& same) {
      same.term = std::max(next(node.state.term), vote.position.ballot);
      same.position = vote.position;
      same.number = vote.number;
      same.total = vote.total;
    });
  }

  std::uint64_t round_ = 0;
  preference mine_;
  // By place among the members. Where these have changed since, a node may begin an epoch in vain.
  std::array<preference, Capacity> heard_{};
  ballot epoch_;                   // above all that were acknowledged, as far as heard
  node_id agreed_on_;              // in this round, if it is another node
  std::uint64_t failed_once_ = 0;  // a bit for each place
  std::uint64_t passed_over_ = 0;  // likewise
};
using discovery = basic_discovery<max_group_size>;

}  // namespace synod::inline SYNOD_ABI::zab

#include "synod/base/detail/restore_macros.inc"
