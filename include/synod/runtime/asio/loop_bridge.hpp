// SPDX-License-Identifier: BSL-1.0
// Lets another thread run steps on a node's loop, until the node stops.
#pragma once

#include <boost/asio/io_context.hpp>
#include <condition_variable>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class loop_bridge {
 public:
  explicit loop_bridge(boost::asio::io_context& loop) : loop_(loop) {}

  /// Drops the step if the bridge closes first.
  void post(std::function<void()> step) {
    std::lock_guard const lock(state_->mutex);
    if (state_->is_closed) return;
    post_to(loop_, [state = state_, step = std::move(step)] {
      if (!state->is_closed) step();
    });
  }
  /// Waits for the step, which must not close the bridge, and rethrows its exception. False if the
  /// bridge closed first.
  bool run(std::function<void()> const& step) {
    bool is_done = false;
    std::exception_ptr thrown;
    post([&] {
      try {
        step();
      } catch (...) {
        thrown = std::current_exception();
      }
      std::lock_guard const lock(state_->mutex);
      is_done = true;
      state_->changed.notify_all();
    });
    std::unique_lock lock(state_->mutex);
    state_->changed.wait(lock, [&] { return is_done || state_->is_closed; });
    if (thrown) std::rethrow_exception(thrown);
    return is_done;
  }
  /// On the loop's thread, or while no thread runs the loop.
  void close() {
    std::lock_guard const lock(state_->mutex);
    state_->is_closed = true;
    state_->changed.notify_all();
  }

 private:
  struct shared_state {
    std::mutex mutex;
    std::condition_variable changed;
    bool is_closed = false;
  };

  boost::asio::io_context& loop_;
  std::shared_ptr<shared_state> state_ = std::make_shared<shared_state>();
};

}  // namespace synod::inline SYNOD_ABI::runtime
