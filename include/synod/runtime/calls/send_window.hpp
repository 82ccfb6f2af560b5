// SPDX-License-Identifier: BSL-1.0
// A caller's view of a busy service: how many calls to keep in flight, and which would be too late.
//
// There is no limit until the service returns a request as `overloaded`. Calls that wait here can
// still end as not done, which those in flight cannot.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// For one kind of call: commands or queries.
class send_window {
 public:
  static constexpr duration period = milliseconds(50);

  struct attempt {
    instant sent_at;
    std::uint64_t responses_before = 0;
  };

  /// Whether one more call may be sent, beside `more` that are about to be.
  bool has_room(std::uint64_t more = 0) noexcept {
    bool const is_full = in_flight_ + more >= limit_;
    was_full_ |= is_full;
    return !is_full;
  }
  attempt on_sent(instant now) noexcept {
    ++in_flight_;
    return {now, all_responses_};
  }
  void on_landed() noexcept { --in_flight_; }
  void on_response(attempt const& done) noexcept {
    ++responses_;
    ++all_responses_;
    ++sample_.responses;
    sent_at_ = std::min(sent_at_, done.sent_at);
    pause_ = {};
  }
  /// What was served while this attempt waited is more than the service wants to hold. A command
  /// that was returned at once, by a full link, says only that those in flight are too many.
  void on_overload(attempt const& returned, bool is_command) noexcept {
    std::uint64_t const served = all_responses_ - returned.responses_before;
    limit_ = 2 + (served == 0 && is_command ? in_flight_ / 2 : served / 3 * 2);
    was_returned_ = is_returned_ = true;
    sent_at_ = std::min(sent_at_, returned.sent_at);
  }
  /// What has been measured no longer holds: the leader, or the number of sessions, has changed.
  void forget_rate() noexcept { sample_ = previous_ = older_ = {}; }
  /// The service has failed in another way than by load.
  void reset() noexcept {
    forget_rate();
    limit_ = unlimited;
    is_backlogged_ = was_returned_ = is_returned_ = false;
    latency_ = pause_ = {};
    last_rejected_ = {};
  }

  /// How long to send nothing, if a request was returned since the last call. It doubles with each
  /// attempt while nothing is served.
  duration take_pause(instant now) noexcept {
    if (!std::exchange(is_returned_, false)) return {};
    if (responses_ + last_responses_ != 0) return shortest_pause;
    if (now >= paused_until_) pause_ = detail::backoff{shortest_pause, longest_pause}.after(pause_);
    paused_until_ = now + duration{pause_.ns / 2};
    return std::max(pause_, shortest_pause);
  }
  /// Call it after each attempt to send. `has_unsent`: calls are still waiting here.
  void observe(bool has_unsent, instant now) noexcept {
    if (sent_at_ != never) latency_.ns = (latency_.ns + (now - sent_at_).ns) / 2;
    sent_at_ = never;
    if (now - period_began_ < period) return;
    bool const is_backlogged = has_unsent || was_full_ || was_returned_;
    if (!is_backlogged) {
      reset();
    } else if (!is_backlogged_) {
      backlogged_since_ = now;
    }
    is_backlogged_ = is_backlogged;
    if (was_full_ && !was_returned_ && limit_ < unlimited / 2)
      limit_ += 1 + limit_ / (latency_ < milliseconds(25) ? 1 : 4);
    last_responses_ = std::exchange(responses_, 0);
    period_began_ = now;
    was_full_ = was_returned_ = false;
    if (is_backlogged_) measure_rate(now);
  }

  bool is_limited() const noexcept { return limit_ != unlimited; }
  /// Whether `is_too_late` may be true of any call.
  bool is_overloaded() const noexcept { return is_limited() || older_.responses != 0; }
  bool needs_turns() const noexcept { return is_backlogged_ || is_limited(); }
  /// Of a waiting call with so many others ahead of it. In doubt it is not: a prediction counts
  /// only once the backlog has lasted for a good part of the call's time.
  bool is_too_late(std::uint64_t ahead, instant deadline, instant now) noexcept {
    if (!is_overloaded()) return false;
    std::uint64_t const left = (deadline - now).ns;
    // A longer latency stems from a queue that may have drained since.
    std::uint64_t const latency = std::min(latency_, seconds(1)).ns;
    if (left < period.ns + latency / 4 * 5) return true;
    // While newer calls are rejected anyway, they may as well replace those that are at risk.
    duration const safe{2 * period.ns + 3 * latency};
    if (left < safe.ns && deadline + safe < last_rejected_) return true;
    if (older_.responses == 0 || (now - backlogged_since_).ns < left / 4) return false;
    std::uint64_t const each = std::min(previous_.interval(), older_.interval());
    if (ahead <= (left + left / 4) / each) return false;
    last_rejected_ = std::max(last_rejected_, deadline);
    return true;
  }

 private:
  static constexpr std::uint64_t unlimited = UINT64_MAX;
  static constexpr duration shortest_pause = milliseconds(1);
  static constexpr duration longest_pause = milliseconds(256);
  static constexpr instant never{UINT64_MAX};

  struct rate_sample {
    instant began;
    duration length;
    std::uint64_t responses = 0;

    std::uint64_t interval() const noexcept { return 1 + length.ns / responses; }
  };

  void measure_rate(instant now) noexcept {
    if (sample_.began == instant{}) sample_ = {now, {}, 0};
    sample_.length = now - sample_.began;
    // A service that has stopped responding is not overloaded.
    if (last_responses_ == 0 && sample_.length > seconds(5)) return forget_rate();
    if (sample_.length < milliseconds(200) || sample_.responses < 4) return;
    older_ = std::exchange(previous_, sample_);
    sample_ = {now, {}, 0};
  }

  std::uint64_t limit_ = unlimited;
  std::uint64_t in_flight_ = 0;
  std::uint64_t all_responses_ = 0;
  duration latency_;         // of an attempt
  instant sent_at_ = never;  // the earliest among those answered since `observe`
  duration pause_;
  instant paused_until_;
  bool is_returned_ = false;  // since `take_pause`
  bool is_backlogged_ = false;
  instant backlogged_since_;
  instant last_rejected_;  // the latest deadline of a call that was predicted to be too late
  // The current period.
  instant period_began_;
  std::uint64_t responses_ = 0;
  std::uint64_t last_responses_ = 0;
  bool was_full_ = false;
  bool was_returned_ = false;
  // While calls wait.
  rate_sample sample_;
  rate_sample previous_;
  rate_sample older_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
