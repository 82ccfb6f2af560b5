// SPDX-License-Identifier: BSL-1.0
// Process setup that the servers and the proxy share.
#pragma once

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <initializer_list>

namespace synod_daemon {

// Ignores the signals that terminate a process by default but are not requests to stop. A write
// to a closed pipe or past the file size limit then fails with an error. A handler that is
// installed later takes precedence.
inline void ignore_stray_signals() noexcept {
  for (int const stray : {SIGHUP, SIGPIPE, SIGUSR1, SIGUSR2, SIGALRM, SIGVTALRM, SIGXFSZ, SIGIO}) {
    std::signal(stray, SIG_IGN);
  }
#ifdef __linux__
  std::signal(SIGPWR, SIG_IGN);
  for (int stray = SIGRTMIN; stray <= SIGRTMAX; ++stray) std::signal(stray, SIG_IGN);
#endif
}

// Points closed standard streams at /dev/null. Otherwise a data file or a socket would take
// descriptor 2 and receive the log. Returns false if one is still closed.
[[nodiscard]] inline bool open_standard_streams() noexcept {
  for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; ++stream) {
    bool const closed = ::fcntl(stream, F_GETFD) == -1 && errno == EBADF;
    if (closed && ::open("/dev/null", O_RDWR) != stream) return false;
  }
  return true;
}

// Call first in main(), and exit if it returns false.
[[nodiscard]] inline bool prepare_process() noexcept {
  ignore_stray_signals();
  return open_standard_streams();
}

// Raises the soft descriptor limit as far as the system allows. Returns the limit now in force.
inline std::uint64_t raise_descriptor_limit() noexcept {
  constexpr rlim_t usual = 1024;
  constexpr rlim_t ample = rlim_t{1} << 30;
  rlimit current{usual, usual};
  ::getrlimit(RLIMIT_NOFILE, &current);
  // The hard limit may exceed what the kernel accepts, as on macOS.
  for (rlim_t wanted = std::min(current.rlim_max, ample); wanted > current.rlim_cur; wanted /= 2) {
    rlimit const raised{wanted, current.rlim_max};
    if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) return wanted;
  }
  return current.rlim_cur;
}

// Blocks SIGHUP in this thread, and in the threads that it starts, or unblocks it. Block it
// before reading the settings and unblock it once a handler is installed, so that a reload
// requested during startup is not lost. Block it again before an asio::signal_set for it is
// destroyed: that restores the default action, which terminates the process.
inline void block_reload_signal(bool blocked) noexcept {
  sigset_t reload;
  sigemptyset(&reload);
  sigaddset(&reload, SIGHUP);
  ::pthread_sigmask(blocked ? SIG_BLOCK : SIG_UNBLOCK, &reload, nullptr);
}

}  // namespace synod_daemon
