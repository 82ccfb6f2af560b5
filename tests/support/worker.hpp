// SPDX-License-Identifier: BSL-1.0
// Tests that need another process. Threads do not survive a fork, and the locks that they hold,
// such as those of a sanitizer's allocator, stay locked in the child. So this program is started
// once more, on a hidden test case that reads what to do from its environment.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/types.h>
#include <unistd.h>
#if defined(__linux__)
#include <sys/prctl.h>
#else
extern char** environ;
#endif

#include <csignal>
#include <cstdlib>
#include <string>
#include <vector>

#include "synod/adapters/detail/posix.hpp"
#include "tests/support/catch.hpp"

namespace synod::test {

/// Starts the hidden test case of that name, with one word for it. It inherits only the standard
/// streams. On Linux it dies with the calling thread: ctest would wait for an orphan's output.
inline pid_t start_worker(std::string const& name, std::string const& word) {
  std::string const setting = "SYNOD_WORKER=" + word;
  std::vector<char const*> environment{setting.c_str()};
  for (char** each = environ; *each != nullptr; ++each) environment.push_back(*each);
  environment.push_back(nullptr);
  pid_t const child = fork();
  if (child == 0) {  // must not allocate
#if defined(__linux__)
    prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
    adapters::detail::close_other_descriptors(-1);
    execle("/proc/self/exe", "worker", name.c_str(), static_cast<char*>(nullptr),
           environment.data());
    std::_Exit(99);
  }
  REQUIRE(child > 0);
  return child;
}
/// The word, in the worker; empty where the case was merely chosen by hand.
inline std::string worker_word() {
  char const* const word = std::getenv("SYNOD_WORKER");
  return word == nullptr ? "" : word;
}

/// A value of zeros in a file that both processes see.
template <class T>
T& shared_value(std::string const& file) {
  int const at = open(file.c_str(), O_RDWR | O_CREAT, 0600);
  REQUIRE(at >= 0);
  REQUIRE(ftruncate(at, sizeof(T)) == 0);
  void* const shared = mmap(nullptr, sizeof(T), PROT_READ | PROT_WRITE, MAP_SHARED, at, 0);
  close(at);
  REQUIRE(shared != MAP_FAILED);
  return *static_cast<T*>(shared);
}

}  // namespace synod::test
