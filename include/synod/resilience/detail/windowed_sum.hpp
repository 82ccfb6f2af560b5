// SPDX-License-Identifier: BSL-1.0
// A sum of what came lately.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// What was added within about `range`, in ten slices of time: a tenth of it goes at once. The rule
/// is that of Finagle's WindowedAdder: a slice begins when somebody looks after the last one has
/// ended. A clock that stands keeps everything; after a step back the current slice begins anew.
class windowed_sum {
 public:
  constexpr explicit windowed_sum(duration range) noexcept : slice_{range.ns / slices} {}

  constexpr void add(std::int64_t n, instant now) noexcept {
    advance(now);
    add(n);
  }

  /// To the current slice, whatever the time is.
  constexpr void add(std::int64_t n) noexcept { current_ += n; }

  constexpr std::int64_t sum(instant now) noexcept {
    advance(now);
    std::int64_t all = current_;
    for (std::int64_t const one : past_) all += one;
    return all;
  }

  friend constexpr bool operator==(windowed_sum const&, windowed_sum const&) = default;

 private:
  static constexpr std::size_t slices = 10;

  constexpr void advance(instant now) noexcept {
    if (now < began_) began_ = now;
    duration const elapsed = now - began_;
    if (elapsed < slice_) return;
    push(current_);
    current_ = 0;
    std::uint64_t const passed = elapsed.ns / slice_.ns - 1;  // without anybody looking
    for (std::uint64_t i = 0; i < passed && i < past_.size(); ++i) push(0);
    began_ = now;
  }
  constexpr void push(std::int64_t n) noexcept {
    past_[oldest_] = n;
    oldest_ = (oldest_ + 1) % past_.size();
  }

  duration slice_;
  instant began_{};
  std::int64_t current_ = 0;
  std::array<std::int64_t, slices - 1> past_{};
  std::size_t oldest_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
