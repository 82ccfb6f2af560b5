// SPDX-License-Identifier: BSL-1.0
// The calls of one process on their way to and from `outstanding_calls`, for any number of groups:
// limits, an inbox for other threads, cancellation, and the delivery of outcomes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/node/call_limits.hpp"
#include "synod/service/call_target.hpp"
#include "synod/service/call_type.hpp"
#include "synod/service/outstanding_calls.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class call_usage {
 public:
  /// If queries count separately from commands, held ones cannot lock out any command.
  explicit call_usage(bool separates_queries) noexcept : separates_queries_(separates_queries) {}

  std::size_t calls() const noexcept { return pools_[0].calls + pools_[1].calls; }
  /// Counts the call. Returns whether `1 / parts` of `scale` times the limits had room for it.
  bool take(outstanding_call const& call, call_limits const& limits, std::uint64_t parts = 1,
            std::uint64_t scale = 1) noexcept {
    pool& used = pool_of(call);
    std::uint64_t const others = used.calls++;
    std::uint64_t const bytes = used.bytes.fetch_add(call.bytes);
    return others * parts / scale < limits.max_calls &&
           bytes * parts / scale <= limits.max_waiting_bytes;
  }
  void give_back(outstanding_call const& call) noexcept {
    --pool_of(call).calls;
    pool_of(call).bytes -= call.bytes;
  }

 private:
  struct pool {
    std::atomic<std::size_t> calls{0};
    std::atomic<std::size_t> bytes{0};
  };
  pool& pool_of(outstanding_call const& call) noexcept {
    return pools_[separates_queries_ && call.how == delivery::question ? 1 : 0];
  }
  bool separates_queries_;
  std::array<pool, 2> pools_;
};

class call_router {
 public:
  /// `wake` requests a turn. It is called from any thread, perhaps with the inbox locked, and at
  /// most once before the next `take_inbox`.
  call_router(call_limits const& limits, bool separates_queries, std::function<void()> wake)
      : limits_(limits), wake_(std::move(wake)), usage_(separates_queries) {}

  call_limits const& limits() const noexcept { return limits_; }
  std::size_t waiting_calls() const noexcept { return usage_.calls(); }
  /// How long after its deadline a call may end.
  static duration leeway_of(duration timeout) noexcept {
    return std::clamp(duration{timeout.ns / 8}, milliseconds(1), milliseconds(100));
  }

  // --- from any thread ---

  /// Counts the call until `release`, whatever the verdict. Beyond the limits, each of `groups`
  /// still has an equal share, so that a stuck one blocks no other. Calls that free space or renew
  /// leases have twice the limits.
  call_status admit(outstanding_call& call, call_usage* group = nullptr, std::uint64_t groups = 1) {
    bool const is_too_large = call.bytes > limits_.max_call_bytes;
    if (is_too_large) call.bytes = 0;
    std::uint64_t const scale = call.type != nullptr && call.type->allowed_when_full ? 2 : 1;
    bool const has_share = group != nullptr && group->take(call, limits_, groups);
    if (!usage_.take(call, limits_, 1, scale) &&
        SYNOD_MUTANT(stuck_shard_takes_all_calls, !has_share, true))
      return call_status::overloaded;
    return is_too_large ? call_status::too_large : call_status::done;
  }
  void release(outstanding_call const& call, call_usage* group = nullptr) noexcept {
    usage_.give_back(call);
    if (group != nullptr) group->give_back(call);
  }

  /// These three return false after `close`. `verdict`: `done`, or how the call is to end.
  bool submit(outstanding_call call, call_status verdict, duration timeout,
              std::span<std::byte const> bytes, synod::detail::cancel_scope* scope) {
    {
      std::lock_guard const lock(mutex_);
      if (is_closed_) return false;
      if (scope != nullptr) {
        if (scope->id == 0) scope->id = ++last_scope_;
        if (scope->is_cancelled) verdict = call_status::cancelled;
        call.scope = scope->id;
      }
      inbox_.calls.push(bytes, call, verdict, timeout);
    }
    wake();  // unlocked, or the router's thread would wake only to block on the mutex
    return true;
  }
  bool post(std::function<void()> task) {
    return to_inbox([&] { inbox_.tasks.push_back(std::move(task)); });
  }
  bool cancel(std::uint64_t scope) {
    return to_inbox([&] { inbox_.cancelled.push_back(scope); });
  }
  void cancel(synod::detail::cancel_scope& scope) {
    std::lock_guard const lock(mutex_);
    if (std::exchange(scope.is_cancelled, true) || scope.id == 0 || is_closed_) return;
    inbox_.cancelled.push_back(scope.id);
    wake();
  }
  void wake() {
    if (!is_woken_.exchange(true)) wake_();
  }
  bool is_closed() const {
    std::lock_guard const lock(mutex_);
    return is_closed_;
  }

  // --- in the router's thread ---

  /// Call `take_inbox` once more afterwards.
  void close() {
    std::lock_guard const lock(mutex_);
    is_closed_ = is_woken_ = true;
  }
  /// The caller will `take_inbox` shortly.
  void hold_wakes() noexcept { is_woken_ = true; }
  bool is_woken() const noexcept { return is_woken_; }
  /// Runs the posted tasks, passes each submitted call to `add(call, verdict, bytes)`, and then the
  /// cancelled scopes, sorted, to `cancel`.
  void take_inbox(instant now, auto const& add, auto const& cancel) {
    {
      std::lock_guard const lock(mutex_);
      is_woken_ = is_closed_;
      std::swap(inbox_, taken_);
    }
    for (auto const& task : std::exchange(taken_.tasks, {})) task();
    for (; !taken_.calls.empty(); taken_.calls.pop()) {
      submitted next = taken_.calls.front();
      next.call.since = now;
      next.call.until = now + next.timeout;
      next.call.leeway = leeway_of(next.timeout);
      add(next.call, next.verdict, taken_.calls.front_bytes());
    }
    std::vector<std::uint64_t> scopes = std::exchange(taken_.cancelled, {});
    std::sort(scopes.begin(), scopes.end());
    if (!scopes.empty()) cancel(std::span<std::uint64_t const>{scopes});
  }

  bool is_delivering() const noexcept { return !delivering_.empty(); }
  /// Calls `each(finished_call, response)`, which may throw or deliver in turn. Calls that finish
  /// meanwhile wait for the next time, so a handler that retries cannot spin here.
  void deliver(byte_queue<finished_call>& finished, auto const& each) {
    if (delivering_.empty()) std::swap(delivering_, finished);
    while (!delivering_.empty()) {
      finished_call const one = delivering_.front();
      std::span<std::byte const> const response = delivering_.front_bytes();
      delivering_.pop();  // the bytes stay until the next swap
      each(one, response);
    }
  }

 private:
  struct submitted {
    outstanding_call call;
    call_status verdict = call_status::done;
    duration timeout;
  };
  struct inbox {
    byte_queue<submitted> calls;
    std::vector<std::function<void()>> tasks;
    std::vector<std::uint64_t> cancelled;
  };

  /// The lock covers `wake`: whoever hears of the outcome may destroy the router at once.
  bool to_inbox(auto const& push) {
    std::lock_guard const lock(mutex_);
    if (is_closed_) return false;
    push();
    wake();
    return true;
  }

  call_limits limits_;
  std::function<void()> wake_;
  call_usage usage_;
  mutable std::mutex mutex_;  // guards the next three
  inbox inbox_;
  std::uint64_t last_scope_ = 0;
  bool is_closed_ = false;
  std::atomic<bool> is_woken_{false};
  inbox taken_;
  byte_queue<finished_call> delivering_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
