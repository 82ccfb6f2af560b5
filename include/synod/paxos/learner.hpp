// SPDX-License-Identifier: BSL-1.0
// The learner of single-decree Paxos (Lamport, "Paxos Made Simple", 2001, section 2.3).
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/paxos/proposal.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/system.hpp"
#include "synod/quorum/tally.hpp"

namespace synod::inline SYNOD_ABI::paxos {

/// Finds out which value is chosen: that of a proposal that a quorum has accepted. Acceptors of
/// one value in different proposals do not add up. `Quorum` is a quorum system, or a pair of them
/// (Flexible Paxos): then `writes()` are those that must accept.
///
/// It follows the highest-numbered proposal that it has heard of. If that one comes to nothing, a
/// higher one has the same value.
template <std::regular Value, class Quorum = majority>
class learner {
 public:
  constexpr learner() = default;
  /// Of so many acceptors.
  constexpr explicit learner(std::size_t count) noexcept
      : accepted_(commit_quorum<Quorum>(count)) {}

  /// An acceptor has accepted this proposal. True where a quorum now has.
  constexpr bool accepted(std::size_t acceptor, proposal<Value> const& p) noexcept {
    bool const is_same = p.number == latest_.number;
    if (!is_same) {
      if (p.number < latest_.number) return false;
      latest_ = p;
      accepted_ = tally{accepted_.system()};
    }
    return accepted_.vote(acceptor, true) == verdict::won;
  }

  /// The proposal it follows, and who has accepted that.
  constexpr proposal<Value> const& latest() const& noexcept { return latest_; }
  constexpr proposal<Value> latest() const&& { return latest_; }
  constexpr voter_set const& acceptors() const& noexcept { return accepted_.yes(); }
  constexpr voter_set acceptors() const&& { return accepted_.yes(); }

  friend constexpr bool operator==(learner const&, learner const&) = default;

 private:
  proposal<Value> latest_;
  tally<decltype(commit_quorum<Quorum>(0))> accepted_;
};

}  // namespace synod::inline SYNOD_ABI::paxos
