// SPDX-License-Identifier: BSL-1.0
// A one-time signal between threads. std::stop_source is missing from older libc++.
// Its names are public; its path is not.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <utility>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// Keeps a callback registered. Destroying or resetting it waits for a callback that is running in
/// another thread, so do not hold a mutex that the callback needs.
using subscription = std::shared_ptr<void>;

/// Copies share their state. Thread-safe.
class cancellation {
 public:
  /// Runs the callbacks in this thread. Later calls do nothing.
  void cancel() const {
    std::shared_ptr<state> const shared = state_;  // a callback may destroy `*this`
    callbacks due;
    {
      std::lock_guard const lock(shared->mutex);
      shared->is_cancelled = true;
      due.swap(shared->waiting);
    }
    for (auto const& each : due) {
      std::lock_guard const lock(each->running);
      if (auto const run = std::exchange(each->function, nullptr)) run();
    }
  }
  bool is_cancelled() const {
    std::lock_guard const lock(state_->mutex);
    return state_->is_cancelled;
  }
  /// If `cancel` was already called, `function` runs before this returns.
  [[nodiscard]] subscription subscribe(std::function<void()> function) const {
    std::unique_lock lock(state_->mutex);
    if (state_->is_cancelled) {
      lock.unlock();
      function();
      return {};
    }
    auto const added = std::make_shared<callback>();
    added->function = std::move(function);
    auto const at = state_->waiting.insert(state_->waiting.end(), added);
    return {added.get(), [shared = state_, added, at](void*) {
              {
                std::lock_guard const listed(shared->mutex);
                if (!shared->is_cancelled) shared->waiting.erase(at);
              }
              std::lock_guard const idle(added->running);
              added->function = nullptr;
            }};
  }

 private:
  struct callback {
    std::recursive_mutex running;
    std::function<void()> function;
  };
  using callbacks = std::list<std::shared_ptr<callback>>;
  struct state {
    std::mutex mutex;
    callbacks waiting;
    bool is_cancelled = false;
  };

  std::shared_ptr<state> state_ = std::make_shared<state>();
};

}  // namespace synod::inline SYNOD_ABI
