// SPDX-License-Identifier: BSL-1.0
// The date that a node logs as a leader: the median of its own wall clock and those of its peers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/logged_date.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Of an even number of clocks it takes the earlier one in the middle, and a reading ages on its
/// way here. So the date may be late, but it is early only if most of the clocks are.
class cluster_clock {
 public:
  /// Each node sends its reading to all peers this often.
  static constexpr duration interval = seconds(1);

  /// Whether `interval` has passed since it last returned true.
  bool is_due(instant now) noexcept {
    if (now < next_reading_) return false;
    next_reading_ = now + interval;
    return true;
  }
  std::size_t readings() const noexcept { return readings_.size(); }

  /// `from` may be this node.
  void note(node_id from, std::uint64_t unix_ms, instant now) {
    std::erase_if(readings_, [&](auto const& each) { return now - each.second.at > max_age; });
    readings_[from] = {offset_of(std::min(unix_ms, synod::detail::max_unix_ms), now), now};
    // Unsigned and biased, which shares the code that other users of this vector have instantiated.
    constexpr std::uint64_t bias = std::uint64_t{1} << 63U;
    std::vector<std::uint64_t> offsets;
    offsets.reserve(readings_.size());
    for (auto const& each : readings_)
      offsets.push_back(static_cast<std::uint64_t>(each.second.offset) + bias);
    auto const middle = offsets.begin() + (std::ssize(offsets) - 1) / 2;
    std::nth_element(offsets.begin(), middle, offsets.end());
    median_ = static_cast<std::int64_t>(*middle - bias);
  }

  /// 0 if it is unknown: in a group of several `voters`, no clock counts alone.
  std::uint64_t unix_ms(instant now, std::size_t voters) const noexcept {
    if (readings_.size() < std::clamp<std::size_t>(voters, 1, 2)) return 0;
    return static_cast<std::uint64_t>(std::max<std::int64_t>(median_ - offset_of(0, now), 1));
  }

  /// A warning if the clock of `self` has newly left the median, or that is behind the date that
  /// was `logged`. Otherwise nothing.
  std::string take_warning(node_id self, std::uint64_t logged, instant now) {
    auto const own = readings_.find(self);
    std::int64_t const ahead = own != readings_.end() ? own->second.offset - median_ : 0;
    std::int64_t const standstill = offset_of(logged, now) - median_;
    bool const is_wrong =
        ahead > tolerance_ms || ahead < -tolerance_ms || standstill > tolerance_ms;
    if (std::exchange(is_wrong_, is_wrong) || !is_wrong) return {};
    if (standstill > tolerance_ms) {
      return "the calendar stands still, because it is " + std::to_string(standstill / 1000) +
             " s ahead of the wall clocks; check the clocks of all nodes";
    }
    return "this node's wall clock is " + std::to_string((ahead < 0 ? -ahead : ahead) / 1000) +
           (ahead < 0 ? " s behind" : " s ahead of") + " the median; check the clocks of all nodes";
  }

 private:
  static constexpr duration max_age = seconds(60);
  static constexpr std::int64_t tolerance_ms = synod::detail::clock_tolerance_ms;

  struct reading {
    std::int64_t offset = 0;  // from this node's monotonic clock, in milliseconds
    instant at;
  };

  static std::int64_t offset_of(std::uint64_t unix_ms, instant now) noexcept {
    return static_cast<std::int64_t>(unix_ms) - static_cast<std::int64_t>(now.ns / 1'000'000);
  }

  std::map<node_id, reading> readings_;
  std::int64_t median_ = 0;
  instant next_reading_;
  bool is_wrong_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
