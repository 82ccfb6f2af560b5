// SPDX-License-Identifier: BSL-1.0
// How a leader advances the state machines' replicated time.
//
// Replicated time is the time recorded in the log. A leader starts from the last recorded value and
// its `inherited_time`, and adds the time elapsed on its own monotonic clock. Clocks of different
// nodes are never compared, and periods without a leader do not count.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/state_machine.hpp"

namespace synod::inline SYNOD_ABI {

/// A leader's estimate of the replicated time.
class replicated_clock {
 public:
  /// A command batch gets a time entry only if replicated time would advance by at least this much.
  static constexpr duration granularity = milliseconds(1);
  /// Delay before the next time entry if the last was refused or a machine deadline has passed.
  static constexpr duration retry_pause = milliseconds(10);

  /// Starts the clock at `machine`, the machine's time. Called when this node becomes leader.
  void begin(instant machine, instant now) noexcept {
    base_ = proposed_ = machine;
    since_ = now;
    not_before_ = now;
  }
  /// The time was `more` after `machine` at `then`, unless it is known to be later.
  void inherit(instant machine, duration more, instant then) noexcept {
    if (machine + more + (since_ - then) <= base_) return;
    base_ = machine + more;
    since_ = then;
  }
  /// Catches up with the machine's time, which an earlier leader's entry may have advanced.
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
  void proposed(instant to) noexcept { proposed_ = to; }
  /// Records that a time entry was refused. `due` then postpones the next by `retry_pause`.
  void refused(instant now) noexcept { not_before_ = now + retry_pause; }
  bool may_retry(instant now) const noexcept { return now >= not_before_; }

  /// Returns the local time at which to propose the next time entry, or nullopt if a proposed entry
  /// already reaches `deadline`. The next leader knows only the time in the log, so a distant
  /// deadline is approached in steps of 1/32 of the remaining time, but at least a second.
  std::optional<instant> due(instant deadline) const noexcept {
    if (proposed_ >= deadline) return std::nullopt;
    duration const left = deadline - proposed_;
    duration const step = std::min(left, std::max(seconds(1), duration{left.ns / 32}));
    instant const then = since_ + (std::max(proposed_ + step, base_) - base_);
    return then > not_before_ ? then : not_before_;
  }

 private:
  instant base_;      // the replicated time at `since_`
  instant since_;     // a reading of the local clock
  instant proposed_;  // the latest time that was applied or proposed
  instant not_before_;
};

/// A machine whose time entries can carry a date, as those of `sessions` do.
template <class Machine>
concept keeps_dates = requires(Machine const& machine, std::span<std::byte> out) {
  Machine::advance_dated(instant{}, machine.unix_ms(), out);
};

/// Builds time entries (log entries that advance replicated time), one at a time: call `make`,
/// propose the entry, then call `appended` if the core accepted it.
class time_entries {
 public:
  replicated_clock clock;
  log_index for_reads;  ///< index of the last time entry that this leader proposed for a read
  std::uint64_t proposed_date = 0;  ///< by this leader

  /// Encodes a time entry for `now`, and returns its size including the length prefix.
  /// `unix_ms` is the date; 0: none.
  template <keeps_time Machine>
  std::size_t make(instant now, std::uint64_t unix_ms = 0) {
    to_ = clock.estimate(now);
    std::array<std::byte, 64> command;
    std::size_t size = Machine::advance(to_, command);
    date_ = unix_ms;
    if constexpr (keeps_dates<Machine>) {
      if (unix_ms != 0) size = Machine::advance_dated(to_, unix_ms, command);
    }
    SYNOD_EXPECTS(size <= command.size(), "replica: an advance command of more than 64 bytes");
    framed_ = framed_bytes(size);
    if (bytes_.size() < framed_) bytes_.resize(framed_);
    frame_entry({command.data(), size}, bytes_.data());
    return framed_;
  }
  payload alone() const noexcept { return {{bytes_.data(), framed_}, 1}; }
  /// Returns the time entry followed by `entries`.
  payload before(payload entries) {
    std::size_t const size = framed_ + entries.bytes.size();
    if (bytes_.size() < size) bytes_.resize(size);
    std::memcpy(bytes_.data() + framed_, entries.bytes.data(), entries.bytes.size());
    return {{bytes_.data(), size}, entries.entries + 1};
  }
  void appended() noexcept {
    clock.proposed(to_);
    proposed_date = std::max(proposed_date, date_);
  }

 private:
  instant to_;
  std::uint64_t date_ = 0;
  std::size_t framed_ = 0;
  std::vector<std::byte> bytes_;  // the time entry, then the entries passed to `before`
};

}  // namespace synod::inline SYNOD_ABI
