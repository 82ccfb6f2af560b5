// SPDX-License-Identifier: BSL-1.0
// Runs a `loop_host` in the caller's loop, or in a thread of its own.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <memory>
#include <mutex>
#include <source_location>
#include <thread>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/runtime/asio/loop_host.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `make(loop)` gives the host, a std::shared_ptr, and may throw.
class host_runner {
 public:
  template <class Make>
  explicit host_runner(Make make) : own_(std::make_unique<own_loop>()), host_(make(own_->loop)) {
    start_thread();
  }
  template <class Make>
  host_runner(boost::asio::io_context& loop, Make make) : host_(make(loop)) {}
  host_runner(host_runner const&) = delete;
  host_runner& operator=(host_runner const&) = delete;
  ~host_runner();

  /// From any thread but its own; in a loop of the caller's, from that.
  void stop(std::source_location by = std::source_location::current());

  loop_host& host() const noexcept { return *host_; }

 private:
  struct own_loop {
    own_loop();
    ~own_loop();

    boost::asio::io_context loop;
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work;
    std::mutex stopping;
    std::thread thread;
    std::shared_ptr<loop_host> abandoned;
  };

  static void ignore_broken_pipes() noexcept;
  void start_thread();
  /// In a forked child. Closing anything would disturb the parent, so nothing is destroyed.
  void abandon() noexcept;

  std::unique_ptr<own_loop> own_;  // outlives the host
  std::shared_ptr<loop_host> host_;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/asio/host_runner.ipp"
#endif
