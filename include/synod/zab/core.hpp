// SPDX-License-Identifier: BSL-1.0
// Zab: the atomic broadcast of ZooKeeper, as a core.
//
// The election and the discovery of a new epoch stand in discovery.hpp. Synchronisation and
// broadcast are what Raft does too, in raft/append.hpp and raft/snapshot.hpp: a follower's history
// is compared with the leader's, and gets what it lacks (DIFF), loses what nobody else has (TRUNC),
// or is replaced (SNAP).
//
// Both epochs of a node are on its disk. The last one that it has acknowledged (acceptedEpoch) is
// the term. The one whose history it has taken over (currentEpoch) is that of its last entry: each
// leader begins with an empty one (NEWLEADER), which follows that history, and is never there
// without it.
// Its names are public; its path is not.
#pragma once

#include <concepts>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/core.hpp"
#include "synod/zab/discovery.hpp"
#include "synod/zab/with.hpp"

namespace synod::inline SYNOD_ABI::zab {

/// A Zab node: a `log_protocol` of `Config`, a set of options (zab/with.hpp).
template <class Config>
  requires std::same_as<typename Config::elections, discovery>
using core = raft::core<Config>;

}  // namespace synod::inline SYNOD_ABI::zab
