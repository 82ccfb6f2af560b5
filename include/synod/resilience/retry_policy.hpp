// SPDX-License-Identifier: BSL-1.0
// Trying again: how often, when, and never beyond the caller's deadline.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/resilience/exponential_backoff.hpp"

namespace synod::inline SYNOD_ABI {

/// The deadline of a call that may take for ever.
inline constexpr instant no_deadline{std::numeric_limits<std::uint64_t>::max()};

struct retry_options {
  std::uint32_t max_attempts = 3;  ///< with the first one
  /// How long one attempt may take; zero: as long as the call.
  any_duration attempt_timeout{};
  backoff_options backoff{};
};

/// The rule for all calls of a kind. Retry at one layer only: three layers with three attempts each
/// send 27 requests. Retry only what may be executed twice, and under a `retry_budget` or a
/// `retry_throttle`.
class retry_policy {
 public:
  constexpr retry_policy() noexcept = default;

  /// Refuses zero attempts and what `exponential_backoff` refuses.
  static constexpr result<retry_policy> make(retry_options const& options) {
    if (options.max_attempts == 0) return error{errc::bad_option, "retry: zero attempts"};
    auto const backoff = exponential_backoff::make(options.backoff);
    if (!backoff) return backoff.error();
    retry_policy made;
    made.max_attempts_ = options.max_attempts;
    made.attempt_timeout_ = options.attempt_timeout;
    made.backoff_ = *backoff;
    return made;
  }

  constexpr std::uint32_t max_attempts() const noexcept { return max_attempts_; }
  constexpr duration attempt_timeout() const noexcept { return attempt_timeout_; }
  constexpr exponential_backoff const& backoff() const& noexcept { return backoff_; }
  constexpr exponential_backoff backoff() const&& noexcept { return backoff_; }

 private:
  std::uint32_t max_attempts_ = retry_options{}.max_attempts;
  duration attempt_timeout_{};
  exponential_backoff backoff_;
};

/// One call under a policy; its first attempt is under way. The deadline bounds attempts and pauses
/// together.
///
/// A deadline is passed on as the time that is left (`attempt_deadline(now) - now`), because clocks
/// of two machines have nothing in common.
class retried_call {
 public:
  constexpr explicit retried_call(retry_policy const& policy,
                                  instant deadline = no_deadline) noexcept
      : policy_(policy), backoff_(policy.backoff()), deadline_(deadline) {}

  /// An attempt that begins now has to end by then.
  constexpr instant attempt_deadline(instant now) const noexcept {
    if (policy_.attempt_timeout().ns == 0) return deadline_;
    instant const own = now + policy_.attempt_timeout();
    return own < deadline_ ? own : deadline_;
  }

  /// An attempt failed and may be repeated: when the next one begins. None where all attempts are
  /// used up, and where the pause would last until the deadline: the caller learns it now.
  [[nodiscard]] constexpr std::optional<instant> failed(instant now, splitmix64& random) noexcept {
    return repeat_after(backoff_.next(random), now);
  }

  /// The same where the server said how long to wait. That overrides the backoff, which begins anew
  /// (gRPC, A6).
  [[nodiscard]] constexpr std::optional<instant> pushed_back(duration pause, instant now) noexcept {
    backoff_ = policy_.backoff();
    return repeat_after(pause, now);
  }

  /// Whether there may be one more attempt; with `add_attempt` it is under way, beside the others.
  constexpr bool has_attempts_left() const noexcept { return attempts_ < policy_.max_attempts(); }
  constexpr void add_attempt() noexcept { ++attempts_; }

  /// How many attempts there were, with the one that is under way or waited for.
  constexpr std::uint32_t attempts() const noexcept { return attempts_; }
  constexpr instant deadline() const noexcept { return deadline_; }

 private:
  constexpr std::optional<instant> repeat_after(duration pause, instant now) noexcept {
    instant const at = now + pause;
    if (!has_attempts_left()) return {};
    if (at >= deadline_) return {};
    add_attempt();
    return at;
  }

  retry_policy policy_;
  exponential_backoff backoff_;
  instant deadline_;
  std::uint32_t attempts_ = 1;
};

}  // namespace synod::inline SYNOD_ABI
