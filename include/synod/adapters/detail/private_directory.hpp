// SPDX-License-Identifier: BSL-1.0
// Creates the directory of a store: accessible to its owner only, and durable.
#pragma once

#include "synod/base/detail/supported_system.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <string_view>

#include "synod/adapters/detail/posix.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

// These functions return 0 or an errno value.

inline int make_private_directories(std::string const& path) {
  if (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) return 0;
  if (errno != ENOENT) return errno;
  std::string const parent = path.substr(0, path.rfind('/'));
  if (parent.empty() || parent == path) return ENOENT;
  if (int const failed = make_private_directories(parent)) return failed;
  return ::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST ? 0 : errno;
}

/// Syncs each ancestor up to the mount point, except those that this process may not read or sync.
inline int sync_ancestors(std::string path) {
  struct stat child{};
  if (::stat(path.c_str(), &child) != 0) return errno;
  while (true) {
    path += "/..";
    struct stat parent{};
    if (::stat(path.c_str(), &parent) != 0) return errno == EACCES ? 0 : errno;
    if (parent.st_dev != child.st_dev || parent.st_ino == child.st_ino) return 0;
    int const descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int const failed = descriptor >= 0 && sync_directory(descriptor) ? 0 : errno;
    if (descriptor >= 0) ::close(descriptor);
    if (failed != 0 && failed != EACCES && failed != EPERM && failed != EROFS) return failed;
    child = parent;
  }
}

/// Syncs the directory and its files, except those that this process may not read. LOCK is left
/// alone, because closing a descriptor of it would end a POSIX lock.
inline int sync_store_directory(std::string const& path) {
  ::DIR* const entries = ::opendir(path.c_str());
  if (entries == nullptr) return errno;
  int const directory = ::dirfd(entries);
  int failed = 0;
  while (::dirent const* const entry = failed == 0 ? ::readdir(entries) : nullptr) {
    struct stat found{};
    if (::fstatat(directory, entry->d_name, &found, 0) != 0 || !S_ISREG(found.st_mode) ||
        std::string_view{entry->d_name} == "LOCK")
      continue;
    int const file = ::openat(directory, entry->d_name, O_RDONLY | O_CLOEXEC);
    if (file < 0 ? errno != EACCES && errno != ENOENT : !sync_file(file)) failed = errno;
    if (file >= 0) ::close(file);
  }
  if (failed == 0 && !sync_directory(directory)) failed = errno;
  ::closedir(entries);
  return failed;
}

/// The name of an existing directory is synced too: an operator or an interrupted start may have
/// created, moved or copied it a moment ago.
inline int prepare_store_directory(std::string const& path) {
  if (int const failed = make_private_directories(path)) return failed;
  return sync_ancestors(path);
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
