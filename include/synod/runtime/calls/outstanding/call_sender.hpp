// SPDX-License-Identifier: BSL-1.0
// Builds the proposals and queries of `outstanding_calls`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/runtime/calls/outstanding/open_calls.hpp"

namespace synod::inline SYNOD_ABI::runtime::outstanding {

/// Invariant: the attempts in the batch have consecutive numbers. An order has one round in flight,
/// which begins with its first unfinished call and has only commands or only queries.
class call_sender {
 public:
  static constexpr std::size_t batch_bytes = std::size_t{256} << 10;

  template <class To>
  void send_renewals(open_calls& all, To& to) {
    while (!all.queues.renewals.empty() && all.firsts == 0 && all.pacing.may_renew(all.sent_at)) {
      bool has_room = true;
      for (std::size_t left = all.queues.renewals.size(); left != 0; --left) {
        std::size_t const which = all.queues.renewals.front();
        slot& one = all.slots[which];
        if (!fits(one.bytes.size() + request_head)) break;
        all.queues.renewals.drop_front(1);
        if (one.is_call() && !one.is_numbered && has_room) has_room = all.give_session(one);
        !one.is_call() || one.is_numbered ? append(all, which)
                                          : all.queues.renewals.push_back(which);
      }
      for (bool const lacks_sessions = batch_.empty(); lacks_sessions && fits(request_head);) {
        auto const opens = all.open_session(true);
        if (!opens) break;
        append(all, *opens);
      }
      if (batch_.empty()) return;
      flush(to, flow_id::urgent());
    }
  }
  /// They need no leader, so they wait neither for refusals nor for a session to close.
  template <class To>
  void send_stale(open_calls& all, To& to) {
    for (std::size_t left = all.queues.stale_queries.size();
         left != 0 && all.pacing.queries.has_room(); --left) {
      std::size_t const which = all.queues.stale_queries.front();
      all.queues.stale_queries.drop_front(1);
      send_query(all, to, which);
    }
  }
  template <class To>
  void send_others(open_calls& all, To& to) {
    std::uint64_t before = 0;
    do {
      before = all.responses;
      send_renewals(all, to);
      send_stale(all, to);
      all.pacing.send_in_turn([&] { send_orders(all, to); }, [&] { propose(all, to); });
      send_queries(all, to);
    } while (!all.pacing.is_refused() && (all.responses != before || !all.orders.due.empty()));
  }

  template <class To>
  void send_closes(open_calls& all, To& to) {
    if (in_batch_ != 0) return;
    all.sessions.take_idle([&](log_index id) {
      std::byte entry[request_head];
      std::size_t const size = machine::encode_command(machine::session_close{id}, entry).value();
      add_to_batch({entry, size});
      ++in_batch_;
    });
    batch_id_ = {all.attempts.next_number()};
    flush(to);
  }

 private:
  using order = call_orders::order;

  static constexpr std::size_t limited_batch_bytes = std::size_t{32} << 10;
  /// A longer round of an order is a flow of its own, so that it does not hold up the others.
  static constexpr std::uint32_t shared_round = 32;
  static constexpr flow_id shared_flow = flow_id::of(0);

  // --- commands ---

  template <class To>
  void propose(open_calls& all, To& to) {
    while (!all.pacing.is_refused()) {
      while (std::optional<std::size_t> const next = next_entry(all)) append(all, *next);
      if (batch_.empty()) return;
      flush(to);
    }
  }
  /// What is proposed next, as long as it fits into the batch.
  std::optional<std::size_t> next_entry(open_calls& all) {
    if (!all.queues.has_commands() || !all.pacing.commands.has_room()) return std::nullopt;
    // A proposal is forwarded only once it has arrived whole, so a slow link needs small ones.
    if (all.pacing.commands.is_limited() && batch_.size() >= limited_batch_bytes)
      return std::nullopt;
    if (!all.queues.entries.empty()) {
      std::size_t const next = all.queues.entries.front();
      if (!fits(all.slots[next].bytes.size())) return std::nullopt;
      all.queues.entries.drop_front(1);
      return next;
    }
    if (!all.is_settled()) return std::nullopt;
    if (!all.queues.without_session.empty()) {
      std::size_t const next = all.queues.without_session.front();
      slot& one = all.slots[next];
      if (!fits(one.command_size + request_head)) return std::nullopt;
      if (!all.give_session(one)) return all.open_session();
      all.queues.without_session.drop_front(1);
      return next;
    }
    if (all.queues.commands.empty() ||
        !fits(all.queues.commands.front_bytes().size() + request_head)) {
      return std::nullopt;
    }
    std::size_t const next = all.slots.take(slot_kind::command);
    if (!all.give_session(all.slots[next], all.queues.commands.front_bytes())) {
      all.slots.release(next);
      return all.open_session();
    }
    all.slots[next].call = all.queues.commands.front();
    all.queues.commands.pop();
    return next;
  }
  bool fits(std::size_t more) const noexcept {
    return batch_.empty() ||
           (batch_.size() + framed_bytes(more) <= batch_bytes && in_batch_ < batch_entries);
  }
  void add_to_batch(std::span<std::byte const> entry) {
    frame_entry(entry, batch_.extend(framed_bytes(entry.size())));
  }
  void append(open_calls& all, std::size_t which) {
    add_to_batch(all.slots[which].bytes);
    batch_id_ = {all.attempts.next_number() - in_batch_};
    all.note_sent(which, in_batch_++);
  }
  template <class To>
  void flush(To& to, flow_id flow = shared_flow) {
    if (in_batch_ == 0) return;
    ticket const id = batch_id_;
    payload const entries{{batch_.data(), batch_.size()}, std::exchange(in_batch_, 0)};
    if constexpr (requires { to.propose(id, entries, flow); }) {
      to.propose(id, entries, flow);
    } else {
      to.propose(id, entries);
    }
    batch_.clear();
  }

  // --- queries ---

  template <class To>
  void send_queries(open_calls& all, To& to) {
    while (!all.pacing.is_refused() &&
           (!all.queues.retried_queries.empty() ||
            (!all.queues.queries.empty() && all.is_settled())) &&
           all.pacing.queries.has_room()) {
      std::size_t which = 0;
      if (!all.queues.retried_queries.empty()) {
        which = all.queues.retried_queries.front();
        all.queues.retried_queries.drop_front(1);
      } else {
        which = all.slots.take(slot_kind::query);
        slot& added = all.slots[which];
        added.call = all.queues.queries.front();
        added.bytes.assign(all.queues.queries.front_bytes().begin(),
                           all.queues.queries.front_bytes().end());
        all.queues.queries.pop();
      }
      send_query(all, to, which);
    }
  }
  template <class To>
  void send_query(open_calls& all, To& to, std::size_t which, flow_id flow = shared_flow) {
    std::uint64_t const id = all.attempts.next_number();
    all.note_sent(which, 0);
    std::span<std::byte const> const query = all.slots[which].bytes;
    if constexpr (requires { to.query_stale(ticket{id}, query, log_index{}, flow); }) {
      if (auto const min_index = all.slots[which].call.min_index)
        return to.query_stale(ticket{id}, query, *min_index, flow);
    }
    if constexpr (requires { to.query(ticket{id}, query, flow); }) {
      to.query(ticket{id}, query, flow);
    } else {
      to.query(ticket{id}, all.slots[which].bytes);
    }
  }

  // --- the rounds of orders ---

  /// The next round of each order that has none in flight. Its last commands stay in the batch.
  template <class To>
  void send_orders(open_calls& all, To& to) {
    while (!all.pacing.is_refused() && !all.orders.blocked.empty() &&
           send_round(all, to, *all.orders.blocked.front())) {
      end_turn(all, all.orders.blocked);
    }
    while (!all.pacing.is_refused() && !all.orders.due.empty()) {
      order& in = *all.orders.due.front();
      if (send_round(all, to, in)) {
        end_turn(all, all.orders.due);
      } else {
        all.orders.due.drop_front(1);
        all.orders.blocked.push_back(&in);
      }
    }
    if (!std::exchange(lacks_session_, false)) return;
    if (auto const opens = all.open_session()) all.queues.entries.push_back(*opens);
  }
  void end_turn(open_calls& all, array_queue<order*>& queue) {
    order& in = *queue.front();
    queue.drop_front(1);
    in.is_queued = false;
    if (in.first != none) all.orders.offer(in);
  }
  /// False: the order is blocked.
  template <class To>
  bool send_round(open_calls& all, To& to, order& in) {
    if (std::exchange(in.has_lost_session, false)) end_overtaken(all, in);
    if (in.first == none) return true;
    bool const is_query = all.slots[in.first].what == slot_kind::query;
    if (!all.is_settled() && !all.slots[in.first].is_numbered) return false;
    if (!all.pacing.window_of(all.slots[in.first]).has_room()) return false;
    bool const is_long = is_long_round(all, in);
    flow_id const flow = is_long ? flow_id::of(1 + all.slots[in.first].call.order) : shared_flow;
    if (is_query || is_long || !fits(all.slots[in.first].bytes.size() + request_head)) flush(to);
    round_.clear();
    for (std::size_t i = in.first; i != none && !all.pacing.is_refused(); i = all.orders.next(i)) {
      slot& one = all.slots[i];
      if (is_query != (one.what == slot_kind::query) || round_.size() == batch_entries) break;
      if (!all.pacing.window_of(one).has_room(round_.size())) break;
      if (is_query) {
        round_.push_back(i);
      } else if (fits(one.bytes.size() + request_head) && (one.is_numbered || prepare(all, one))) {
        append(all, i);
      } else if (i == in.first) {
        return false;
      } else {
        break;
      }
    }
    if (is_long) flush(to, flow);
    for (std::size_t i = 0; i < round_.size() && !all.pacing.is_refused(); ++i)
      send_query(all, to, round_[i], flow);
    return true;
  }
  bool is_long_round(open_calls& all, order const& in) const noexcept {
    std::size_t i = in.first;
    for (std::uint32_t n = 0; n != shared_round && i != none; ++n) i = all.orders.next(i);
    return i != none;
  }
  /// Gives a command of an order its form for the log. False: it has to wait.
  bool prepare(open_calls& all, slot& one) {
    if (!all.is_settled()) return false;
    if (one.call.how == delivery::exactly_once && !all.give_session(one)) {
      lacks_session_ = true;
      if (all.use.waits_for_session) return false;
      one.call.how = delivery::at_most_once;
    }
    if (!all.use.waits_for_session && one.is_numbered) {  // one more is opened before it is needed
      lacks_session_ |= !all.sessions.has_reserve(one.session);
    }
    if (one.call.how == delivery::at_most_once) {
      all.slots.scratch.resize(one.command_size + request_head);
      all.slots.scratch.resize(
          machine::encode_command(machine::session_direct{one.command()}, all.slots.scratch)
              .value());
      one.bytes.swap(all.slots.scratch);
    }
    return one.is_numbered = true;
  }
  /// Commands that have lost their session, and cannot be executed before all that stand behind.
  void end_overtaken(open_calls& all, order& in) {
    bool is_followed = false;
    for (std::size_t i = in.last; i != none;) {
      slot const& one = all.slots[i];
      std::size_t const which = std::exchange(i, all.orders.previous(i));
      is_followed |= one.is_numbered;
      if (!one.is_numbered && (is_followed || one.is_overtaken))
        all.finish(which, call_status::out_of_order);
    }
  }

  array_queue<std::byte> batch_;
  std::uint32_t in_batch_ = 0;
  ticket batch_id_;
  std::vector<std::size_t> round_;  // of queries
  bool lacks_session_ = false;      // the commands of orders need one more
};

}  // namespace synod::inline SYNOD_ABI::runtime::outstanding
