// SPDX-License-Identifier: BSL-1.0
// One after the other.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstdint>

#include "synod/balance/policy.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// Each backend in turn, by its number. Weights do not count: `earliest_deadline` is the weighted
/// one. When backends come and go it goes on behind the one it picked last. O(1).
class round_robin : public plain_policy {
 public:
  struct options {
    /// Where to begin, modulo the backends. Give every client another, `random()`: where all begin
    /// alike, all call the same backend after a restart.
    std::uint64_t start = 0;
  };

  explicit round_robin(options const& given) noexcept : options_(given) { last_.fill(no_backend); }

  void regroup(backend_group const& group, instant) noexcept {
    std::uint32_t const last = last_[group.zone];
    if (last == no_backend) {
      next_[group.zone] = options_.start % group.size;
      return;
    }
    std::uint32_t behind = 0;
    while (behind < group.size && group.numbers[behind] <= last) ++behind;
    next_[group.zone] = behind == group.size ? 0 : behind;
  }

  std::uint32_t pick(backend_group const& group, instant, splitmix64&) noexcept {
    std::uint64_t& next = next_[group.zone];
    std::uint32_t const picked = group.numbers[next];
    next = next + 1 == group.size ? 0 : next + 1;
    return last_[group.zone] = picked;
  }

 private:
  options options_;
  std::array<std::uint64_t, max_backend_zones> next_{};  // a place in the group
  std::array<std::uint32_t, max_backend_zones> last_;
};

}  // namespace synod::inline SYNOD_ABI
