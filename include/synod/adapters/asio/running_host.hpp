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
#include "synod/base/abi.hpp"
#include "synod/base/contract.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/host_runner.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// `make(loop)` gives the host, a std::shared_ptr, and may throw.
class running_host : public runtime::host_runner {
 public:
  using runtime::host_runner::host_runner;

  call_host& host() const noexcept { return static_cast<call_host&>(runtime::host_runner::host()); }
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
