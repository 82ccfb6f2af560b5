// SPDX-License-Identifier: BSL-1.0
// The CPU time and the memory that this process uses.
#pragma once

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// A clock that runs only while the calling thread does.
inline instant thread_cpu_clock() noexcept {
  std::timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return {static_cast<std::uint64_t>(used.tv_sec) * 1'000'000'000 +
          static_cast<std::uint64_t>(used.tv_nsec)};
}

/// The resident set in bytes; on macOS, its peak. Empty if it cannot be read.
inline std::optional<std::uint64_t> resident_bytes() noexcept {
#if defined(__linux__)
  int const file = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  if (file < 0) return std::nullopt;
  std::array<char, 64> text{};
  bool const is_read = ::read(file, text.data(), text.size() - 1) > 0;
  ::close(file);
  if (!is_read) return std::nullopt;
  char* second = nullptr;
  (void)std::strtoull(text.data(), &second, 10);
  return std::strtoull(second, nullptr, 10) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
#else
  ::rusage used{};
  if (::getrusage(RUSAGE_SELF, &used) != 0) return std::nullopt;
  return static_cast<std::uint64_t>(used.ru_maxrss);
#endif
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
