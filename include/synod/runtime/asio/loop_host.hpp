// SPDX-License-Identifier: BSL-1.0
// What every node and client has on an Asio loop: timers, events, failure and stopping.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/loop_scheduler.hpp"
#include "synod/service/detail/service_error.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// From any thread. The owner is kept alive during the task, which is dropped if it is gone.
template <class Owner>
void post_while_alive(boost::asio::io_context& loop, std::weak_ptr<Owner> owner, auto task) {
  runtime::post_to(loop, [weak = std::move(owner), run = std::move(task)] {
    if (auto const alive = weak.lock()) run();
  });
}

/// Owned by a `shared_ptr`. Its virtual functions are inline, for the reason in `loop_scheduler`.
class loop_host : public std::enable_shared_from_this<loop_host> {
 public:
  // --- from any thread ---

  synod::detail::scheduler& host_timers() const noexcept { return *scheduler_; }
  /// Why it stopped by itself; empty while it runs, and after a requested stop.
  std::string failure() const;

  // --- in the loop's thread ---

  /// Gets ready to stop, and then calls `ready`, perhaps at once. Calls in flight continue.
  virtual void prepare_to_stop(std::function<void()> const& ready) { ready(); }
  /// Before a `stop` that cannot wait.
  void revoke_leases_now() {
    if (is_stopped_) return;
    scheduler_->stopping.cancel();
    if (scheduler_->is_stop_delayed()) send_now();
  }
  /// Ends all calls and closes everything before it returns.
  void stop();

 protected:
  loop_host(boost::asio::io_context& loop, std::function<void(std::string_view)> events);
  ~loop_host() = default;

  /// See `node`.
  virtual void send_now() {}
  /// Closes connections: nobody is served any more.
  virtual void end() noexcept = 0;
  /// After the timers have stopped: notifies the last callers, and writes and closes files.
  virtual void close() {}

  /// For `node_environment::post`.
  std::function<void(std::function<void()>)> poster() {
    return [this](std::function<void()> task) {
      post_while_alive(loop_, weak_from_this(), std::move(task));
    };
  }
  void say(std::string_view event) const;
  std::function<void(std::string_view)> event_sink() const;
  /// Stops after the current event.
  void fail(std::string const& why, failure_kind kind);

  boost::asio::io_context& loop_;
  std::shared_ptr<loop_scheduler> scheduler_;
  maybe_error failure_;  // other threads need the mutex
  bool is_stopped_ = false;

 private:
  std::function<void(std::string_view)> events_;
  mutable std::mutex failure_mutex_;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/asio/loop_host.ipp"
#endif
