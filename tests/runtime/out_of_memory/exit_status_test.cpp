// SPDX-License-Identifier: BSL-1.0
// The programs exit with status 1 however a failed allocation ends them.
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <new>
#include <system_error>
#include <thread>

#include "apps/tool/out_of_memory.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

/// The exit status, or the negated signal.
int end_of(void (*body)()) {
  pid_t const child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    std::set_terminate(std::abort);
    tool::exit_when_out_of_memory();
    body();
    std::_Exit(0);
  }
  int status = 0;
  waitpid(child, &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

void abort_while_unwinding() {
  try {
    std::get_new_handler()();
  } catch (std::bad_alloc const&) {
    std::abort();
  }
}

template <std::errc Code>
void throw_in_a_thread() {
  std::thread{[] { throw std::system_error{std::make_error_code(Code)}; }}.join();
}

}  // namespace

TEST_CASE("a program exits with 1 if it aborts after a failed allocation, and only then") {
  CHECK(end_of(abort_while_unwinding) == 1);
  CHECK(end_of([] { std::abort(); }) == -SIGABRT);
}

TEST_CASE("a program exits with 1 if a thread cannot start where no handler can catch that") {
  CHECK(end_of(throw_in_a_thread<std::errc::resource_unavailable_try_again>) == 1);
  CHECK(end_of(throw_in_a_thread<std::errc::invalid_argument>) == -SIGABRT);
}
// NOLINTEND(bugprone-chained-comparison)
