// SPDX-License-Identifier: BSL-1.0
// For tests whose subject is the child of a process with threads. Others use `start_worker`.
#pragma once

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

namespace synod::test {

/// Whether `check` returns true in a forked child. A sanitizer's allocator may stay locked in the
/// child, so under a sanitizer one that hangs is started again.
bool holds_after_fork(auto const& check) {
#if defined(SYNOD_TESTS_SANITIZED)
  constexpr unsigned attempts = 3;
#else
  constexpr unsigned attempts = 1;
#endif
  int status = -1;
  for (unsigned attempt = 0; attempt < attempts; ++attempt) {
    pid_t const child = ::fork();
    if (child == 0) {
      ::alarm(60 / attempts);
      std::_Exit(check() ? 0 : 1);
    }
    if (child < 0 || ::waitpid(child, &status, 0) != child) return false;
    if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGALRM) break;
  }
  return status == 0;
}

}  // namespace synod::test
