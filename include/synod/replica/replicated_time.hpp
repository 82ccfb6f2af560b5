// SPDX-License-Identifier: BSL-1.0
// How a leader moves the time of the machines on.
//
// Replicated time is what the log says. A leader goes on from the last it finds there and adds the
// time that has passed on its own monotonic clock since; no clock is ever compared with another
// node's, and the time in which there is no leader does not count.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <optional>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/contract.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/state_machine.hpp"

namespace synod::inline SYNOD_ABI {

/// A leader's estimate of the replicated time.
class replicated_clock {
 public:
  /// A batch gets a time entry only if replicated time would advance by at least this much.
  static constexpr duration granularity = milliseconds(1);
  /// Delay of the next time entry, if the last was refused or the machine's deadline is still past.
  static constexpr duration retry_pause = milliseconds(10);

  /// This node leads from now on; its machine's time is `machine`.
  void begin(instant machine, instant now) noexcept {
    base_ = proposed_ = SYNOD_MUTANT(time_of_the_own_clock, machine, now);
    since_ = now;
    not_before_ = now;
  }
  /// Catches up with the machine's time, which an earlier leader's entry may have put ahead.
  void observe(instant machine, instant now) noexcept {
    if (machine > estimate(now)) {
      base_ = machine;
      since_ = now;
    }
    if (machine > proposed_) proposed_ = machine;
  }

  instant estimate(instant now) const noexcept { return base_ + (now - since_); }
  /// How far a time entry proposed now would advance replicated time.
  duration ahead(instant now) const noexcept { return estimate(now) - proposed_; }
  void proposed(instant to) noexcept {
    proposed_ = SYNOD_MUTANT(time_counts_twice, to, base_ = to);
  }
  /// A time entry was refused: `due` does not ask for another one for `retry_pause`.
  void refused(instant now) noexcept { not_before_ = now + retry_pause; }

  /// The local time at which the next time entry on the way to `deadline` is due; empty if one that
  /// reaches it has been proposed already. The next leader knows only the time in the log, so a
  /// long way is gone in steps: each a 32nd of what is left, and at least a second.
  std::optional<instant> due(instant deadline) const noexcept {
    if (proposed_ >= deadline) return std::nullopt;
    duration const left = deadline - proposed_;
    duration const step = std::min(left, std::max(seconds(1), duration{left.ns / 32}));
    instant const then = since_ + (proposed_ + step - base_);
    return then > not_before_ ? then : not_before_;
  }

 private:
  instant base_;      // the time that was replicated …
  instant since_;     // … at this moment of the own clock
  instant proposed_;  // the latest time that was applied or proposed
  instant not_before_;
};

/// The entries that tell the machines the time. One at a time is being proposed: `make` it, then
/// say whether it was `appended`.
class time_entries {
 public:
  replicated_clock clock;
  log_index for_reads;  ///< of the last one that this leader has proposed because of a read

  /// Encodes a time entry for `now`, and returns its framed size.
  template <keeps_time Machine>
  std::size_t make(instant now) {
    to_ = clock.estimate(now);
    std::array<std::byte, 64> command;
    std::size_t const size = Machine::advance(to_, command);
    SYNOD_EXPECTS(size <= command.size(), "replica: an advance command of more than 64 bytes");
    framed_ = framed_bytes(size);
    if (bytes_.size() < framed_) bytes_.resize(framed_);
    frame_entry({command.data(), size}, bytes_.data());
    return framed_;
  }
  payload alone() const noexcept { return {{bytes_.data(), framed_}, 1}; }
  /// The time entry, followed by `entries`.
  payload before(payload entries) {
    std::size_t const size = framed_ + entries.bytes.size();
    if (bytes_.size() < size) bytes_.resize(size);
    std::memcpy(bytes_.data() + framed_, entries.bytes.data(), entries.bytes.size());
    return {{bytes_.data(), size}, entries.entries + 1};
  }
  void appended() noexcept { clock.proposed(to_); }

 private:
  instant to_;
  std::size_t framed_ = 0;
  std::vector<std::byte> bytes_;  // the entry, and what follows it
};

}  // namespace synod::inline SYNOD_ABI
