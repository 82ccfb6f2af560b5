// SPDX-License-Identifier: BSL-1.0
// Creates the directory of a store: accessible to its owner only, and durable.
#pragma once

#include "synod/base/detail/supported_system.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "synod/adapters/detail/posix.hpp"
#include "synod/base/abi.hpp"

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

/// Call this before creating the store's LOCK file. Existing directories are synced too: an
/// operator or an interrupted start may have created them a moment ago.
inline int prepare_store_directory(std::string const& path) {
  if (int const failed = make_private_directories(path)) return failed;
  return ::access((path + "/LOCK").c_str(), F_OK) == 0 ? 0 : sync_ancestors(path);
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
