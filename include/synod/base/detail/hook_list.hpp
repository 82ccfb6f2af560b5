// SPDX-License-Identifier: BSL-1.0
// The list of all members that synod looks for in a user's type, by the role of that type.
// hook_probe.hpp shows how a role is checked.
//
// An enumerator is the name of a member. One that begins with `bad_` stands for another mistake,
// such as a mandatory member that is missing.
#pragma once

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

// --- rings and balancers ---

/// A user's placement in a batched lookup.
struct lookup_hook {
  enum id { none, hash_of, owners_of };
};
/// A key. Its hook is a friend or a free function, never a member.
struct key_hook {
  enum id { none, synod_key };
};

// --- quorums, reflection, resilience and the history checker ---

/// A quorum system.
struct system_hook {
  enum id { none, votes_needed, votes_of, names };
};
/// A policy of `resilient`.
struct call_policy_hook {
  enum id { none, admit, try_take, deposit, try_withdraw, succeeded, failed, allows_retry };
};
/// A model of `check_linearizability`.
struct model_hook {
  enum id { none, fingerprint, partition, only_looks, transition_of, may_become, bytes, expected };
};

// --- cores ---

/// The sink of a `core_host`.
struct sink_hook {
  enum id { none, decided, stepped, may_campaign, may_commit };
};

// --- state machines ---

// --- shards ---

/// A call to a sharded service.
struct sharded_call_hook {
  enum id {
    none,
    shard_key,
    bad_no_key,
    bad_second_key,
    bad_query_all,
    bad_unlisted,
    bad_participant
  };
};

}  // namespace synod::inline SYNOD_ABI::detail
