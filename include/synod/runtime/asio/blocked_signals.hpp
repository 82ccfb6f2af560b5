// SPDX-License-Identifier: BSL-1.0
// Scoped signal masks. The library never changes the application's signal handlers.
#pragma once

#include <pthread.h>

#include <csignal>
#include <ctime>
#include <initializer_list>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime {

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

/// Discards a SIGPIPE that this thread raises within the scope. Does nothing on macOS, which sends
/// that signal to the whole process.
class discarded_sigpipe {
#if defined(__linux__)
 public:
  discarded_sigpipe() noexcept {
    sigemptyset(&pipe_);
    sigaddset(&pipe_, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &pipe_, &previous_);
  }
  discarded_sigpipe(discarded_sigpipe const&) = delete;
  discarded_sigpipe& operator=(discarded_sigpipe const&) = delete;
  ~discarded_sigpipe() {
    if (sigismember(&previous_, SIGPIPE) == 1) return;
    std::timespec const no_wait{};
    ::sigtimedwait(&pipe_, nullptr, &no_wait);
    ::pthread_sigmask(SIG_UNBLOCK, &pipe_, nullptr);
  }

 private:
  sigset_t pipe_{};
  sigset_t previous_{};
#endif
};

}  // namespace synod::inline SYNOD_ABI::runtime
