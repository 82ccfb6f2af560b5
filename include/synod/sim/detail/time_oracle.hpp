// SPDX-License-Identifier: BSL-1.0
// O-TIME: replicated time keeps up with the clock of its leader, and is never ahead of all clocks.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/replica/detail/replicated_time.hpp"
#include "synod/sim/detail/verdict.hpp"

namespace synod::inline SYNOD_ABI {

/// What a leader proposes carries at least the time that its machine had before, and what has
/// passed since on the leader's clock; at most the time that it found in the log, and what has
/// passed since it wrote its last entry before it was elected.
class time_oracle {
 public:
  /// A new run. Keeps its memory.
  void begin(sim_verdict& verdict) {
    verdict_ = &verdict;
    known_.fill({});
    wrote_.fill({});
    expected_.clear();
    found_ = {};
    jumped_ = {};
  }

  /// The simulator advances replicated time by up to `distance`.
  void jumps(duration distance) noexcept { jumped_.ns = (instant{jumped_.ns} + distance).ns; }
  void elected(std::size_t slot, instant now) noexcept {
    elected_[slot] = std::min(wrote_[slot], now);
  }
  /// A node has started, or writes entries.
  void wrote(std::size_t slot, instant now) noexcept { wrote_[slot] = now; }
  duration jumped() const noexcept { return jumped_; }
  /// What the time is at least, by this leader's clock.
  instant least(std::size_t slot, ballot in, instant now) const noexcept {
    known const& k = known_[slot];
    return k.ballot == in ? k.time + (now - k.at) : instant{};
  }
  /// A leader's machine has applied something, and shows `time`. `now`: on the leader's clock.
  void leads(std::size_t slot, ballot in, instant time, instant now) noexcept {
    if (known_[slot].ballot != in) known_[slot] = {in, time, now};
  }
  /// It writes commands of its own, up to the entry `last`.
  void proposed(std::size_t slot, ballot in, log_index last, instant now) {
    if (expected_.size() <= last.value) expected_.resize(static_cast<std::size_t>(last.value + 1));
    expected_[static_cast<std::size_t>(last.value)] = {in, least(slot, in, now),
                                                       now - elected_[slot]};
  }
  /// The entry `i`, of ballot `in`, is applied. `furthest`: what all clocks together have run.
  void applied(log_index i, ballot in, instant time, instant furthest) {
    if (time > furthest + jumped_) {
      verdict_->report("O-TIME", "replicated time is ahead of all clocks together");
    }
    if (in > found_.ballot) found_ = {in, time, {}};
    if (i.value >= expected_.size()) return;
    proposal const& p = expected_[static_cast<std::size_t>(i.value)];
    if (p.ballot == in && time + replicated_clock::granularity < p.time) {
      verdict_->report("O-TIME", "replicated time lags behind the clock of its leader");
    }
    if (p.ballot == in && found_.ballot == in &&
        time > found_.time + p.led + replicated_clock::granularity + jumped_) {
      verdict_->report("O-TIME", "replicated time runs faster than the clock of its leader");
    }
  }

 private:
  struct known {
    synod::ballot ballot;  // the leadership; 0: none
    instant time;
    instant at;
  };
  struct proposal {
    synod::ballot ballot;
    instant time;
    duration led;  // for so long, by then
  };

  sim_verdict* verdict_ = nullptr;
  duration jumped_;
  std::array<known, largest_group_size> known_{};
  std::array<instant, largest_group_size> elected_{};
  std::array<instant, largest_group_size> wrote_{};
  known found_;                     // at the first entry of the latest ballot
  std::vector<proposal> expected_;  // by index
};

}  // namespace synod::inline SYNOD_ABI
