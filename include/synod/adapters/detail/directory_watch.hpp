// SPDX-License-Identifier: BSL-1.0
// Detects that an open store's directory or files were deleted, moved or replaced.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// A path that survives `chdir`. Symbolic links stay, because a restart would follow them again.
inline std::string absolute_path(std::string path) {
  if (path.starts_with('/')) return path;
  std::unique_ptr<char, decltype(&std::free)> const here{::realpath(".", nullptr), &std::free};
  if (!here) return path;
  std::string base = here.get();
  while (path.starts_with("../") || path.starts_with("./")) {
    if (path[1] == '.' && !base.empty()) base.erase(base.rfind('/'));
    path.erase(0, path.find('/') + 1);
  }
  return base + (base.ends_with('/') ? "" : "/") + path;
}

inline bool is_same_file(struct stat const& a, struct stat const& b) noexcept {
  return a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/// Why `name` no longer leads to the open file; empty if it does, or if that cannot be determined.
/// The open descriptor keeps the inode number stable on overlayfs, and prevents its reuse.
inline std::string check_link(int directory, std::string const& name, int open_file) {
  struct stat named{};
  struct stat held{};
  if (::fstatat(directory, name.c_str(), &named, 0) != 0) {
    return errno == ENOENT || errno == ENOTDIR ? "was deleted or moved while in use" : "";
  }
  if (::fstat(open_file, &held) != 0 || is_same_file(named, held)) return {};
  return "was replaced while in use";
}

/// The path under which a store was opened.
class directory_watch {
 public:
  directory_watch() = default;
  explicit directory_watch(std::string const& path) : path_(absolute_path(path)) {
    (void)::stat("/", &root_);
  }

  std::string const& path() const noexcept { return path_; }
  /// Why the path no longer leads to this directory; otherwise empty.
  std::string check(int directory) const {
    std::string const cause = check_link(AT_FDCWD, path_, directory);
    if (cause.empty() || !path_.starts_with('/')) return {};
    if (struct stat root{}; ::stat("/", &root) != 0 || !is_same_file(root, root_))
      return {};  // chroot
    return describe(cause);
  }
  /// For a store that opens its files by path: also reports another directory after `chroot`.
  std::string check_before_use(int directory) const {
    if (::access(path_.c_str(), F_OK) != 0) return check(directory);
    std::string const cause = check_link(AT_FDCWD, path_, directory);
    return cause.empty() ? cause : describe(cause);
  }

 private:
  std::string describe(std::string const& cause) const {
    return path_ + ": the data directory " + cause;
  }

  std::string path_;
  struct stat root_{};
};

/// How long a path may lead elsewhere, as while a symbolic link is recreated.
inline constexpr std::chrono::milliseconds path_grace_period{200};

/// Runs a check once a second. A finding counts once a second run confirms it, so a symbolic link
/// that is being recreated raises no alarm.
class periodic_check {
 public:
  using clock = std::chrono::steady_clock;

  clock::time_point due() const noexcept { return due_; }
  /// `check()` and the result are empty if all is well.
  std::string run(auto&& check) {
    std::string const found = check();
    due_ = clock::now() + (found.empty() ? period : path_grace_period);
    return std::exchange(previous_, found) == found ? found : std::string{};
  }

 private:
  static constexpr std::chrono::milliseconds period{1000};

  clock::time_point due_ = clock::now() + period;
  std::string previous_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#endif
