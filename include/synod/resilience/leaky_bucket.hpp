// SPDX-License-Identifier: BSL-1.0
// A leaky bucket: whatever comes in, calls leave it one by one, at an even pace.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <optional>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/detail/uint128.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

struct leaky_bucket_options {
  std::uint64_t calls = 0;        ///< how many leave
  any_duration per = seconds(1);  ///< in this time, evenly
  std::uint32_t capacity = 0;     ///< how many can wait; zero: none
};

/// A queue that holds only times: it says when each call may go, and the caller waits. While it is
/// never empty, the n-th call leaves `n × per / calls` after the first, to the nanosecond.
///
/// While the clock stands nobody leaves; after a step back the queue waits as long as before it.
class leaky_bucket {
 public:
  /// Refuses a rate of zero or without end.
  static constexpr result<leaky_bucket> make(leaky_bucket_options const& options) {
    if (options.calls == 0)
      return error{errc::bad_option, "leaky_bucket: the rate must be positive"};
    if (options.per.ns == 0)
      return error{errc::bad_option, "leaky_bucket: the rate must be finite"};
    return leaky_bucket{options};
  }

  /// When the call that comes now may go; none where too many wait.
  [[nodiscard]] constexpr std::optional<instant> enter(instant now) noexcept {
    if (now < seen_) next_ = now + (next_ - seen_);
    seen_ = now;
    if (next_ < now || (next_ == now && part_ == 0)) {  // nobody waits
      next_ = now;
      part_ = 0;
    }
    // How long until there is room, in units of 1 / calls ns.
    wide const wait = static_cast<wide>((next_ - now).ns) * options_.calls + part_;
    if (wait > static_cast<wide>(options_.per.ns) * options_.capacity) return {};
    instant const leaves =
        next_ + duration{part_ > 0 ? std::uint64_t{1} : 0};  // not before its time
    next_ = next_ + duration{options_.per.ns / options_.calls};
    part_ += options_.per.ns % options_.calls;
    if (part_ >= options_.calls) {
      part_ -= options_.calls;
      next_ = next_ + duration{1};
    }
    return leaves;
  }

 private:
  using wide = detail::uint128;

  constexpr explicit leaky_bucket(leaky_bucket_options const& options) noexcept
      : options_(options) {}

  leaky_bucket_options options_;
  instant next_{};          // when the next call may leave
  std::uint64_t part_ = 0;  // of a nanosecond later, in units of 1 / calls
  instant seen_{};
};

}  // namespace synod::inline SYNOD_ABI
