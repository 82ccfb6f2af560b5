// SPDX-License-Identifier: BSL-1.0
// Gives up the calls that time out, would be too late, or are cancelled.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/calls/outstanding/open_calls.hpp"

namespace synod::inline SYNOD_ABI::runtime::outstanding {

/// Invariant: the next scan is due within `resolution`, and by each deadline plus its leeway.
class call_expiry {
 public:
  explicit call_expiry(duration resolution) noexcept : resolution_(resolution) {}

  duration resolution() const noexcept { return resolution_; }
  instant next_scan() const noexcept { return due_; }

  void watch(outstanding_call const& call) noexcept { scan_by(call.until + call.leeway); }
  void scan_by(instant due) noexcept { due_ = std::min(due_, due); }
  /// Of `open_calls`. A template, so that only the code that sends compiles it.
  void expire(auto& all, instant now) {
    if (now < due_) return;
    if (all.pacing.commands.is_overloaded() || all.pacing.queries.is_overloaded())
      reject_late_calls(all, now);
    give_up_if(all, call_status::timed_out, all.attempts.parked().expired(now),
               [now](outstanding_call const& call) { return call.until <= now; });
    // A query that waits for a busy node is not held, and must stay in its window.
    if (!all.pacing.queries.is_limited() || now - parked_at_ >= milliseconds(300)) {
      all.trim_attempts(std::exchange(sent_by_last_scan_, all.attempts.next_number()));
      parked_at_ = now;
    }
    plan_next_scan(all, now);
    // This visits the orders of parked queries too, so it is spread over more scans.
    if (++scans_ % (1 + all.attempts.parked().size() / 256) == 0) all.orders.forget_empty();
    if (all.slots.are_all_free() &&
        all.slots.size() > std::size_t{2} * batch_entries) {  // after a burst
      all.slots = {};
      all.orders = {};
    }
    all.sessions.drop_idle({all.session_timeout.ns / 2}, now);  // they may have ended by now
  }
  /// `ending` starts with the parked queries for which `ends` holds.
  template <class Ends>
  void give_up_if(auto& all, call_status reason, std::vector<std::size_t> ending, Ends ends) {
    give_up_unsent(all, all.queues.commands, reason, ends);
    give_up_unsent(all, all.queues.queries, reason, ends);
    for (std::size_t const i : all.slots.active()) {
      if (all.slots[i].is_call() && ends(all.slots[i].call)) ending.push_back(i);
    }
    give_up_all(all, reason, std::move(ending));
  }

 private:
  void plan_next_scan(auto& all, instant now) {
    due_ = all.attempts.parked().next_expiry(now + resolution_);
    auto const in_time = [this](outstanding_call const& call) { watch(call); };
    all.queues.commands.for_each_head(in_time);
    all.queues.queries.for_each_head(in_time);
    for (std::size_t const i : all.slots.active()) {
      if (all.slots[i].is_call()) in_time(all.slots[i].call);
    }
  }
  void give_up_all(auto& all, call_status reason, std::vector<std::size_t> ending) {
    if (ending.empty()) return;
    for (std::size_t const i : ending) all.slots[i].is_ending = true;
    all.queues.remove_ending(all.slots);
    std::sort(ending.begin(), ending.end());
    for (std::size_t const i : ending) {
      if (all.slots[i].is_call()) all.give_up(i, reason);  // it may have ended with an earlier one
    }
  }
  /// Ends the waiting calls that the service would not reach in time.
  void reject_late_calls(auto& all, instant now) {
    std::vector<std::size_t> ending;
    auto const judge = [&](std::size_t which, std::uint64_t& ahead) {
      slot const& one = all.slots[which];
      bool const is_late = one.is_call() && !one.is_in_flight && !one.may_be_in_log &&
                           all.pacing.window_of(one).is_too_late(ahead, one.call.until, now);
      is_late ? ending.push_back(which) : void(++ahead);
    };
    auto const judge_all = [&](array_queue<std::size_t> const& retries, auto& unsent,
                               auto& window) {
      std::uint64_t ahead = 0;
      for (std::size_t i = 0; i < retries.size(); ++i) judge(retries[i], ahead);
      give_up_unsent(all, unsent, call_status::overloaded,
                     [&window, now, ahead](outstanding_call const& call) mutable {
                       bool const is_late = window.is_too_late(ahead, call.until, now);
                       if (!is_late) ++ahead;
                       return is_late;
                     });
    };
    judge_all(all.queues.entries, all.queues.commands, all.pacing.commands);
    judge_all(all.queues.retried_queries, all.queues.queries, all.pacing.queries);
    for (std::size_t const first : all.slots.active()) {
      if (all.orders.of(first) == nullptr || all.orders.previous(first) != none) continue;
      std::uint64_t ahead = 0;
      for (std::size_t i = first; i != none; i = all.orders.next(i)) judge(i, ahead);
    }
    give_up_all(all, call_status::overloaded, std::move(ending));
  }
  template <class Ends>
  void give_up_unsent(open_calls& all, byte_queue<outstanding_call>& queue, call_status reason,
                      Ends ends) {
    std::vector<outstanding_call> ended;
    queue.remove_if([&](outstanding_call const& call) {
      if (!ends(call)) return false;
      ended.push_back(call);
      return true;
    });
    for (outstanding_call const& call : ended) all.outcomes.report(call, reason);
  }

  duration resolution_;
  instant due_;
  std::uint64_t scans_ = 0;
  instant parked_at_;
  std::uint64_t sent_by_last_scan_ = 0;  // the next one parks the queries below this number
};

}  // namespace synod::inline SYNOD_ABI::runtime::outstanding
