// SPDX-License-Identifier: BSL-1.0
// How much may be in flight, and when sending resumes after a refusal.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/calls/outstanding/slot_table.hpp"
#include "synod/runtime/calls/send_window.hpp"

namespace synod::inline SYNOD_ABI::runtime::outstanding {

/// Invariant: a refusal stops sending until `pause_if_refused` has turned it into a pause. Renewals
/// and other requests never pause each other.
class send_pacing {
 public:
  send_window commands;
  send_window queries;

  send_window& window_of(slot const& one) noexcept {
    return one.what == slot_kind::query ? queries : commands;
  }
  bool is_refused() const noexcept { return is_refused_; }
  bool is_paused(instant now) const noexcept { return now < resumes_at_; }
  bool may_renew(instant now) const noexcept { return now >= renews_at_ && !is_renewal_refused_; }
  /// The end of a pause, if that is before `due`.
  instant next_deadline(instant due, instant now) const noexcept {
    if (now < resumes_at_) due = std::min(resumes_at_, due);
    return now < renews_at_ ? std::min(renews_at_, due) : due;
  }

  void measure(slot const& one, answer const& what) noexcept {
    if (what.what == outcome::refused && what.reason == refusal::overloaded) {
      if (one.is_call()) window_of(one).on_overload(one.attempt, one.what == slot_kind::command);
    } else if (what.what == outcome::refused || what.what == outcome::unknown) {
      window_of(one).reset();
    } else if (one.is_counted) {
      window_of(one).on_response(one.attempt);
    }
  }
  void on_refusal(slot const& one, bool lacks_room = false) noexcept {
    (one.is_urgent ? is_renewal_refused_ : is_refused_) = true;
    is_query_refused_ |= lacks_room && one.what == slot_kind::query;
  }
  /// Runs both. Queries that find no room in the first do not hold up the second.
  void send_in_turn(auto const& send_rounds, auto const& send_commands) {
    is_query_refused_ = false;
    send_rounds();
    if (is_query_refused_) is_refused_ = false;
    send_commands();
    is_refused_ |= is_query_refused_;
  }
  /// By `seed`, callers that were returned together come back at different times.
  void pause_if_refused(instant now, std::uint64_t seed) noexcept {
    if (std::exchange(is_renewal_refused_, false)) renews_at_ = now + usual_pause;
    if (!std::exchange(is_refused_, false)) return;
    duration const longest = std::max(commands.take_pause(now), queries.take_pause(now));
    std::uint64_t const spread = mix64(seed) % (1 + longest.ns / 2);
    resumes_at_ = now + (longest != duration{} ? duration{longest.ns - spread} : usual_pause);
  }
  void resume() noexcept {
    is_refused_ = false;
    resumes_at_ = renews_at_ = {};
  }

 private:
  static constexpr duration usual_pause = milliseconds(5);

  instant resumes_at_;
  instant renews_at_;
  bool is_refused_ = false;
  bool is_query_refused_ = false;  // for lack of room
  bool is_renewal_refused_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::outstanding
