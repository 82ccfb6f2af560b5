// SPDX-License-Identifier: BSL-1.0
// When a replica takes a snapshot, how it is encoded, and how a machine is restored from it.
//
// A stored snapshot is a frame (reflect/frame_bytes.hpp): a header with version, length and
// checksum, then the machine's saved state. (A "framed" log entry has only a length prefix.)
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/machine/detail/machine_features.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI {

/// The format version in the snapshot's frame header.
inline constexpr std::uint32_t snapshot_version = 1;

/// Serializes `machine` as a snapshot, including the frame header.
template <saveable Machine>
std::vector<std::byte> snapshot_of(Machine const& machine) {
  std::vector<std::byte> bytes;
  bytes.reserve(std::size_t{1} << 12);  // avoids a false warning of g++ 12
  bytes.resize(frame_overhead);
  machine.save(bytes);
  (void)seal_frame(snapshot_version, bytes.size() - frame_overhead, bytes);
  return bytes;
}

/// Restores a machine from snapshot bytes, with the same limits (such as a maximum size) as `like`.
/// Errors: those of `read_frame`; `bad_input` if bytes follow the frame; those of `like.restored`,
/// which carry an offset into the saved state.
template <saveable Machine>
result<Machine> machine_of(std::span<std::byte const> bytes, Machine const& like) {
  auto const whole = read_frame(snapshot_version, bytes, bytes.size());
  if (!whole) return whole.error();
  if (whole->size != bytes.size()) {
    return error{errc::bad_input, "snapshot: bytes after the end", whole->size};
  }
  return like.restored(whole->payload);
}

/// Restores a machine from the store's snapshot. Errors: those of `machine_of`; `corrupt`, with the
/// chunk's offset, if a chunk cannot be read from the store.
template <saveable Machine, snapshot_store Store>
result<Machine> machine_in(Store const& store,
                           basic_snapshot_info<member_capacity_of<Store>> const& info,
                           Machine const& like) {
  constexpr std::uint64_t chunk = std::uint64_t{1} << 20;
  std::vector<std::byte> bytes;
  while (bytes.size() < info.bytes) {
    std::uint64_t const count = std::min(chunk, info.bytes - bytes.size());
    auto const read =
        store.read_snapshot({info.at, bytes.size(), static_cast<std::uint32_t>(count), info.bytes});
    if (!read || read->size() != count) {
      return error{errc::corrupt, "snapshot: the store lacks a chunk of it (its offset)",
                   bytes.size()};
    }
    bytes.insert(bytes.end(), read->begin(), read->end());
  }
  return machine_of(bytes, like);
}

namespace detail {

/// `typed_machine::saves_within`, also inside `sessions`. Returns `fallback` for other machines.
template <class Machine>
bool saves_within(Machine const& machine, std::uint64_t budget, bool fallback) noexcept {
  if constexpr (requires { machine.saves_within(budget); }) {
    if (detail::features_of(machine).measures_itself) return machine.saves_within(budget);
  } else if constexpr (requires { machine.inner().saves_within(budget); }) {
    return detail::saves_within(machine.inner(), budget, fallback);
  }
  return fallback;
}

}  // namespace detail

/// What lagging followers need from their leader; see log_retention.hpp.
struct log_hold {
  log_index after{~std::uint64_t{0}};  ///< later entries are not compacted
  bool keeps_snapshot = false;         ///< the snapshot is being sent, so no new one is due
  bool is_exceeded = false;            ///< some follower needs more than may be kept
};

/// Tracks the entries and bytes applied since the last snapshot, and any snapshot in progress.
class snapshot_watch {
 public:
  explicit snapshot_watch(replica_options const& o) noexcept
      : entry_limit_(o.snapshot_entries),
        byte_limit_(o.snapshot_bytes),
        keep_entries_(o.keep_entries),
        keep_bytes_(o.keep_bytes) {}

  void applied(std::uint64_t bytes) noexcept { since_ += bytes; }

  /// Whether a snapshot is due: the entry or byte limit is reached, and the bytes applied since the
  /// last snapshot are at least half its size. While `sending` a snapshot to a follower, all these
  /// thresholds are four times as high, because a new snapshot would restart the transfer.
  bool due(log_index applied, bool sending) const noexcept {
    std::uint64_t const entries = applied.value - at_.value;
    if ((entries < entry_limit_ && since_ < byte_limit_) || in_progress_ || since_ < bytes_ / 2)
      return false;
    if (!sending) return true;
    return since_ / 2 >= bytes_ && (entries / 4 >= entry_limit_ || since_ / 4 >= byte_limit_);
  }
  /// Whether a snapshot is being taken or written to disk.
  bool in_progress() const noexcept { return in_progress_; }
  log_index at() const noexcept { return at_; }
  std::uint64_t bytes() const noexcept { return bytes_; }
  /// Bytes of commands applied since the last snapshot.
  std::uint64_t since() const noexcept { return since_; }

  void began(detail::wide_snapshot_info const& info) noexcept {
    restored(info.at.index, bytes_);
    in_progress_ = awaits_bytes_ = true;
    taken_ = info;
    added_ = 0;
  }
  bool awaits_bytes() const noexcept { return awaits_bytes_; }
  /// Describes the snapshot being taken. Its length is not set.
  detail::wide_snapshot_info const& info() const noexcept { return taken_; }
  /// Counts `bytes` more of a snapshot of `total` bytes, and returns their offset.
  std::uint64_t add_bytes(std::size_t bytes, std::uint64_t total) noexcept {
    bytes_ = total;
    std::uint64_t const before = added_;
    added_ += bytes;
    awaits_bytes_ = added_ < total;
    return before;
  }
  /// Records that the machine's state matches a snapshot of `size` bytes at index `at`.
  void restored(log_index at, std::uint64_t size) noexcept {
    at_ = at;
    bytes_ = size;
    since_ = 0;
    ended();
  }
  /// Records that the snapshot in progress is on disk or was cancelled.
  void ended() noexcept { in_progress_ = awaits_bytes_ = false; }
  /// Returns the index to compact the log up to, given `keep_entries` and `keep_bytes`. O(log^2 n).
  template <snapshot_store Log>
  log_index compaction_index(Log const& log) const noexcept {
    std::uint64_t low = log.base().index.value;
    if (at_.value > keep_entries_ && low < at_.value - keep_entries_)
      low = at_.value - keep_entries_;
    std::uint64_t high = at_.value;
    // The lowest index that leaves at most `keep_bytes`, or just one entry.
    while (low < high) {
      std::uint64_t const middle = low + (high - low) / 2;
      if (middle + 1 == at_.value || log.bytes_of({middle + 1}, at_) <= keep_bytes_) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return {low};
  }

 private:
  std::uint64_t entry_limit_;
  std::uint64_t byte_limit_;
  std::uint64_t keep_entries_;
  std::uint64_t keep_bytes_;
  log_index at_;
  std::uint64_t bytes_ = 0;  // size of the last snapshot
  std::uint64_t since_ = 0;  // bytes applied since at_
  bool in_progress_ = false;
  bool awaits_bytes_ = false;
  detail::wide_snapshot_info taken_;
  std::uint64_t added_ = 0;  // bytes added so far to the snapshot in progress
};

}  // namespace synod::inline SYNOD_ABI
