// SPDX-License-Identifier: BSL-1.0
// The call path of every node and client: limits, an inbox for other threads, cancellation, and the
// delivery of outcomes. A plain service has one route, and a sharded one has one for each group in
// use.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/call_limits.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/service/detail/call_target.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class call_usage {
 public:
  /// If queries count separately from commands, held ones cannot lock out any command.
  explicit call_usage(bool separates_queries) noexcept : separates_queries_(separates_queries) {}

  std::size_t calls() const noexcept { return pools_[0].calls + pools_[1].calls; }
  std::size_t bytes() const noexcept { return pools_[0].bytes + pools_[1].bytes; }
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

/// A template, so that a program compiles only the functions that it uses.
template <int Lazy = 0>
class basic_call_router {
 public:
  /// The calls to one group. A derived class sends them. It may not outlive the router.
  class route : reply_handler {
   public:
    route(route const&) = delete;
    route& operator=(route const&) = delete;

    /// With `shares` only.
    bool is_unused() const noexcept { return share_.calls() == 0; }

   protected:
    route(basic_call_router& router, std::uint32_t group, outstanding_calls& calls)
        : router_(router), calls_(calls), first_scope_(std::uint64_t{group} << scope_bits) {
      router_.routes_.emplace(first_scope_, this);
    }
    ~route() { router_.routes_.erase(first_scope_); }

    /// Of a call of `add`, at once. The rules of `reply_handler` apply.
    virtual void on_outcome(outstanding_call const& call, call_status status,
                            std::span<std::byte const> response) noexcept = 0;
    /// For a route that does not send in every turn.
    virtual void on_cancelled() {}

   private:
    friend basic_call_router;

    void on_reply(outstanding_call const& call, call_status status,
                  std::span<std::byte const> response) noexcept final {
      if (router_.has_shares_) share_.give_back(call);
      router_.release(call, status);
      on_outcome(call, status, response);
    }

    basic_call_router& router_;
    outstanding_calls& calls_;
    std::uint64_t first_scope_;
    call_usage share_{true};
  };

  /// With `shares`, queries count separately, and each route has a share beyond the limits, so that
  /// a stuck one blocks no other. `wake` requests a turn. It is called from any thread, perhaps
  /// with the inbox locked, and at most once before the next `take_inbox`.
  basic_call_router(call_limits const& limits, bool shares, std::function<void()> wake)
      : limits_(limits), has_shares_(shares), wake_(std::move(wake)), usage_(shares) {}

  call_limits const& limits() const noexcept { return limits_; }
  std::size_t waiting_calls() const noexcept { return usage_.calls(); }
  /// How long after its deadline a call may end.
  static duration leeway_of(duration timeout) noexcept {
    return std::clamp(duration{timeout.ns / 8}, milliseconds(1), milliseconds(100));
  }

  // --- from any thread ---

  /// Encodes a call for group 0, whose `outstanding_calls::finished` will have it. Whatever
  /// adds to the inbox returns false after `close`.
  bool submit(synod::detail::untyped_call const& call, synod::detail::call_type const& type,
              synod::detail::call_listener listener) {
    outstanding_call what{type.how(), {}, call.order, 0, type.size(call.call), listener, &type};
    what.min_index = call.min_index;
    call_status verdict = admit(what);
    if (call.timeout == duration{}) verdict = call_status::timed_out;
    std::size_t const size = verdict == call_status::done ? what.bytes : 0;
    auto const write =
        prepare_write(size, [&](std::span<std::byte> to) { type.write(call.call, to); });
    {
      std::lock_guard const lock(mutex_);
      if (is_closed_) {
        usage_.give_back(what);
        return false;
      }
      if (call.scope != nullptr) {
        if (call.scope->id == 0) call.scope->id = next_scope();
        if (call.scope->is_cancelled) verdict = call_status::cancelled;
        what.scope = call.scope->id;
      }
      inbox_.calls.push_written(size, write, what, verdict, call.timeout.value_or(limits_.timeout));
    }
    wake();  // unlocked, or the router's thread would wake only to block on the mutex
    return true;
  }
  /// With `shares`: `encode(span)` writes the `call.bytes` of a call for `take_submitted`. Its
  /// group's share decides whether there is room, so it counts against the limits only from `add`.
  bool submit(std::uint32_t group, outstanding_call const& call, auto const& encode) {
    std::size_t const size = call.bytes <= limits_.max_call_bytes ? call.bytes : 0;
    auto const write = prepare_write(size, encode);
    return to_inbox([&] {
      inbox_.calls.push_written(size, write, call, call_status::done, duration{}, group);
      inbox_.unadmitted_bytes += size;
      ++submissions_;
    });
  }
  /// Calls `push` under the lock, which also covers `wake`: whoever hears of the outcome may
  /// destroy the router at once.
  bool to_inbox(auto const& push) {
    std::lock_guard const lock(mutex_);
    if (is_closed_) return false;
    push();
    wake();
    return true;
  }
  /// Only inside `to_inbox`: how many calls have ever been submitted with a group.
  std::uint64_t submissions() const noexcept { return submissions_; }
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

  /// Unless it is over a limit, the call joins those of the route, one of `groups`.
  void add(route& to, outstanding_call& call, std::span<std::byte const> bytes,
           std::uint64_t groups = 1) {
    call.handler = &to;
    call_status const verdict = admit(call, has_shares_ ? &to.share_ : nullptr, groups);
    verdict == call_status::done ? to.calls_.add(call, bytes) : to.on_reply(call, verdict, {});
  }
  /// For `outstanding_call::scope` and `cancel`.
  std::uint64_t new_scope(route const& of) noexcept { return of.first_scope_ | next_scope(); }
  /// A submitted call counts against the limits until this.
  void release(outstanding_call const& call, call_status status) noexcept {
    usage_.give_back(call);
    if (status == call_status::overloaded) ++overload_rejections_;
  }
  std::uint64_t overload_rejections() const noexcept { return overload_rejections_; }
  void end_calls() {
    for (auto const& each : routes_) each.second->calls_.end();
  }

  /// Call `take_inbox` once more afterwards.
  void close() {
    std::lock_guard const lock(mutex_);
    is_closed_ = is_woken_ = true;
  }
  /// The caller will `take_inbox` shortly.
  void hold_wakes() noexcept { is_woken_ = true; }
  bool is_woken() const noexcept { return is_woken_; }
  /// Runs the posted tasks, and passes calls and cancellations to their routes. Returns whether
  /// there were cancellations.
  template <int = 0>  // so that only its callers compile it
  bool take_inbox(instant now) {
    return take_inbox(now, [] {});
  }
  /// `take_more` runs under the lock, for what the owner has added by `to_inbox`. With `shares`,
  /// the calls are left for `take_submitted`, which must have taken all earlier ones.
  bool take_inbox(instant now, auto const& take_more) {
    {
      std::lock_guard const lock(mutex_);
      is_woken_ = is_closed_;
      std::swap(inbox_, taken_);
      take_more();
    }
    for (auto const& task : std::exchange(taken_.tasks, {})) task();
    for (; !has_shares_ && !taken_.calls.empty(); taken_.calls.pop()) {
      submitted next = taken_.calls.front();
      next.call.since = now;
      next.call.until = now + next.timeout;
      next.call.leeway = leeway_of(next.timeout);
      outstanding_calls& to = routes_.begin()->second->calls_;
      next.verdict == call_status::done ? to.add(next.call, taken_.calls.front_bytes())
                                        : to.finished().push({}, next.call, next.verdict);
    }
    std::vector<std::uint64_t> scopes = std::exchange(taken_.cancelled, {});
    std::sort(scopes.begin(), scopes.end());
    for (auto first = scopes.begin(); first != scopes.end();) {
      auto const last = std::upper_bound(first, scopes.end(), *first | scope_mask);
      if (auto const found = routes_.find(*first & ~scope_mask); found != routes_.end()) {
        found->second->calls_.cancel({first, last});
        found->second->on_cancelled();
      }
      first = last;
    }
    return !scopes.empty();
  }

  /// Whether `take_submitted` has a call among the first `limit` of all `submissions`.
  bool has_submitted(std::uint64_t limit = UINT64_MAX) const noexcept {
    return !taken_.calls.empty() && taken_submissions_ < limit;
  }
  /// Calls `each(group, call, bytes)` for those, in order. It may not take the inbox. A call that
  /// is too large has no bytes, and `add` rejects it.
  void take_submitted(std::uint64_t limit, auto const& each) {
    while (has_submitted(limit)) {
      submitted next = taken_.calls.front();
      std::span<std::byte const> const bytes = taken_.calls.front_bytes();
      taken_.calls.pop();  // the bytes stay until the next swap
      ++taken_submissions_;
      each(next.group, next.call, bytes);
    }
    // No limit has bounded these calls, so the memory of a burst is not kept.
    if (!has_submitted() && std::exchange(taken_.unadmitted_bytes, 0) > limits_.max_waiting_bytes)
      taken_.calls = {};
  }
  /// Calls `each(call)` for all that `take_submitted` has not taken, when no thread submits any
  /// more.
  void drop_submitted(auto const& each) {
    for (auto* const calls : {&taken_.calls, &inbox_.calls}) {
      for (; !calls->empty(); calls->pop()) each(calls->front().call);
    }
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

  /// Null, or the name of a broken invariant. Between turns.
  char const* broken_invariant() const {
    std::size_t calls = 0;
    std::size_t bytes = 0;
    for (auto const& [scope, each] : routes_) {
      calls += each->share_.calls();
      bytes += each->share_.bytes();
    }
    if (has_shares_ && (calls != usage_.calls() || bytes != usage_.bytes()))
      return "call_router: the shares add up to the usage";
    if (!has_shares_ && has_submitted()) return "call_router: a sole route takes all calls";
    std::lock_guard const lock(mutex_);
    if (is_closed_ && !is_woken_) return "call_router: a closed router requests no turn";
    if (!has_shares_) return nullptr;
    bool const has_calls = !inbox_.calls.empty();
    if ((has_calls || !inbox_.tasks.empty() || !inbox_.cancelled.empty()) && !is_woken_)
      return "call_router: a turn is requested for the inbox";
    if ((has_calls || has_submitted()) != (taken_submissions_ < submissions_))
      return "call_router: each submitted call is taken once";
    return nullptr;
  }

 private:
  struct submitted {
    outstanding_call call;
    call_status verdict = call_status::done;
    duration timeout;
    std::uint32_t group = 0;
  };
  struct inbox {
    byte_queue<submitted> calls;
    std::vector<std::function<void()>> tasks;
    std::vector<std::uint64_t> cancelled;
    std::size_t unadmitted_bytes = 0;  // of the calls that were submitted with a group
  };

  static constexpr std::size_t max_copied_bytes = std::size_t{16} << 10;
  /// Above them, a scope has the low 16 bits of its group.
  static constexpr int scope_bits = 48;
  static constexpr std::uint64_t scope_mask = (std::uint64_t{1} << scope_bits) - 1;

  /// Returns the function that writes a call into the inbox. A small call is encoded now, outside
  /// the lock. For a large one, a copy would hold the lock as long.
  static auto prepare_write(std::size_t size, auto const& encode) {
    thread_local std::vector<std::byte> bytes;
    bool const is_small = size <= max_copied_bytes;
    if (is_small && bytes.size() < size) bytes.resize(size);
    if (is_small && size != 0) encode(std::span{bytes});
    return [is_small, from = bytes.data(), encode](std::span<std::byte> to) {
      is_small ? void(std::copy_n(from, to.size(), to.data())) : void(encode(to));
    };
  }

  std::uint64_t next_scope() noexcept { return 1 + scopes_++ % (scope_mask - 1); }

  /// Counts the call, whatever the verdict. Calls that free space or renew leases have twice the
  /// limits.
  call_status admit(outstanding_call& call, call_usage* group = nullptr, std::uint64_t groups = 1) {
    bool const is_too_large = call.bytes > limits_.max_call_bytes;
    if (is_too_large) call.bytes = 0;
    std::uint64_t const scale = call.type != nullptr && call.type->allowed_when_full ? 2 : 1;
    bool const has_share = group != nullptr && group->take(call, limits_, groups);
    if (!usage_.take(call, limits_, 1, scale) && !has_share) return call_status::overloaded;
    return is_too_large ? call_status::too_large : call_status::done;
  }

  call_limits limits_;
  bool has_shares_;
  std::function<void()> wake_;
  call_usage usage_;          // with `shares`, the sum of the routes' shares
  mutable std::mutex mutex_;  // guards the next three
  inbox inbox_;
  std::uint64_t submissions_ = 0;  // `taken_submissions_`, and the calls in `inbox_` and `taken_`
  bool is_closed_ = false;
  // Set once closed, and with `shares` while the inbox is not empty. Without, `submit` sets it
  // later.
  std::atomic<bool> is_woken_{false};
  std::atomic<std::uint64_t> scopes_{0};
  std::map<std::uint64_t, route*> routes_;  // by their first scope
  std::uint64_t overload_rejections_ = 0;
  inbox taken_;  // empty between turns, except for calls that `take_submitted` has left
  std::uint64_t taken_submissions_ = 0;
  byte_queue<finished_call> delivering_;
};
using call_router = basic_call_router<>;

}  // namespace synod::inline SYNOD_ABI::runtime
