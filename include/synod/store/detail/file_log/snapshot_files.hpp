// SPDX-License-Identifier: BSL-1.0
// The snapshot of a log on plain files, the one that is coming in beside it, and where their bytes
// are.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/store/detail/file_log/files.hpp"
#include "synod/store/detail/file_log/recovery.hpp"
#include "synod/store/detail/file_log/slice_checksums.hpp"
#include "synod/store/detail/file_log/write_queue.hpp"
#include "synod/store/detail/partial_snapshot.hpp"
#include "synod/store/detail/snapshot_stream.hpp"

namespace synod::inline SYNOD_ABI::wal {

/// Keeps bytes in memory only until they are on disk.
class snapshot_files {
 public:
  snapshot_files(snapshot_record const& shown, std::vector<std::uint64_t> slices,
                 std::uint64_t highest_id, std::size_t part_bytes)
      : shown_{shown, std::move(slices)},
        last_id_(std::max(highest_id, shown.id)),
        part_bytes_(part_bytes) {}

  std::optional<synod::detail::wide_snapshot_info> snapshot() const noexcept {
    if (shown_.record.id == 0) return std::nullopt;
    return shown_.record.info;
  }

  /// Looks at a part before it is staged. An error: it was the last one, and all of them together
  /// are no snapshot.
  error check(snapshot_chunk const& part, std::span<std::byte const> bytes) noexcept {
    SYNOD_EXPECTS(bytes.size() == part.count, "file_log: a part of another length");
    SYNOD_EXPECTS(part.offset == 0 || part.offset == staged_bytes_,
                  "file_log: parts of a snapshot follow each other");
    if (part.offset == 0) stream_ = snapshot_stream{};
    stream_.add(bytes);
    return part.is_last() ? stream_.finish() : error{};
  }
  /// `sequence` is the write that brings it.
  void stage(snapshot_chunk const& part, std::span<std::byte const> bytes, std::uint64_t sequence,
             write_queue& to) {
    if (part.offset == 0) {
      drop_staged(to);
      staged_id_ = ++last_id_;
      staged_hash_.reset();
    }
    staged_bytes_ = part.offset + bytes.size();
    staged_slices_.add(bytes);
    staged_hash_.add(bytes.data(), bytes.size());
    if (bytes.empty()) return;
    to.add({staged_id_, part.offset, {bytes.begin(), bytes.end()}});
    arriving_.push_back({sequence, {staged_id_, part.offset, {bytes.begin(), bytes.end()}}});
  }
  /// After `stage`.
  synod::detail::partial_snapshot staged(snapshot_chunk const& part) const noexcept {
    return {staged_id_, {part.at, part.total, staged_bytes_}, staged_hash_.digest()};
  }
  /// Takes over the file of an earlier process. False if it is gone, or is the snapshot by now.
  bool take_over(std::uint64_t id) noexcept {
    if (id == 0 || id > last_id_ || id == shown_.record.id) return false;
    staged_id_ = id;
    return true;
  }
  /// Reads that file again. False if it does not have these bytes: then call `drop_staged`.
  template <file_directory Files>
  bool restage(synod::detail::partial_snapshot const& kept, Files const& files) {
    auto const file = files.open(snapshot_name(kept.id));
    stream_ = {};
    staged_slices_ = {};
    staged_hash_.reset();
    for (staged_bytes_ = 0; staged_bytes_ < kept.prefix.bytes; staged_bytes_ += read_.size()) {
      read_.resize(static_cast<std::size_t>(
          std::min<std::uint64_t>(slice_bytes, kept.prefix.bytes - staged_bytes_)));
      if (!file || file->read(staged_bytes_, read_).code != errc::ok) return false;
      stream_.add(read_);
      staged_slices_.add(read_);
      staged_hash_.add(read_.data(), read_.size());
    }
    return staged_hash_.digest() == kept.checksum;
  }
  /// What is staged becomes the snapshot.
  void install(synod::detail::wide_snapshot_info const& info, write_queue& to) {
    shown_ = described({std::exchange(staged_id_, 0), info, 0}, staged_slices_.finish());
    std::vector<std::byte> table = bytes_of(shown_.slices);
    to.add({shown_.record.id, info.bytes, std::move(table)});
    to.records().add(shown_.record);
    to.give_up_outgoing();
    outgoing_.clear();
    staged_bytes_ = 0;
  }
  void drop_staged(write_queue& to) {
    if (staged_id_ != 0) to.drop(staged_id_);
    staged_id_ = staged_bytes_ = 0;
    staged_slices_ = {};
  }

  /// A part of a snapshot of the node's own goes its way to the disk.
  void keep(synod::detail::wide_snapshot_info const& info, std::span<std::byte const> bytes,
            std::uint64_t offset, write_queue& to) {
    if (offset == 0) {
      own_slices_ = {};
      own_bytes_ = 0;
      to.begin_outgoing(++last_id_);
    }
    if (to.outgoing() == 0) return;  // it was given up
    SYNOD_EXPECTS(offset == own_bytes_, "file_log: parts of a snapshot follow each other");
    own_slices_.add(bytes);
    while (!bytes.empty()) {
      auto const part = bytes.first(std::min(part_bytes_, bytes.size()));
      to.add_outgoing(own_bytes_, {part.begin(), part.end()});
      own_bytes_ += part.size();
      bytes = bytes.subspan(part.size());
    }
    if (own_bytes_ < info.bytes) return;
    outgoing_.push_back(described({to.outgoing(), info, 0}, own_slices_.finish()));
    to.add_outgoing(own_bytes_, bytes_of(outgoing_.back().slices));
    to.end_outgoing(outgoing_.back().record);
  }
  /// This one of the node's own is on disk.
  void adopt(std::uint64_t kept) noexcept {
    auto const it = std::find_if(outgoing_.begin(), outgoing_.end(),
                                 [&](auto const& own) { return own.record.id == kept; });
    if (it == outgoing_.end()) return;
    shown_ = std::move(*it);
    outgoing_.erase(outgoing_.begin(), it + 1);
  }

  /// Writes up to this one are on disk.
  void settle(std::uint64_t durable) noexcept {
    while (!arriving_.empty() && arriving_.front().sequence <= durable) {
      arriving_.front() = {};
      arriving_.drop_front(1);
    }
  }

  /// Empty: it is not there. `damage` gets a word where it should be. The bytes live until the next
  /// call.
  template <file_directory Files>
  std::optional<std::span<std::byte const>> read(snapshot_chunk const& part, Files const& files,
                                                 std::string& damage) {
    synod::detail::wide_snapshot_info const& info = shown_.record.info;
    if (shown_.record.id == 0 || info.at != part.at || info.bytes != part.total ||
        part.offset > part.total || part.count > part.total - part.offset) {
      return std::nullopt;
    }
    // Whole slices, which can be checked.
    std::uint64_t const from = part.offset / slice_bytes * slice_bytes;
    std::uint64_t const to = std::min(
        info.bytes, (part.offset + part.count + slice_bytes - 1) / slice_bytes * slice_bytes);
    if (read_.capacity() > most_kept && to - from <= most_kept)
      std::vector<std::byte>{}.swap(read_);
    read_.resize(static_cast<std::size_t>(to - from));
    error const bad = fill(from, files);
    if (bad.code == errc::unknown) return std::nullopt;  // a newer one is on disk: `adopt` is due
    std::string const name = snapshot_name(shown_.record.id);
    if (bad.code != errc::ok) return damage = name + ": " + files.explain(bad), std::nullopt;
    for (std::size_t at = 0; at < read_.size(); at += slice_bytes) {
      auto const slice = std::span{read_}.subspan(at, std::min(slice_bytes, read_.size() - at));
      if (checksum_of(slice) != shown_.slices[static_cast<std::size_t>(from + at) / slice_bytes]) {
        damage = name + ": damaged at offset " + std::to_string(from + at) +
                 ": snapshot checksum mismatch";
        return std::nullopt;
      }
    }
    return std::span<std::byte const>{read_}.subspan(static_cast<std::size_t>(part.offset - from),
                                                     part.count);
  }

 private:
  struct described_snapshot {
    snapshot_record record;
    std::vector<std::uint64_t> slices;
  };
  struct arriving_part {
    std::uint64_t sequence = 0;
    snapshot_part part;
  };

  static described_snapshot described(snapshot_record record, std::vector<std::uint64_t> slices) {
    record.checksum = checksum_of(bytes_of(slices));
    return {record, std::move(slices)};
  }

  // `read_` becomes what is at `from`: in memory, as long as it is not on disk, otherwise there.
  template <file_directory Files>
  error fill(std::uint64_t from, Files const& files) {
    std::optional<typename Files::file> file;
    std::uint64_t const end = from + read_.size();
    std::size_t next = 0;
    for (std::uint64_t at = from; at < end;) {
      auto const to = std::span{read_}.subspan(static_cast<std::size_t>(at - from));
      while (next < arriving_.size() && !stands_behind(arriving_[next].part, at)) ++next;
      std::uint64_t const begins = next < arriving_.size() ? arriving_[next].part.offset : end;
      if (begins <= at) {
        auto const bytes =
            std::span{arriving_[next].part.bytes}.subspan(static_cast<std::size_t>(at - begins));
        std::size_t const n = std::min(bytes.size(), to.size());
        std::copy_n(bytes.begin(), n, to.begin());
        at += n;
        continue;
      }
      if (!file) {
        auto opened = files.open(snapshot_name(shown_.record.id));
        if (!opened) return opened.error();
        file.emplace(std::move(opened).value());
      }
      std::uint64_t const n = std::min(begins, end) - at;
      error const bad = file->read(at, to.first(static_cast<std::size_t>(n)));
      if (bad.code != errc::ok) return bad;
      at += n;
    }
    return {};
  }
  bool stands_behind(snapshot_part const& part, std::uint64_t at) const noexcept {
    return part.id == shown_.record.id && part.offset + part.bytes.size() > at;
  }

  static constexpr std::size_t most_kept = 4u << 20;

  described_snapshot shown_;
  std::vector<described_snapshot> outgoing_;  // oldest first; one may be overtaken by the next
  std::uint64_t staged_id_ = 0;
  std::uint64_t staged_bytes_ = 0;
  snapshot_stream stream_;         // over what is staged
  slice_checksums staged_slices_;  // too
  synod::detail::xxhash::xxh3_stream staged_hash_;
  std::uint64_t own_bytes_ = 0;  // of a snapshot of the node's own, as far as it is on its way
  slice_checksums own_slices_;
  array_queue<arriving_part> arriving_;
  std::vector<std::byte> read_;  // what was read last
  std::uint64_t last_id_;
  std::size_t part_bytes_;
};

}  // namespace synod::inline SYNOD_ABI::wal
