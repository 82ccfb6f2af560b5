// SPDX-License-Identifier: BSL-1.0
// Coroutines for operations that take several requests.
#pragma once

#include <coroutine>
#include <exception>
#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Starts when it is awaited. Reference parameters must outlive that.
///
/// g++ 12 destroys aggregates and lambdas twice if they are created inside a `co_await` expression,
/// so give them names.
template <class T>
class [[nodiscard]] task {
 public:
  struct promise_type;
  using handle = std::coroutine_handle<promise_type>;
  struct resume_caller : std::suspend_always {
    std::coroutine_handle<> await_suspend(handle done) const noexcept {
      return done.promise().caller;
    }
  };
  struct promise_type {
    std::optional<T> value;
    std::coroutine_handle<> caller;

    task get_return_object() { return task{handle::from_promise(*this)}; }
    std::suspend_always initial_suspend() const noexcept { return {}; }
    resume_caller final_suspend() const noexcept { return {}; }
    void return_value(T result) { value.emplace(std::move(result)); }
    void unhandled_exception() const noexcept { std::terminate(); }
  };

  task(task&& other) noexcept : frame_(std::exchange(other.frame_, {})) {}
  ~task() {
    if (frame_) frame_.destroy();
  }

  bool await_ready() const noexcept { return false; }
  handle await_suspend(std::coroutine_handle<> caller) const noexcept {
    frame_.promise().caller = caller;
    return frame_;
  }
  T await_resume() const { return *std::move(frame_.promise().value); }

 private:
  explicit task(handle frame) : frame_(frame) {}

  handle frame_;
};

struct detached_task {
  struct promise_type {
    detached_task get_return_object() const noexcept { return {}; }
    std::suspend_never initial_suspend() const noexcept { return {}; }
    std::suspend_never final_suspend() const noexcept { return {}; }
    void return_void() const noexcept {}
    void unhandled_exception() const noexcept { std::terminate(); }
  };
};

/// Runs `work` until it first waits, and calls `then` with its result.
template <class T>
detached_task spawn(task<T> work, std::type_identity_t<std::function<void(T)>> then) {
  T result = co_await work;
  then(std::move(result));
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
