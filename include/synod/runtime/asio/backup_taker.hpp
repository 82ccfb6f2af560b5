// SPDX-License-Identifier: BSL-1.0
// The interface of `backup_runner`, so that only the code that creates a node compiles it.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/base/time.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/store/backup_info.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Runs one backup at a time.
class backup_taker {
 public:
  /// Blocks the calling thread, which is not the loop's.
  virtual backup_info take(std::string const& path, duration timeout, bool is_final) = 0;
  /// On the loop's thread. See `service_node::start_backup`.
  virtual void start(std::string const& path, duration timeout,
                     std::function<void(std::string const&)> done) = 0;
  /// Cancels the running backup and all later ones.
  virtual void stop() = 0;

 protected:
  ~backup_taker() = default;
};

/// Defined in backup_runner.hpp.
template <class Node>
std::shared_ptr<backup_taker> make_backup_runner(boost::asio::io_context& loop, Node& node,
                                                 outstanding_calls& calls);

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
