// SPDX-License-Identifier: BSL-1.0
// A host in a loop of the caller's, or in a thread of its own.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <signal.h>  // NOLINT(modernize-deprecated-headers): of POSIX

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>
#include <source_location>
#include <string>
#include <thread>
#include <utility>

#include "synod/adapters/asio/call_host.hpp"
#include "synod/adapters/asio/detail/any_handler.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/contract.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// `make(loop)` gives the host, a std::shared_ptr, and may throw.
class running_host {
 public:
  template <class Make>
  explicit running_host(Make make) : own_(std::make_unique<own_loop>()), host_(make(own_->loop)) {
    own_->thread = std::thread([loop = &own_->loop] {
      ignore_broken_pipes();
      loop->run();
    });
  }
  template <class Make>
  running_host(boost::asio::io_context& loop, Make make) : host_(make(loop)) {}
  running_host(running_host const&) = delete;
  running_host& operator=(running_host const&) = delete;
  ~running_host() { stop(); }

  /// From any thread but its own; in a loop of the caller's, from that.
  void stop(std::source_location by = std::source_location::current()) {
    if (!own_) return host_->stop();
    SYNOD_EXPECTS_OF(by, !own_->loop.get_executor().running_in_this_thread(),
                     "service: destroying it from its own callback would deadlock");
    std::lock_guard const lock(own_->stopping);
    if (!own_->thread.joinable()) return;
    detail::post_to(own_->loop, [this] {
      host_->prepare_to_stop([this] {
        host_->stop();
        own_->loop.stop();
      });
    });
    own_->thread.join();
  }

  call_host& host() const noexcept { return *host_; }

 private:
  struct own_loop {
    boost::asio::io_context loop{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{
        loop.get_executor()};
    std::mutex stopping;
    std::thread thread;
  };

  // Whoever reads the standard error may end before a service does.
  static void ignore_broken_pipes() noexcept {
    sigset_t pipes;
    sigemptyset(&pipes);
    sigaddset(&pipes, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipes, nullptr);
  }

  std::unique_ptr<own_loop> own_;  // outlives the host
  std::shared_ptr<call_host> host_;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
