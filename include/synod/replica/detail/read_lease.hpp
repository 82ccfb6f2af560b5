// SPDX-License-Identifier: BSL-1.0
// Lease reads: a leader answers queries without asking a quorum (docs/calls.md).
//
// A read round that a quorum confirms proves that no successor had been elected when it began. A
// successor commits nothing until the lease's duration has passed since its own election. So for
// that long after the start of the round, the leader has every committed entry.
//
// The duration is in the log. Only the last such entry counts: a leader logs one only after it has
// waited for all earlier leases, and it gives up its own lease first.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/detail/logged_commands.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `machine::detail::read_lease_verb`, then the duration in nanoseconds, least byte first.
inline constexpr std::size_t lease_entry_bytes = 9;
inline constexpr std::byte lease_entry_verb{0x82};

inline std::array<std::byte, framed_bytes(lease_entry_bytes)> framed_lease(duration span) noexcept {
  std::array<std::byte, lease_entry_bytes> entry{lease_entry_verb};
  for (std::size_t i = 0; i < 8; ++i) entry[1 + i] = static_cast<std::byte>(span.ns >> 8 * i);
  std::array<std::byte, framed_bytes(lease_entry_bytes)> framed{};
  frame_entry(entry, framed.data());
  return framed;
}

/// The duration in the last lease entry after `applied`, or else `in_state`.
duration last_logged_lease(auto const& log, log_index applied, duration in_state) noexcept {
  for_each_logged_command(log, applied, {max_index}, [&](std::span<std::byte const> entry) {
    if (entry.size() != lease_entry_bytes || entry[0] != lease_entry_verb) return;
    in_state = {};
    for (std::size_t i = 0; i < 8; ++i)
      in_state.ns |= std::to_integer<std::uint64_t>(entry[1 + i]) << 8 * i;
  });
  return in_state;
}

/// A leader's lease, and its wait for those of its predecessors.
class read_lease {
 public:
  // --- as a successor ---

  /// `inherited()` returns the logged duration; empty while a snapshot has yet to be restored.
  bool may_commit(ballot term, instant now, auto const& inherited) noexcept {
    if (term != term_) {
      std::optional<duration> const span = inherited();
      is_waiting_ |= !span;
      if (!span) return false;
      term_ = term;
      // Covers clocks that run up to 5% fast and 5% slow.
      std::uint64_t const margin = span->ns / 8;
      commits_at_ = now + duration{span->ns + margin};
      is_waiting_ = is_waiting_ || now < commits_at_;
    }
    return now >= commits_at_;
  }
  /// Whether a commit may have been held back. Only `end_wait` clears this: no further
  /// acknowledgment need arrive, so the caller must retry the commit.
  bool is_waiting() const noexcept { return is_waiting_; }
  void end_wait() noexcept { is_waiting_ = false; }

  // --- as the holder; `clock` also counts the time during which the computer is suspended ---

  bool is_held(instant clock) const noexcept { return clock < held_until_; }
  bool is_due(instant now) const noexcept { return !is_in_round_ && now >= due_.value_or(now); }
  void pause_until(std::optional<instant> due) noexcept { due_ = due; }

  ticket begin_round(duration span, instant clock, instant now) noexcept {
    is_in_round_ = true;
    offered_until_ = clock + span;
    due_ = now + duration{span.ns / 4};
    return {++round_};
  }
  void end_round(ticket round, bool is_confirmed) noexcept {
    if (round.value != round_) return;
    is_in_round_ = false;
    if (is_confirmed) held_until_ = offered_until_;
  }
  void give_up() noexcept {
    ++round_;
    is_in_round_ = false;
    held_until_ = {};
    due_.reset();
  }

  /// For a leader.
  std::optional<instant> next_deadline(ballot term) const noexcept {
    if (is_waiting_) return term == term_ ? std::optional{commits_at_} : std::nullopt;
    return is_in_round_ ? std::nullopt : due_;
  }

 private:
  static constexpr std::uint64_t first_round = std::uint64_t{1} << 63;  // above those of queries

  ballot term_;
  instant commits_at_;
  instant held_until_;
  instant offered_until_;
  std::optional<instant> due_;
  std::uint64_t round_ = first_round;
  bool is_waiting_ = false;
  bool is_in_round_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
