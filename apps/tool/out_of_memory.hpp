// SPDX-License-Identifier: BSL-1.0
// Gives a lack of memory its documented exit status, also where no handler can catch it.
#pragma once

#include <unistd.h>
#include <atomic>
#include <csignal>

#include <cstdlib>
#include <exception>
#include <new>
#include <string_view>
#include <system_error>

namespace tool {

[[noreturn]] inline void exit_for_memory(
    std::string_view line = "error: out of memory\n") noexcept {
  [[maybe_unused]] auto const written = ::write(STDERR_FILENO, line.data(), line.size());
  std::_Exit(1);
}

/// Call it once, before any thread starts. An allocation that fails in a thread or in a `noexcept`
/// function then ends the program with status 1, instead of aborting it. So does a thread that
/// cannot start there.
inline void exit_when_out_of_memory() {
  // g++ before 14 may call `std::terminate` without a current exception.
  static thread_local bool has_failed = false;
  static std::atomic<bool> has_failed_anywhere{false};
  // RocksDB fails assertions while it unwinds, and a command that throws aborts.
  (void)std::signal(SIGABRT, [](int) {
    if (has_failed_anywhere) exit_for_memory();
    (void)std::signal(SIGABRT, SIG_DFL);
    (void)std::raise(SIGABRT);
  });
  std::set_new_handler([] {
    has_failed_anywhere = true;
    has_failed = true;
    throw std::bad_alloc{};
  });
  static std::terminate_handler const previous = std::set_terminate([] {
    bool is_out_of_memory = has_failed;
    try {
      if (std::current_exception()) throw;
    } catch (std::bad_alloc const&) {
      is_out_of_memory = true;
    } catch (std::system_error const& failure) {
      if (failure.code() == std::errc::resource_unavailable_try_again) {
        exit_for_memory("error: out of memory or threads\n");
      }
      is_out_of_memory = false;
    } catch (...) {
      is_out_of_memory = false;
    }
    if (!is_out_of_memory) previous();
    exit_for_memory();
  });
}

}  // namespace tool
