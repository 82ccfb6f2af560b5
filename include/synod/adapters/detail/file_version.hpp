// SPDX-License-Identifier: BSL-1.0
// Tells whether a file has changed.
#pragma once

#include <sys/stat.h>

#include <array>
#include <cstdint>
#include <ctime>
#include <string>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Device, inode, size and status change time. Unlike the modification time, that one follows
/// `chmod` and cannot be preserved by `cp -p`.
using file_version = std::array<std::int64_t, 5>;

/// All zero unless it is a regular file.
inline file_version version_of_file(std::string const& path) noexcept {
  struct stat found{};
  if (stat(path.c_str(), &found) != 0 || !S_ISREG(found.st_mode)) return {};
#if defined(__linux__)
  std::timespec const changed = found.st_ctim;
#else
  std::timespec const changed = found.st_ctimespec;
#endif
  return {static_cast<std::int64_t>(found.st_dev), static_cast<std::int64_t>(found.st_ino),
          found.st_size, changed.tv_sec, changed.tv_nsec};
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
