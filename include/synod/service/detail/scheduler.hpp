// SPDX-License-Identifier: BSL-1.0
// The clock and timers of a client, real or virtual.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/detail/timer_queue.hpp"
#include "synod/service/detail/cancellation.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// How many forks lie between the first process that started a client's thread and this one.
SYNOD_SHARED inline std::atomic<std::uint64_t> fork_depth{0};

struct process_identity {
  std::string host{};
  std::string process{};
  std::uint64_t unix_ms = 0;
};

/// Thread-safe. Callbacks run in the thread that delivers the client's replies.
class scheduler {
 public:
  using timer = timer_key;
  /// False: the client has stopped, and must not be used after this callback.
  using timer_callback = std::function<void(bool is_due)>;

  virtual instant now() const = 0;
  /// False in the thread that delivers replies.
  virtual bool can_block() const = 0;
  virtual bool has_thread() const { return true; }
  /// A scheduler without a thread runs until `is_done`. Others return immediately.
  virtual void run_until([[maybe_unused]] bool const& is_done) {}
  /// Who and when this is; empty in virtual time.
  virtual process_identity identity() const { return {}; }

  /// Call it before starting a thread for this scheduler, which a forked child will lack.
  void bind_to_process() noexcept { home_depth_ = fork_depth; }
  /// True in a forked child: the client counts as stopped, and its locks may be taken for good.
  bool is_inherited() const noexcept {
    return home_depth_ < fork_depth.load(std::memory_order_relaxed);
  }

  /// Whether a remote client has no server that responds. Null in a node. Set before any use.
  std::shared_ptr<std::atomic<bool>> cut_off{};

  /// Signalled when the client begins a clean stop. Leases are revoked then.
  cancellation const stopping{};
  /// A clean stop waits until the result is destroyed.
  std::shared_ptr<void const> delay_stop() const noexcept { return stop_delays_; }
  bool is_stop_delayed() const noexcept { return stop_delays_.use_count() > 1; }
  /// In the client's thread. Calls `then` once nothing delays the stop, or after two seconds.
  void begin_stop(std::function<void()> const& then) {
    stopping.cancel();
    await_delays(now() + seconds(2), then);
  }

  /// If the client has stopped, `then(false)` runs before this returns.
  timer start_timer(instant due, timer_callback then) {
    std::unique_lock lock(mutex_, std::defer_lock);
    if (!is_inherited()) lock.lock();
    if (!lock || is_stopped_) {
      lock = {};
      then(false);
      return {};
    }
    timer const added{due, ++started_};
    timers_.add(added, std::move(then));
    if (added == timers_.front().first) on_earlier_timer();
    return added;
  }
  /// Discards the callback unless it has already started.
  void cancel_timer(timer which) {
    if (is_inherited()) return;
    std::unique_lock lock(mutex_);
    auto const discarded = timers_.remove(which);
    lock.unlock();
  }

 protected:
  ~scheduler() = default;

  /// `next_timer` has changed. Called with the mutex held.
  virtual void on_earlier_timer() {}
  std::optional<instant> next_timer() const {
    std::lock_guard const lock(mutex_);
    return timers_.next_deadline();
  }
  /// Returns whether any ran.
  bool run_timers(instant until) {
    for (bool any = false;; any = true) {
      std::unique_lock lock(mutex_);
      if (!timers_.has_due(until)) return any;
      auto const due = timers_.pop();
      bool const is_due = !is_stopped_;
      lock.unlock();
      due(is_due);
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
  void await_delays(instant until, std::function<void()> const& then) {
    if (!is_stop_delayed() || now() >= until) return then();
    start_timer(now() + milliseconds(1),
                [this, until, then](bool is_due) { is_due ? await_delays(until, then) : then(); });
  }

  std::shared_ptr<void const> stop_delays_ = std::make_shared<char>();
  std::uint64_t home_depth_ = UINT64_MAX;
  mutable std::mutex mutex_;
  timer_queue<timer_callback> timers_;
  std::uint64_t started_ = 0;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
