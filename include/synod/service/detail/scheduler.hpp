// SPDX-License-Identifier: BSL-1.0
// The clock and timers of a client, real or virtual.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Thread-safe. Callbacks run in the thread that delivers the client's replies.
class scheduler {
 public:
  using timer = std::pair<instant, std::uint64_t>;
  /// False: the client has stopped, and must not be used after this callback.
  using timer_callback = std::function<void(bool is_due)>;

  virtual instant now() const = 0;
  /// False in the thread that delivers replies.
  virtual bool can_block() const = 0;
  /// A scheduler without a thread runs until `is_done`. Others return immediately.
  virtual void run_until([[maybe_unused]] bool const& is_done) {}

  /// If the client has stopped, `then(false)` runs before this returns.
  timer start_timer(instant due, timer_callback then) {
    std::unique_lock lock(mutex_);
    if (is_stopped_) {
      lock.unlock();
      then(false);
      return {};
    }
    auto const added = timers_.emplace(timer{due, ++started_}, std::move(then)).first;
    if (added == timers_.begin()) on_earlier_timer();
    return added->first;
  }
  /// Discards the callback unless it has already started.
  void cancel_timer(timer which) {
    std::unique_lock lock(mutex_);
    auto const discarded = timers_.extract(which);
    lock.unlock();
  }

 protected:
  ~scheduler() = default;

  /// `next_timer` has changed. Called with the mutex held.
  virtual void on_earlier_timer() {}
  std::optional<instant> next_timer() const {
    std::lock_guard const lock(mutex_);
    if (timers_.empty()) return std::nullopt;
    return timers_.begin()->first.first;
  }
  /// Returns whether any ran.
  bool run_timers(instant until) {
    for (bool any = false;; any = true) {
      std::unique_lock lock(mutex_);
      if (timers_.empty() || until < timers_.begin()->first.first) return any;
      auto const due = timers_.extract(timers_.begin());
      bool const is_due = !is_stopped_;
      lock.unlock();
      due.mapped()(is_due);
    }
  }
  void stop_timers() {
    {
      std::lock_guard const lock(mutex_);
      is_stopped_ = true;
    }
    run_timers({UINT64_MAX});
  }

 private:
  mutable std::mutex mutex_;
  std::map<timer, timer_callback> timers_;
  std::uint64_t started_ = 0;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
