// SPDX-License-Identifier: BSL-1.0
// The unfinished calls of `outstanding_calls`, and the steps that move one between its tables.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/runtime/calls/call_orders.hpp"
#include "synod/runtime/calls/outstanding/attempt_table.hpp"
#include "synod/runtime/calls/outstanding/send_pacing.hpp"
#include "synod/runtime/calls/outstanding/send_queues.hpp"
#include "synod/runtime/calls/outstanding/slot_table.hpp"
#include "synod/runtime/calls/session_pool.hpp"

namespace synod::inline SYNOD_ABI::runtime::outstanding {

/// Invariant: `command_bytes` covers the commands that were added and not yet reported.
struct call_outcomes {
  byte_queue<finished_call> finished;
  std::size_t command_bytes = 0;
  // Either one explains a timeout.
  bool is_connection_rejected = false;
  bool is_session_rejected = false;

  void report(outstanding_call const& call, call_status status,
              std::span<std::byte const> response = {}) {
    bool const is_command = call.how != delivery::question;
    if (is_command) command_bytes -= call.bytes;
    if (status == call_status::timed_out) {
      if (is_session_rejected && is_command) status = call_status::too_many_sessions;
      if (is_connection_rejected) status = call_status::too_many_clients;
    }
    if (call.handler != nullptr) return call.handler->on_reply(call, status, response);
    finished.push(response, call, status);
  }
};

/// Invariant: a slot in use is in flight, in a queue, or waits in its order. It holds a place in a
/// session exactly while it `has_session`. Each call is reported once.
class open_calls {
 public:
  using order = call_orders::order;

  open_calls(duration timeout, session_use chosen) noexcept
      : session_timeout(timeout), use(chosen), sessions(chosen) {}

  duration session_timeout;
  session_use use;
  slot_table slots;
  send_queues queues;
  call_orders orders;
  attempt_table attempts;
  session_pool sessions;
  send_pacing pacing;
  call_outcomes outcomes;
  std::uint32_t firsts = 0;  ///< slots of `slot_kind::first`
  std::uint64_t responses = 0;
  instant sent_at;                ///< the time of the last `send`
  std::size_t last_finished = 0;  ///< a slot; it is still in use while its call is reported

  bool is_settled() const noexcept { return firsts == 0 && !sessions.is_closing(); }
  /// Whether an earlier call of its order is unfinished.
  bool has_predecessor(std::size_t which) const noexcept {
    return orders.of(which) != nullptr && orders.previous(which) != none;
  }

  // --- attempts ---

  void note_sent(std::size_t which, std::uint32_t offset) {
    slot& one = slots[which];
    attempts.open(which, one, offset);
    one.is_counted = one.is_call() && !one.is_urgent;
    if (one.is_counted) one.attempt = pacing.window_of(one).on_sent(sent_at);
    if (order* const in = orders.of(which)) in->under_way += 1u;
  }
  void note_answered(std::size_t which) {
    slot& one = slots[which];
    attempts.close(which, slots);
    if (std::exchange(one.is_counted, false)) pacing.window_of(one).on_landed();
    order* const in = orders.of(which);
    if (in == nullptr) return;
    in->under_way -= 1u;
    orders.offer(*in);
  }
  void retry(std::size_t which) {
    if (slots[which].is_urgent) return queues.renewals.push_back(which);
    if (orders.of(which) != nullptr) return;  // with the next round
    (slots[which].what == slot_kind::query ? queues.retried_queries : queues.entries)
        .push_back(which);
  }
  void trim_attempts(std::uint64_t park_below = 0) {
    attempts.trim(slots, park_below, [this](std::size_t which) {
      if (std::exchange(slots[which].is_counted, false)) pacing.queries.on_landed();
      // The earlier query may need another round, which starts only after this one ends.
      if (has_predecessor(which)) attempts.cancel(slots[which]);
    });
  }

  // --- sessions ---

  /// False: none has room. The command may be the end of `one.bytes`.
  bool give_session(slot& one, std::span<std::byte const> command) {
    slots.scratch.resize(command.size() + request_head);
    auto const in = sessions.enter(command, slots.scratch, sent_at, one.is_urgent);
    if (!in) return false;
    one.bytes.swap(slots.scratch);
    one.command_size = command.size();
    one.session = *in;
    return one.is_numbered = true;
  }
  bool give_session(slot& one) { return give_session(one, one.command()); }
  /// The entry that opens another one; nothing where one is being opened, or there are enough.
  std::optional<std::size_t> open_session(bool is_urgent = false) {
    auto const which = sessions.begin_opening(is_urgent, is_urgent ? queues.renewals.size() : 1);
    if (!which) return std::nullopt;
    std::size_t const added =
        session_entry(slot_kind::open_session, *which, machine::session_open{session_timeout});
    slots[added].is_urgent = is_urgent;
    return added;
  }
  void leave_session(slot& one) {
    one.is_numbered = false;
    if (auto const id = sessions.leave(one.session)) {
      queues.entries.push_back(
          session_entry(slot_kind::close_session, one.session, machine::session_close{*id}));
    }
  }

  // --- ends ---

  void finish(std::size_t which, call_status status, std::span<std::byte const> response = {}) {
    slot& one = slots[which];
    last_finished = which;
    outcomes.report(one.call, status, response);
    if (orders.of(which) != nullptr) {
      std::size_t before = one.is_numbered ? orders.previous(which) : none;
      while (before != none && !std::exchange(slots[before].is_overtaken, true)) {
        before = orders.previous(before);
      }
      orders.remove(which);
    }
    if (one.has_session()) leave_session(one);
    slots.release(which);
  }
  void give_up(std::size_t which, call_status reason) {
    order const* const in = orders.of(which);
    std::size_t next = in != nullptr && slots[which].may_be_executed() ? orders.next(which) : none;
    give_up_one(which, reason);
    // Sent again without it, those behind it might come before a late copy.
    while (next != none) {
      slot const& behind = slots[next];
      if (!behind.is_numbered && !in->has_lost_session) return;
      std::size_t const follower = std::exchange(next, orders.next(next));
      if (!behind.is_numbered) continue;
      give_up_one(follower, behind.call.until <= sent_at ? call_status::timed_out
                                                         : call_status::out_of_order);
    }
  }

 private:
  void give_up_one(std::size_t which, call_status reason) {
    slot& one = slots[which];
    if (one.may_be_executed()) reason = call_status::unknown;
    if (one.is_in_flight) {
      attempts.cancel(one);
      note_answered(which);
    }
    // Late copies must not come behind what is called next.
    if (one.has_session()) sessions.abandon(one.session);
    finish(which, reason);
  }
  template <class Command>
  std::size_t session_entry(slot_kind what, std::uint32_t session, Command const& command) {
    std::size_t const added = slots.take(what);
    slot& one = slots[added];
    one.session = session;
    one.bytes.resize(request_head);
    one.bytes.resize(machine::encode_command(command, one.bytes).value());
    return added;
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::outstanding
