// SPDX-License-Identifier: BSL-1.0
// The time that passed under the previous leader after its last entry.
#pragma once

#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A follower measures it on its own clock, from the arrival of the last entry to the last message
/// of its leader. Every entry was stamped before it arrived, so the sum never exceeds the leader's
/// own estimate. It starts again with each leader, which may have known less.
class inherited_time {
 public:
  void on_entries(instant now) noexcept { restart(now); }
  void on_leader(ballot term, instant now) noexcept {
    if (std::exchange(term_, term) != term) restart(now);
    heard_at_ = now;
    is_handed_over_ = false;
  }
  /// The leader asks this node to succeed it.
  void on_handover(instant now) noexcept {
    if (term_ == ballot{}) return;
    heard_at_ = now;
    is_handed_over_ = true;
  }
  /// This node has led in `term`, and has not logged the last `ahead` of it.
  void on_resigned(ballot term, duration ahead, instant now) noexcept {
    term_ = term;
    restart(now);
    unlogged_ = ahead;
  }

  /// For a node that has just been elected. The election counts only if it was planned.
  duration take(instant now) noexcept {
    bool const is_planned = is_handed_over_ && now - heard_at_ < longest_handover;
    duration const all{((is_planned ? now : heard_at_) - since_).ns + unlogged_.ns};
    *this = {};
    return all;
  }

 private:
  static constexpr duration longest_handover = seconds(5);

  void restart(instant now) noexcept {
    since_ = heard_at_ = now;
    unlogged_ = {};
    is_handed_over_ = false;
  }

  ballot term_;
  instant since_;
  instant heard_at_;
  duration unlogged_;
  bool is_handed_over_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
