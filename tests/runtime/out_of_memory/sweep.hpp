// SPDX-License-Identifier: BSL-1.0
// Runs a workload once for each of its allocations, which then fails. The test's own process opens
// no store, since threads do not survive a fork.
#pragma once

#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <functional>
#include <new>
#include <string>
#include <thread>

#include "tests/support/log_script.hpp"
#include "tests/support/repetitions.hpp"

namespace synod::test::out_of_memory {

/// The allocation that takes this to 0 fails, in whatever thread.
extern std::atomic<std::int64_t> allocations_left;

/// Shared between the processes.
struct report {
  std::atomic<int> acknowledged;
  std::atomic<bool> has_failed;
  std::atomic<bool> is_intact;
  char problem[500];
};
extern report* current;
/// Of all threads, with the headers of the blocks.
extern std::atomic<std::int64_t> heap_bytes;
extern std::atomic<std::int64_t> peak_heap_bytes;

struct workload {
  /// Calls `arm()` before the allocations that may fail.
  std::function<void(scratch_directory const&, std::function<void()> const& arm)> run;
  /// With enough memory. Returns what is wrong, if anything.
  std::function<std::string(scratch_directory const&, int acknowledged)> check;
  /// Whether a run that hangs is a fault, even if it loses nothing.
  bool must_end = false;
};

/// The wait status of a process that runs `body`. SIGALRM ends it at the limit.
inline int status_of_child(unsigned limit_seconds, auto const& body) {
  pid_t const child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    // Catch2's handlers would report the child's death as a failure.
    for (int const each : {SIGABRT, SIGSEGV, SIGALRM}) signal(each, SIG_DFL);
    alarm(limit_seconds);
    body();
    std::_Exit(0);
  }
  int status = 0;
  waitpid(child, &status, 0);
  return status;
}

/// Returns whether `body` has returned.
inline bool in_child(unsigned limit_seconds, auto const& body) {
  return status_of_child(limit_seconds, body) == 0;
}

/// Tries every `stride`-th allocation, and under the sanitizers a fifth of those. Returns about how
/// many allocations the workload makes.
inline std::int64_t sweep(workload const& tried, std::int64_t stride = 1) {
  stride *= static_cast<std::int64_t>(5 / repetitions(5));
  void* const shared =
      mmap(nullptr, sizeof(report), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  REQUIRE(shared != MAP_FAILED);
  std::int64_t failing = 1;
  for (;; failing += stride) {
    current = new (shared) report{};
    scratch_directory const here;
    int const status = status_of_child(10, [&] {
      // Other threads go on while a process ends.
      std::set_terminate([] {
        std::this_thread::sleep_for(std::chrono::milliseconds{3});
        std::_Exit(1);
      });
      try {
        tried.run(here, [&] { allocations_left = failing; });
      } catch (std::exception const&) {  // the stores have been destroyed, as at an orderly end
        std::_Exit(1);
      }
    });
    in_child(60, [&] {
      std::string const problem = tried.check(here, current->acknowledged);
      problem.copy(current->problem, sizeof current->problem - 1);
      current->is_intact = problem.empty();
    });
    INFO("allocation " << failing << ": " << current->problem);
    REQUIRE(current->is_intact);
    if (tried.must_end && WIFSIGNALED(status)) REQUIRE(WTERMSIG(status) != SIGALRM);
    if (!current->has_failed) break;
  }
  munmap(shared, sizeof(report));
  return failing;
}

}  // namespace synod::test::out_of_memory
