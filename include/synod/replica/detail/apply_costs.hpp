// SPDX-License-Identifier: BSL-1.0
// The measured time of each kind of command, and of those that are not yet applied.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/call_kind.hpp"

namespace synod::inline SYNOD_ABI::detail {

class apply_costs {
 public:
  void add(std::size_t kind, duration took, instant now) noexcept {
    cost& one = kinds_[kind];
    one.latest = one.count == 0 ? took.ns : (3 * one.latest + took.ns) / 4;
    one.total += took.ns;
    ++one.count;
    if (now - one.aged_at < half_life) return;
    one.total = one.total / one.count * (one.count - one.count / 2);
    one.count -= one.count / 2;
    one.aged_at = now;
  }
  /// Follows a rise within a few commands, and a fall more slowly.
  duration of(std::size_t kind) const noexcept {
    cost const& one = kinds_[kind];
    if (one.count == 0) return kind == 0 ? microseconds(1) : unknown;
    return {std::max(one.latest, one.total / one.count) + 1};
  }

 private:
  static constexpr duration unknown = milliseconds(2);
  static constexpr duration half_life = milliseconds(200);

  struct cost {
    std::uint64_t latest = 0;  // a moving average over a few commands
    std::uint64_t total = 0;
    std::uint64_t count = 0;
    instant aged_at;
  };
  std::array<cost, call_kinds> kinds_{};
};

/// The commands that a leader has admitted, by kind.
class pending_work {
 public:
  void add(std::size_t kind) noexcept { ++counts_[kind]; }
  void on_applied(std::size_t kind) noexcept { counts_[kind] -= counts_[kind] != 0 ? 1U : 0U; }
  void clear() noexcept { counts_ = {}; }
  duration total(apply_costs const& costs) const noexcept {
    duration sum;
    for (std::size_t kind = 0; kind < call_kinds; ++kind) {
      if (counts_[kind] != 0) sum.ns += counts_[kind] * costs.of(kind).ns;
    }
    return sum;
  }

 private:
  std::array<std::uint32_t, call_kinds> counts_{};
};

}  // namespace synod::inline SYNOD_ABI::detail
