// SPDX-License-Identifier: BSL-1.0
// The deadline and cancellation of one operation, and its only way to wait.
#pragma once

#include <coroutine>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/task.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/service/detail/operation.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

using synod::detail::completion;
using synod::detail::no_timeout;
using synod::detail::scheduler;

/// For the client's thread. It ends at its deadline, on a signal, or when the client stops. Waits
/// then return immediately, so every loop must check `is_active`.
class call_scope {
 public:
  call_scope(scheduler& clock, duration timeout) : clock_(clock) {
    if (timeout == duration{}) state_->status = call_status::timed_out;
    set_deadline(now() + timeout);
  }
  call_scope(call_scope const&) = delete;
  call_scope& operator=(call_scope const&) = delete;
  ~call_scope() { clock_.cancel_timer(deadline_); }

  bool is_urgent = false;            ///< its requests do not queue behind other calls
  bool has_default_timeout = false;  ///< the caller chose none

  instant now() const { return clock_.now(); }
  bool is_active() const noexcept { return state_->status == call_status::done; }
  /// Why it has ended.
  call_status status() const noexcept { return state_->status; }
  duration remaining() const { return deadline_.first - now(); }

  void end_on(cancellation const& signal, call_status why) {
    if (is_active() && signal.is_cancelled()) state_->status = why;
    links_.push_back(signal.subscribe(waker(why)));
  }
  /// Moves a default deadline, so that at least `span` remains.
  void allow(duration span) {
    if (!is_active() || !has_default_timeout || remaining() >= span) return;
    clock_.cancel_timer(deadline_);
    set_deadline(now() + span);
  }

  /// Yields whether `signal` was given. Any thread may give it.
  task<bool> wait(cancellation signal, duration longest = no_timeout) {
    instant const until = now() + longest;
    subscription const link = signal.subscribe(waker(call_status::done));
    scheduler::timer const alarm = clock_.start_timer(until, wake(call_status::done));
    while (is_active() && !signal.is_cancelled() && now() < until) {
      suspension const next_wake{{}, *state_};
      co_await next_wake;
    }
    clock_.cancel_timer(alarm);
    co_return signal.is_cancelled();
  }
  task<bool> sleep(duration span) { return wait(cancellation{}, span); }

 private:
  struct state {
    call_status status = call_status::done;
    std::coroutine_handle<> waiter;

    void resume(call_status why) {
      if (status == call_status::done) status = why;
      if (auto const next = std::exchange(waiter, {})) next.resume();
    }
  };
  struct suspension : std::suspend_always {
    state& shared;
    void await_suspend(std::coroutine_handle<> waiter) const noexcept { shared.waiter = waiter; }
  };

  void set_deadline(instant at) {
    deadline_ = clock_.start_timer(at, [weak = std::weak_ptr{state_}](bool is_due) {
      if (auto const self = weak.lock())
        self->resume(is_due ? call_status::timed_out : call_status::not_running);
    });
  }
  /// A stopped client runs this in any thread, so it leaves that case to the deadline's timer.
  scheduler::timer_callback wake(call_status why) const {
    return [weak = std::weak_ptr{state_}, why](bool is_due) {
      if (auto const self = is_due ? weak.lock() : nullptr) self->resume(why);
    };
  }
  std::function<void()> waker(call_status why) const {
    return [&clock = clock_, then = wake(why)] { clock.start_timer(clock.now(), then); };
  }

  scheduler& clock_;
  std::shared_ptr<state> state_ = std::make_shared<state>();
  scheduler::timer deadline_;
  std::vector<subscription> links_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
