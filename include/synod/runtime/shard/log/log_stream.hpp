// SPDX-License-Identifier: BSL-1.0
// The writing end of the shared log, which all groups of a node use.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/or_else_abandon.hpp"
#include "synod/runtime/shard/log/log_device.hpp"
#include "synod/runtime/shard/log/log_format.hpp"
#include "synod/store/detail/file_log/slice_checksums.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct shared_log_limits {
  /// A batch of this size goes to the device without waiting for `flush`.
  std::size_t batch_bytes = 256u << 10;
  /// Larger snapshots get a file and are not kept in memory.
  std::size_t inline_snapshot_bytes = 16u << 10;
  /// Space is reclaimed when the log exceeds twice its live data by this much.
  std::uint64_t slack_bytes = 32u << 20;
};

/// Collects frames into batches, and tracks what is not yet durable.
class log_stream {
 public:
  struct waiting_write {
    std::uint64_t batch = 0;
    group_id group = 0;
    write_id id;
  };

  log_stream(log_device& device, shared_log_limits const& limits, log_anchor end, life boot_count,
             std::uint64_t last_file)
      : device_(device),
        limits_(limits),
        position_(end.position),
        last_life_{boot_count.value << 32},
        last_file_(last_file) {
    open_.number = end.batch;
  }

  shared_log_limits const& limits() const noexcept { return limits_; }
  /// Where the next frame goes.
  log_anchor end() const noexcept { return {open_.number, position_ + open_.frames.size()}; }
  /// Above every earlier one, without a write.
  life new_life() noexcept { return last_life_ = next(last_life_); }
  std::uint64_t frames() const noexcept { return frames_; }
  std::uint64_t live_bytes() const noexcept { return live_bytes_; }
  void resize_live(std::uint64_t from, std::uint64_t to) noexcept { live_bytes_ += to - from; }

  /// If `change` throws, the log has failed, and the open batch is never written.
  void or_else_fail(auto const& change) {
    detail::or_else_abandon(change, [this] { is_abandoned_ = true; });
  }
  template <class Body>
  void add(log_frame_head const& head, Body const& body) {
    or_else_fail([&] { append_log_frame(open_.frames, head, body); });
    ++frames_;
    if (open_.frames.size() >= limits_.batch_bytes) submit();
  }
  void add(log_frame_head const& head) {
    add(head, [](wal::record_writer) {});
  }
  void discard_before(std::uint64_t batch) noexcept {
    if (batch > first_needed_) open_.first_needed = first_needed_ = batch;
  }
  void submit() {
    if (open_.frames.empty()) {
      if (open_.parts.empty() && open_.dropped.empty()) return;
      open_.frames.push_back(std::byte{shared_log_version});
    }
    position_ += open_.frames.size();
    std::uint64_t const durable = device_.durable();
    if (std::exchange(last_padded_, durable) != durable) position_ += device_.sync_padding();
    if (failure().code == errc::ok) device_.append(open_);
    ++open_.number;
    open_.parts.clear();
    open_.frames.clear();
    open_.first_needed = 0;
    open_.dropped.clear();
  }
  error sync() {
    submit();
    device_.sync();
    release_parts();
    return failure();
  }

  /// The write is complete when the next frame is durable.
  void await(group_id group, write_id id) { waiting_.push_back({open_.number, group, id}); }
  bool has_completion() const {
    return !waiting_.empty() && waiting_.front().batch <= device_.durable();
  }
  waiting_write take_completion() {
    waiting_write const done = waiting_.front();
    waiting_.pop_front();
    return done;
  }

  std::uint64_t new_file() noexcept { return ++last_file_; }
  void write_file(std::uint64_t file, std::uint64_t offset, byte_view bytes) {
    if (bytes.empty()) return;
    or_else_fail([&] {
      // Each part costs a sync, so consecutive ones are merged.
      if (open_.parts.empty() || open_.parts.back().id != file) {
        open_.parts.push_back({file, offset, {}});
      }
      std::vector<std::byte>& merged = open_.parts.back().bytes;
      merged.insert(merged.end(), bytes.begin(), bytes.end());
      unwritten_.push_back({open_.number, {file, offset, {bytes.begin(), bytes.end()}}});
    });
  }
  /// Removes the file when the current batch is durable. Ignores 0.
  void drop_file(std::uint64_t file) {
    if (file != 0) open_.dropped.push_back(file);
  }
  std::size_t unwritten_parts() const noexcept { return unwritten_.size(); }
  void release_parts() {
    std::uint64_t const durable = device_.durable();
    while (!unwritten_.empty() && unwritten_.front().batch <= durable) unwritten_.pop_front();
  }
  /// Verifies whole slices. The bytes live until the next call. An error is a `failure`.
  std::optional<byte_view> read_file(std::uint64_t file, byte_view checksums,
                                     snapshot_chunk const& part) {
    constexpr std::size_t slice = wal::slice_bytes;
    std::uint64_t const from = part.offset / slice * slice;
    std::uint64_t const to = (part.offset + part.count + slice - 1) / slice * slice;
    if (read_.capacity() > 4 * (to - from)) read_ = std::vector<std::byte>();
    read_.resize(static_cast<std::size_t>(std::min(to, part.total) - from));
    std::string cause = fill(file, from, read_);
    for (std::size_t at = 0; cause.empty() && at < read_.size(); at += slice) {
      byte_view const bytes = byte_view{read_}.subspan(at, std::min(slice, read_.size() - at));
      std::byte const* const expected = checksums.data() + (from + at) / slice * 8;
      if (wal::checksum_of(bytes) != synod::detail::number_at(expected, 8)) {
        cause = "damaged at offset " + std::to_string(from + at) + ": checksum mismatch";
      }
    }
    if (cause.empty()) {
      return byte_view{read_}.subspan(static_cast<std::size_t>(part.offset - from), part.count);
    }
    if (damage_.empty()) damage_ = snapshot_file_name(file) + ": " + cause;
    return std::nullopt;
  }

  error failure() const {
    if (!damage_.empty()) return {errc::corrupt, "shared log: a snapshot cannot be read"};
    if (is_abandoned_) return {errc::write_failed, "shared log: out of memory"};
    if (device_.failed()) return {errc::write_failed, "shared log: a write failed"};
    return {};
  }
  std::string failure_text() const {
    return damage_.empty() && device_.failed() ? device_.failure_text() : damage_;
  }

 private:
  struct unwritten_part {
    std::uint64_t batch = 0;
    wal::snapshot_part part;
  };

  // The unwritten parts of a file are its suffix.
  std::string fill(std::uint64_t file, std::uint64_t from, std::span<std::byte> to) {
    std::uint64_t on_disk = to.size();
    for (auto const& [batch, part] : unwritten_) {
      std::uint64_t const first = std::max(from, part.offset);
      std::uint64_t const last =
          std::min<std::uint64_t>(from + to.size(), part.offset + part.bytes.size());
      if (part.id != file || first >= last) continue;
      std::copy_n(part.bytes.data() + (first - part.offset), static_cast<std::size_t>(last - first),
                  to.data() + (first - from));
      on_disk = std::min(on_disk, first - from);
    }
    if (on_disk == 0) return {};
    return device_.read(file, from, to.first(static_cast<std::size_t>(on_disk)));
  }

  log_device& device_;
  shared_log_limits limits_;
  device_batch open_;
  std::uint64_t position_;
  std::uint64_t frames_ = 0;
  std::uint64_t last_padded_ = 0;
  std::uint64_t first_needed_ = 1;
  std::uint64_t live_bytes_ = 0;
  life last_life_;
  std::uint64_t last_file_;
  std::deque<waiting_write> waiting_;
  std::deque<unwritten_part> unwritten_;
  std::vector<std::byte> read_;
  std::string damage_;
  bool is_abandoned_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
