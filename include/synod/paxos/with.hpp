// SPDX-License-Identifier: BSL-1.0
// The options of a Multi-Paxos core.
// Its names are public; its path is not.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/paxos/phase_one.hpp"
#include "synod/raft/with.hpp"

namespace synod::inline SYNOD_ABI::paxos {

/// The same options as Raft's (raft/with.hpp):
///
///     struct my_paxos : synod::paxos::with<option::storage<my_log>> {};
///     using node = synod::paxos::core<my_paxos>;
template <class... Options>
struct with : raft::with<Options...> {
  using elections = phase_one;
  static constexpr bool owned_terms = true;  // each node has ballots of its own
};

}  // namespace synod::inline SYNOD_ABI::paxos
