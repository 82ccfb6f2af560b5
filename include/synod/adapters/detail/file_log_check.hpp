// SPDX-License-Identifier: BSL-1.0
// Checks that a restart would find what an open file log has written.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/store/detail/file_log/journal.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Use it in the log's thread, between batches. A check that cannot be made, for example for lack
/// of descriptors, finds nothing.
class file_log_check {
 public:
  using journal = wal::journal<posix_files>;

  /// The path and what happened to it; empty if all is well.
  std::string run(journal const& log) {
    posix_files const& files = log.files();
    std::string cause = files.check_directory();
    if (!cause.empty()) return cause;
    auto const about = [&](std::string const& name) {
      return files.path() + "/" + name + ": the file " + cause;
    };
    if (!checked_) checked_ = log.first_write();
    for (std::size_t i = 0; i < log.segments().size(); ++i) {
      cause = files.check_file(wal::segment_name(i), log.segments()[i].file);
      if (cause.empty() && log.needs(i) && is_overwritten(log, i)) cause = overwritten;
      if (!cause.empty()) return about(wal::segment_name(i));
    }
    if (auto const& snapshot = log.state().snapshot; snapshot.id != 0) {
      cause = files.check_exists(wal::snapshot_name(snapshot.id));
      if (cause.empty() && is_overwritten(files, snapshot)) cause = overwritten;
      if (!cause.empty()) return about(wal::snapshot_name(snapshot.id));
    }
    cause = files.check_lock();
    if (!cause.empty()) return about("LOCK");
    checked_ = log.last_write();
    return {};
  }

 private:
  static constexpr char const* overwritten = "was truncated or overwritten while in use";

  // `cp` keeps the inode, so the contents are sampled.
  bool is_overwritten(journal const& log, std::size_t i) {
    auto const& segment = log.segments()[i];
    if (auto const size = segment.file.size(); size && *size != segment.bytes) return true;
    if (!read(segment.file, 0, wal::block_bytes)) return false;
    auto const header = wal::read_header(bytes_);
    if (!header || header->secret != log.header().secret || header->sequence != segment.sequence)
      return true;
    // Not the latest batch: that may have been written on top of an older copy.
    if (!checked_ || checked_->head.segment != segment.sequence) return false;
    std::uint64_t const offset = checked_->offset + checked_->before;
    if (!read(segment.file, offset, wal::head_bytes)) return false;
    auto const head = wal::read_head(bytes_, header->secret, offset);
    return !head || head->checksum != checked_->head.checksum;
  }
  bool is_overwritten(posix_files const& files, wal::snapshot_record const& snapshot) {
    auto const file = files.try_open(wal::snapshot_name(snapshot.id));
    if (!file) return false;
    std::uint64_t const table =
        8 * ((snapshot.info.bytes + wal::slice_bytes - 1) / wal::slice_bytes);
    if (auto const size = file->size(); size && *size < snapshot.info.bytes + table) return true;
    return read(*file, snapshot.info.bytes, table) && wal::checksum_of(bytes_) != snapshot.checksum;
  }
  bool read(posix_files::file const& file, std::uint64_t offset, std::uint64_t count) {
    bytes_.resize(static_cast<std::size_t>(count));
    return file.read(offset, bytes_).code == errc::ok;
  }

  std::optional<wal::sealed_write> checked_;  // the latest batch at the time of the previous run
  std::vector<std::byte> bytes_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#endif
