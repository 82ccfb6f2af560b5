// SPDX-License-Identifier: BSL-1.0
// Runs a command for as long as this process keeps extending its time.
#pragma once

#include <sys/types.h>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace synodctl {

/// A child process that starts the command, and kills it and its descendants once the time is up or
/// this process is gone. All stay in this process group, so that job control treats them as one.
/// Create it while the process has one thread.
class supervisor {
 public:
  /// Throws `std::system_error`.
  supervisor(std::vector<std::string> const& command, std::string const& lock_name);
  supervisor(supervisor const&) = delete;
  supervisor& operator=(supervisor const&) = delete;
  ~supervisor() { stop(); }

  /// `until` is the first deadline.
  void start(std::uint64_t token, std::chrono::steady_clock::time_point until) const;
  void extend(std::chrono::steady_clock::time_point until) const;
  /// To the command and its descendants.
  void signal(int number) const;
  /// As a shell reports it; empty while the command runs.
  std::optional<int> exit_code();
  /// Kills whatever is left, and waits for it.
  void stop();

 private:
  int socket_ = -1;
  pid_t pid_ = -1;
  std::optional<int> exit_code_;
};

}  // namespace synodctl
