// SPDX-License-Identifier: BSL-1.0
// The stored state of one replica. Writing and recovery change it through the same records.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/log/log_format.hpp"
#include "synod/store/detail/file_log/slice_checksums.hpp"
#include "synod/store/log_table.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// `apply` returns false if a record does not follow from the earlier ones.
class group_contents {
 public:
  /// Limits what a record without bytes can allocate.
  static constexpr std::uint64_t max_no_ops_per_record = 1024;

  group_contents() = default;
  explicit group_contents(wal::base_record const& r) : log_(r.at, r.before, min_chunk) {}

  log_table const& log() const noexcept { return log_; }
  hard_state const& hard() const noexcept { return hard_; }
  log_index commit() const noexcept { return commit_; }
  std::optional<snapshot_info> const& snapshot() const noexcept { return snapshot_; }
  /// 0 if the snapshot is inline or absent.
  std::uint64_t snapshot_file() const noexcept { return snapshot_file_; }
  /// An inline snapshot, or the checksums of the slices of its file.
  byte_view snapshot_data() const noexcept { return snapshot_data_; }

  bool apply(wal::hard_record const& r) {
    hard_ = r.hard;
    return true;
  }
  bool apply(wal::commit_record const& r) {
    commit_ = r.upto;
    return true;
  }
  bool apply(wal::truncate_record const& r) {
    if (r.from <= log_.base().index) return false;
    log_.truncate_from(r.from);
    return true;
  }
  bool apply(wal::entries_record const& r) {
    if (r.what.first.index != next(log_.last()) || !is_well_formed(r)) return false;
    if (chunk_ < max_chunk) {
      std::uint64_t const needed = table_bytes() + r.bytes.size() + 4 * r.what.length();
      if (needed > chunk_) resize_chunks(needed);
    }
    append_to(log_, r);
    return true;
  }
  /// A compaction if it `keeps`, otherwise the installation of a snapshot.
  bool apply(wal::base_record const& r) {
    if (r.keeps) {
      if (!log_.holds(r.at)) return false;
      log_.compact(r.at.index);
    } else {
      if (!r.before || r.at.index <= log_.base().index || r.at.index.value > max_index)
        return false;
      if (log_.holds(r.at) && log_.configurations().empty()) return false;
      log_.install(r.at, r.before->who);
    }
    if (chunk_ > min_chunk && table_bytes() < chunk_ / 8) resize_chunks(table_bytes());
    return true;
  }
  /// The data of the snapshot record that follows.
  bool apply(wal::note_record const& r) {
    byte_view const bytes = std::as_bytes(std::span{r.text});
    snapshot_data_ = std::vector<std::byte>(bytes.begin(), bytes.end());
    snapshot_.reset();
    snapshot_file_ = 0;
    return true;
  }
  bool apply(wal::snapshot_record const& r) {
    std::uint64_t const slices = (r.info.bytes - 1) / wal::slice_bytes + 1;
    if (snapshot_data_.size() != (r.id == 0 ? r.info.bytes : 8 * slices)) return false;
    snapshot_ = r.info;
    snapshot_file_ = r.id;
    return true;
  }
  bool apply(auto const&) { return false; }

  wal::base_record base_record() const {
    return {log_.base(), log_.configuration_before(next(log_.base().index)), true};
  }
  /// Entries from `first` on, which is in the log: at most one chunk.
  wal::entries_record piece_at(log_index first) const {
    entry_run run = *log_.run_at(first);
    run.first.index = first;
    if (run.kind == entry_kind::configuration) {
      return {run, log_.configuration_before(next(first))->who, {}};
    }
    run = run.kind == entry_kind::no_op ? limit_no_ops(run) : one_piece(log_, run);
    return {run, std::nullopt, log_.read(run)->bytes};
  }
  static entry_run limit_no_ops(entry_run run) noexcept {
    run.last.value = std::min(run.last.value, run.first.index.value + max_no_ops_per_record - 1);
    return run;
  }
  /// Everything but the entries.
  void write_summary(wal::record_writer to) const {
    to.add(wal::base_record{log_.base(), std::nullopt, true});
    to.add(wal::hard_record{hard_});
    to.add(wal::commit_record{commit_});
    if (!snapshot_) return;
    to.add(binary_note({}, snapshot_data_));
    to.add(wal::snapshot_record{snapshot_file_, *snapshot_, 0});
  }
  /// The approximate size of a copy on disk.
  std::uint64_t copy_bytes() const noexcept {
    return 384 + table_bytes() + std::uint64_t{80} * log_.runs().size() + snapshot_data_.size();
  }

 private:
  static constexpr std::size_t min_chunk = 256;
  static constexpr std::size_t max_chunk = 128u << 10;

  static bool is_well_formed(wal::entries_record const& r) {
    if (r.what.last < r.what.first.index || r.what.last.value > max_index) return false;
    if (r.what.kind == entry_kind::configuration) return r.who && r.what.length() == 1;
    if (r.what.kind == entry_kind::no_op) return r.what.length() <= max_no_ops_per_record;
    auto const parsed = parse_payload(r.bytes);
    return parsed && parsed->entries == r.what.length();
  }
  static void append_to(log_table& log, wal::entries_record const& r) {
    log.append(r.what, r.who, 0, {r.bytes, static_cast<std::uint32_t>(r.what.length())});
  }

  // The size of a chunk that holds all entries.
  std::uint64_t table_bytes() const noexcept {
    log_index const base = log_.base().index;
    if (log_.last() == base) return 8;
    return 8 + log_.bytes_of(next(base), log_.last()) + 4 * (log_.last().value - base.value);
  }
  // Idle groups need small chunks; busy ones need large chunks, since a message carries at most
  // one. All entries fit into the first new chunk, so what `fits` gave stays contiguous.
  void resize_chunks(std::uint64_t needed) {
    chunk_ = static_cast<std::size_t>(
        std::clamp<std::uint64_t>(std::bit_ceil(needed), min_chunk, max_chunk));
    log_table resized(log_.base(), base_record().before, chunk_);
    while (resized.last() < log_.last()) append_to(resized, piece_at(next(resized.last())));
    log_ = std::move(resized);
  }

  log_table log_{min_chunk};
  std::size_t chunk_ = min_chunk;
  hard_state hard_;
  log_index commit_;
  std::optional<snapshot_info> snapshot_;
  std::uint64_t snapshot_file_ = 0;
  std::vector<std::byte> snapshot_data_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
