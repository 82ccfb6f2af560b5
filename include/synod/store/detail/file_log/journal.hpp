// SPDX-License-Identifier: BSL-1.0
// Writes batches into segments, one after another, each with one sync.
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
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/store/detail/file_log/files.hpp"
#include "synod/store/detail/file_log/format.hpp"
#include "synod/store/detail/file_log/log_summary.hpp"
#include "synod/store/detail/file_log/records.hpp"
#include "synod/store/detail/file_log/recovery.hpp"
#include "synod/store/detail/file_log/write_queue.hpp"
#include "synod/store/detail/partial_snapshot.hpp"

namespace synod::inline SYNOD_ABI::wal {

/// Bytes that are to be written and synced as they are, into the file of a segment.
struct sealed_write {
  std::size_t segment = 0;  ///< the number of its file
  std::uint64_t offset = 0;
  std::size_t before = 0;  ///< bytes in front of the batch
  batch_head head;
};

/// Files of segments are never deleted: one is used again, or emptied, when a batch on disk no
/// longer needs what is in it. A file is relied on only when a batch on disk has told that it is
/// there, so that one that is missing is noticed.
///
/// After an error it must not be used any more: what a sync that failed has left behind, nobody
/// knows.
template <file_directory Files>
class journal {
 public:
  using file = typename Files::file;

  /// Takes over the segments. `segment_bytes` is the length of new files.
  template <std::size_t N>
  journal(Files files, recovered_directory<Files, N>& from, std::uint64_t segment_bytes)
      : files_(std::move(files)),
        segments_(std::move(from.segments)),
        header_(from.header),
        end_(from.end),
        state_(from.state),
        segment_bytes_(whole_blocks(segment_bytes)) {
    remove_other_snapshots();
  }

  Files const& files() const noexcept { return files_; }
  log_summary const& state() const noexcept { return state_; }
  std::span<segment_file<file> const> segments() const noexcept { return segments_; }
  /// The header of the newest segment.
  segment_header const& header() const noexcept { return header_; }
  /// The first and the latest batch written since opening; empty before the first.
  std::optional<sealed_write> const& first_write() const noexcept { return first_write_; }
  std::optional<sealed_write> const& last_write() const noexcept { return last_write_; }
  /// Whether recovery would read this segment.
  bool needs(std::size_t segment) const noexcept { return !is_free(segment); }

  /// Brings a batch to disk, and before it the parts of snapshots that it brings along. `commit`:
  /// up to there the log is committed, as far as it is known.
  error write(queued_batch& batch, log_index commit) {
    for (snapshot_part const& part : batch.parts) {
      if (auto const bad = write_part(part); bad.code != errc::ok) return bad;
    }
    add_commit(batch.records, commit);
    std::uint64_t const shown = state_.snapshot.id;
    if (auto const bad = write_records(batch.records); bad.code != errc::ok) return bad;
    // What cannot be removed now goes at the next start.
    if (shown != 0 && shown != state_.snapshot.id) (void)files_.remove(snapshot_name(shown));
    for (std::uint64_t const id : batch.dropped) (void)files_.remove(snapshot_name(id));
    return {};
  }
  /// The same in two steps, for who writes by himself: the records of the batch go where this says,
  /// with zeros up to the next whole block, into the `current_file`. Then it is `written`, or has
  /// `failed`. Empty, and without effect: it is a matter for `write`.
  std::optional<sealed_write> seal(queued_batch& batch, log_index commit) {
    if (!batch.parts.empty() || !batch.dropped.empty() || batch.kept != 0) return std::nullopt;
    if (!fits(batch.records.size() + block_bytes)) return std::nullopt;
    add_commit(batch.records, commit);
    return seal_at(end_.segment, end_.offset, batch.records, 0);
  }
  void written(sealed_write const& which, std::span<std::byte const> bytes) {
    if (!first_write_) first_write_ = which;
    last_write_ = which;
    end_ = {which.segment,     which.offset + whole_blocks(bytes.size()),
            which.head.number, which.head.checksum,
            which.head.needed, which.head.files};
    std::uint64_t const sequence = segments_[which.segment].sequence;
    bool const sound =
        read_records(bytes.subspan(which.before + head_bytes),
                     [&](auto const& record) { return state_.apply(record, sequence); });
    SYNOD_EXPECTS(sound, "file_log: a write that does not follow from those before");
  }
  error failed(sealed_write const& which, error const& what) {
    return failed(segment_name(which.segment), what);
  }
  /// That of `seal`.
  std::string current_file() const { return segment_name(end_.segment); }
  /// The file and the system's words, after an error.
  std::string const& why() const noexcept { return why_; }

  /// The file that is to be made, so that the next segment need not wait for it; empty: none.
  /// Whoever makes it hands it over by `add`.
  std::string wanted_file() const {
    return free_file(segment_bytes_, segments_.size()) ? "" : segment_name(replaceable_file());
  }
  std::uint64_t wanted_bytes() const noexcept { return segment_bytes_; }
  void add(std::string const& name, file&& made) {
    std::size_t i = 0;
    while (i < segments_.size() && segment_name(i) != name) ++i;
    if (i < segments_.size()) {
      segments_[i] = {std::move(made), segment_bytes_, 0};
    } else {
      segments_.push_back({std::move(made), segment_bytes_, 0});
    }
  }
  /// Truncates one file that is not needed, unless it is among the first `spare` of those. Not
  /// while a `wanted_file` is being made. Returns whether it did.
  bool release_file(std::size_t spare) {
    for (std::size_t i = 0; i < segments_.size(); ++i) {
      if (!is_free(i) || segments_[i].bytes < segment_bytes_) continue;
      if (spare != 0) {
        --spare;
        continue;
      }
      auto emptied = files_.create(segment_name(i), 0);
      if (emptied) segments_[i].file = std::move(emptied).value();
      segments_[i].bytes = segments_[i].sequence = 0;  // it may be truncated despite an error
      return true;
    }
    return false;
  }
  /// Whether a batch of so many bytes begins a segment, for which no file is there.
  bool lacks_file(std::uint64_t bytes) const {
    return !fits(bytes) && !free_file(first_batch_bytes(bytes), segments_.size());
  }

 private:
  void add_commit(std::vector<std::byte>& records, log_index commit) {
    commit = std::min(commit, state_.last);
    if (commit > state_.commit) record_writer(records).add(commit_record{commit});
  }

  // That came in and were not complete when an earlier process ended.
  void remove_other_snapshots() {
    auto const names = files_.list();
    if (!names) return;
    std::string const resumable =
        snapshot_name(synod::detail::partial_snapshot::in(state_.notes).id);
    for (std::string const& name : *names) {
      if (name.starts_with("snapshot-") && name != resumable &&
          name != snapshot_name(state_.snapshot.id)) {
        (void)files_.remove(name);
      }
    }
  }

  // Nothing in it is needed by what is on disk.
  bool is_free(std::size_t i) const noexcept {
    std::uint64_t const needed = end_.needed;
    return segments_[i].sequence < needed && i != end_.segment;
  }
  // The first batch of a segment brings its header, and repeats what was before. Behind every other
  // one a block is left in which the names of new files can be told.
  bool fits(std::uint64_t bytes) const noexcept {
    return end_.offset != block_bytes &&
           end_.offset + whole_blocks(bytes) + block_bytes <= segments_[end_.segment].bytes;
  }
  std::uint64_t first_batch_bytes(std::uint64_t bytes) const {
    std::vector<std::byte> repeated;
    state_.repeat(record_writer(repeated));
    return whole_blocks(2 * block_bytes + repeated.size() + bytes);
  }
  // The smallest of the first `among` that is long enough.
  std::optional<std::size_t> free_file(std::uint64_t bytes, std::uint64_t among) const noexcept {
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < among && i < segments_.size(); ++i) {
      if (is_free(i) && segments_[i].bytes >= bytes &&
          (!best || segments_[i].bytes < segments_[*best].bytes)) {
        best = i;
      }
    }
    return best;
  }

  // A free file, or else a new one. Call it if no free file is long enough.
  std::size_t replaceable_file() const noexcept {
    for (std::size_t i = segments_.size(); i-- != 0;) {
      if (is_free(i) && segments_[i].bytes < segment_bytes_) return i;
    }
    return segments_.size();
  }

  error write_records(std::vector<std::byte>& records) {
    if (fits(records.size())) return write_at(end_.segment, end_.offset, records, 0);
    std::uint64_t const bytes = first_batch_bytes(records.size());
    if (end_.offset == block_bytes && segments_[end_.segment].bytes >= bytes) {
      return begin_segment(end_.segment, records);
    }
    auto next = free_file(bytes, end_.files);
    if (!next) {
      next = free_file(bytes, segments_.size());
      if (!next) {
        next = replaceable_file();
        if (*next < segments_.size() && segments_[*next].bytes != 0) next = segments_.size();
        std::string const name = segment_name(*next);
        std::uint64_t const length = std::max(bytes, segment_bytes_);
        auto made = files_.create(name, length);
        if (!made) return failed(name, made.error());
        add(name, std::move(made).value());
        segments_[*next].bytes = length;
      }
      if (*next >= end_.files) {
        error const bad = tell_of_files();
        if (bad.code != errc::ok) return bad;
      }
    }
    return begin_segment(*next, records);
  }
  // By an empty batch. Where none fits, the files told of before have one that is free.
  error tell_of_files() {
    std::vector<std::byte> empty(head_bytes);
    if (end_.offset + block_bytes <= segments_[end_.segment].bytes) {
      if (end_.offset == block_bytes) return begin_segment(end_.segment, empty);
      return write_at(end_.segment, end_.offset, empty, 0);
    }
    auto const next = free_file(first_batch_bytes(head_bytes), end_.files);
    if (!next) return failed(segment_name(end_.segment), {errc::write_failed, "it is full", 0});
    return begin_segment(*next, empty);
  }

  error begin_segment(std::size_t i, std::span<std::byte const> records) {
    std::size_t const header_bytes = i == end_.segment ? 0 : block_bytes;  // founded: it is there
    std::vector<std::byte> first(header_bytes + head_bytes);
    state_.repeat(record_writer(first));
    first.insert(first.end(), records.begin() + head_bytes, records.end());
    if (header_bytes == 0) return write_at(i, block_bytes, first, 0);
    segments_[i].sequence = ++header_.sequence;
    header_.bytes = segments_[i].bytes;
    write_header(header_, first);
    return write_at(i, 0, first, block_bytes);
  }

  // `bytes` go to `offset` of a segment. The batch begins `before` bytes into them.
  sealed_write seal_at(std::size_t i, std::uint64_t offset, std::span<std::byte> bytes,
                       std::size_t before) {
    auto& segment = segments_[i];
    batch_head head;
    head.segment = segment.sequence;
    head.number = end_.number + 1;
    head.durable = end_.number;
    head.previous = end_.link;
    // As of what is on disk, where this batch is not.
    head.needed = state_.needed(segments_[end_.segment].sequence);
    head.files = segments_.size();
    seal_batch(head, header_.secret, offset + before, bytes.subspan(before));
    return {i, offset, before, head};
  }
  error write_at(std::size_t i, std::uint64_t offset, std::vector<std::byte>& bytes,
                 std::size_t before) {
    sealed_write const sealed = seal_at(i, offset, bytes, before);
    std::size_t const length = bytes.size();
    bytes.resize(static_cast<std::size_t>(whole_blocks(length)));
    file& to = segments_[i].file;
    error bad = to.write(offset, bytes);
    if (bad.code == errc::ok) bad = to.sync();
    if (bad.code != errc::ok) return failed(segment_name(i), bad);
    written(sealed, std::span{bytes}.first(length));
    return {};
  }

  error write_part(snapshot_part const& part) {
    std::string const name = snapshot_name(part.id);
    auto to = part.offset == 0 ? files_.create(name, 0) : files_.open(name);
    if (!to) return failed(name, to.error());
    error bad = to->write(part.offset, part.bytes);
    if (bad.code == errc::ok) {
      bad = to->sync();
    }
    return bad.code == errc::ok ? bad : failed(name, bad);
  }

  error failed(std::string const& name, error const& what) {
    why_ = name + ": " + files_.explain(what);
    return {errc::write_failed, "file_log: a write failed", 0};
  }

  Files files_;
  std::vector<segment_file<file>> segments_;
  segment_header header_;  // of the newest segment
  log_end end_;
  std::optional<sealed_write> first_write_;
  std::optional<sealed_write> last_write_;
  log_summary state_;
  std::uint64_t segment_bytes_;
  std::string why_;
};

}  // namespace synod::inline SYNOD_ABI::wal
