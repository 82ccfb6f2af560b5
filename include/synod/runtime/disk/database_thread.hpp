// SPDX-License-Identifier: BSL-1.0
// The one thread that uses a database's transaction, and its replies to the event loop.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Jobs run in the order of `post`, and replies in the order of `reply`. Without `start`, jobs run
/// when a simulation says so, or when their owner waits for them.
class database_thread {
 public:
  using action = std::function<void()>;
  /// Is called until it returns true.
  using job = std::function<bool()>;
  /// Runs `step` later. `is_bulk`: it loads a snapshot.
  using scheduler = std::function<void(action step, bool is_bulk)>;

  database_thread() = default;
  database_thread(database_thread const&) = delete;
  database_thread& operator=(database_thread const&) = delete;
  ~database_thread() {
    stop([] {});
  }

  /// `wake` makes the owner call `collect`, and may be called from any thread.
  void start(action wake) {
    wake_ = std::move(wake);
    is_real_ = true;
    thread_ = std::thread{[this] { work(); }};
  }
  void simulate(action wake, scheduler schedule) {
    wake_ = std::move(wake);
    schedule_ = std::move(schedule);
  }
  /// Drops the jobs and replies that are left, and runs `last`.
  void stop(action last) noexcept {
    {
      std::lock_guard const lock{mutex_};
      last_ = std::move(last);
    }
    has_work_.notify_one();
    thread_.joinable() ? thread_.join() : end();
  }

  // --- for the owner ---

  void post(job next, bool is_bulk = false) {
    {
      std::lock_guard const lock{mutex_};
      jobs_.push_back({std::move(next), is_bulk});
      is_busy_ = true;
    }
    is_real_ ? has_work_.notify_one() : schedule_step();
  }
  void collect() {
    if (!has_replies_) return;
    std::vector<action> due;
    {
      std::lock_guard const lock{mutex_};
      due.swap(replies_);
      has_replies_ = false;
    }
    for (action const& each : due) each();
  }
  /// Waits for all jobs, and collects.
  void drain() {
    while (!wait_for(seconds(1))) {
      if (!is_real_) step();
    }
    collect();
  }
  /// Returns whether all jobs have ended. A simulation does not wait.
  bool wait_for(duration limit) {
    if (!is_real_) return !is_busy_;
    std::unique_lock lock{mutex_};
    return is_idle_.wait_for(lock, std::chrono::nanoseconds{limit.ns},
                             [this] { return jobs_.empty(); });
  }
  bool is_busy() const noexcept { return is_busy_; }
  /// How often a job has returned.
  std::uint64_t steps() const noexcept { return steps_; }

  // --- for jobs ---

  void reply(action then) {
    {
      std::lock_guard const lock{mutex_};
      replies_.push_back(std::move(then));
      has_replies_ = true;
    }
    wake();
  }
  void wake() const {
    if (wake_) wake_();
  }
  /// Stands still in a simulation.
  instant now() const noexcept {
    if (!is_real_) return {};
    std::chrono::nanoseconds const since = std::chrono::steady_clock::now().time_since_epoch();
    return {static_cast<std::uint64_t>(since.count())};
  }

 private:
  struct queued {
    job run;
    bool is_bulk = false;
  };

  void work() noexcept {
    while (await_job()) step();
    end();
  }
  bool await_job() {
    std::unique_lock lock{mutex_};
    has_work_.wait(lock, [this] { return last_ || !jobs_.empty(); });
    return !last_;
  }
  void step() {
    std::unique_lock lock{mutex_};
    job& first = jobs_.front().run;  // a deque keeps it in place
    lock.unlock();
    bool const is_done = first();
    ++steps_;
    if (!is_done) return;
    first = nullptr;  // may destroy a view, which must not hold up `post`
    lock.lock();
    jobs_.pop_front();
    is_busy_ = !jobs_.empty();
    if (jobs_.empty()) is_idle_.notify_one();
  }
  void schedule_step() {
    if (!schedule_ || jobs_.empty() || std::exchange(is_scheduled_, true)) return;
    auto const run = [this] {
      is_scheduled_ = false;
      if (!jobs_.empty()) step();
      schedule_step();
    };
    schedule_(run, jobs_.front().is_bulk);
  }
  void end() noexcept {
    jobs_.clear();
    replies_.clear();
    is_busy_ = false;
    last_();
  }

  std::mutex mutex_;
  std::condition_variable has_work_;
  std::condition_variable is_idle_;
  std::deque<queued> jobs_;
  std::vector<action> replies_;
  action last_;
  action wake_;
  scheduler schedule_;
  std::atomic<std::uint64_t> steps_{0};
  std::atomic<bool> is_busy_{false};
  std::atomic<bool> has_replies_{false};
  bool is_real_ = false;
  bool is_scheduled_ = false;
  std::thread thread_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
