// SPDX-License-Identifier: BSL-1.0
// Finds and kills the descendants of this process.
#pragma once

#include <sys/types.h>
#include <string>
#include <vector>

namespace synodctl {

/// Orphaned descendants then become children of this process. Only on Linux.
void adopt_orphans();
/// This process gets the signal when its parent dies. Only on Linux.
void signal_at_death_of_parent(int number);

class process_tree {
 public:
  /// Adopts orphans. Children that exist already, such as those of a shell's process substitution,
  /// are not part of the tree.
  process_tree();

  /// Those that run, parents first.
  std::vector<pid_t> members() const;
  /// Kills the members and waits for them. Returns those that remain.
  std::vector<pid_t> kill();

  pid_t command = 0;  ///< the only member that is known without /proc; 0: none

 private:
  std::vector<pid_t> foreign_;
};

/// Whether the process has left `session` and given up its standard streams.
bool is_daemon(pid_t id, pid_t session);
/// For a message: "process 7 (sleep), process 9 (gzip)".
std::string describe(std::vector<pid_t> const& processes);

}  // namespace synodctl
