// SPDX-License-Identifier: BSL-1.0
// What a node of a service tells those who watch it.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/replica/detail/counters.hpp"
#include "synod/service/detail/load_metrics.hpp"
#include "synod/service/detail/node_metrics.hpp"

namespace synod::inline SYNOD_ABI {

/// Usage and rejections at this node; see docs/capacity.md.
struct limit_metrics {
  std::uint64_t state_bytes = 0;  ///< as counted against the quota
  std::uint64_t quota_bytes = 0;  ///< the lowest among the connected nodes; 0: none
  std::uint64_t disk_available_bytes = 0;
  std::uint64_t disk_required_bytes = 0;  ///< reserve and snapshots; 0: free space is not watched
  bool is_over_quota = false;
  bool is_disk_full = false;  ///< here or on a connected node
  std::uint64_t quota_rejections = 0;
  std::uint64_t disk_rejections = 0;
  std::size_t sessions = 0;
  std::uint64_t session_rejections = 0;
  std::size_t clients = 0;
  std::uint64_t client_rejections = 0;
  std::uint64_t client_bytes = 0;  ///< as counted against `max_client_bytes`
  std::uint64_t client_evictions = 0;
  bool is_log_full = false;  ///< here or on a connected node
  std::uint64_t log_rejections = 0;
};

struct service_metrics {
  leadership who_leads;
  std::size_t connected = 0;        ///< other nodes
  detail::wide_membership members;  ///< the nodes, as of the last entry that says so
  log_index committed;
  log_index applied;           ///< by the machine
  log_index compacted;         ///< older entries are only in the snapshot
  std::size_t calls = 0;       ///< that wait in this process
  replica_counters counters;   ///< since the node started
  std::uint32_t protocol = 0;  ///< the `protocol_version` that all nodes have agreed on
  /// The earliest expiry in the certificate chain, in seconds since 1970; 0: there is no TLS.
  std::uint64_t certificate_expires_at = 0;
  std::uint64_t cluster_id = 0;   ///< 0 until all members have been connected to a leader
  log_index state_verified = {};  ///< the last index at which a majority had this node's state hash
  log_index state_diverged = {};  ///< the index of an unresolved hash mismatch; 0: none
  limit_metrics limits = {};
  load_metrics load = {};
};

/// In the text format of Prometheus, whatever the stream's locale:
///
///     # HELP synod_commands_total Client entries appended as leader.
///     # TYPE synod_commands_total counter
///     synod_commands_total 1234
template <text_stream Stream>
Stream& operator<<(Stream& to, service_metrics const& m) {
  detail::metrics_writer out;
  out.add("leads", "Whether this node leads.", m.who_leads.leads ? 1 : 0);
  out.add("leader", "ID of the leader; 0 if unknown.",
          m.who_leads.leader ? m.who_leads.leader->value : 0);
  std::size_t voters = 0;
  std::size_t joining = 0;
  std::size_t leaving = 0;
  for (group_member const& one : m.members.members) {
    voters += one.votes() ? 1 : 0;
    joining += one.joining ? 1 : 0;
    leaving += one.retiring || (one.outgoing && !one.incoming) ? 1 : 0;
  }
  out.add("voters", "Members that vote.", voters);
  out.add("joining_nodes", "Members that are catching up in order to vote.", joining);
  out.add("leaving_nodes", "Voters that a change in progress removes or demotes.", leaving);
  out.add("term", "Current term.", m.who_leads.ballot.value);
  out.add("committed_index", "Last entry known to be committed.", m.committed.value);
  out.add("applied_index", "Last entry applied to the state machine.", m.applied.value);
  out.add("compacted_index", "Last entry that exists only in a snapshot.", m.compacted.value);
  out.add("state_verified_index", "Last index at which a majority had this node's state hash.",
          m.state_verified.value);
  out.add("state_diverged_index", "Index of an unresolved hash mismatch; 0 if none.",
          m.state_diverged.value);
  out.add("protocol_version", "Protocol version that all nodes have agreed on.", m.protocol);
  detail::write_connections(out, m, m.limits);
  detail::write_cluster_id(out, m.cluster_id);
  detail::write_space(out, m.limits);
  out.add("sessions", "Open sessions.", m.limits.sessions);
  out.add("session_rejections_total", "Sessions rejected at max_sessions.",
          m.limits.session_rejections);
  out.add("applied_total", "Commands and time entries applied.", m.counters.applied);
  out.add("commands_total", "Client entries appended as leader.", m.counters.commands);
  out.add("batches_total", "Proposals appended as leader.", m.counters.batches);
  out.add("questions_total", "Queries served.", m.counters.questions);
  out.add("leased_read_rounds_total", "Rounds of queries that a lease has confirmed.",
          m.counters.leased_rounds);
  out.add("stale_queries_total", "Stale reads served from this node's state.",
          m.counters.stale_queries);
  out.add("keyed_queries", "Queries that wait on a key.", m.counters.keyed_queries);
  out.add("keyed_overflows_total", "Times that a query did not fit in max_keyed_bytes.",
          m.counters.keyed_overflows);
  out.add("blocked_query_runs_total", "Times that a query ran and had to wait.",
          m.counters.blocked_runs);
  out.add("forwarded_total", "Requests forwarded to a leader.", m.counters.forwarded);
  out.add("snapshots_taken_total", "Snapshots taken.", m.counters.snapshots_taken);
  out.add("snapshots_installed_total", "Snapshots installed from a leader.",
          m.counters.snapshots_installed);
  out.add("snapshots_failed_total",
          "Failed attempts to save or restore a snapshot in the background.",
          m.counters.snapshots_failed);
  out.add("catch_ups_abandoned_total", "Compactions of entries that a slow follower still needed.",
          m.counters.catch_ups_abandoned);
  detail::write_load(out, m.load);
  to << std::string_view{out.take()};
  return to;
}

}  // namespace synod::inline SYNOD_ABI
