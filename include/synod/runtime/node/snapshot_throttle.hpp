// SPDX-License-Identifier: BSL-1.0
// Slows commands down while a full snapshot is in use. The log behind it is in memory, and at its
// limit the snapshot is discarded: without this, a busy cluster would never finish a transfer.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class snapshot_throttle {
 public:
  snapshot_throttle() = default;
  explicit snapshot_throttle(std::uint64_t max_log_bytes) noexcept
      : limit_(static_cast<double>(max_log_bytes)) {}

  /// The allowance grows from an eighth of the limit to 3/8, over the two scans of a snapshot.
  bool holds_while_writing(std::uint64_t logged, std::uint64_t scanned,
                           std::uint64_t size) const noexcept {
    return static_cast<double>(logged) > limit_ * (1 + 2 * ratio(scanned, 2 * size + 1)) / 8;
  }

  /// With several followers, the first one counts.
  void on_chunk(snapshot_chunk const& chunk, instant now) noexcept {
    if (chunk.at.index == snapshot_ && chunk.offset <= offset_) return;
    if (chunk.at.index != snapshot_) began_at_ = now;
    snapshot_ = chunk.at.index;
    offset_ = chunk.offset;
    total_ = chunk.total;
    stalls_at_ = now + patience;
  }
  bool is_sending(instant now) const noexcept { return now < stalls_at_; }
  log_index snapshot() const noexcept { return snapshot_; }

  /// The allowance grows on to 7/8. A follower that has stalled, or that would leave commands
  /// less than `min_bytes_per_second`, gets no help.
  bool holds_while_sending(std::uint64_t logged, instant now) const noexcept {
    if (!is_sending(now)) return false;
    double const earned = limit_ * ratio(offset_, total_) / 2;
    double const elapsed =
        ratio((now - began_at_).ns, seconds(1).ns) - ratio(patience.ns, seconds(1).ns);
    return earned >= min_bytes_per_second * elapsed &&
           static_cast<double>(logged) > limit_ * 3 / 8 + earned;
  }

 private:
  static constexpr duration patience = seconds(2);
  static constexpr double min_bytes_per_second = 512 << 10;

  static double ratio(std::uint64_t part, std::uint64_t whole) noexcept {
    return static_cast<double>(part) / static_cast<double>(whole);
  }

  double limit_ = 0;
  log_index snapshot_;
  std::uint64_t offset_ = 0;
  std::uint64_t total_ = 1;
  instant began_at_;
  instant stalls_at_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
