// SPDX-License-Identifier: BSL-1.0
// The policies of resilience around an ordinary blocking call. Unlike them, this reads the clock,
// sleeps, locks and throws.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <chrono>
#include <concepts>
#include <exception>
#include <mutex>
#include <source_location>
#include <stdexcept>
#include <thread>
#include <tuple>
#include <type_traits>
#include <utility>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/base/chrono.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/resilience.hpp"

namespace synod::inline SYNOD_ABI {

/// A policy, such as an open breaker, refused a call: the operation was not run.
struct call_refused : std::runtime_error {
  call_refused() : std::runtime_error("rejected by a policy, nothing was sent") {}
};

namespace detail {

/// Results that are false when they are a failure, and when they are made of nothing.
template <class R>
concept empty_on_failure = std::same_as<R, bool> || std::is_pointer_v<R> || requires(R result) {
  result.reset();
  *result;
  static_cast<bool>(result);
};

template <class Operation>
auto run_attempt(Operation& operation, [[maybe_unused]] instant deadline) {
  if constexpr (std::invocable<Operation&>) {
    return operation();
  } else {
    return operation(to_chrono(deadline));
  }
}

/// The host of one `resilient_call`, on a thread that may sleep. Policies are touched, and the
/// clock is read for them, only under the lock.
template <class Call>
class blocking_call {
 public:
  blocking_call(std::mutex& mutex, Call call, duration timeout)
      : mutex_(mutex), call_(std::move(call)) {
    tell([&](instant now) { return call_.start(now, now + timeout); });
  }
  blocking_call(blocking_call const&) = delete;
  blocking_call& operator=(blocking_call const&) = delete;
  ~blocking_call() {
    if (!call_.ended()) tell([&](instant now) { return call_.cancel(now); });
  }

  bool ended() const noexcept { return call_.ended(); }

  /// Makes attempts until the call ends; returns or throws what the last one did.
  template <class Operation, class IsFailure>
  auto run(Operation& operation, IsFailure is_failure) {
    while (true) {
      try {
        if constexpr (std::is_void_v<decltype(run_attempt(operation, step_.at))>) {
          run_attempt(operation, step_.at);
          return answered();
        } else {
          auto outcome = run_attempt(operation, step_.at);
          is_failure(std::as_const(outcome)) ? failed() : answered();
          if (ended()) return outcome;
        }
      } catch (std::exception const&) {
        failed();
        if (ended()) throw;
      }
    }
  }

 private:
  void answered() {
    tell([&](instant now) { return call_.answered(step_.attempt, now); });
  }
  // Returns when the next attempt is due, or none will follow.
  void failed() {
    tell([&](instant now) { return call_.failed(step_.attempt, now); });
    while (step_.what == call_action::wait) {
      std::this_thread::sleep_until(to_chrono(step_.at));
      tell([&](instant now) { return call_.timer(now); });
    }
  }
  // With one attempt at a time, the first step says all.
  template <class Event>
  void tell(Event event) {
    std::lock_guard const lock{mutex_};
    call_steps const steps = event(from_chrono(std::chrono::steady_clock::now()));
    if (!steps.empty()) step_ = steps[0];
  }

  std::mutex& mutex_;
  Call call_;
  call_step step_;
};

}  // namespace detail

/// Runs blocking calls to one service through policies, by the rules of `resilient_call`. It owns
/// the policies. Any number of threads may call at once; no lock is held while an operation runs or
/// a thread sleeps. It must outlive its calls.
template <class... Policies>
class resilient_caller {
  static_assert(!(std::same_as<Policies, hedging_policy> || ...),
                "resilient_caller: a blocking call cannot be hedged: use async_call");

 public:
  /// No attempt begins later than `timeout` after the start of its call. One that is under way is
  /// never interrupted. Without a `retry_policy` a call is one attempt.
  explicit resilient_caller(any_duration timeout, Policies... policies)
      : timeout_(timeout), policies_(std::move(policies)...) {}

  /// Runs `operation()`, or `operation(deadline)` with a time point of `std::chrono::steady_clock`,
  /// and again after a failure as the policies allow. Returns or throws what the last attempt did.
  ///
  /// A failure is a `std::exception`, `false`, a null pointer or an empty `optional`. Anything else
  /// that is thrown cancels the call. A refused call returns false, null or empty where the
  /// operation returns such a type, and throws `call_refused` otherwise. A timeout of zero or of
  /// more than a century is a contract violation.
  template <class Operation>
  auto call(Operation&& operation, std::source_location by = std::source_location::current()) {
    using returned = decltype(detail::run_attempt(operation, {}));
    if constexpr (detail::empty_on_failure<returned>) {
      auto attempts = start(by);
      if (attempts.ended()) return returned{};
      return attempts.run(operation, [](returned const& one) { return !one; });
    } else {
      static_assert(
          !std::is_constructible_v<bool, returned> && !std::is_enum_v<returned>,
          "resilient_caller: specify which results are failures: call(operation, is_failure)");
      return call(operation, [](auto const&) { return false; }, by);
    }
  }

  /// The same where `is_failure(result)` says which results are failures, as for a status or an
  /// error code. A refused call always throws `call_refused`.
  template <class Operation, class IsFailure>
  auto call(Operation&& operation, IsFailure is_failure,
            std::source_location by = std::source_location::current()) {
    auto attempts = start(by);
    if (attempts.ended()) throw call_refused{};
    return attempts.run(operation, std::move(is_failure));
  }

  /// What `look(policy)` returns for the policy of that type, under the lock: for logs and metrics.
  /// `look` must not use this caller.
  template <class Policy, class Look>
  auto inspect(Look look) {
    std::lock_guard const lock{mutex_};
    return look(std::get<Policy>(policies_));
  }

 private:
  detail::blocking_call<resilient_call<Policies...>> start(std::source_location by) {
    SYNOD_EXPECTS_OF(by, timeout_.ns > 0 && timeout_ < seconds(4'000'000'000),
                     "resilient_caller: a timeout of zero, or of more than a century");
    auto const compose = [&](Policies&... all) {
      std::lock_guard const lock{mutex_};
      return resilient({random_(), by}, all...);
    };
    return {mutex_, std::apply(compose, policies_), timeout_};
  }

  duration timeout_;
  std::mutex mutex_;
  std::tuple<Policies...> policies_;
  splitmix64 random_{adapters::random_bits()};
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
