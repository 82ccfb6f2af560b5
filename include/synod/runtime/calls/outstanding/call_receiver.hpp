// SPDX-License-Identifier: BSL-1.0
// Decides whether an answer ends its call or leads to another attempt.
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/calls/outstanding/open_calls.hpp"

namespace synod::inline SYNOD_ABI::runtime::outstanding {

/// Invariant: a command that may be in a log is sent again only under the same session and number,
/// or as `entry_at_least_once`, and never ends as rejected.
class call_receiver {
 public:
  machine::session_status first_status() const noexcept { return first_status_; }
  std::size_t first_response_bytes() const noexcept { return first_response_bytes_; }

  void receive(open_calls& all, std::size_t which, answer const& what) {
    slot& one = all.slots[which];
    if (!one.is_urgent) all.pacing.measure(one, what);
    all.note_answered(which);
    switch (what.what) {
      case outcome::refused:
        // The divergence alarm. Other entries were only in the same proposal as a command.
        if (what.reason == refusal::no_quorum && one.is_call() &&
            (one.what == slot_kind::query || machine::detail::reaches_machine(one.bytes)))
          return all.give_up(which, call_status::diverged);
        all.pacing.on_refusal(one,
                              what.reason == refusal::full || what.reason == refusal::overloaded);
        return all.retry(which);
      case outcome::pending: ++all.responses; return all.retry(which);
      case outcome::superseded: return all.retry(which);
      case outcome::unknown: return on_unknown(all, which);
      case outcome::response_too_large:
        if (!one.is_call()) return all.retry(which);
        return all.finish(which, call_status::response_too_large);
      case outcome::response: break;
    }
    ++all.responses;
    if (one.what == slot_kind::query) {
      // An answer is no older than those to the queries before it.
      if (all.has_predecessor(which)) return;
      return all.finish(which, call_status::done, what.response);
    }
    auto const decoded = machine::read_response(what.response);
    if (!decoded) return on_unknown(all, which);
    switch (one.what) {
      case slot_kind::first:
        if (one.bytes[0] != static_cast<std::byte>(machine::session_verb::direct)) {
          first_status_ = decoded->status;
        } else {
          first_response_bytes_ = decoded->response.size();
        }
        --all.firsts;
        return all.slots.release(which);
      case slot_kind::open_session: return on_opened(all, which, *decoded);
      case slot_kind::close_session:
        all.sessions.closed(one.session);
        return all.slots.release(which);
      default: break;
    }
    if (one.has_session()) return on_executed(all, which, *decoded);
    if (machine::detail::is_sealed(*decoded))
      return all.finish(which, one.may_be_in_log ? call_status::unknown : call_status::sealed);
    all.finish(which, call_status::done,
               is_entry(one.call.how) ? what.response : decoded->response);
  }

 private:
  static void on_unknown(open_calls& all, std::size_t which) {
    slot& one = all.slots[which];
    one.may_be_in_log = true;
    bool const goes_once = one.what == slot_kind::command && !one.has_session() &&
                           one.call.how != delivery::entry_at_least_once;
    if (goes_once) return all.finish(which, call_status::unknown);
    all.pacing.on_refusal(one);
    all.retry(which);
  }
  static void on_opened(open_calls& all, std::size_t which,
                        machine::session_response const& decoded) {
    std::uint32_t const in = all.slots[which].session;
    all.outcomes.is_session_rejected =
        all.use.waits_for_session && decoded.status == machine::session_status::too_many_sessions;
    if (decoded.status == machine::session_status::ok) {
      all.sessions.opened(in, decoded.session, all.sent_at);
      if (!all.pacing.commands.is_limited()) all.pacing.commands.forget_rate();
    } else if (all.use.waits_for_session) {  // as many are open as may be: later
      all.pacing.on_refusal(all.slots[which]);
      return all.retry(which);
    } else {
      all.sessions.not_opened(in);
    }
    all.slots.release(which);
  }
  static void on_executed(open_calls& all, std::size_t which,
                          machine::session_response const& decoded) {
    slot& one = all.slots[which];
    // Stale, though it is waited for: the session is somebody else's (`session_use::seed`).
    if (decoded.status == machine::session_status::no_session ||
        decoded.status == machine::session_status::stale) {
      all.sessions.expired(one.session);
      if (one.may_be_in_log) return all.finish(which, call_status::unknown);
      all.leave_session(one);
      auto* const its_order = all.orders.of(which);
      if (its_order == nullptr)
        return (one.is_urgent ? all.queues.renewals : all.queues.without_session).push_back(which);
      its_order->has_lost_session = true;
      return;
    }
    bool const is_over_quota = decoded.status == machine::session_status::over_quota;
    bool const is_rejected = is_over_quota || decoded.status == machine::session_status::disk_full;
    // The rejection covers only this attempt. So does a denial: permissions can change.
    if ((is_rejected || machine::detail::is_denial(decoded.response)) && one.may_be_in_log) {
      return all.give_up(which, call_status::unknown);
    }
    if (!all.sessions.on_response(one.session, decoded))
      return on_unknown(all, which);  // of something else
    if (is_rejected) {
      if (machine::detail::is_sealed(decoded)) return all.finish(which, call_status::sealed);
      if (!decoded.response.empty()) return all.finish(which, call_status::log_full);
      return all.finish(which, is_over_quota ? call_status::over_quota : call_status::disk_full);
    }
    // A response that is too long to be kept comes with the first answer alone.
    if (decoded.status == machine::session_status::ok || !decoded.response.empty()) {
      return all.finish(which, call_status::done, decoded.response);
    }
    all.finish(which, decoded.status == machine::session_status::reply_too_large
                          ? call_status::response_too_large
                          : call_status::unknown);
  }

  machine::session_status first_status_ = machine::session_status::ok;
  std::size_t first_response_bytes_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime::outstanding
