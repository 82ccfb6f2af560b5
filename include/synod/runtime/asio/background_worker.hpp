// SPDX-License-Identifier: BSL-1.0
// Runs a job off the loop, at low priority: in a thread or in a child process.
#pragma once

#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <span>
#include <thread>
#include <utility>

#include "synod/adapters/detail/posix.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// False if `action` throws.
bool runs_without_exception(auto&& action) noexcept {
  try {
    action();
    return true;
  } catch (...) {
    return false;
  }
}

/// Blocks while the socket is full. False if its other end is closed.
inline bool send_all(int to, std::span<std::byte const> rest) noexcept {
  while (!rest.empty()) {
    ssize_t const n = ::send(to, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (n < 0 && errno != EINTR) return false;
    if (n > 0) rest = rest.subspan(static_cast<std::size_t>(n));
  }
  return true;
}

/// One job at a time. Jobs run with signals blocked: a signal to the process group must neither end
/// a child nor run the parent's handlers in it.
class background_worker {
 public:
  /// A child deadlocks if it needs a lock that another thread held during the `fork`.
  static constexpr std::chrono::minutes child_timeout{30};

  background_worker() = default;
  background_worker(background_worker const&) = delete;
  background_worker& operator=(background_worker const&) = delete;
  ~background_worker() { finish(); }

  /// `job` must not throw. Throws if no thread can be started. A job that calls may have to wait
  /// for `is_urgent`, and keeps the loop's priority.
  template <class Job>
  void start_thread(Job job, bool is_urgent = false) {
    finish();
    blocked_signals const inherited;
    is_thread_done_ = false;
    thread_ = std::thread([this, is_urgent, run = std::move(job)]() mutable {
      if (!is_urgent) adapters::detail::lower_thread_priority();
      run();
      is_thread_done_ = true;
    });
  }
  /// Hands the descriptor `output` to a child, which closes all others. If `fork` fails or `job`
  /// throws, the reader sees an early end of the stream.
  void start_child(int output, auto const& job) noexcept {
    blocked_signals const inherited;
    child_ = ::fork();
    if (child_ == 0) {
      adapters::detail::close_other_descriptors(output);
      adapters::detail::exit_with_parent();
      adapters::detail::lower_thread_priority();
      ::_exit(runs_without_exception(job) ? 0 : 1);
    }
    ::close(output);
  }

  /// Whether no job runs. Does not wait for one.
  bool is_idle() noexcept {
    if (child_ > 0 && ::waitpid(child_, nullptr, WNOHANG) != 0) child_ = 0;
    return child_ <= 0 && (!thread_.joinable() || is_thread_done_);
  }
  void kill_child() noexcept {
    // If the application has reaped the child, its ID may belong to another process.
    if (child_ > 0 && !is_idle()) ::kill(child_, SIGKILL);
  }
  void restart_child_timeout() noexcept {
    kill_at_ = std::chrono::steady_clock::now() + child_timeout;
  }
  void kill_overdue_child() noexcept {
    if (std::chrono::steady_clock::now() >= kill_at_) kill_child();
  }
  /// Kills a child, and waits for it or for the thread.
  void finish() noexcept {
    kill_child();
    if (thread_.joinable()) thread_.join();
    while (!is_idle()) ::usleep(1000);
  }

 private:
  pid_t child_ = 0;  // 0 or less: none
  std::chrono::steady_clock::time_point kill_at_;
  std::thread thread_;
  std::atomic<bool> is_thread_done_{false};
};

}  // namespace synod::inline SYNOD_ABI::runtime
