// SPDX-License-Identifier: BSL-1.0
// Runs a command for as long as this process keeps extending its time.
//
//     synodctl            holds the lock
//       sentinel          a shell; see sentinel.hpp
//         supervisor      enforces the deadline, from a session of its own
//           command
//
// All but the supervisor share a process group, so that job control treats them as one. On Linux,
// each of the first three adopts orphans, and kills what is left if the other two are killed.
#pragma once

#include <sys/types.h>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>
#include "apps/synodctl/process_tree.hpp"

namespace synodctl {

/// Like the clock of a lease, it keeps running while the machine is suspended.
std::chrono::nanoseconds uptime();

struct job {
  std::vector<std::string> command;
  std::string lock_name;
  std::chrono::nanoseconds grace{};         ///< between SIGTERM and SIGKILL
  std::chrono::nanoseconds orphan_grace{};  ///< the same, if synodctl has died
};

/// The job is the command with its descendants. Create this while the process has one thread.
class supervisor {
 public:
  struct progress {
    pid_t supervisor = 0;
    pid_t command = 0;
    int exit_code = -1;          ///< of the command, as a shell reports it; -1 while it runs
    bool is_expired = false;     ///< the job is stopped because its time is up
    bool is_over = false;        ///< nothing runs, or nothing more can be done about it
    bool has_survivors = false;  ///< they have been reported on the standard error
  };

  /// Throws `std::system_error`.
  explicit supervisor(job const& what);
  supervisor(supervisor const&) = delete;
  supervisor& operator=(supervisor const&) = delete;
  /// Kills whatever is left, and waits for it.
  ~supervisor();

  /// The job is killed at the `uptime` `until`, and gets SIGTERM a grace period earlier.
  void start(std::uint64_t token, std::chrono::nanoseconds until);
  void extend(std::chrono::nanoseconds until);
  /// Begins the grace period now.
  void expire() const;
  /// To the command alone, unless it has got the signal as a member of this process group.
  void signal(int number, bool reached_group) const;
  /// Stops what the command has left behind, unless that ends by itself within a second.
  void stop_remainder() const;
  /// Does the supervisor's work if that has died or missed the deadline.
  progress const& check();
  int sentinel_socket() const { return sentinel_socket_; }

 private:
  void take_over();

  process_tree tree_;
  int socket_ = -1;
  int sentinel_socket_ = -1;
  pid_t sentinel_ = -1;
  std::optional<std::chrono::nanoseconds> until_;
  progress known_;
};

}  // namespace synodctl
