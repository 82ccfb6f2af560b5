// SPDX-License-Identifier: BSL-1.0
// Writes the backups of a plain node to files. The Asio host has the implementation.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "synod/store/detail/backup_info.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Runs one backup at a time.
class backup_taker {
 public:
  /// Blocks the calling thread, which is not the loop's.
  virtual backup_info take(std::string const& path, duration timeout, bool is_final) = 0;
  /// On the loop's thread. See `service_node::start_backup`.
  virtual void start(std::string const& path, duration timeout,
                     std::function<void(std::string const&)> done) = 0;
  /// On the loop's thread. The response to an administrator who downloads one.
  virtual std::vector<std::byte> serve(read_backup_part const& request) = 0;
  virtual bool holds_download() const noexcept = 0;
  /// Cancels the running backup and all later ones.
  virtual void stop() = 0;

 protected:
  ~backup_taker() = default;
};

}  // namespace synod::inline SYNOD_ABI::runtime
