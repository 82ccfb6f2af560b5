// SPDX-License-Identifier: BSL-1.0
// What waits to be written: everything that comes in during one sync goes with the next.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/store/detail/file_log/format.hpp"
#include "synod/store/detail/file_log/records.hpp"

namespace synod::inline SYNOD_ABI::wal {

/// Bytes for the file of a snapshot; those at 0 make the file.
struct snapshot_part {
  std::uint64_t id = 0;
  std::uint64_t offset = 0;
  std::vector<std::byte> bytes;
};

/// What goes to disk together.
struct queued_batch {
  std::vector<std::byte> records = std::vector<std::byte>(head_bytes);  ///< behind room for a head
  std::vector<snapshot_part> parts;    ///< on disk before the records
  std::vector<std::uint64_t> dropped;  ///< snapshots whose files go when the records are on disk
  std::uint64_t sequence = 0;          ///< the last write in it or before it
  std::uint64_t kept = 0;              ///< the node's own snapshot that is shown from then on

  void clear() {
    if (records.capacity() > largest_kept) std::vector<std::byte>{}.swap(records);
    records.assign(head_bytes, std::byte{});
    parts.clear();
    dropped.clear();
    kept = 0;
  }

 private:
  static constexpr std::size_t largest_kept = 1u << 20;
};

/// A snapshot of this node's own on its way to the disk.
struct outgoing_snapshot {
  std::uint64_t id = 0;
  array_queue<snapshot_part> parts;       ///< that are still to be written
  std::optional<snapshot_record> record;  ///< what shows it, once all parts are there
};

/// Batches come out in the order in which they went in; one of several MiB takes no more, and the
/// next begins. A snapshot of the node's own goes beside them, one part a batch, and is shown by
/// one that has nothing behind it.
class write_queue {
 public:
  /// For the next batch.
  record_writer records() noexcept {
    waits_ = true;
    return record_writer{collecting_.records};
  }
  void add(snapshot_part&& part) { collecting_.parts.push_back(std::move(part)); }
  /// The file of this snapshot is of no more use.
  void drop(std::uint64_t snapshot) {
    waits_ = true;
    collecting_.dropped.push_back(snapshot);
  }
  /// What was added is complete. `sequence`: it was this write; 0: none.
  void complete(std::uint64_t sequence) {
    if (sequence != 0) collecting_.sequence = sequence;
    std::size_t bytes = collecting_.records.size();
    for (snapshot_part const& part : collecting_.parts) bytes += part.bytes.size();
    if (bytes >= full_batch) collect_anew(full_.extend());
  }

  /// One that is still on its way gives way to it.
  void begin_outgoing(std::uint64_t id) {
    if (outgoing_) drop(outgoing_->id);
    outgoing_.emplace().id = id;
  }
  std::uint64_t outgoing() const noexcept { return outgoing_ ? outgoing_->id : 0; }
  std::size_t outgoing_parts() const noexcept { return outgoing_ ? outgoing_->parts.size() : 0; }
  void add_outgoing(std::uint64_t offset, std::vector<std::byte>&& bytes) {
    if (outgoing_) outgoing_->parts.extend() = {outgoing_->id, offset, std::move(bytes)};
  }
  void end_outgoing(snapshot_record const& record) {
    if (outgoing_) outgoing_->record = record;
  }
  void give_up_outgoing() {
    if (!outgoing_) return;
    drop(outgoing_->id);
    outgoing_.reset();
  }

  bool has_work() const noexcept {
    return waits_ || !full_.empty() ||
           (outgoing_ && (outgoing_->record || !outgoing_->parts.empty()));
  }

  /// The next batch, in place of one that is done with, with so many parts of an outgoing snapshot
  /// at most. Empty where nothing waits.
  void take(queued_batch& into, std::size_t most_parts = 1) {
    into.clear();
    if (!full_.empty()) {
      std::swap(into, full_.front());
      full_.drop_front(1);
    } else {
      if (outgoing_ && outgoing_->record && outgoing_->parts.empty()) {
        records().add(*outgoing_->record);
        collecting_.kept = outgoing_->id;
        outgoing_.reset();
      }
      collect_anew(into);
    }
    for (; outgoing_ && !outgoing_->parts.empty() && most_parts != 0; --most_parts) {
      into.parts.push_back(std::move(outgoing_->parts.front()));
      outgoing_->parts.drop_front(1);
    }
  }

  /// Writes are counted anew.
  void begin_life() noexcept { collecting_.sequence = 0; }

 private:
  void collect_anew(queued_batch& into) {
    std::uint64_t const sequence = collecting_.sequence;
    std::swap(into, collecting_);
    collecting_.clear();
    collecting_.sequence = sequence;
    waits_ = false;
  }

  // Who adds waits for nobody, but for the copy that a growing vector makes of what it holds.
  static constexpr std::size_t full_batch = 4u << 20;

  queued_batch collecting_;
  array_queue<queued_batch> full_;  // go before it
  std::optional<outgoing_snapshot> outgoing_;
  bool waits_ = false;
};

}  // namespace synod::inline SYNOD_ABI::wal
