// SPDX-License-Identifier: BSL-1.0
// The system calls that differ between Linux (glibc, musl) and macOS.
#pragma once

#include "synod/base/detail/supported_system.hpp"

#include <fcntl.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#if defined(__linux__)
#include <sys/prctl.h>
#include <sys/syscall.h>
#endif

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <ctime>
#include <optional>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

static_assert(sizeof(::off_t) >= 8,
              "synod: on a 32-bit system, compile with -D_FILE_OFFSET_BITS=64");

// Functions that return bool set errno on failure.

#if defined(__linux__)

/// Makes a file's data, or a directory's entries, survive a power loss.
inline bool sync_file(int descriptor) noexcept { return ::fdatasync(descriptor) == 0; }
inline bool sync_directory(int descriptor) noexcept { return ::fsync(descriptor) == 0; }

/// The flag of `open` for direct I/O; 0 where a write cannot be durable without a sync.
inline constexpr int direct_io_flag = O_DIRECT;

inline void advise_read_ahead(int descriptor, ::off_t offset, ::off_t bytes) noexcept {
  (void)::posix_fadvise(descriptor, offset, bytes, POSIX_FADV_WILLNEED);
}
inline void advise_drop_cache(int descriptor) noexcept {
  (void)::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED);
}

/// Two connected close-on-exec stream sockets.
inline bool open_socket_pair(std::array<int, 2>& ends) noexcept {
  return ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0;
}

/// Affects the calling thread only. Next to a busy thread it still gets a tenth of a core.
inline void lower_thread_priority() noexcept { [[maybe_unused]] int const now = ::nice(10); }

inline void exit_with_parent() noexcept { ::prctl(PR_SET_PDEATHSIG, SIGKILL); }

#else

// On macOS, fsync leaves the data in the drive's cache. There is no fallback to it: a file system
// without F_FULLFSYNC cannot hold a log safely.
inline bool sync_file(int descriptor) noexcept { return ::fcntl(descriptor, F_FULLFSYNC) != -1; }
inline bool sync_directory(int descriptor) noexcept { return sync_file(descriptor); }

inline constexpr int direct_io_flag = 0;

inline void advise_read_ahead(int, ::off_t, ::off_t) noexcept {}
inline void advise_drop_cache(int) noexcept {}

inline bool open_socket_pair(std::array<int, 2>& ends) noexcept {
  if (::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) != 0) return false;
  int const on = 1;
  for (int const end : ends) {
    ::fcntl(end, F_SETFD, FD_CLOEXEC);
    ::setsockopt(end, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on);
  }
  return true;
}

inline void lower_thread_priority() noexcept {
  ::pthread_set_qos_class_self_np(QOS_CLASS_UTILITY, 0);
}

// macOS has no such request. The child exits when its next write to the parent fails.
inline void exit_with_parent() noexcept {}

#endif

/// Gives a file a new name, atomically, unless that name exists. The old name may remain.
inline bool publish_file(char const* from, char const* to) noexcept {
#if defined(SYS_renameat2)  // NFS lacks this, and FAT and SMB lack hard links
  constexpr unsigned no_replace = 1;
  if (::syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, no_replace) == 0) return true;
#endif
  return ::link(from, to) == 0;
}

/// Free space for unprivileged users. Empty if the file system reports no size, as ramfs does.
inline std::optional<std::uint64_t> available_bytes(struct statvfs const& volume) noexcept {
  if (volume.f_blocks == 0) return std::nullopt;
  return std::uint64_t{volume.f_bavail} * volume.f_frsize;
}

/// Closes every descriptor except the standard streams and `kept`. Safe after `fork`.
inline void close_other_descriptors(int kept) noexcept {
#if defined(SYS_close_range)  // fails before Linux 5.9, and under some seccomp profiles
  if ((kept <= 3 || ::syscall(SYS_close_range, 3, kept - 1, 0) == 0) &&
      ::syscall(SYS_close_range, kept < 3 ? 3 : kept + 1, ~0u, 0) == 0) {
    return;
  }
#endif
  for (int descriptor = 3, limit = ::getdtablesize(); descriptor < limit; ++descriptor) {
    if (descriptor != kept) ::close(descriptor);
  }
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
