// SPDX-License-Identifier: BSL-1.0
// Questions that are answered without a log entry, by the ReadIndex rule: a machine may answer
// once it has applied everything that was committed when the question came, and the leader was
// still the leader after that (Ongaro's dissertation, section 6.4).
//
// If the machine has no answer yet (`no_answer_yet`), the question is held, and asked again
// whenever more is applied. After at most half of `answer_timeout` the requester gets `pending` and
// must ask again. So no question stays held for a client that has gone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/byte_budget.hpp"
#include "synod/base/byte_queue.hpp"
#include "synod/base/contract.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/consensus/log_protocol.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/options.hpp"

namespace synod::inline SYNOD_ABI {

/// Questions go in rounds: those that come while the core confirms one round go with the next. A
/// question waits, is in the core's round, is confirmed and waits for the machine, or is held.
class pending_queries {
 public:
  explicit pending_queries(replica_options const& o) noexcept
      : budget_(o.max_waiting_bytes), longest_hold_{o.answer_timeout.ns / 2} {}

  /// False, and without effect, if that would be too much.
  bool add(requester const& who, std::span<std::byte const> question) {
    if (!budget_.has_room(question.size())) return false;
    SYNOD_MUTANT(reads_join_a_round, waiting_, in_round_.empty() ? waiting_ : in_round_)
        .push(question, who);
    budget_.take(question.size());
    return true;
  }

  std::size_t max_bytes() const noexcept { return budget_.limit(); }

  bool wants_round() const noexcept { return in_round_.empty() && !waiting_.empty(); }
  /// All that wait begin a round under this ticket. None is answered until `at_least` is applied.
  ticket begin_round(log_index at_least) noexcept {
    std::swap(in_round_, waiting_);
    at_least_ = at_least;
    failure_.reset();
    return {++round_};
  }

  /// The core has confirmed a round: answers are due once the machine has applied `index`.
  void ready(ticket round, log_index index) {
    if (round.value != round_ || in_round_.empty()) return;
    if (SYNOD_MUTANT(reads_before_the_time, index < at_least_, false)) index = at_least_;
    if (confirmed_.empty()) {
      std::swap(confirmed_, in_round_);
      index_ = index;
    } else {
      append(confirmed_, in_round_);
      if (index_ < index) index_ = index;
    }
  }
  /// The core could not confirm the round.
  void failed(ticket round, refusal reason, std::optional<node_id> leader) noexcept {
    if (SYNOD_MUTANT(reads_forget_a_failed_round, round.value == round_, false) &&
        !in_round_.empty()) {
      failure_ = {reason, leader};
    }
  }

  /// Hands out what is confirmed, and what is held if more was applied: `each(who, question)`
  /// says whether there is an answer.
  template <class Each>
  void serve(log_index applied, instant now, Each&& each) {
    auto const answer_or_hold = [&](requester const& who, std::span<std::byte const> question) {
      if (each(who, question)) return;
      held_.push(question, who);
      budget_.take(question.size());
    };
    if (!held_.empty() && SYNOD_MUTANT(held_questions_sleep, held_at_ < applied, false)) {
      std::swap(held_, asked_anew_);
      take(asked_anew_, answer_or_hold);
    }
    if (!confirmed_.empty() && SYNOD_MUTANT(reads_before_applied, index_ <= applied, true)) {
      take(confirmed_, answer_or_hold);
    }
    held_at_ = applied;
    if (held_.empty()) {
      held_until_.reset();
    } else if (!held_until_) {
      held_until_ = now + longest_hold_;
    }
  }
  /// When what is held has to be told that there is no answer yet.
  std::optional<instant> held_until() const noexcept { return held_until_; }
  /// Once `held_until` has come, drops all held questions and calls `each(who)` for them.
  template <class Each>
  void release(instant now, Each&& each) {
    if (!held_until_ || now < *held_until_) return;
    held_until_.reset();
    take(held_, [&](requester const& who, std::span<std::byte const>) { each(who); });
  }

  bool has_failed() const noexcept { return failure_.has_value(); }
  /// Hands out the round that failed: `each(who, question, why, leader)`.
  template <class Each>
  void take_failed(Each&& each) {
    failure const f = *failure_;
    failure_.reset();
    take(in_round_, [&](requester const& who, std::span<std::byte const> question) {
      each(who, question, f.reason, f.leader);
    });
  }

  /// This node no longer leads: confirmed and held questions wait for a new round.
  void ask_again() {
    append(waiting_, confirmed_);
    append(waiting_, held_);
    held_until_.reset();
  }

  /// Forgets a node that has gone: its questions are answered to nobody.
  void forget(node_id gone) noexcept {
    for (queue* const q : {&waiting_, &in_round_, &confirmed_, &held_}) {
      q->for_each_head([&](requester& who) { who.forget(gone); });
    }
  }

  /// Ends everything: `each(who)`.
  template <class Each>
  void abandon(Each&& each) {
    auto const only_who = [&](requester const& who, std::span<std::byte const>) { each(who); };
    take(held_, only_who);
    take(confirmed_, only_who);
    take(in_round_, only_who);
    take(waiting_, only_who);
    failure_.reset();
  }

 private:
  using queue = byte_queue<requester>;
  struct failure {
    refusal reason;
    std::optional<node_id> leader;
  };

  static void append(queue& to, queue& from) {
    while (!from.empty()) {
      to.push(from.front_bytes(), from.front());
      from.pop();
    }
  }
  template <class Each>
  void take(queue& from, Each&& each) {
    while (!from.empty()) {
      budget_.give_back(from.front_bytes().size());
      each(from.front(), from.front_bytes());
      from.pop();
    }
  }

  queue waiting_;     // for the next round
  queue in_round_;    // which the core confirms with a quorum
  queue confirmed_;   // until the machine has applied `index_`
  queue held_;        // the machine has no answer yet
  queue asked_anew_;  // empty, except while those that were held are asked
  detail::byte_budget<requester> budget_;
  duration longest_hold_;
  std::uint64_t round_ = 0;
  log_index at_least_;
  log_index index_;    // of confirmed_
  log_index held_at_;  // applied when those in held_ were asked
  std::optional<instant> held_until_;
  std::optional<failure> failure_;
};

}  // namespace synod::inline SYNOD_ABI
