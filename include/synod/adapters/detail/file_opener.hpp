// SPDX-License-Identifier: BSL-1.0
// Opens a store's files even when the rest of the process has used up its descriptors.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Holds spare descriptors and gives one up when none is free. That may not help: another thread
/// can take it first, or the limit may have been lowered. It then waits. Thread-safe.
class file_opener {
 public:
  /// Takes ownership of `directory`.
  explicit file_opener(int directory) noexcept : directory_(directory) { refill(); }
  file_opener(file_opener const&) = delete;
  file_opener& operator=(file_opener const&) = delete;
  ~file_opener() {
    while (release_spare()) continue;
    ::close(directory_);
  }

  int directory() const noexcept { return directory_; }

  /// Returns a descriptor, or -1 with `errno` set. Call `refill` after closing it.
  int open(char const* name, int flags, int patience_ms = 10'000) noexcept {
    constexpr int pause_ms = 10;
    for (;;) {
      int const opened = ::openat(directory_, name, flags | O_CLOEXEC, 0600);
      if (opened >= 0) return opened;
      if (errno != EMFILE && errno != ENFILE) break;
      if (release_spare()) continue;
      if (patience_ms <= 0) break;
      ::poll(nullptr, 0, pause_ms);
      patience_ms -= pause_ms;
    }
    refill();
    return -1;
  }

  /// Replaces the missing spares, if it can. Preserves `errno`.
  void refill() noexcept {
    int const saved = errno;
    for (std::atomic<int>& spare : spares_) {
      if (spare >= 0) continue;
      // Not `dup`: closing a duplicate frees no entry of the system's file table.
      int const opened = ::openat(directory_, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
      if (opened < 0) break;
      if (int const surplus = spare.exchange(opened); surplus >= 0) ::close(surplus);
    }
    errno = saved;
  }

 private:
  bool release_spare() noexcept {
    for (std::atomic<int>& spare : spares_) {
      int const held = spare.exchange(-1);
      if (held < 0) continue;
      ::close(held);
      return true;
    }
    return false;
  }

  int directory_;
  // To write a snapshot, to read one, and for two new segments.
  std::array<std::atomic<int>, 4> spares_{-1, -1, -1, -1};
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#endif
