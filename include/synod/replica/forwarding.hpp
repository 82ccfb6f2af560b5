// SPDX-License-Identifier: BSL-1.0
// Tracks requests that were forwarded to a leader and await its answer.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/byte_budget.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/replica/detail/options.hpp"

namespace synod::inline SYNOD_ABI {

/// A forwarded request ends when it is answered, its connection breaks, or it times out. An
/// unanswered command ends as `unknown`, since it may be in the log; an unanswered query is
/// refused. Duplicate, late and misdirected answers are ignored. If an answer skips an entry, the
/// proposal's remaining entries end as `unknown`.
class forwarding {
 public:
  /// Request numbers include the node's `life` (start count), so a restart does not reuse them.
  forwarding(life of, replica_options const& o) noexcept
      : timeout_(o.answer_timeout), budget_(o.max_waiting_bytes), front_(of.value << 40) {}

  /// Whether another `bytes` bytes may be forwarded.
  bool has_room(std::size_t bytes) const noexcept { return budget_.has_room(bytes); }
  /// Records a request being forwarded to `leader`, and returns the message to send.
  forwarded_request add(forwarded_type type, ticket id, node_id leader, std::uint32_t entries,
                        std::size_t bytes, instant now) {
    forwarded_request request;
    request.type = type;
    request.number = front_ + requests_.size();
    request.entries = entries;
    outstanding_request& added = requests_.extend();
    added = {id, leader, now + timeout_, bytes, entries, 0, type == forwarded_type::query, false};
    budget_.take(bytes);
    return request;
  }

  /// Undoes the last `add`. Called if the request could not be sent.
  void take_back() noexcept {
    budget_.give_back(requests_.back().bytes);
    requests_.truncate(requests_.size() - 1);
  }

  /// Handles a reply from node `from`: calls `each(ticket, answer)` for the matching request.
  template <class Each>
  void answered(node_id from, forwarded_request const& reply, std::span<std::byte const> response,
                Each&& each) {
    if (reply.number < front_ || reply.number - front_ >= requests_.size()) return;
    outstanding_request& request = requests_[static_cast<std::size_t>(reply.number - front_)];
    if (request.done || request.to != from) return;
    if (reply.outcome > last_value(outcome{}) || reply.reason > refusal::overloaded) return;
    if (request.is_question) {
      answer_question(request, reply, response, each);
    } else {
      answer_entry(request, reply, response, each);
    }
    drop_done();
  }

  void extend_newest(duration more) noexcept {
    requests_.back().until = requests_.back().until + more;
  }
  /// Call it after an answer to the oldest request. One that was behind others on a slow link gets
  /// the whole time-out once they are answered.
  void restart_oldest(instant now) noexcept {
    if (requests_.empty() || requests_.front().to != leader_) return;
    outstanding_request& oldest = requests_.front();
    oldest.until = now + timeout_ + detail::time_to_transfer(oldest.bytes);
  }
  bool is_oldest(std::uint64_t number) const noexcept { return number == front_; }
  bool is_query(std::uint64_t number) const noexcept {
    return number - front_ < requests_.size() &&
           requests_[static_cast<std::size_t>(number - front_)].is_question;
  }

  /// Marks node `gone` as disconnected, and fails the requests that were forwarded to it.
  template <class Each>
  void lost(node_id gone, Each&& each) {
    if (!has_gone(gone)) gone_.push_back(gone);
    for (std::size_t i = 0; i < requests_.size(); ++i) {
      if (!requests_[i].done && requests_[i].to == gone) give_up(requests_[i], each);
    }
    drop_done();
  }
  /// Whether `node` is disconnected. Nothing is forwarded to it until a message from it arrives.
  bool has_gone(node_id node) const noexcept { return place_among_gone(node) < gone_.size(); }
  void heard(node_id node) noexcept {
    if (!has_gone(node)) return;
    gone_[place_among_gone(node)] = gone_.back();
    gone_.pop_back();
  }

  /// Records the current leader. Requests to earlier leaders, at the front of the queue, now expire
  /// within a fiftieth of the time-out: a node that transferred its leadership answers at once, and
  /// a hung node never does.
  void follows(node_id leader, instant now) noexcept {
    if (leader_ == leader) return;
    leader_ = leader;
    instant const soon = now + duration{timeout_.ns / 50};
    for (std::size_t i = 0; i < requests_.size() && requests_[i].to != leader; ++i) {
      if (soon < requests_[i].until) requests_[i].until = soon;
    }
  }

  /// Fails the requests that have timed out.
  template <class Each>
  void expire(instant now, Each&& each) {
    for (std::size_t i = 0; i < requests_.size() && requests_[i].until <= now; ++i) {
      if (!requests_[i].done) give_up(requests_[i], each);
    }
    drop_done();
  }
  std::optional<instant> next_deadline() const noexcept {
    if (requests_.empty()) return std::nullopt;
    return requests_.front().until;
  }

  /// Fails all outstanding requests.
  template <class Each>
  void abandon(Each&& each) {
    for (std::size_t i = 0; i < requests_.size(); ++i) {
      if (!requests_[i].done) give_up(requests_[i], each);
    }
    drop_done();
  }

 private:
  struct outstanding_request {
    ticket id;
    node_id to;
    instant until;
    std::size_t bytes = 0;
    std::uint32_t entries = 0;
    std::uint32_t answered = 0;  // number of leading entries already answered
    bool is_question = false;
    bool done = false;
  };

  template <class Each>
  void answer_question(outstanding_request& request, forwarded_request const& reply,
                       std::span<std::byte const> response, Each&& each) {
    if (reply.outcome == outcome::superseded || reply.outcome == outcome::unknown)
      return give_up(request, each);
    finish(request);
    tell(request, reply, response, each);
  }
  template <class Each>
  void answer_entry(outstanding_request& request, forwarded_request const& reply,
                    std::span<std::byte const> response, Each&& each) {
    if (reply.outcome == outcome::unknown || reply.outcome == outcome::pending ||
        (reply.outcome == outcome::refused && request.answered != reply.offset)) {
      return give_up(request, each);
    }
    if (reply.outcome != outcome::refused) {
      if (reply.offset < request.answered) return;
      if (reply.offset != request.answered || reply.offset >= request.entries)
        return give_up(request, each);
      ++request.answered;
    }
    if (reply.outcome == outcome::refused || request.answered == request.entries) finish(request);
    tell(request, reply, response, each);
  }

  template <class Each>
  static void tell(outstanding_request const& request, forwarded_request const& reply,
                   std::span<std::byte const> response, Each&& each) {
    answer what;
    what.what = reply.outcome;
    what.offset = request.is_question ? 0 : reply.offset;
    if (reply.outcome == outcome::response) what.response = response;
    what.index = detail::index_in(reply);
    if (reply.outcome == outcome::refused) {
      what.offset = 0;
      what.reason = reply.reason;
      what.leader = reply.leader;
    }
    each(request.id, what);
  }
  template <class Each>
  void give_up(outstanding_request& request, Each&& each) {
    finish(request);
    answer what;
    what.offset = request.answered;
    if (request.is_question) {
      what.what = outcome::refused;
      what.reason = refusal::not_leader;
    }
    each(request.id, what);
  }
  std::size_t place_among_gone(node_id node) const noexcept {
    std::size_t place = 0;
    while (place < gone_.size() && gone_[place] != node) ++place;
    return place;
  }
  void finish(outstanding_request& request) noexcept {
    request.done = true;
    budget_.give_back(request.bytes);
  }
  void drop_done() noexcept {
    while (!requests_.empty() && requests_.front().done) {
      requests_.drop_front(1);
      ++front_;
    }
  }

  duration timeout_;
  detail::byte_budget<outstanding_request> budget_;
  std::uint64_t front_;  // number of the oldest request; the rest are numbered consecutively
  array_queue<outstanding_request> requests_;
  std::vector<node_id> gone_;
  node_id leader_;  // the last known leader
};

}  // namespace synod::inline SYNOD_ABI
