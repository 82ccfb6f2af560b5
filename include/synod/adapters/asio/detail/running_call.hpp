// SPDX-License-Identifier: BSL-1.0
// One asynchronous call from its first attempt to its end.
#pragma once

#include <array>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <cstdint>
#include <exception>
#include <list>
#include <memory>
#include <optional>
#include <stop_token>
#include <tuple>
#include <type_traits>
#include <utility>

#include "synod/adapters/asio/detail/call_attempt.hpp"
#include "synod/adapters/asio/detail/call_error.hpp"
#include "synod/adapters/asio/detail/call_group.hpp"
#include "synod/base/chrono.hpp"
#include "synod/resilience/resilient.hpp"

#if SYNOD_ASIO_CANCELS
#include <boost/asio/associated_cancellation_slot.hpp>
#endif

namespace synod::inline SYNOD_ABI::adapters::detail {

/// The executor of an io_context, a socket, a timer; or what is one.
template <class Where>
auto executor_of(Where& where) {
  if constexpr (requires { where.get_executor(); }) {
    return where.get_executor();
  } else {
    return where;
  }
}

/// Follows what the pipeline says. Attempts, the timer and posted events share it; all but `ended`
/// happens on its executor, one at a time.
///
/// An operation may be over before it has returned, and may cancel the call that begins it. Such
/// events wait for a turn of their own, so that the steps of one event are never interrupted.
template <class Executor, class Pipeline, class Operation, class Handler, class... Results>
class running_call final : public std::enable_shared_from_this<
                               running_call<Executor, Pipeline, Operation, Handler, Results...>> {
  using error_code = boost::system::error_code;

 public:
  using executor_type = Executor;

  running_call(Executor executor, Pipeline pipeline, async_call_options options,
               Operation operation, Handler handler)
      : executor_(std::move(executor)),
        pipeline_(std::move(pipeline)),
        options_(std::move(options)),
        operation_(std::move(operation)),
        timer_(executor_),
        caller_(std::in_place, std::move(handler), executor_) {}

  void start() {
    // The group may be gone before the loop gets here.
    auto const group = options_.group != nullptr ? options_.group->token() : std::stop_token{};
    boost::asio::dispatch(executor_, [self = this->shared_from_this(), group] {
      if (group.stop_requested()) return self->cancel();
      self->in_group_.emplace(group, canceller{self.get()});
      self->listen_to_caller();
      instant const now = self->note_time();
      self->follow(self->pipeline_.start(now, now + self->options_.timeout));
    });
  }

  /// An attempt is over; from any thread. `tell` passes it to the pipeline.
  template <class Tell>
  void ended(std::uint32_t number, Tell tell, call_outcome how, error_code wrong,
             Results... results) {
    auto event = [self = this->shared_from_this(), number, tell, how, wrong,
                  results =
                      std::tuple<error_code, Results...>{wrong, std::move(results)...}]() mutable {
      attempt* const one = self->find(number);
      if (one == nullptr) return;
      self->last_ = std::move(results);
      self->release(*one, how, wrong);
      self->follow(tell(self->pipeline_, number, self->note_time()));
    };
    boost::asio::dispatch(executor_, [self = this, number, event = std::move(event)]() mutable {
      if (attempt* const one = self->find(number)) one->is_over = true;
      self->in_turn(std::move(event));
    });
  }

  void cancel() {
    in_turn([self = this->shared_from_this()] {
      if (!self->caller_) return;
      self->follow(self->pipeline_.cancel(self->note_time()));
      self->complete({boost::asio::error::operation_aborted, Results{}...});
    });
  }

  Executor get_executor() const noexcept { return executor_; }

 private:
  using handler_type = attempt_handler<running_call, Results...>;
  using returned = std::invoke_result_t<Operation&, call_attempt, handler_type>;
  using stop_type = std::conditional_t<std::is_void_v<returned>, std::nullptr_t, returned>;
  using timer = boost::asio::basic_waitable_timer<
      std::chrono::steady_clock, boost::asio::wait_traits<std::chrono::steady_clock>, Executor>;

  struct attempt {
    std::uint32_t number = 0;  // 0: none
    instant began{};
    bool is_over = false;  // its event waits for its turn
    std::optional<stop_type> stop{};
#if SYNOD_ASIO_CANCELS
    boost::asio::cancellation_signal* signal = nullptr;
#endif
  };

  /// Keeps the loop of the handler at work until it is called.
  struct caller {
    caller(Handler&& h, Executor const& executor)
        : handler(std::move(h)),
          work(boost::asio::get_associated_executor(handler, executor)),
          own_work(executor) {}

    Handler handler;
    boost::asio::executor_work_guard<boost::asio::associated_executor_t<Handler, Executor>> work;
    boost::asio::executor_work_guard<Executor> own_work;
  };

  struct canceller {
    running_call* call;
    void operator()() const { call->cancel(); }
  };

  static instant now() { return from_chrono(std::chrono::steady_clock::now()); }
  instant note_time() { return event_at_ = now(); }

  template <class Event>
  void in_turn(Event event) {
    if (is_following_) {
      boost::asio::post(executor_, std::move(event));
    } else {
      event();
    }
  }

  attempt* find(std::uint32_t number) noexcept {
    for (attempt& one : attempts_) {
      if (one.number == number) return &one;
    }
    return nullptr;
  }

  void follow(call_steps const& steps,
              error_code why_cancelled = boost::asio::error::operation_aborted) {
    is_following_ = true;
    for (call_step const& step : steps) {
      switch (step.what) {
        case call_action::send: send(step); break;
        case call_action::cancel: stop(*find(step.attempt), why_cancelled); break;
        case call_action::wait: wait(step.at); break;
        case call_action::succeed:
        case call_action::fail: complete(std::move(last_)); break;
        case call_action::refuse: complete({call_error::refused, Results{}...}); break;
        case call_action::expire: complete({boost::asio::error::timed_out, Results{}...}); break;
      }
    }
    is_following_ = false;
  }

  void send(call_step const& step) {
    attempt& one = *find(0);  // there are as many as the pipeline has
    one.number = step.attempt;
    one.began = event_at_;
    one.is_over = false;
    auto const until =
        step.at == no_deadline ? std::chrono::steady_clock::time_point::max() : to_chrono(step.at);
    try {
      if constexpr (std::is_void_v<returned>) {
        operation_(call_attempt{step.attempt, until}, handler_of(one));
      } else {
        one.stop.emplace(operation_(call_attempt{step.attempt, until}, handler_of(one)));
      }
    } catch (...) {
      boost::asio::post(executor_,
                        [self = this->shared_from_this(), thrown = std::current_exception()] {
                          self->cancel();
                          std::rethrow_exception(thrown);
                        });
    }
  }

  /// Nobody waits for the attempt any more.
  void stop(attempt& one, error_code why) {
    bool const is_late = why == boost::asio::error::timed_out;
    if (is_late) last_ = {why, Results{}...};
    bool const runs = !one.is_over;
#if SYNOD_ASIO_CANCELS
    boost::asio::cancellation_signal* const signal = one.signal;
#endif
    std::optional<stop_type> how =
        release(one, is_late ? call_outcome::failure : call_outcome::cancelled, why);
    if (!runs) return;
#if SYNOD_ASIO_CANCELS
    signal->emit(boost::asio::cancellation_type::terminal);
#endif
    if constexpr (!std::is_void_v<returned>) {
      try {
        if constexpr (std::is_invocable_v<stop_type&, error_code>) {
          if (how) (*how)(why);
        } else {
          if (how) (*how)();
        }
      } catch (...) {  // such as a socket that is closed: there is nothing left to stop
      }
    }
  }

  std::optional<stop_type> release(attempt& one, call_outcome how, error_code wrong) noexcept {
    if (options_.on_attempt) {
      options_.on_attempt({one.number, how, wrong, now() - one.began});
    }
    one.number = 0;
    std::optional<stop_type> stop = std::move(one.stop);
    one.stop.reset();
    return stop;
  }

  void wait(instant at) {
    if (at == no_deadline || (due_ && *due_ <= at)) return;  // too early does no harm
    due_ = at;
    timer_.expires_at(to_chrono(at));
    timer_.async_wait([self = this->shared_from_this()](error_code stopped) {
      if (stopped || !self->caller_) return;
      self->due_.reset();
      self->follow(self->pipeline_.timer(self->note_time()), boost::asio::error::timed_out);
    });
  }

  void complete(std::tuple<error_code, Results...> with) {
    in_group_.reset();
    timer_.cancel();
#if SYNOD_ASIO_CANCELS
    if (auto slot = boost::asio::get_associated_cancellation_slot(caller_->handler);
        slot.is_connected()) {
      slot.clear();
    }
#endif
    // By way of this loop: a strand that went to the handler's thread might outlive the loop there.
    auto tell = [caller = std::move(*caller_), with = std::move(with)]() mutable {
      boost::asio::dispatch(caller.work.get_executor(), [handler = std::move(caller.handler),
                                                         with = std::move(with)]() mutable {
        std::apply(std::move(handler), std::move(with));
      });
    };
    caller_.reset();
    boost::asio::post(executor_, std::move(tell));
  }

#if SYNOD_ASIO_CANCELS
  handler_type handler_of(attempt& one) {
    one.signal = &signals_.emplace_back();
    return {this->shared_from_this(), one.number, one.signal->slot()};
  }
  void listen_to_caller() {
    auto slot = boost::asio::get_associated_cancellation_slot(caller_->handler);
    if (!slot.is_connected()) return;
    slot.assign([weak = this->weak_from_this()](boost::asio::cancellation_type) {
      auto const self = weak.lock();
      if (self) boost::asio::dispatch(self->executor_, [self] { self->cancel(); });
    });
  }
#else
  handler_type handler_of(attempt& one) { return {this->shared_from_this(), one.number}; }
  void listen_to_caller() noexcept {}
#endif

  Executor executor_;
  Pipeline pipeline_;
  async_call_options options_;
  Operation operation_;
  timer timer_;
  std::optional<caller> caller_;  // until it is told
  std::array<attempt, hedging_policy::most_attempts> attempts_;
  std::tuple<error_code, Results...> last_{};  // how the last attempt ended that did
  std::optional<instant> due_;                 // of the timer
  instant event_at_;  // as the pipeline was told, which counts an attempt's time from it
  bool is_following_ = false;
  std::optional<std::stop_callback<canceller>> in_group_;
#if SYNOD_ASIO_CANCELS
  std::list<boost::asio::cancellation_signal> signals_;  // one an attempt: its operation may linger
#endif
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
