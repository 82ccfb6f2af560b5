// SPDX-License-Identifier: BSL-1.0
// The retry throttle of gRPC: no retries while too much fails.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

struct retry_throttle_options {
  std::uint32_t max_tokens = 10;  ///< 1 to 1000
  double token_ratio = 0.1;       ///< what a success gives back, to three decimals
};

/// One for all calls to a service. It begins with all tokens; a failure takes one, a success gives
/// `token_ratio` back, and there are retries and hedges only while more than half are there (gRPC
/// A6, "Throttling Retry Attempts and Hedged RPCs"). Requests that never reached the server count
/// neither way. Kept in thousandths: no rounding.
class retry_throttle {
 public:
  constexpr retry_throttle() noexcept : retry_throttle(10'000, 100) {}

  /// Refuses tokens beyond their range, and a ratio that is no number from 0.001 to 1000. Further
  /// decimals are cut off, as gRPC does it.
  static constexpr result<retry_throttle> make(retry_throttle_options const& options) {
    if (options.max_tokens == 0 || options.max_tokens > 1000) {
      return error{errc::bad_option, "retry_throttle: tokens must be between 1 and 1000"};
    }
    if (!(options.token_ratio >= 0.001 && options.token_ratio <= 1000)) {
      return error{errc::bad_option, "retry_throttle: the ratio must be between 0.001 and 1000"};
    }
    // 0.29 × 1000 is a little less than 290.
    auto const ratio = static_cast<std::uint32_t>(options.token_ratio * 1000 + 1e-6);
    return retry_throttle{options.max_tokens * 1000, ratio};
  }

  /// An attempt failed, in a way that a retry may mend.
  constexpr void failed() noexcept { tokens_ = tokens_ > 1000 ? tokens_ - 1000 : 0; }
  constexpr void succeeded() noexcept {
    tokens_ = max_ - tokens_ > ratio_ ? tokens_ + ratio_ : max_;
  }

  constexpr bool allows_retry() const noexcept { return 2 * tokens_ > max_; }

  friend constexpr bool operator==(retry_throttle const&, retry_throttle const&) = default;

 private:
  constexpr retry_throttle(std::uint32_t max, std::uint32_t ratio) noexcept
      : max_(max), ratio_(ratio), tokens_(max) {}

  std::uint32_t max_;  // these three in thousandths of a token
  std::uint32_t ratio_;
  std::uint32_t tokens_;
};

}  // namespace synod::inline SYNOD_ABI
