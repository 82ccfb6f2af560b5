// SPDX-License-Identifier: BSL-1.0
// Keeps the application's signals away from the library's threads and child processes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <pthread.h>

#include <csignal>
#include <initializer_list>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Blocks asynchronous signals in this thread for a scope. A thread or process started meanwhile
/// inherits the mask, so it is covered from its first instruction.
class blocked_signals {
 public:
  blocked_signals() noexcept {
    sigset_t blocked;
    sigfillset(&blocked);
    // Crash handlers and profilers need these in the thread that caused them.
    for (int const kept : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS, SIGPROF}) {
      sigdelset(&blocked, kept);
    }
    ::pthread_sigmask(SIG_BLOCK, &blocked, &previous_);
  }
  blocked_signals(blocked_signals const&) = delete;
  blocked_signals& operator=(blocked_signals const&) = delete;
  ~blocked_signals() { ::pthread_sigmask(SIG_SETMASK, &previous_, nullptr); }

 private:
  sigset_t previous_{};
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
