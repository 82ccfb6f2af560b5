// SPDX-License-Identifier: BSL-1.0
// The thread, loop and timers of a client of another engine.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/runtime/asio/loop_scheduler.hpp"
#include "synod/runtime/asio/watch_forks.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Thread-safe. It remains usable after `stop`, so handles that share it may outlive their client.
class client_loop {
 public:
  client_loop() {
    watch_forks();
    clock_->bind_to_process();
    blocked_signals const inherited;
    thread_ = std::thread([this] {
      auto const work = boost::asio::make_work_guard(context_);
      context_.run();
      context_.restart();
      context_.poll();  // cancelled operations release what they hold
    });
  }
  client_loop(client_loop const&) = delete;
  client_loop& operator=(client_loop const&) = delete;
  ~client_loop() { stop(); }

  boost::asio::io_context& context() noexcept { return context_; }
  synod::detail::scheduler& clock() const noexcept { return *clock_; }

  /// Runs `task(true)` in the loop, in order. Once that stops, `task(false)` runs in any thread.
  void post(synod::detail::scheduler::timer_callback task) const {
    clock_->start_timer(clock_->now(), std::move(task));
  }

  /// Revokes leases, stops the timers, runs `last` in the loop, and joins the thread. Later calls
  /// do nothing.
  void stop(std::function<void()> const& last = {}) {
    SYNOD_EXPECTS(clock_->can_block(), "a client must not be destroyed by one of its callbacks");
    std::lock_guard const lock(stopping_);
    if (!thread_.joinable()) return;
    if (clock_->is_inherited()) return thread_.detach();
    post_to(context_, [this, &last] {
      clock_->begin_stop([this, &last] {
        post_to(context_, [this, &last] {  // not from within a timer
          clock_->stop();
          if (last) last();
          context_.stop();
        });
      });
    });
    thread_.join();
  }

 private:
  boost::asio::io_context context_{1};
  std::shared_ptr<loop_scheduler> clock_ = std::make_shared<loop_scheduler>(context_);
  std::mutex stopping_;
  std::thread thread_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
