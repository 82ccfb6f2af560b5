// SPDX-License-Identifier: BSL-1.0
// What was handed on to a leader, and waits for its answer.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/array_queue.hpp"
#include "synod/base/byte_budget.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/time.hpp"
#include "synod/consensus/log_protocol.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/forwarded_request.hpp"
#include "synod/replica/options.hpp"

namespace synod::inline SYNOD_ABI {

/// A forwarded request ends when it is answered, its connection breaks, or it times out. Without an
/// answer a command is `unknown`, since it may be in the log; a question is refused. Duplicate,
/// late and misdirected answers are ignored. An answer that skips an entry makes the rest
/// `unknown`.
class forwarding {
 public:
  /// Request numbers include the node's `life`, so that they are not reused after a restart.
  forwarding(life of, replica_options const& o) noexcept
      : timeout_(o.answer_timeout), budget_(o.max_waiting_bytes), front_(of.value << 40) {}

  /// Whether so many bytes more may be handed on.
  bool has_room(std::size_t bytes) const noexcept { return budget_.has_room(bytes); }
  /// Notes what is handed on to `leader`, and gives its forwarded request.
  forwarded_request open(forwarded_type type, ticket id, node_id leader, std::uint32_t entries,
                         std::size_t bytes, instant now) {
    forwarded_request e;
    e.type = type;
    e.number = front_ + open_.size();
    e.entries = entries;
    open_request& added = open_.extend();
    added = {id, leader, now + timeout_, bytes, entries, 0, type == forwarded_type::query, false};
    budget_.take(bytes);
    return e;
  }

  /// The forwarded request opened last was not sent.
  void take_back() noexcept {
    budget_.give_back(open_.back().bytes);
    open_.truncate(open_.size() - 1);
  }

  /// What another node answered: `each(ticket, answer)`, for what waits for it.
  template <class Each>
  void answered(node_id from, forwarded_request const& e, std::span<std::byte const> response,
                Each&& each) {
    if (e.number < front_ || e.number - front_ >= open_.size()) return;
    open_request& waits = open_[static_cast<std::size_t>(e.number - front_)];
    if (SYNOD_MUTANT(forwarding_hears_late_answers, waits.done, false) || waits.to != from) return;
    if (e.outcome > last_value(outcome{}) || e.reason > refusal::no_quorum) return;
    if (waits.is_question) {
      answer_question(waits, e, response, each);
    } else {
      answer_entry(waits, e, response, each);
    }
    drop_done();
  }

  /// Ends what went to a node that has gone.
  template <class Each>
  void lost(node_id gone, Each&& each) {
    if (!has_gone(gone)) gone_.push_back(gone);
    for (std::size_t i = 0; i < open_.size(); ++i) {
      if (!open_[i].done && open_[i].to == gone) end(open_[i], each);
    }
    drop_done();
  }
  /// Nothing is handed on to a node that has gone, until it is heard again.
  bool has_gone(node_id node) const noexcept { return place_among_gone(node) < gone_.size(); }
  void heard(node_id node) noexcept {
    if (!has_gone(node)) return;
    gone_[place_among_gone(node)] = gone_.back();
    gone_.pop_back();
  }

  /// Notes the current leader. The oldest requests, as far as they went to another node, get at
  /// most a fiftieth of the time-out from now: a leader that handed over answers at once, and one
  /// that hangs never does.
  void follows(node_id leader, instant now) noexcept {
    if (leader_ == leader) return;
    leader_ = leader;
    instant const soon =
        now + duration{SYNOD_MUTANT(waits_for_old_leaders, timeout_.ns / 50, timeout_.ns)};
    for (std::size_t i = 0; i < open_.size() && open_[i].to != leader; ++i) {
      if (soon < open_[i].until) open_[i].until = soon;
    }
  }

  /// Ends what has waited too long.
  template <class Each>
  void expire(instant now, Each&& each) {
    for (std::size_t i = 0; i < open_.size() && open_[i].until <= now; ++i) {
      if (!open_[i].done) end(open_[i], each);
    }
    drop_done();
  }
  std::optional<instant> next_deadline() const noexcept {
    if (open_.empty()) return std::nullopt;
    return open_.front().until;
  }

  /// Ends everything.
  template <class Each>
  void abandon(Each&& each) {
    for (std::size_t i = 0; i < open_.size(); ++i) {
      if (!open_[i].done) end(open_[i], each);
    }
    drop_done();
  }

 private:
  struct open_request {
    ticket id;
    node_id to;
    instant until;
    std::size_t bytes = 0;
    std::uint32_t entries = 0;
    std::uint32_t answered = 0;  // so many entries, from the first on
    bool is_question = false;
    bool done = false;
  };

  template <class Each>
  void answer_question(open_request& waits, forwarded_request const& e,
                       std::span<std::byte const> response, Each&& each) {
    if (e.outcome == outcome::superseded || e.outcome == outcome::unknown) return end(waits, each);
    close(waits);
    tell(waits, e, response, each);
  }
  template <class Each>
  void answer_entry(open_request& waits, forwarded_request const& e,
                    std::span<std::byte const> response, Each&& each) {
    if (e.outcome == outcome::unknown || e.outcome == outcome::pending ||
        (e.outcome == outcome::refused && waits.answered != 0)) {
      return end(waits, each);
    }
    if (e.outcome != outcome::refused) {
      if (e.offset < waits.answered) return;
      if (e.offset != waits.answered || e.offset >= waits.entries) return end(waits, each);
      ++waits.answered;
    }
    if (e.outcome == outcome::refused || waits.answered == waits.entries) close(waits);
    tell(waits, e, response, each);
  }

  template <class Each>
  static void tell(open_request const& waits, forwarded_request const& e,
                   std::span<std::byte const> response, Each&& each) {
    answer what;
    what.what = e.outcome;
    what.offset = waits.is_question ? 0 : e.offset;
    if (e.outcome == outcome::response) what.response = response;
    if (e.outcome == outcome::refused) {
      what.offset = 0;
      what.reason = e.reason;
      what.leader = e.leader;
    }
    each(waits.id, what);
  }
  template <class Each>
  void end(open_request& waits, Each&& each) {
    close(waits);
    answer what;
    what.offset = waits.answered;
    if (SYNOD_MUTANT(forwarding_lost_is_refused, waits.is_question, true)) {
      what.what = outcome::refused;
      what.reason = refusal::not_leader;
    }
    each(waits.id, what);
  }
  std::size_t place_among_gone(node_id node) const noexcept {
    std::size_t place = 0;
    while (place < gone_.size() && gone_[place] != node) ++place;
    return place;
  }
  void close(open_request& waits) noexcept {
    waits.done = true;
    budget_.give_back(waits.bytes);
  }
  void drop_done() noexcept {
    while (!open_.empty() && open_.front().done) {
      open_.drop_front(1);
      ++front_;
    }
  }

  duration timeout_;
  detail::byte_budget<open_request> budget_;
  std::uint64_t front_;  // the number of the oldest; the others follow it without a gap
  array_queue<open_request> open_;
  std::vector<node_id> gone_;
  node_id leader_;  // the last one that was known
};

}  // namespace synod::inline SYNOD_ABI
