// SPDX-License-Identifier: BSL-1.0
// The proposer of single-decree Paxos (Lamport, "Paxos Made Simple", 2001, section 2.2).
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/paxos/proposal.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/system.hpp"
#include "synod/quorum/tally.hpp"

namespace synod::inline SYNOD_ABI::paxos {

/// One attempt of a proposer. `Quorum` is a quorum system, or a pair of them (Flexible Paxos): then
/// `reads()` are those that must promise.
template <std::regular Value, class Quorum = majority>
class proposer {
 public:
  constexpr proposer() = default;
  /// Phase 1 (a): asks so many acceptors to prepare for this number.
  constexpr proposer(proposal_number const& number, std::size_t count) noexcept
      : number_(number), promises_(election_quorum<Quorum>(count)) {}

  constexpr proposal_number const& number() const& noexcept { return number_; }
  constexpr proposal_number number() const&& { return number_; }

  /// An acceptor has promised `n`, and told the highest-numbered proposal it had accepted. True
  /// once: when a quorum has promised the number of this attempt. What comes later says nothing.
  constexpr bool promised(std::size_t acceptor, proposal_number const& n,
                          std::optional<proposal<Value>> const& accepted) noexcept {
    bool const is_current = n == number_;
    if (!is_current || may_propose()) return false;
    if (accepted && (!highest_ || accepted->number > highest_->number)) {
      highest_ = accepted;
    }
    promises_.vote(acceptor, true);
    return may_propose();
  }

  /// Whether a quorum has promised.
  constexpr bool may_propose() const noexcept { return promises_.now() == verdict::won; }

  /// The highest-numbered proposal that any of them had accepted: it may be chosen already.
  constexpr std::optional<proposal<Value>> const& highest() const& noexcept { return highest_; }
  constexpr std::optional<proposal<Value>> highest() const&& { return highest_; }

  /// Phase 2 (a): the proposal to accept. It has the value of the highest-numbered one; only where
  /// there is none, its own. Not before it may propose.
  constexpr proposal<Value> propose(Value const& own) const noexcept {
    return {number_, highest_ ? highest_->value : own};
  }

  /// Who has promised.
  constexpr voter_set const& promises() const& noexcept { return promises_.yes(); }
  constexpr voter_set promises() const&& { return promises_.yes(); }

  friend constexpr bool operator==(proposer const&, proposer const&) = default;

 private:
  proposal_number number_;
  tally<decltype(election_quorum<Quorum>(0))> promises_;
  std::optional<proposal<Value>> highest_;
};

/// When a proposer tries again: after a random time that doubles from attempt to attempt, so that
/// two of them do not outbid each other for ever.
class retry_timer {
 public:
  constexpr retry_timer() = default;
  /// The first wait is from `base` to twice that, the longest up to 33 times.
  constexpr retry_timer(duration base, std::uint64_t seed) noexcept : base_(base), random_(seed) {}

  constexpr instant next(instant now) noexcept {
    std::uint64_t const most = synod::detail::backoff{base_, {32 * base_.ns}}.at(attempts_++).ns;
    return now + duration{base_.ns + random_.below(most)};
  }
  /// After a success.
  constexpr void reset() noexcept { attempts_ = 0; }

  friend constexpr bool operator==(retry_timer const&, retry_timer const&) = default;

 private:
  duration base_;
  splitmix64 random_;
  std::uint64_t attempts_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::paxos
