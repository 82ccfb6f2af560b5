// SPDX-License-Identifier: BSL-1.0
// RocksDB names its files by path, and assumes that the path always leads to its directory. If
// another log takes that place, a flush, a compaction or a close would overwrite or delete its
// files.
#pragma once

#include <fcntl.h>
#include <rocksdb/io_status.h>
#include <rocksdb/system_clock.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "synod/adapters/detail/directory_watch.hpp"
#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Admits a file operation only while the path leads to the directory that was opened. RocksDB has
/// no `openat`, so an operation that is already admitted can still reach a replacement.
/// Thread-safe.
class directory_guard {
 public:
  directory_guard(std::string const& path, owned_descriptor directory,
                  std::shared_ptr<::rocksdb::SystemClock> clock)
      : watch_(path), directory_(std::move(directory)), clock_(std::move(clock)) {}

  directory_watch const& watch() const noexcept { return watch_; }
  int directory() const noexcept { return directory_.get(); }

  /// Returns the status of `operation()`, or an I/O error that says what happened to the directory.
  template <class Operation>
  auto run(Operation const& operation) -> decltype(operation()) {
    for (bool is_retry = false;; is_retry = true) {
      if (std::string const cause = await_directory(); !cause.empty())
        return ::rocksdb::IOStatus::IOError(cause);
      auto status = operation();
      // A symbolic link may have been removed just after the check.
      if (is_retry || !status.IsPathNotFound()) return status;
    }
  }

 private:
  // Waits once per loss, not once per operation.
  std::string await_directory() {
    constexpr std::chrono::microseconds pause{5000};
    std::string cause = watch_.check_before_use(directory());
    for (auto left = path_grace_period / pause; left > 0 && !cause.empty() && !lost_; --left) {
      clock_->SleepForMicroseconds(static_cast<int>(pause.count()));
      cause = watch_.check_before_use(directory());
    }
    lost_ = !cause.empty();
    return cause;
  }

  directory_watch watch_;
  owned_descriptor directory_;
  std::shared_ptr<::rocksdb::SystemClock> clock_;
  std::atomic<bool> lost_{false};
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
