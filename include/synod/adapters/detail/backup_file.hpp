// SPDX-License-Identifier: BSL-1.0
// Reads and writes backup files. Everything here blocks, and throws `service_error`.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string>
#include <system_error>
#include <utility>

#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/store/detail/backup_format.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

[[noreturn]] inline void throw_backup_error(std::string const& path, std::string const& why) {
  throw service_error(path + ": " + why, failure_kind::data);
}
[[noreturn]] inline void throw_backup_error(std::string const& path, int number = errno) {
  throw_backup_error(path, std::generic_category().message(number));
}
/// Why a final backup cannot begin.
inline constexpr char const* cannot_seal =
    "the cluster cannot be sealed until all its nodes have connected with a release after 0.3.0; "
    "start, upgrade or remove the others";
/// After the error of a final backup that may have logged its seal.
inline constexpr char const* may_be_sealed =
    ". The cluster may be sealed, and then rejects commands: repeat the final backup, or abandon "
    "the move with unseal or `synodctl unseal`";

inline void check_backup_io(std::string const& path, error const& outcome) {
  if (outcome.code == errc::ok) return;
  if (outcome.place == 0) throw_backup_error(path, outcome.what);
  throw_backup_error(path, static_cast<int>(outcome.place));
}

/// `etcdctl snapshot save` accepts only blocks of 512 bytes that are followed by their SHA-256. The
/// last block ends with this mark and the length of the backup.
inline constexpr std::uint64_t padded_backup_mark = 0x444150444f4e5953;  // "SYNODPAD"
inline constexpr std::uint64_t padded_backup_block = 512;

/// The size of a file without such padding.
std::uint64_t unpadded_size(auto& read, std::uint64_t size) {
  constexpr std::uint64_t digest_bytes = 32;
  if (size < padded_backup_block || size % padded_backup_block != digest_bytes) return size;
  std::array<std::byte, 16> end{};
  read(size - digest_bytes - end.size(), std::span{end});
  std::uint64_t const length = synod::detail::number_at(end.data() + 8, 8);
  bool const is_padded = synod::detail::number_at(end.data(), 8) == padded_backup_mark &&
                         length < size && size - length < 2 * padded_backup_block;
  return is_padded ? length : size;
}

/// Verifies a backup, and passes its contents to `write` as `backup_decoder` does.
backup_info read_backup(std::string const& path, auto&& write) {
  owned_descriptor opened{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  struct stat status{};
  if (!opened || ::fstat(opened.get(), &status) != 0) throw_backup_error(path);
  if (!S_ISREG(status.st_mode)) throw_backup_error(path, "not a regular file");
  posix_files::file const file{std::move(opened)};
  auto read = [&](std::uint64_t offset, std::span<std::byte> to) {
    check_backup_io(path, file.read(offset, to));
  };
  std::uint64_t const size = unpadded_size(read, static_cast<std::uint64_t>(status.st_size));
  auto const info = synod::detail::backup_decoder{read, size}.run(write);
  if (info) return *info;
  throw_backup_error(path,
                     info.error().what + (" (offset " + std::to_string(info.error().place) + ")"));
}

/// A private temporary file that gets its name once it is complete, durable and verified.
class backup_output {
 public:
  explicit backup_output(std::string const& path)
      : path_(absolute_path(path)), temporary_(path_ + ".partial-XXXXXX") {
    if (struct stat taken{}; ::lstat(path_.c_str(), &taken) == 0) throw_backup_error(path_, EEXIST);
    std::string const parent = path_.substr(0, path_.rfind('/') + 1) + ".";
    directory_ = owned_descriptor{::open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (!directory_) throw_backup_error(path_);
    owned_descriptor created{::mkostemp(temporary_.data(), O_CLOEXEC)};
    if (!created) throw_backup_error(path_);
    file_ = posix_files::file{std::move(created)};
  }
  backup_output(backup_output const&) = delete;
  backup_output& operator=(backup_output const&) = delete;
  ~backup_output() { ::unlink(temporary_.c_str()); }

  /// The volume may be the log's, so the backup must not fill it.
  void require_space(std::uint64_t bytes) const {
    constexpr std::uint64_t reserve = 64u << 20;
    struct statvfs volume{};
    if (::fstatvfs(directory_.get(), &volume) == 0 &&
        available_bytes(volume).value_or(UINT64_MAX) < bytes + reserve) {
      throw_backup_error(path_, "the backup would leave less than 64 MiB free on the volume");
    }
  }
  /// Syncs once per MiB, so that a sync of the log never queues behind much data.
  void append(std::span<std::byte const> bytes) {
    check_backup_io(path_, file_.write(size_, bytes));
    std::uint64_t const before = std::exchange(size_, size_ + bytes.size());
    if (before >> 20 != size_ >> 20) check_backup_io(path_, file_.sync());
  }
  /// Calls `on_progress()`, which may throw, while it reads the file back.
  backup_info publish(auto&& on_progress) {
    check_backup_io(path_, file_.settle());
    backup_info info = read_backup(temporary_, [&](log_batch const&, payload) { on_progress(); });
    if (!publish_file(temporary_.c_str(), path_.c_str()) || !sync_directory(directory_.get()))
      throw_backup_error(path_);
    return info;
  }

 private:
  std::string path_;
  std::string temporary_;
  owned_descriptor directory_;
  posix_files::file file_{owned_descriptor{}};
  std::uint64_t size_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#endif
