// SPDX-License-Identifier: BSL-1.0
// The durable log of a node, on plain files: log, hard state, life, commit and snapshots.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/detail/log_thread.hpp"
#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/store/detail/file_log/basic_file_log.hpp"
#include "synod/store/detail/file_log/journal.hpp"
#include "synod/store/detail/file_log/recovery.hpp"
#include "synod/store/detail/log_identity.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::adapters {

using synod::log_identity;

struct file_log_options {
  /// 64 bits from which a new directory derives its ID. With 0, the system generates them.
  std::uint64_t entropy = 0;
  /// The length of one file of the log. There are at least two, one of them free. A longer write
  /// gets a file of its own length. 32 KiB to 1 GiB.
  std::size_t segment_bytes = 16u << 20;
  /// A snapshot of this node's own is written in parts of so many bytes, one a sync at most, so
  /// that the log never waits for more than one of them. 4 KiB to 64 MiB.
  std::size_t snapshot_part_bytes = 256u << 10;
  /// The log is in memory in chunks of so many bytes; a larger entry has one of its own. 64 bytes
  /// to 64 MiB.
  std::size_t log_chunk_bytes = 1u << 20;
  /// How long nothing must be written before the last write is marked as done, which costs one
  /// sync. Until then damage of that last write cannot be told from a crash in its middle.
  any_duration mark_after = milliseconds(200);
  /// Added to every sync: for measuring and tests.
  any_duration sync_delay;
  /// Called by the log's own thread, after each sync and when a write has failed: ask `poll` and
  /// `failure` again, from the thread that owns the log. Must not call the log, must not throw,
  /// and is called until the log is destroyed.
  std::function<void()> on_progress;
  /// `open` rejects a snapshot whose frame has a higher version, before it writes anything. Pass
  /// `snapshot_version` if a replica takes the snapshots.
  std::uint32_t max_snapshot_version = UINT32_MAX;
};

/// A log store on a directory of its own. Owned by one thread, which asks and writes and never
/// waits for the disk, but in `open`, `bootstrap`, `recover`, `sync`, `read_snapshot` and the end;
/// a thread of its own brings to disk what was written, everything that came in during one sync
/// with the next. The entries behind the base are in memory too; snapshots are not.
///
/// Destroying it is an orderly end: what was written is on disk. Running out of memory ends the
/// program or fails the log, and loses nothing that was completed.
template <std::size_t N>
class sized_file_log : public basic_file_log<log_thread<posix_files>, N> {
  using base_log = basic_file_log<log_thread<posix_files>, N>;
  using base_log::writer;

 public:
  using file_log = sized_file_log;  ///< for derived classes

  /// Opens the directory, or founds it where there is none. `why` gets the whole text of an error.
  ///
  /// Errors: `bad_option` (an option out of its range; the path is no directory), `not_empty`
  /// (another node's or another cluster's, or files that are no log), `duplicate` (in use by a
  /// running process), `corrupt` (damaged; the text names the file, place: the offset in it),
  /// `bad_input` (of another version of the format), `write_failed` (cannot be created, read or
  /// written: permissions, a full disk), `too_large` (it holds a group of more than N members).
  static result<file_log> open(std::string const& path, log_identity const& who,
                               file_log_options const& options, std::string& why) {
    if (char const* const bad = out_of_range(who, options)) {
      why = path + ": " + bad;
      return error{errc::bad_option, bad, 0};
    }
    auto files = posix_files::open(path, why);
    if (!files) return files.error();
    wal::recovery_options const how{adapters::detail::given_or_random(options.entropy),
                                    options.segment_bytes, options.log_chunk_bytes,
                                    options.max_snapshot_version};
    auto held = wal::recovery<posix_files, N>(*files, who, how, why).run();
    if (!held) {
      why = path + ": " + why;
      return held.error();
    }
    return file_log(std::move(files).value(), std::move(held).value(), options);
  }

  /// Syncs that succeeded since it was opened.
  std::uint64_t syncs() const noexcept { return writer().syncs(); }
  /// Parts of what `keep_snapshot` was given that wait in memory for the disk.
  std::size_t unwritten_snapshot_parts() const noexcept { return writer().outgoing_parts(); }
  /// Free space on the volume; empty if it is unknown. Makes one system call.
  std::optional<std::uint64_t> available_bytes() const {
    return writer().files().available_bytes();
  }

 private:
  sized_file_log(posix_files&& files, wal::recovered_directory<posix_files, N>&& held,
                 file_log_options const& options)
      : base_log(log_thread<posix_files>(
                     wal::journal<posix_files>(std::move(files), held, options.segment_bytes),
                     {options.mark_after, options.sync_delay, options.on_progress}),
                 std::move(held), options.snapshot_part_bytes) {}

  static char const* out_of_range(log_identity const& who, file_log_options const& options) {
    auto const within = [](std::size_t n, std::size_t least, std::size_t most) {
      return least <= n && n <= most;
    };
    constexpr std::size_t mib = 1u << 20;
    if (who.cluster.empty() || who.cluster.size() > 255) {
      return "the cluster name must have 1 to 255 bytes";
    }
    if (!within(options.segment_bytes, 32u << 10, 1024 * mib)) {
      return "segment_bytes must be between 32 KiB and 1 GiB";
    }
    if (!within(options.snapshot_part_bytes, 4096, 64 * mib)) {
      return "snapshot_part_bytes must be between 4 KiB and 64 MiB";
    }
    if (!within(options.log_chunk_bytes, 64, 64 * mib)) {
      return "log_chunk_bytes must be between 64 bytes and 64 MiB";
    }
    return nullptr;
  }
};

using file_log = sized_file_log<max_group_size>;

static_assert(snapshot_store<file_log> && fallible_store<file_log>);

}  // namespace synod::inline SYNOD_ABI::adapters

#endif

#include "synod/base/detail/restore_macros.inc"
