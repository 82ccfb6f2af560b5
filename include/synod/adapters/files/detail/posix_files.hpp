// SPDX-License-Identifier: BSL-1.0
// The system's files, as a log on plain files asks for them.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "synod/adapters/detail/directory_watch.hpp"
#include "synod/adapters/detail/file_opener.hpp"
#include "synod/adapters/detail/posix.hpp"
#include "synod/adapters/detail/private_directory.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/store/detail/file_log/files.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// A file descriptor that is closed at the end.
class owned_descriptor {
 public:
  explicit owned_descriptor(int value = -1) noexcept : value_(value) {}
  owned_descriptor(owned_descriptor&& other) noexcept : value_(std::exchange(other.value_, -1)) {}
  owned_descriptor& operator=(owned_descriptor&& other) noexcept {
    std::swap(value_, other.value_);
    return *this;
  }
  ~owned_descriptor() {
    if (value_ >= 0) ::close(value_);
  }

  int get() const noexcept { return value_; }
  explicit operator bool() const noexcept { return value_ >= 0; }

 private:
  int value_;
};

/// A directory that is locked against every other user of this class, in this process or another
/// one, for as long as it lives (`flock` on the file LOCK).
class posix_files {
 public:
  class file {
   public:
    explicit file(owned_descriptor at) noexcept : at_(std::move(at)) {}
    file(file&&) noexcept = default;
    file& operator=(file&&) noexcept = default;
    ~file() {
      at_ = owned_descriptor{};
      if (opener_) opener_->refill();
    }

    result<std::uint64_t> size() const noexcept {
      struct stat is{};
      if (::fstat(at_.get(), &is) != 0) return system_error();
      return static_cast<std::uint64_t>(is.st_size);
    }
    /// The system is asked to fetch what follows, so that the next read finds it in memory.
    error read(std::uint64_t offset, std::span<std::byte> to) const noexcept {
      if (to.empty()) return {};
      auto const count = static_cast<::off_t>(to.size());
      detail::advise_read_ahead(at_.get(), static_cast<::off_t>(offset), 4 * count);
      while (!to.empty()) {
        ::ssize_t const n = ::pread(at_.get(), to.data(), to.size(), static_cast<::off_t>(offset));
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return system_error();
        if (n == 0) return {errc::corrupt, "unexpected end of file", 0};
        to = to.subspan(static_cast<std::size_t>(n));
        offset += static_cast<std::uint64_t>(n);
      }
      return {};
    }
    error write(std::uint64_t offset, std::span<std::byte const> from) noexcept {
      while (!from.empty()) {
        ::ssize_t const n =
            ::pwrite(at_.get(), from.data(), from.size(), static_cast<::off_t>(offset));
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return system_error();
        from = from.subspan(static_cast<std::size_t>(n));
        offset += static_cast<std::uint64_t>(n);
      }
      return {};
    }
    error sync() noexcept { return detail::sync_file(at_.get()) ? error{} : system_error(); }
    error settle() noexcept {
      error const bad = sync();
      detail::advise_drop_cache(at_.get());
      return bad;
    }

   private:
    friend posix_files;

    owned_descriptor at_;
    std::shared_ptr<detail::file_opener> opener_;
  };

  /// Makes the directory, where there is none, and locks it. `why` gets the text of an error.
  /// Errors: `bad_option` (the path is no directory), `duplicate` (in use), `write_failed`.
  static result<posix_files> open(std::string const& path, std::string& why) {
    auto const say = [&](error const& what) {
      why = path + ": " + text_of(what);
      return what;
    };
    if (struct stat there{}; ::stat(path.c_str(), &there) == 0 && !S_ISDIR(there.st_mode)) {
      return say({errc::bad_option, "is not a directory", 0});
    }
    if (int const failed = detail::prepare_store_directory(path)) return say(system_error(failed));
    posix_files files;
    files.watch_ = detail::directory_watch(path);
    int const directory = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) return say(system_error());
    files.opener_ = std::make_shared<detail::file_opener>(directory);
    files.lock_ = owned_descriptor{::openat(directory, "LOCK", O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
    if (!files.lock_) return say(system_error());
    if (::flock(files.lock_.get(), LOCK_EX | LOCK_NB) != 0) {
      if (errno != EWOULDBLOCK) return say(system_error());
      return say({errc::duplicate, "is in use by a running process", 0});
    }
    return files;
  }

  result<std::vector<std::string>> list() const {
    int const again = ::openat(opener_->directory(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    ::DIR* const entries = again < 0 ? nullptr : ::fdopendir(again);  // which closes it
    if (entries == nullptr) {
      owned_descriptor const unused{again};
      return system_error();
    }
    std::vector<std::string> names;
    errno = 0;
    while (::dirent const* const entry = ::readdir(entries)) {
      std::string name = entry->d_name;
      if (name != "." && name != ".." && name != "LOCK" && name != "lost+found")
        names.push_back(std::move(name));
    }
    int const failed = errno;
    ::closedir(entries);
    if (failed != 0) return system_error(failed);
    return names;
  }
  /// Like `create` and `replace`, uses a spare descriptor if none is free, or else waits up to ten
  /// seconds for one.
  result<file> open(std::string const& name) const {
    auto opened = adopt(opener_->open(name.c_str(), O_RDWR));
    if (opened.error().place == ENOENT) return error{errc::unknown, "", ENOENT};
    return opened;
  }
  /// Fails at once if no descriptor is free. For checks that can be skipped.
  result<file> try_open(std::string const& name) const {
    return adopt(::openat(opener_->directory(), name.c_str(), O_RDWR | O_CLOEXEC));
  }
  /// For writes around the system's memory that are on disk when they are done. Offsets, lengths
  /// and addresses are multiples of 4096.
  result<owned_descriptor> open_direct(std::string const& name) const {
    if constexpr (detail::direct_io_flag == 0) return system_error(ENOTSUP);
    owned_descriptor at{::openat(opener_->directory(), name.c_str(),
                                 O_WRONLY | detail::direct_io_flag | O_CLOEXEC | O_DSYNC)};
    if (!at) return system_error();
    return at;
  }
  result<file> create(std::string const& name, std::uint64_t bytes) const {
    auto opened = adopt(opener_->open(name.c_str(), O_RDWR | O_CREAT | O_TRUNC));
    if (!opened) return opened;
    file made = std::move(opened).value();
    // Zeros that are written: blocks that are merely reserved are converted at the first write. In
    // parts, since a sync of the log waits behind whatever the disk is busy with.
    std::vector<std::byte> const zeros(
        static_cast<std::size_t>(std::min<std::uint64_t>(bytes, 256u << 10)));
    for (std::uint64_t done = 0; done < bytes;) {
      auto const part = std::span{zeros}.first(
          static_cast<std::size_t>(std::min<std::uint64_t>(zeros.size(), bytes - done)));
      error bad = made.write(done, part);
      if (bad.code == errc::ok) bad = made.sync();
      if (bad.code != errc::ok) return bad;
      done += part.size();
    }
    if (!detail::sync_directory(opener_->directory())) return system_error();
    return made;
  }
  /// To free the blocks of a large file takes up to a second for each GiB, and happens when it is
  /// closed for the last time: a thread of its own does that, which nobody waits for.
  error remove(std::string const& name) const {
    auto held = std::make_unique<owned_descriptor>(
        ::openat(opener_->directory(), name.c_str(), O_RDONLY | O_CLOEXEC));
    if (::unlinkat(opener_->directory(), name.c_str(), 0) != 0) return system_error();
    if (::lseek(held->get(), 0, SEEK_END) < off_t{4} << 20) return {};
    auto const close = [](void* which) -> void* {
      delete static_cast<owned_descriptor*>(which);
      return nullptr;
    };
    owned_descriptor* const last = held.release();
    pthread_t closer;
    if (::pthread_create(&closer, nullptr, close, last) == 0) {
      ::pthread_detach(closer);
    } else {
      close(last);
    }
    return {};
  }
  /// Makes `bytes` the whole content of a file, or leaves it as it was. On disk when it returns,
  /// which takes two syncs.
  error replace(std::string const& name, std::span<std::byte const> bytes) const {
    std::string const next = name + ".new";
    int const at = opener_->directory();
    auto opened = adopt(opener_->open(next.c_str(), O_RDWR | O_CREAT | O_TRUNC));
    if (!opened) return opened.error();
    file made = std::move(opened).value();
    if (error const bad = made.write(0, bytes); bad.code != errc::ok) return bad;
    if (error const bad = made.sync(); bad.code != errc::ok) return bad;
    bool const done =
        ::renameat(at, next.c_str(), at, name.c_str()) == 0 && detail::sync_directory(at);
    return done ? error{} : system_error();
  }
  error sync() const {
    int const failed = detail::sync_store_directory(path());
    return failed == 0 ? error{} : system_error(failed);
  }
  std::string explain(error const& what) const { return text_of(what); }
  /// Free space on the volume; empty if it is unknown. Makes one system call.
  std::optional<std::uint64_t> available_bytes() const {
    struct statvfs volume{};
    if (::fstatvfs(opener_->directory(), &volume) != 0) return std::nullopt;
    return detail::available_bytes(volume);
  }

  // These need no free descriptor. The `check` functions return what is wrong, or an empty string.

  std::string const& path() const noexcept { return watch_.path(); }
  std::string check_directory() const { return watch_.check(opener_->directory()); }
  std::string check_file(std::string const& name, file const& held) const {
    return detail::check_link(opener_->directory(), name, held.at_.get());
  }
  std::string check_exists(std::string const& name) const {
    return detail::check_link(opener_->directory(), name, -1);
  }
  std::string check_lock() const {
    return detail::check_link(opener_->directory(), "LOCK", lock_.get());
  }

 private:
  posix_files() = default;

  result<file> adopt(int descriptor) const {
    if (descriptor < 0) return system_error();
    file opened{owned_descriptor{descriptor}};
    opened.opener_ = opener_;
    return opened;
  }
  static error system_error(int number = errno) noexcept {
    return {errc::write_failed, "", static_cast<std::uint64_t>(number)};
  }
  static std::string text_of(error const& what) {
    if (what.place == 0) return what.what;
    return std::generic_category().message(static_cast<int>(what.place));
  }

  std::shared_ptr<detail::file_opener> opener_;
  owned_descriptor lock_;
  detail::directory_watch watch_;
};

static_assert(wal::file_directory<posix_files>);

}  // namespace synod::inline SYNOD_ABI::adapters

#endif
