// SPDX-License-Identifier: BSL-1.0
// The acceptor of single-decree Paxos (Lamport, "Paxos Made Simple", 2001, section 2.2).
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/paxos/proposal.hpp"

namespace synod::inline SYNOD_ABI::paxos {

/// All that an acceptor must remember. It is on disk before the acceptor answers.
template <std::regular Value>
struct acceptor {
  proposal_number promised;                 ///< it accepts no proposal below this number
  std::optional<proposal<Value>> accepted;  ///< the highest-numbered one, if any

  /// Phase 1 (b): promises to accept no more proposals below `n`. The answer tells `accepted`.
  /// False, and without effect: a higher number is promised.
  constexpr bool prepare(proposal_number const& n) noexcept {
    if (n < promised) return false;
    promised = n;
    return true;
  }

  /// Phase 2 (b): accepts the proposal, which is a promise as well. False, and without effect: a
  /// higher number is promised.
  constexpr bool accept(proposal<Value> const& p) noexcept {
    if (p.number < promised) return false;
    promised = p.number;
    accepted = p;
    return true;
  }

  friend constexpr bool operator==(acceptor const&, acceptor const&) = default;
};

}  // namespace synod::inline SYNOD_ABI::paxos
