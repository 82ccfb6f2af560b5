// SPDX-License-Identifier: BSL-1.0
// Hedging: a second copy of a request that takes long, and whichever answers first.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <optional>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

struct hedging_options {
  std::uint32_t max_attempts = 2;  ///< copies with the first one, at most 5
  /// How long after one copy the next is sent; zero: all at once.
  any_duration delay = milliseconds(100);
};

/// The rule for all calls of a kind, which must be such as may be executed twice: copies that are
/// cancelled have often run. With a delay of the 95th percentile of latencies (`latency_histogram`)
/// a twentieth of the requests is sent twice (Dean & Barroso, "The Tail at Scale", 2013). Send each
/// copy to another server, and only as far as a `retry_budget` or a `retry_throttle` allows.
class hedging_policy {
 public:
  static constexpr std::uint32_t most_attempts = 5;  // as gRPC has it

  constexpr hedging_policy() noexcept = default;

  /// Refuses less than one attempt or more than five.
  static constexpr result<hedging_policy> make(hedging_options const& options) {
    if (options.max_attempts == 0 || options.max_attempts > most_attempts) {
      return error{errc::bad_option, "hedging: attempts must be between 1 and 5"};
    }
    hedging_policy made;
    made.options_ = options;
    return made;
  }

  constexpr std::uint32_t max_attempts() const noexcept { return options_.max_attempts; }
  constexpr duration delay() const noexcept { return options_.delay; }
  /// To follow the latencies as they change.
  constexpr void set_delay(duration delay) noexcept { options_.delay = delay; }

 private:
  hedging_options options_;
};

/// When the copies of one request are due, by the rules of gRPC (A6, "Hedging Policy").
class hedged_call {
 public:
  /// The first copy is sent now.
  constexpr hedged_call(hedging_policy const& policy, instant now) noexcept : policy_(policy) {
    sent(now);
  }

  /// When the next copy is due; none where there will be no more.
  constexpr std::optional<instant> next_at() const noexcept {
    if (copies_ >= policy_.max_attempts()) return {};
    return next_at_;
  }

  /// One more copy is sent now; the next one follows after the delay.
  constexpr void sent(instant now) noexcept {
    ++copies_;
    next_at_ = now + policy_.delay();
  }
  /// A copy failed, in a way that another may mend: the next is due at once.
  constexpr void failed(instant now) noexcept { next_at_ = now; }
  /// A server said how long to wait before the next copy.
  constexpr void pushed_back(duration pause, instant now) noexcept { next_at_ = now + pause; }
  /// No more copies.
  constexpr void stop() noexcept { copies_ = policy_.max_attempts(); }

 private:
  hedging_policy policy_;
  std::uint32_t copies_ = 0;
  instant next_at_{};
};

}  // namespace synod::inline SYNOD_ABI
