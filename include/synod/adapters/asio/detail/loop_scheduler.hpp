// SPDX-License-Identifier: BSL-1.0
// A `scheduler` on an Asio loop and the steady clock.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>

#include "synod/adapters/asio/detail/any_handler.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/chrono.hpp"
#include "synod/service/detail/scheduler.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class loop_scheduler final : public synod::detail::scheduler,
                             public std::enable_shared_from_this<loop_scheduler> {
 public:
  explicit loop_scheduler(boost::asio::io_context& loop) : loop_(loop), alarm_(loop) {}

  instant now() const override { return from_chrono(std::chrono::steady_clock::now()); }
  bool can_block() const override { return !loop_.get_executor().running_in_this_thread(); }
  /// In the loop's thread.
  void stop() {
    alarm_.cancel();
    stop_timers();
  }

 private:
  void on_earlier_timer() override {
    post_to(loop_, [weak = weak_from_this()] {
      if (auto const self = weak.lock()) self->arm();
    });
  }
  void arm() {
    auto const due = next_timer();
    if (!due) return;
    alarm_.expires_at(to_chrono(std::min(*due, now() + hours(1))));
    detail::wait_on(alarm_, [weak = weak_from_this()](boost::system::error_code cancelled) {
      auto const self = weak.lock();
      if (cancelled || !self) return;
      self->on_earlier_timer();  // first, because a callback may throw
      self->run_timers(self->now());
    });
  }

  boost::asio::io_context& loop_;
  boost::asio::steady_timer alarm_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
