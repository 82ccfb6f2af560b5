// SPDX-License-Identifier: BSL-1.0
// Proposals of single-decree Paxos: a value and its number.
// Its names are public; its path is not.
#pragma once

#include <compare>
#include <concepts>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/text_stream.hpp"

namespace synod::inline SYNOD_ABI::paxos {

/// The number of a proposal, or ballot. Two proposals never have the same one: each proposer has
/// numbers of its own, takes a higher round each time, and counts its starts. The default is no
/// proposal's, and below all others.
struct proposal_number {
  std::uint64_t round = 0;
  node_id proposer{};
  synod::life life{};  ///< of the proposer: a restart repeats no number

  /// Whether a proposer can have taken it. Rounds end at 2^63, so that none overflows.
  constexpr bool is_possible() const noexcept { return round != 0 && round >> 63 == 0; }

  friend constexpr bool operator==(proposal_number const&, proposal_number const&) = default;
  friend constexpr std::strong_ordering operator<=>(proposal_number const&,
                                                    proposal_number const&) = default;

  /// `3.1`: round 3 of node 1
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, proposal_number const& n) {
    out << n.round << "." << n.proposer.value;
    return out;
  }
};

template <std::regular Value>
struct proposal {
  proposal_number number;
  Value value{};

  friend constexpr bool operator==(proposal const&, proposal const&) = default;
};

}  // namespace synod::inline SYNOD_ABI::paxos
