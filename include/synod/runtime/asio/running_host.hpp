// SPDX-License-Identifier: BSL-1.0
// A node or a client in a loop of the caller's, or in a thread of its own.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <source_location>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/host_runner.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A host that has started, and what its user calls. The host owns that.
template <class Handle>
struct started_host {
  std::shared_ptr<loop_host> host;
  Handle& handle;
};

/// `start(loop)` returns a `started_host`, and may throw.
template <class Handle>
class running_host {
 public:
  template <class Start>
  explicit running_host(Start start) : runner_(keeping_handle(start)) {}
  template <class Start>
  running_host(boost::asio::io_context& loop, Start start) : runner_(loop, keeping_handle(start)) {}

  /// From any thread but its own; in a loop of the caller's, from that.
  void stop(std::source_location by = std::source_location::current()) { runner_.stop(by); }
  /// Why it has stopped by itself; empty if it has not.
  std::string failure() const { return runner_.host().failure(); }
  /// Stays valid after `stop`.
  Handle& handle() const noexcept { return *handle_; }

 private:
  auto keeping_handle(auto& start) {
    return [this, &start](boost::asio::io_context& loop) {
      started_host<Handle> made = start(loop);
      handle_ = &made.handle;
      return std::move(made.host);
    };
  }

  Handle* handle_ = nullptr;  // set while `runner_` is constructed
  host_runner runner_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
