// SPDX-License-Identifier: BSL-1.0
// Queries that are answered without a log entry, using ReadIndex: the machine may answer once it
// has applied everything that was committed when the query arrived, and the leader has confirmed
// its leadership since then (Ongaro's dissertation, section 6.4).
//
// If the machine returns `no_answer_yet`, the query is "held": it is kept and rerun whenever more
// entries are applied. After at most half of `answer_timeout` the requester gets `pending` and must
// retry, so queries of disconnected clients are not held forever.
//
// A query that names keys with `wait_on` is rerun only when one of them is woken. If its requester
// can cancel it, it has no time limit either; instead, one read round per period shows that this
// node is still up to date. Those that do not fit in `max_keyed_bytes` are held, up to
// `max_held_overflows`. Further ones are "parked": they get `pending` like held ones, but are not
// rerun, so they cost the commands nothing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/byte_budget.hpp"
#include "synod/base/detail/byte_queue.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/replica/batcher.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/flow_queues.hpp"
#include "synod/replica/detail/keyed_queries.hpp"
#include "synod/replica/detail/log_window.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/replica/detail/turn_budget.hpp"
#include "synod/replica/detail/wake_scopes.hpp"

namespace synod::inline SYNOD_ABI {

/// Queries are confirmed in ReadIndex rounds; those that arrive during a round join the next. A
/// query is waiting for a round, in the current round, confirmed but not yet run, running in
/// another thread, or held.
class pending_queries {
 public:
  explicit pending_queries(replica_options const& o) noexcept
      : keyed_(o.max_keyed_bytes),
        budget_(o.max_waiting_bytes),
        longest_hold_{o.answer_timeout.ns / 2} {}

  /// Queues a query. Returns false, with no effect, if it would exceed `max_waiting_bytes`.
  bool add(requester const& who, std::span<std::byte const> question) {
    if (!budget_.has_room(question.size())) return false;
    waiting_.push(question, who);
    budget_.take(question.size());
    return true;
  }

  /// Likewise, but the query needs no read round.
  template <int = 0>
  bool add_stale(requester const& who, std::span<std::byte const> question, instant now) {
    if (!budget_.has_room(question.size())) return false;
    defer(who, question, now);
    return true;
  }

  std::size_t max_bytes() const noexcept { return budget_.limit(); }

  /// Whether there is nothing to serve, release or report.
  bool is_idle() const noexcept {
    return waiting_.empty() && in_round_.empty() && confirmed_.empty() && running_.empty() &&
           backlog_.empty() && held_.empty() && parked_.empty() && keyed_.empty() &&
           !keyed_.has_woken() && cancelled_.empty() && !held_until_ && !failure_;
  }
  bool wants_round() const noexcept { return in_round_.empty() && !waiting_.empty(); }
  /// Starts a read round for all waiting queries, and returns its ticket. They are not answered
  /// until `at_least` is applied.
  ticket begin_round(log_index at_least) noexcept {
    std::swap(in_round_, waiting_);
    at_least_ = at_least;
    failure_.reset();
    return {++round_};
  }

  /// Marks a read round as confirmed. Its queries may run once the machine has applied `index`.
  void ready(ticket round, log_index index) {
    if (round.value != round_ || in_round_.empty()) return;
    if (index < at_least_) index = at_least_;
    if (confirmed_.empty()) {
      std::swap(confirmed_, in_round_);
      index_ = index;
    } else {
      append(confirmed_, in_round_);
      if (index_ < index) index_ = index;
    }
  }
  /// Records that the core could not confirm the read round.
  void failed(ticket round, refusal reason, std::optional<node_id> leader) noexcept {
    if (round.value == round_ && !in_round_.empty()) {
      failure_ = {reason, leader};
    }
  }

  /// Runs confirmed queries whose read index is applied, and reruns held queries if `applied` has
  /// advanced. `each(who, question)` returns true if it answered the query, or false to hold it.
  /// What exceeds the `budget` becomes the backlog, in which flows take turns.
  template <class Each>
  void serve(log_index applied, instant now, Each&& each, turn_budget* budget = nullptr) {
    auto const may_run = [&] {
      if (started_ - finished_ >= max_running_) return false;
      return budget == nullptr || !budget->is_spent();
    };
    auto const answer_or_hold = [&](requester const& who, std::span<std::byte const> question) {
      detail::wait_recorder waits;
      if (budget != nullptr) budget->begin_steps();
      bool const is_answered = each(who, question);
      if (!is_answered) hold(who, question, waits);
      if (budget != nullptr) budget->end_step(question);
      return is_answered;
    };
    auto const rerun = [&](requester const& who, std::span<std::byte const> question) {
      if (!answer_or_hold(who, question)) return;
      active_until_ = now + longest_hold_;
      ++changes_.woken;
      last_woken_ = who.flow;
    };
    auto const run_first = [&](requester const& who, std::span<std::byte const> question) {
      if (answer_or_hold(who, question)) return;
      ++changes_.held;
      changes_.has_watcher |= who.flow == last_woken_;
    };
    auto const run_or_defer = [&](auto const& run) {
      return [&](requester const& who, std::span<std::byte const> question) {
        bool const is_free = who.mode == detail::query_mode::read_index;
        is_free || (backlog_.empty() && may_run()) ? void(run(who, question))
                                                   : defer(who, question, now);
      };
    };
    if (!held_.empty() && held_at_ < applied) {
      std::swap(held_, asked_anew_);
      take(asked_anew_, run_or_defer(rerun));
    }
    while (has_backlog() && may_run()) {
      if (keyed_.has_woken()) keyed_.take_woken(rerun);
      backlog_.take_turn([&](auto& flow) {
        if (budget != nullptr) budget->on_queue_wait(now - flow.front().since, 1);
        take_front(flow, answer_or_hold);
        return true;
      });
    }
    if (!confirmed_.empty() && index_ <= applied) {
      take(confirmed_, run_or_defer(run_first));
      unconfirmed_periods_ = 0;
    }
    held_at_ = applied;
    if (held_.empty() && parked_.empty() && keyed_.empty() && cancelled_.empty() &&
        running_.empty()) {
      held_until_.reset();
    } else if (!held_until_) {
      held_until_ = now + longest_hold_;
    }
  }
  /// From the `each` of `serve`, which then returns true: another thread runs this query.
  template <int = 0>
  void start(requester const& who, std::span<std::byte const> question) {
    running_.push(question, who);
    budget_.take(question.size());
    ++started_;
  }
  /// Once for each `start`, in that order. `each` is as for `serve`, `released` as for `release`.
  void finish(auto const& each, auto const& released) {
    if (++finished_ <= dropped_) return;
    requester const& who = running_.front();
    detail::wait_recorder waits;
    budget_.give_back(running_.front_bytes().size());
    if (!each(who, running_.front_bytes())) {
      finished_ <= released_ ? released(who) : hold(who, running_.front_bytes(), waits);
      ++changes_.held;
      changes_.has_watcher |= who.flow == last_woken_;
    }
    running_.pop();
  }
  void limit_running(std::size_t count) noexcept { max_running_ = count; }

  /// Since the last call.
  detail::waiter_changes take_waiter_changes() noexcept { return std::exchange(changes_, {}); }
  /// Whether `serve` has left queries for the next turn.
  bool has_backlog() const noexcept {
    return (!backlog_.empty() || keyed_.has_woken()) && started_ - finished_ < max_running_;
  }
  bool has_confirmed() const noexcept { return !confirmed_.empty(); }
  /// Drops the queries of flows that have waited too long for their turn, and calls `each(who)`.
  void expire(duration last_step, instant now, auto const& each) {
    if (!backlog_.is_expiry_due(now)) return;
    duration const max_wait =
        std::clamp(duration{4 * last_step.ns}, detail::log_window::shortest_wait,
                   detail::log_window::longest_wait);
    backlog_.for_each([&](auto& flow) {
      while (!flow.empty() && flow.front().who.flow.is_paced() &&
             now - flow.front().since > max_wait)
        take_front(flow, [&](requester const& who, std::span<std::byte const>) { each(who); });
    });
  }
  /// Requeues the backlog for a new read round.
  template <int = 0>
  void confirm_again() {
    take_backlog([&](requester const& who, std::span<std::byte const> question) {
      waiting_.push(question, who);
      budget_.take(question.size());
    });
  }

  /// Returns when the held queries must be answered with `pending`.
  std::optional<instant> held_until() const noexcept { return held_until_; }
  /// Once `held_until` is reached, drops the held queries that are timed or cancelled, and calls
  /// `each(who)` for them.
  template <class Each>
  void release(instant now, Each&& each) {
    if (!held_until_ || now < *held_until_) return;
    held_until_.reset();
    apply_cancellations();
    released_ = started_;
    auto const only_who = [&](requester const& who, std::span<std::byte const>) { each(who); };
    take(held_, only_who);
    take(parked_, only_who);
    keyed_.take_timed(only_who);
    if (keyed_.empty()) return;
    held_until_ = now + longest_hold_;
    ++unconfirmed_periods_;
    probe();
  }
  /// Drops the keyed queries if no read round has succeeded for `answer_timeout`, and calls
  /// `each(who)` for them: this node may be missing the commands that would wake them.
  template <class Each>
  void release_if_stale(Each&& each) {
    if (unconfirmed_periods_ <= 2) return;
    keyed_.take_all([&](requester const& who, std::span<std::byte const>) { each(who); });
  }
  /// Requests a read round if any query is held.
  void probe() {
    if (!waiting_.empty() || (keyed_.empty() && held_.empty())) return;
    add(requester::nobody().with(detail::query_mode::read_index), {});
  }
  /// Takes effect at the next `release`.
  void cancel(ticket id) { cancelled_.push_back(id); }

  detail::keyed_queries& keyed() noexcept { return keyed_; }
  detail::keyed_queries const& keyed() const noexcept { return keyed_; }
  std::uint64_t keyed_overflows() const noexcept { return keyed_overflows_; }
  /// Whether a held query was answered recently.
  bool has_active_waiters(instant now) const noexcept { return now < active_until_; }

  bool has_failed() const noexcept { return failure_.has_value(); }
  /// Removes the failed read round's queries, calling `each(who, question, why, leader)` for them.
  template <class Each>
  void take_failed(Each&& each) {
    failure const f = *failure_;
    failure_.reset();
    take(in_round_, [&](requester const& who, std::span<std::byte const> question) {
      each(who, question, f.reason, f.leader);
    });
  }

  /// Requeues confirmed and timed held queries for a new read round. Called on losing the
  /// leadership.
  template <int = 0>
  void ask_again() {
    confirm_again();
    append(waiting_, confirmed_);
    append(waiting_, held_);
    append(waiting_, parked_);
    keyed_.take_timed([&](requester const& who, std::span<std::byte const> question) {
      waiting_.push(question, who);
      budget_.take(question.size());
    });
    held_until_.reset();
  }

  /// Detaches a disconnected node from its queries, so that their answers are discarded.
  template <int = 0>
  void forget(node_id gone) noexcept {
    for (queue* const q : {&waiting_, &in_round_, &confirmed_, &running_, &held_, &parked_}) {
      q->for_each_head([&](requester& who) { who.forget(gone); });
    }
    backlog_.for_each([&](auto& flow) {
      for (deferred& each : flow) each.who.forget(gone);
    });
    keyed_.forget(gone);
  }

  /// Drops all queries and calls `each(who)` for them.
  template <class Each>
  void abandon(Each&& each) {
    auto const only_who = [&](requester const& who, std::span<std::byte const>) { each(who); };
    take(held_, only_who);
    take(parked_, only_who);
    keyed_.take_all(only_who);
    take_backlog(only_who);
    take(confirmed_, only_who);
    take(in_round_, only_who);
    take(waiting_, only_who);
    failure_.reset();
  }

 private:
  static constexpr std::uint64_t max_held_overflows = 128;

  using queue = byte_queue<requester>;
  struct failure {
    refusal reason;
    std::optional<node_id> leader;
  };

  struct deferred {
    requester who;
    instant since;
    std::vector<std::byte> question;
  };

  template <int = 0>
  void defer(requester const& who, std::span<std::byte const> question, instant now) {
    backlog_.push({who, now, {question.begin(), question.end()}});
    budget_.take(question.size());
  }
  void take_front(auto& flow, auto const& each) {
    budget_.give_back(flow.front().question.size());
    each(flow.front().who, flow.front().question);
    flow.pop_front();
  }
  /// And the running queries, whose answers are then ignored.
  void take_backlog(auto const& each) {
    take(running_, each);
    dropped_ = started_;
    backlog_.for_each([&](auto& flow) {
      while (!flow.empty()) take_front(flow, each);
    });
  }
  template <int = 0>
  void hold(requester const& who, std::span<std::byte const> question,
            detail::wait_recorder& waits) {
    if (waits.is_keyed) {
      if (keyed_.add(who, question, std::move(waits.ranges))) return;
      ++keyed_overflows_;
    }
    if (held_.empty()) held_overflows_ = 0;
    bool const parks =
        waits.is_keyed && !waits.awaits_locks && ++held_overflows_ > max_held_overflows;
    (parks ? parked_ : held_).push(question, who);
    budget_.take(question.size());
  }
  /// Makes the cancelled queries timed, including those that have not run yet.
  template <int = 0>
  void apply_cancellations() {
    if (cancelled_.empty()) return;
    std::sort(cancelled_.begin(), cancelled_.end());
    for (ticket const id : cancelled_) keyed_.cancel(id);
    auto const make_timed = [&](requester& who) {
      if (who.mode == detail::query_mode::until_cancelled &&
          std::binary_search(cancelled_.begin(), cancelled_.end(), ticket{who.number})) {
        who.mode = detail::query_mode::timed;
      }
    };
    for (queue* const q : {&waiting_, &in_round_, &confirmed_}) q->for_each_head(make_timed);
    backlog_.for_each([&](auto& flow) {
      for (deferred& each : flow) make_timed(each.who);
    });
    cancelled_.clear();
  }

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

  queue waiting_;     // waiting for the next read round
  queue in_round_;    // in the read round that the core is confirming with a quorum
  queue confirmed_;   // waiting for the machine to apply `index_`
  queue running_;     // in another thread
  queue held_;        // the machine has no answer yet
  queue parked_;      // keyed, but without room
  queue asked_anew_;  // empty, except while held queries are being rerun
  detail::flow_queues<deferred> backlog_;  // may run, but the budget was spent
  detail::keyed_queries keyed_;
  std::vector<ticket> cancelled_;
  detail::waiter_changes changes_;
  std::optional<flow_id> last_woken_;
  // Running queries are numbered from 1. These are the last numbers of each kind.
  std::uint64_t started_ = 0;
  std::uint64_t finished_ = 0;
  std::uint64_t dropped_ = 0;
  std::uint64_t released_ = 0;
  std::size_t max_running_ = 1;
  std::uint64_t keyed_overflows_ = 0;
  std::uint64_t held_overflows_ = 0;  // since `held_` was empty
  std::uint32_t unconfirmed_periods_ = 0;
  instant active_until_;
  detail::byte_budget<requester> budget_;
  duration longest_hold_;
  std::uint64_t round_ = 0;
  log_index at_least_;
  log_index index_;    // read index of the queries in confirmed_
  log_index held_at_;  // applied index when the queries in held_ last ran
  std::optional<instant> held_until_;
  std::optional<failure> failure_;
};

}  // namespace synod::inline SYNOD_ABI
