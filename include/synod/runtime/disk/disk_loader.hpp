// SPDX-License-Identifier: BSL-1.0
// Replaces the records of a database by those of the log's full snapshot, in bounded memory.
//
// The snapshot stays in the log meanwhile, so an interrupted load begins again at the next start.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <stdexcept>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/runtime/disk/disk_formats.hpp"
#include "synod/runtime/disk/guarded_database.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// False if the log has no longer that snapshot, or cannot read it.
inline bool read_snapshot_into(std::vector<std::byte>& out, any_log const& log,
                               detail::wide_snapshot_info const& whole, std::uint64_t offset,
                               std::uint64_t count) {
  constexpr std::uint64_t most = std::uint64_t{1} << 20;
  for (std::uint64_t const end = offset + count; offset < end; offset += most) {
    auto const size = static_cast<std::uint32_t>(std::min(most, end - offset));
    auto const part = log.read_snapshot({whole.at, offset, size, whole.bytes});
    if (!part) return false;
    out.insert(out.end(), part->begin(), part->end());
  }
  return true;
}

inline constexpr error unreadable_snapshot{errc::corrupt, "the log's snapshot cannot be read"};

inline result<disk_trailer> read_trailer(any_log const& log,
                                         detail::wide_snapshot_info const& whole) {
  std::uint64_t const size = std::min<std::uint64_t>(disk_trailer::size, whole.bytes);
  std::vector<std::byte> bytes;
  if (!read_snapshot_into(bytes, log, whole, whole.bytes - size, size)) return unreadable_snapshot;
  auto const trailer = disk_trailer::decode(bytes);
  if (trailer && (whole.bytes < frame_overhead + size ||
                  trailer->record_bytes > whole.bytes - size - frame_overhead))
    return unreadable_snapshot;
  return trailer;
}

/// Call `read` on the log's thread and `write` on the database's, in turns, until it `is_done`.
class disk_loader {
 public:
  /// Changes nothing yet.
  static result<disk_loader> open(any_log const& log, detail::wide_snapshot_info const& whole) {
    auto const trailer = read_trailer(log, whole);
    if (!trailer) return trailer.error();
    if (!trailer->is_full) return error{errc::corrupt, "the snapshot has no records"};
    disk_loader made;
    made.whole_ = whole;
    made.incarnation_ = log.incarnation();
    made.end_ = whole.bytes - disk_trailer::size;
    made.offset_ = made.end_ - trailer->record_bytes;
    if (!read_snapshot_into(made.state_, log, whole, frame_overhead, made.offset_ - frame_overhead))
      return unreadable_snapshot;
    std::vector<std::byte> const of_stub = disk_trailer{.has_origin = trailer->has_origin}.encode();
    made.state_.insert(made.state_.end(), of_stub.begin(), of_stub.end());
    return made;
  }

  detail::wide_snapshot_info const& snapshot() const noexcept { return whole_; }
  /// The payload of the equivalent stub.
  std::span<std::byte const> state() const noexcept { return state_; }
  bool is_done() const noexcept { return is_done_; }

  /// False as `read_snapshot_into`.
  bool read(any_log const& log) {
    std::uint64_t const count = std::min(batch_bytes, end_ - offset_);
    offset_ += count;
    return read_snapshot_into(batch_, log, whole_, offset_ - count, count);
  }

  void write(guarded_database& database) noexcept {
    disk_machine& to = database.machine();
    auto const commit = [&](log_position at, std::span<std::byte const> state) {
      to.commit(text_in(disk_checkpoint{incarnation_, at, state}.encode()));
    };
    database.attempt("loading a snapshot", [&] {
      if (!std::exchange(has_cleared_, true)) {
        commit({}, {});
        to.sync();
        to.clear();
        commit({}, {});
      }
      std::size_t const used = read_disk_records(
          batch_, [&](std::string_view key, std::string_view value) { to.load(key, value); });
      batch_.erase(batch_.begin(), batch_.begin() + static_cast<std::ptrdiff_t>(used));
      if (offset_ != end_) return commit({}, {});
      if (!batch_.empty()) throw std::runtime_error("the snapshot ends within a record");
      commit(whole_.at, state_);
      is_done_ = true;
    });
  }

 private:
  static constexpr std::uint64_t batch_bytes = std::uint64_t{4} << 20;

  detail::wide_snapshot_info whole_;
  std::uint64_t incarnation_ = 0;
  std::uint64_t offset_ = 0;
  std::uint64_t end_ = 0;  // of the records
  std::vector<std::byte> state_;
  std::vector<std::byte> batch_;
  bool has_cleared_ = false;
  bool is_done_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
