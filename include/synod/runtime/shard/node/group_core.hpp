// SPDX-License-Identifier: BSL-1.0
// Raft on a clock that stops while its group sleeps.
//
// Raft's safety does not depend on clocks. The replica around the core keeps the real one, so
// replicated time and the machine's deadlines are not affected by sleep.
#pragma once

#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/core.hpp"
#include "synod/runtime/shard/log/group_log.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class pausable_clock {
 public:
  bool is_paused() const noexcept { return is_paused_; }
  instant read(instant now) const noexcept {
    return is_paused_ ? reading_ : reading_ + (now - since_);
  }
  /// The real time at which this clock shows `reading`.
  std::optional<instant> when(instant reading) const noexcept {
    if (is_paused_) return std::nullopt;
    return since_ + (reading - reading_);
  }

  void set_paused(bool paused, instant now) noexcept {
    if (paused == is_paused_) return;
    skip({}, now);
    is_paused_ = paused;
  }
  void skip(duration span, instant now) noexcept {
    reading_ = read(now) + span;
    since_ = now;
  }

 private:
  instant reading_;  // at the real time `since_`
  instant since_;
  bool is_paused_ = false;
};

struct raft_on_group_log : raft::with<option::storage<group_log>> {};

class group_core : public raft::core<raft_on_group_log> {
  using base = raft::core<raft_on_group_log>;

 public:
  struct options : raft::options {
    pausable_clock* clock = nullptr;
  };

  group_core() = default;
  static result<group_core> start(options const& chosen, recovered const& stored,
                                  instant now) noexcept {
    auto const started = base::start(chosen, stored, chosen.clock->read(now));
    if (!started) return started.error();
    return group_core{*started, *chosen.clock};
  }

  template <class Event, class Host>
  void step(Event const& event, instant now, Host& host) noexcept {
    base::step(event, clock_->read(now), host);
  }
  std::optional<instant> next_deadline() const noexcept {
    std::optional<instant> const due = base::next_deadline();
    return due ? clock_->when(*due) : std::nullopt;
  }
  bool keeps_up(node_id member, instant now) const noexcept {
    return base::keeps_up(member, clock_->read(now));
  }

 private:
  group_core(base const& started, pausable_clock& clock) : base(started), clock_(&clock) {}

  pausable_clock* clock_ = nullptr;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
