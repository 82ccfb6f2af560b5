// SPDX-License-Identifier: BSL-1.0
// The calls of one program that are under way: many at a time, each executed once.
//
// Commands go through sessions (machine/sessions.hpp), so that the machine executes each once,
// however often it arrives. A session takes 64 commands at a time; while more wait, more sessions
// are opened. What was not answered is sent again, under the same number.
//
// Where a session has ended, and a command in it was certainly never in a log, the command goes on
// in another session. Where it may have been, what became of it is unknown. So is a command whose
// time is up after it was sent; then late copies of it may still be on their way. They are shut out
// before anything else is asked: the session is closed by an entry of the log.
//
// The calls of an order go in rounds, one at a time: commands as one proposal, or questions. Each
// proposal begins with the first command that is not answered, and a log takes of a proposal all,
// or a first part. So, whichever copies are executed, none has a command before those in front of
// it were. A command keeps its place by its number in a session. One that loses its session gets
// another one only if nothing behind it may have been executed; otherwise it is `out_of_order`.
//
// Renewals go first, in proposals and if necessary in sessions of their own. When the service is
// overloaded, other calls wait here (send_window.hpp), and end early if they would be too late.
//
// Its parts are in outstanding/.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/byte_queue.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/calls/call_orders.hpp"
#include "synod/runtime/calls/outstanding/call_expiry.hpp"
#include "synod/runtime/calls/outstanding/call_receiver.hpp"
#include "synod/runtime/calls/outstanding/call_sender.hpp"
#include "synod/runtime/calls/outstanding/open_calls.hpp"
#include "synod/runtime/calls/send_window.hpp"
#include "synod/runtime/calls/session_pool.hpp"
#include "synod/service/detail/outstanding_call.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Somebody drives it: `add` what is called, `send` when something was added or answered,
/// and when `next_deadline` is due; tell it every answer; take what is `finished`. No clock, no
/// I/O, one thread at a time. Calls need memory until they are finished; nothing here bounds how
/// many there are.
class outstanding_calls {
 public:
  /// What stands around a command in a proposal is less than this.
  static constexpr std::size_t proposal_overhead = 256;
  /// As much as goes together in one; a single call may be longer.
  static constexpr std::size_t batch_bytes = outstanding::call_sender::batch_bytes;

  /// A session ends after so much replicated time without a command. Every `resolution`, and
  /// where the `leeway` of a call asks for it, it is looked for calls whose time is up.
  explicit outstanding_calls(duration session_timeout = seconds(60),
                             duration resolution = milliseconds(100), session_use use = {}) noexcept
      : all_(session_timeout, use), expiry_(resolution) {}

  template <int = 0>  // so that only its callers compile it
  void add(outstanding_call const& call, std::span<std::byte const> bytes) {
    expiry_.watch(call);
    bool const is_renewal = call.how == delivery::renewal;
    bool const is_question = call.how == delivery::question;
    if (!is_question) {
      call_status const verdict =
          gate_ != nullptr ? gate_->admit(call.how, bytes) : call_status::done;
      all_.outcomes.command_bytes += call.bytes;
      if (verdict != call_status::done) return all_.outcomes.report(call, verdict);
    }
    bool const is_stale = is_question && call.order == 0 && call.min_index;
    if (call.order == 0 && !is_stale && (is_question || call.how == delivery::exactly_once)) {
      return (is_question ? all_.queues.queries : all_.queues.commands).push(bytes, call);
    }
    std::size_t const added = all_.slots.take(is_question ? slot_kind::query : slot_kind::command);
    slot& one = all_.slots[added];
    one.call = call;
    one.bytes.assign(bytes.begin(), bytes.end());
    one.command_size = bytes.size();
    if (is_stale) return all_.queues.stale_queries.push_back(added);
    one.call.min_index.reset();
    if (is_renewal) one.call.how = delivery::exactly_once;
    if (!is_renewal || call.order != 0) return all_.orders.append(call.order, added);
    one.is_urgent = true;
    all_.queues.renewals.push_back(added);
  }

  /// Null: every command is admitted.
  void set_gate(detail::command_gate* gate) noexcept { gate_ = gate; }
  /// The sum of `outstanding_call::bytes` over the unfinished commands.
  std::size_t command_bytes() const noexcept { return all_.outcomes.command_bytes; }
  /// While set, calls that time out end as `too_many_clients`.
  void set_connection_rejected(bool is_rejected) noexcept {
    all_.outcomes.is_connection_rejected = is_rejected;
  }

  /// A command, such as a `session_direct`, that is executed before anything is called. It may be
  /// executed more than once.
  template <class Command>
  void add_first(Command const& command) {
    std::size_t const added = all_.slots.take(slot_kind::first);
    std::vector<std::byte>& bytes = all_.slots[added].bytes;
    bytes.resize(encoded_size(command) + 1);
    bytes.resize(machine::encode_command(command, bytes).value());
    all_.queues.entries.push_back(added);
    ++all_.firsts;
  }

  /// Whether all those were executed, and late copies of commands given up are shut out.
  bool is_settled() const noexcept { return all_.is_settled(); }
  /// What the machine has said to the last of them that was no `session_direct`.
  machine::session_status first_status() const noexcept { return receiver_.first_status(); }
  /// The size of the machine's response to the last `session_direct` among them.
  std::size_t first_response_bytes() const noexcept { return receiver_.first_response_bytes(); }

  /// Sends what can be sent: `to.propose(ticket, payload)`, and `to.query(ticket, question)`. They
  /// may take a `flow_id` too, and call `on_answer`, but nothing else. The optional
  /// `to.cancel_query(ticket)` receives the queries that were given up in flight, and returns false
  /// to be called again later.
  template <class To>
  void send(To& to, instant now) {
    all_.sent_at = now;
    expiry_.expire(all_, now);
    all_.attempts.send_cancellations(to);
    pause_if_refused(now);
    sender_.send_renewals(all_, to);
    sender_.send_stale(all_, to);
    if (!all_.pacing.is_paused(now)) sender_.send_others(all_, to);
    pause_if_refused(now);
    observe_backlog(now);
  }
  /// What was refused need not wait any longer: there is another leader. `send` is due.
  void resume() noexcept { all_.pacing.resume(); }

  /// What became of something that was sent, as a replica tells it. An answer to what is not waited
  /// for changes nothing.
  void on_answer(ticket id, answer const& what) {
    last_index_ = std::max(last_index_, what.index);
    auto const receive = [&](std::size_t which) { receiver_.receive(all_, which, what); };
    if (all_.attempts.match(id, what, receive)) all_.trim_attempts();
  }
  /// Nobody will answer what was sent: the connection is gone.
  void disconnected() {
    all_.outcomes.is_session_rejected = false;
    all_.attempts.match_all([this](std::size_t which) {
      all_.attempts.cancel(all_.slots[which]);
      receiver_.receive(all_, which, answer{});
    });
    all_.trim_attempts();
  }

  /// When to `send` next at the latest, where nothing else happens; empty: never.
  std::optional<instant> next_deadline() const noexcept {
    if (!waits()) return std::nullopt;
    return all_.pacing.next_deadline(expiry_.next_scan(), all_.sent_at);
  }
  /// Whether a call is not finished.
  bool waits() const noexcept {
    return !all_.slots.are_all_free() || !all_.queues.commands.empty() ||
           !all_.queues.queries.empty();
  }
  /// Whether a query has been in flight for long, presumably because a node holds it.
  bool has_held_queries() const noexcept { return all_.attempts.parked().size() != 0; }
  /// The highest `answer::index`.
  log_index last_index() const noexcept { return last_index_; }

  /// How often a machine has answered.
  std::uint64_t responses() const noexcept { return all_.responses; }

  /// The calls of these scopes, which are sorted, end as if their time were up: as cancelled where
  /// that is certain, otherwise as unknown. `send` is due.
  template <int = 0>  // so that only its callers compile it
  void cancel(std::span<std::uint64_t const> scopes) {
    expiry_.give_up_if(all_, call_status::cancelled, all_.attempts.parked().in_scopes(scopes),
                       [&](outstanding_call const& call) {
                         return std::binary_search(scopes.begin(), scopes.end(), call.scope);
                       });
  }

  /// All calls end: with this status where that is certain, otherwise as unknown.
  template <int = 0>  // so that only its callers compile it
  void give_up(call_status why) {
    expiry_.give_up_if(all_, why, {}, [](outstanding_call const&) { return true; });
  }

  /// Before `end`: asks the service to close the idle sessions, and expects no answer.
  template <class To>
  void close_sessions(To& to, instant now) {
    all_.sessions.drop_idle(duration{all_.session_timeout.ns / 2}, now);
    sender_.send_closes(all_, to);
  }

  /// Everything ends: as not running where that is certain, otherwise as unknown.
  void end() {
    end_waiting(all_.queues.commands);
    end_waiting(all_.queues.queries);
    for (std::size_t i = 0; i < all_.slots.size(); ++i) {
      slot const& one = all_.slots[i];
      if (!one.is_call()) continue;
      all_.finish(i, one.may_be_executed() ? call_status::unknown : call_status::not_running);
    }
    auto untold = std::move(all_.outcomes.finished);
    log_index const last = last_index_;
    *this = outstanding_calls(all_.session_timeout, expiry_.resolution(), all_.use);
    all_.outcomes.finished = std::move(untold);
    last_index_ = last;
  }

  /// Those without a `handler`, the oldest first; to be taken by who drives this.
  byte_queue<finished_call>& finished() noexcept { return all_.outcomes.finished; }
  /// Only inside `reply_handler::on_reply` with `done`: the bytes with which the call was added.
  std::span<std::byte const> reported_request() const noexcept {
    slot const& one = all_.slots[all_.last_finished];
    return one.what == slot_kind::query ? std::span<std::byte const>{one.bytes} : one.command();
  }

 private:
  using slot = outstanding::slot;
  using slot_kind = outstanding::slot_kind;

  void pause_if_refused(instant now) noexcept {
    all_.pacing.pause_if_refused(now, all_.use.seed + all_.attempts.oldest_number());
  }
  void observe_backlog(instant now) noexcept {
    all_.pacing.commands.observe(all_.queues.has_commands() || !all_.orders.blocked.empty(), now);
    all_.pacing.queries.observe(all_.queues.has_queries(), now);
    if (all_.pacing.commands.needs_turns() || all_.pacing.queries.needs_turns())
      expiry_.scan_by(now + runtime::send_window::period);
  }
  void end_waiting(byte_queue<outstanding_call>& queue) {
    for (; !queue.empty(); queue.pop())
      all_.outcomes.report(queue.front(), call_status::not_running);
  }

  outstanding::open_calls all_;
  outstanding::call_sender sender_;
  outstanding::call_receiver receiver_;
  outstanding::call_expiry expiry_;
  detail::command_gate* gate_ = nullptr;
  log_index last_index_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
