// SPDX-License-Identifier: BSL-1.0
// The list of all members that synod looks for in a user's type, by the role of that type.
// hook_probe.hpp shows how a role is checked. tests/hooks/check_hook_list.py compares the list with
// what the headers detect, with the tests, and with docs/hooks.md.
//
// An enumerator is the name of a member. One that begins with `bad_` stands for another mistake,
// such as a mandatory member that is missing.
#pragma once

#include "synod/base/detail/abi.hpp"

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

/// The host of a core.
struct host_hook {
  enum id {
    none,
    may_campaign,
    may_commit,
    leader_changed,
    members_changed,
    message_dropped,
    bad_write,
    bad_send,
    bad_decided,
    bad_stopped,
    bad_storage,
    bad_appended,
    bad_refused,
    bad_read_ready,
    bad_read_failed
  };
};
/// The storage that a core reads.
struct log_reader_hook {
  enum id { none, bytes_of, fetch_entries, snapshot };
};
/// Additionally, the store of a `core_host`, a `replica` or a service.
struct store_hook {
  enum id {
    none,
    failure,
    committed,
    available_bytes,
    keep_snapshot,
    read_snapshot,
    compact,
    bad_write,
    bad_poll,
    bad_read,
    bad_bootstrap,
    bad_recover,
    bad_next_completion,
    bad_base_class,
    bad_partial_snapshots,
    bad_notes,
    bad_fetches,
    bad_record_write,
    bad_record_recover
  };
};
/// The sink of a `core_host`.
struct sink_hook {
  enum id {
    none,
    decided,
    stepped,
    may_campaign,
    may_commit,
    leader_changed,
    members_changed,
    message_dropped,
    appended,
    refused,
    read_ready,
    read_failed
  };
};
/// The transport of a `core_host`, a `replica` or a `record_host`.
struct transport_hook {
  enum id { none, bad_send, bad_forwarding_send, bad_record_send };
};
/// The handler of a `replica`.
struct handler_hook {
  enum id { none, stepped, applied, restored, may_campaign, budget, bad_on_answer };
};

/// The handler of an `asio_transport`.
struct peer_hook {
  enum id {
    none,
    on_refusal,
    bad_on_message,
    bad_on_forwarded,
    bad_on_connected,
    bad_on_disconnected,
    bad_on_unreachable,
    bad_on_unmet,
    bad_on_refused,
    bad_incarnation_of,
    bad_record_incarnation
  };
};

// --- state machines ---

/// A typed state machine, or a part.
struct machine_hook {
  enum id {
    none,
    version,
    snapshot_by_copy,
    next_deadline,
    expire,
    era_began,
    visit_limits,
    lease_ended,
    allowed_when_full,
    bad_is_administrative,
    bad_no_calls,
    bad_no_deadline,
    bad_no_expire,
    bad_no_lease_table,
    bad_migrate_in_memory,
    bad_migrate_without_version
  };
};
/// A command or query.
struct typed_call_hook {
  enum id {
    none,
    allowed_when_full,
    is_administrative,
    is_renewal,
    simulated_cost,
    lease,
    wait_query,
    withdraw_command,
    bad_no_handler,
    bad_mutable_query,
    bad_two_handlers,
    bad_allowed_when_full
  };
};
/// Additionally, a `disk_machine`.
struct disk_hook {
  enum id {
    none,
    migrate,
    available_bytes,
    imports_from,
    import_state,
    checkpoint,
    commit,
    sync,
    freeze,
    clear,
    load,
    size_bytes,
    bad_parts,
    bad_no_version
  };
};
/// Additionally, the state machine or a part of a sharded service.
struct transaction_hook {
  enum id { none, prepare, commit, abort, bad_vote };
};
/// A byte-level state machine.
struct byte_machine_hook {
  enum id {
    none,
    query,
    save,
    restored,
    freeze,
    now,
    advance,
    next_deadline,
    expire,
    halted,
    session_ended,
    max_response_bytes,
    era_began,
    visit_limits,
    allowed_when_full,
    bad_apply,
    bad_fingerprint,
    bad_not_regular,
    bad_apply_in_context
  };
};

// --- the simulator ---

/// The model of a `sim`.
struct sim_model_hook {
  enum id { none, stopped, left, is_too_old, trim, charges_time };
};
/// The observer of a `replica_model`.
struct observer_hook {
  enum id {
    none,
    founders,
    quorums,
    is_quorum,
    entries_in,
    trim,
    check_quorum,
    pre_vote,
    changes_members
  };
};
/// The workload of a `replica_model`.
struct workload_hook {
  enum id { none, is_timed, charges_time };
};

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
