// SPDX-License-Identifier: BSL-1.0
// The shared log on files: each batch is one entry of a file log.
#pragma once

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/log/shared_storage.hpp"
#include "synod/store/detail/file_log/journal.hpp"
#include "synod/store/detail/file_log/recovery.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Renames snapshot files, because the file log removes all but one of those it recognizes.
template <wal::file_directory Files>
class group_files : public Files {
 public:
  explicit group_files(Files files) : Files(std::move(files)) {}

  static std::string renamed(std::string const& name) {
    return name.starts_with("snapshot-") ? "group-" + name : name;
  }
  auto open(std::string const& name) const { return Files::open(renamed(name)); }
  auto create(std::string const& name, std::uint64_t bytes) const {
    return Files::create(renamed(name), bytes);
  }
  error remove(std::string const& name) const { return Files::remove(renamed(name)); }
};

/// `Writer` is as for `basic_file_log`, over `group_files`. No batch stays in memory.
template <class Writer>
class file_device : public log_device {
 public:
  explicit file_device(Writer to) : writer_(std::move(to)) {}

  void append(device_batch& batch) override {
    log_index const index{batch.number};
    writer_.issue([&](wal::write_queue& to) {
      for (wal::snapshot_part& part : batch.parts) to.add(std::move(part));
      to.records().add_entry({index, {}}, batch.frames);
      if (batch.first_needed != 0) {
        log_index const first{batch.first_needed};
        log_index const base = previous(first);
        to.records().add(wal::base_record{{base, {}}, std::nullopt, true});
      }
      for (std::uint64_t const file : batch.dropped) to.drop(file);
      to.complete(batch.number);
    });
  }
  void sync() override { writer_.drain(); }
  std::uint64_t durable() const override { return writer_.durable(); }
  std::size_t sync_padding() const override { return wal::block_bytes; }
  std::string read(std::uint64_t file, std::uint64_t offset, std::span<std::byte> to) override {
    auto const opened = files().open(snapshot_file_name(file));
    error const bad = opened ? opened->read(offset, to) : opened.error();
    return bad.code == errc::ok ? std::string() : files().explain(bad);
  }
  bool failed() const override { return writer_.failed(); }
  std::string failure_text() const override { return files().renamed(writer_.failure()); }

 protected:
  auto const& files() const noexcept { return writer_.files(); }

 private:
  Writer writer_;
};

/// Appended to the cluster's name, so that sharded and single-group logs reject each other.
inline constexpr char sharded_suffix[] = " (sharded)";

/// Empties `log` as it goes.
error replay_batches(auto& log, log_replay& into, std::string& why) {
  error bad;
  while (bad.code == errc::ok && log.base().index < log.last()) {
    log_index const i = next(log.base().index);
    auto const entry = log.read({{i, {}}, i});
    bad = into.add(i.value, entry ? payload_reader(*entry).next() : byte_view{}, wal::block_bytes);
    log.compact(i);
  }
  if (bad.code == errc::ok) bad = into.finish();
  if (bad.code == errc::bad_input) {
    why = detail::newer_format_text("shared log", bad.place, shared_log_version);
  } else if (bad.code != errc::ok) {
    why = std::string("damaged: ") + bad.what + " " + std::to_string(bad.place);
  }
  return bad;
}

/// Fails if a group's file is missing. Contents are verified when they are read.
template <wal::file_directory Files>
result<std::set<std::uint64_t>> list_snapshot_files(Files const& files, log_replay const& stored,
                                                    std::string& why) {
  auto const names = files.list();
  if (!names) {
    why = files.explain(names.error());
    return names.error();
  }
  std::set<std::uint64_t> ids;
  for (std::string const& name : *names) {
    std::uint64_t id = 0;
    std::from_chars(name.data() + (name.rfind('-') + 1), name.data() + name.size(), id);
    if (name == snapshot_file_name(id)) ids.insert(id);
  }
  for (auto const& [id, group] : stored.groups) {
    std::uint64_t const file = group.contents ? group.contents->snapshot_file() : 0;
    if (file == 0 || ids.contains(file)) continue;
    why = snapshot_file_name(file) + ": damaged: the snapshot of group " + std::to_string(id) +
          " is missing";
    return error{errc::corrupt, "shared log: a snapshot is missing", id};
  }
  return ids;
}

/// `make_device(journal)` returns a `std::unique_ptr<log_device>`. A rejected directory is not
/// changed.
template <wal::file_directory Files, class MakeDevice>
result<std::unique_ptr<group_storage>> open_on_files(Files directory, log_identity who,
                                                     wal::recovery_options const& options,
                                                     shared_log_limits const& limits,
                                                     MakeDevice const& make_device,
                                                     std::string& why) {
  group_files<Files> files(std::move(directory));
  who.cluster += sharded_suffix;
  auto held = wal::recovery<group_files<Files>>(files, who, options, why).run();
  if (!held) return held.error();
  log_replay stored;
  if (error const bad = replay_batches(held->log, stored, why); bad.code != errc::ok) return bad;
  auto snapshots = list_snapshot_files(files, stored, why);
  if (!snapshots) return snapshots.error();
  wal::journal<group_files<Files>> journal(std::move(files), *held, options.segment_bytes);
  auto storage = std::make_unique<shared_storage>(make_device(std::move(journal)),
                                                  held->header.incarnation, limits);
  error const bad = storage->start(std::move(stored), std::move(snapshots).value());
  if (bad.code == errc::ok) return std::unique_ptr<group_storage>(std::move(storage));
  why = storage->failure_text();
  return bad;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
