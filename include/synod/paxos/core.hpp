// SPDX-License-Identifier: BSL-1.0
// Multi-Paxos: agreement on a log, where any node may lead that reaches a quorum.
//
// Phase 1 stands in phase_one.hpp. Phase 2, in which a leader has its entries accepted, is what
// Raft does too, and stands in raft/append.hpp: an append is an accept, its reply an accepted, a
// term a ballot. That the two differ in nothing but how a leader is found is the result of Howard
// and Mortier, "Paxos vs Raft: Have we reached consensus on distributed consensus?" (2020).
//
// Acceptors accept in the order of the log, so that there are no gaps to fill. Entries keep the
// ballot in which they were first proposed; the first one that a leader proposes commits those
// before it.
// Its names are public; its path is not.
#pragma once

#include <concepts>

#include "synod/base/detail/abi.hpp"
#include "synod/paxos/phase_one.hpp"
#include "synod/paxos/with.hpp"
#include "synod/raft/core.hpp"

namespace synod::inline SYNOD_ABI::paxos {

/// A Multi-Paxos node: a `log_protocol` of `Config`, a set of options (paxos/with.hpp).
template <class Config>
  requires std::same_as<typename Config::elections, phase_one>
using core = raft::core<Config>;

}  // namespace synod::inline SYNOD_ABI::paxos
