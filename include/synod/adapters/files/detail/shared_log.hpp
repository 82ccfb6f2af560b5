// SPDX-License-Identifier: BSL-1.0
// The durable storage of a sharded node: one log and one writer thread for all its groups.
// Its names are public; its path is not.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/detail/log_thread.hpp"
#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/runtime/shard/log/file_device.hpp"

namespace synod::inline SYNOD_ABI::adapters {

struct shared_log_options {
  /// 64 bits from which a new directory derives its ID. With 0, the system generates them.
  std::uint64_t entropy = 0;
  /// Called by the writer thread after each sync or failure, until the storage is destroyed. Must
  /// not throw or call the storage.
  std::function<void()> on_progress{};
  /// The size of one file of the log: 32 KiB to 1 GiB.
  std::size_t segment_bytes = 16u << 20;
  /// Larger snapshots get a file and are not kept in memory. At most 1 MiB.
  std::size_t inline_snapshot_bytes = 16u << 10;
  /// As in `file_log_options`.
  any_duration mark_after = milliseconds(200);
  any_duration sync_delay{};
};

namespace detail {

using shared_log_files = runtime::sharding::group_files<posix_files>;

/// Checks once a second that the directory, its lock and its segments still exist.
class watched_log_device final
    : public runtime::sharding::file_device<log_thread<shared_log_files>> {
 public:
  watched_log_device(wal::journal<shared_log_files>&& journal, shared_log_options const& options)
      : file_device(log_thread<shared_log_files>(
            std::move(journal), {options.mark_after, options.sync_delay, options.on_progress, 1})) {
    count_segments();
  }

  void poll(instant now) override {
    if (now < check_due_ || !lost_.empty()) return;
    check_due_ = now + seconds(1);
    lost_ = checks_.run([this] { return find_loss(); });
  }
  std::optional<instant> next_poll() const override {
    if (failed()) return std::nullopt;
    return check_due_;
  }
  bool failed() const override { return !lost_.empty() || file_device::failed(); }
  std::string failure_text() const override {
    return lost_.empty() ? files().path() + "/" + file_device::failure_text() : lost_;
  }
  std::optional<std::uint64_t> available_bytes() const override {
    return files().available_bytes();
  }

 private:
  void count_segments() {
    while (files().try_open(wal::segment_name(segments_))) ++segments_;
  }
  std::string find_loss() {
    std::string cause = files().check_directory();
    if (!cause.empty()) return cause;
    count_segments();
    std::string name = "LOCK";
    cause = files().check_lock();
    for (std::size_t i = 0; cause.empty() && i < segments_; ++i) {
      name = wal::segment_name(i);
      cause = files().check_exists(name);
    }
    return cause.empty() ? cause : files().path() + "/" + name + ": the file " + cause;
  }

  periodic_check checks_;
  instant check_due_;
  std::size_t segments_ = 0;
  std::string lost_;
};

inline char const* invalid_option(log_identity const& who, shared_log_options const& options) {
  if (who.cluster.empty() || who.cluster.size() + sizeof runtime::sharding::sharded_suffix > 256) {
    return "the cluster's name is empty or longer than 245 bytes";
  }
  if (options.segment_bytes < (32u << 10) || options.segment_bytes > (1u << 30)) {
    return "segment_bytes is not between 32 KiB and 1 GiB";
  }
  if (options.inline_snapshot_bytes > (1u << 20)) return "inline_snapshot_bytes exceeds 1 MiB";
  return nullptr;
}

}  // namespace detail

/// Opens and locks the directory, or creates it. The errors are those of `file_log::open`, and
/// `why` gets their text. Destroying the storage syncs what was written.
inline result<std::unique_ptr<runtime::sharding::group_storage>> open_shared_log(
    std::string const& path, log_identity const& who, shared_log_options const& options,
    std::string& why) {
  if (char const* const bad = detail::invalid_option(who, options)) {
    why = path + ": " + bad;
    return error{errc::bad_option, bad, 0};
  }
  auto files = posix_files::open(path, why);
  if (!files) return files.error();
  auto const make_device = [&](wal::journal<detail::shared_log_files>&& journal) {
    return std::make_unique<detail::watched_log_device>(std::move(journal), options);
  };
  auto storage =
      runtime::sharding::open_on_files(std::move(files).value(), who,
                                       {adapters::detail::given_or_random(options.entropy),
                                        options.segment_bytes, entry_table::usual_chunk_bytes},
                                       {.inline_snapshot_bytes = options.inline_snapshot_bytes,
                                        .slack_bytes = std::uint64_t{2} * options.segment_bytes},
                                       make_device, why);
  if (!storage && !why.starts_with('/')) why = path + ": " + why;
  return storage;
}

}  // namespace synod::inline SYNOD_ABI::adapters

#endif
