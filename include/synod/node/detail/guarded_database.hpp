// SPDX-License-Identifier: BSL-1.0
// A user's database, and the first exception that has left it.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <atomic>
#include <cstdint>
#include <exception>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/error.hpp"
#include "synod/machine/disk_machine.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// After a failure nothing is committed: the transaction may hold half of a command.
class guarded_database {
 public:
  explicit guarded_database(std::unique_ptr<disk_machine> machine) noexcept
      : machine_(std::move(machine)) {}

  disk_machine& machine() const noexcept { return *machine_; }
  void close() noexcept { machine_.reset(); }
  bool is_open() const noexcept { return machine_ != nullptr; }

  /// From any thread. Runs `action` unless something has failed, and returns whether it succeeded.
  bool attempt(std::string_view name, auto const& action) noexcept {
    if (has_failed_) return false;
    try {
      action();
    } catch (std::exception const& thrown) {
      (void)fail(errc::write_failed,
                 "the database failed in " + std::string{name} + ": " + thrown.what());
    } catch (...) {
      (void)fail(errc::write_failed, "the database failed in " + std::string{name});
    }
    return !has_failed_;
  }

  void attempt_command(std::string_view name, auto const& action) noexcept {
    attempt(name, [&] {
      has_command_thrown = true;
      action();
      has_command_thrown = false;
    });
  }
  /// Appends to the text of the failure, at most once.
  void explain_failure(char const* more) {
    explained_ = text_ + more;
    is_explained_ = true;
  }
  error fail(errc code, std::string text) noexcept {
    std::lock_guard const lock(mutex_);
    if (!has_failed_) {
      code_ = code;
      text_ = std::move(text);
      has_failed_ = true;
    }
    return failure();
  }

  /// Its text lives as long as this object.
  error failure() const noexcept {
    return has_failed_ ? error{code_, (is_explained_ ? explained_ : text_).c_str()} : error{};
  }

  bool has_command_thrown = false;
  bool is_loading = false;  ///< another thread has the database, whose records are incomplete
  std::atomic<bool> cancels_scans{false};
  bool is_starting_full = false;                ///< a view that is made now is for a full snapshot
  std::atomic<std::uint64_t> scanned_bytes{0};  ///< of that view

 private:
  std::unique_ptr<disk_machine> machine_;
  std::mutex mutex_;
  std::atomic<bool> has_failed_{false};
  errc code_ = errc::ok;
  std::string text_;
  std::string explained_;  // another thread may still read `text_`
  std::atomic<bool> is_explained_{false};
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
