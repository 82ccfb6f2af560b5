// SPDX-License-Identifier: BSL-1.0
// What became of the last calls.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Of the last `size` calls, at most `Capacity`, how many failed and how many were slow: two bits a
/// call.
template <std::size_t Capacity>
class call_window {
 public:
  constexpr explicit call_window(std::uint32_t size) noexcept : size_(size) {}

  constexpr void record(bool failed, bool slow) noexcept {
    std::uint64_t const bit = std::uint64_t{1} << next_ % 64;
    replace(failed_[next_ / 64], bit, failed, failures_);
    replace(slow_[next_ / 64], bit, slow, slow_calls_);
    next_ = next_ + 1 == size_ ? 0 : next_ + 1;
    if (calls_ < size_) ++calls_;
  }

  constexpr std::uint32_t calls() const noexcept { return calls_; }
  constexpr std::uint32_t failures() const noexcept { return failures_; }
  constexpr std::uint32_t slow_calls() const noexcept { return slow_calls_; }

  friend constexpr bool operator==(call_window const&, call_window const&) = default;

 private:
  static constexpr void replace(std::uint64_t& word, std::uint64_t bit, bool now,
                                std::uint32_t& count) noexcept {
    count = count + std::uint32_t{now} - std::uint32_t{(word & bit) != 0};
    word = now ? word | bit : word & ~bit;
  }

  std::array<std::uint64_t, (Capacity + 63) / 64> failed_{};
  std::array<std::uint64_t, (Capacity + 63) / 64> slow_{};
  std::uint32_t size_;
  std::uint32_t next_ = 0;
  std::uint32_t calls_ = 0;
  std::uint32_t failures_ = 0;
  std::uint32_t slow_calls_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
