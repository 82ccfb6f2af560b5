// SPDX-License-Identifier: BSL-1.0
// What a node of a service tells those who watch it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/text_stream.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/log_protocol.hpp"
#include "synod/replica/counters.hpp"
#include "synod/service/load_metrics.hpp"

namespace synod::inline SYNOD_ABI {

/// Usage and rejections at this node; see docs/limits.md.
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

/// In the text format of Prometheus, whatever the stream's locale: two lines for each number, such
/// as
///
///     # TYPE synod_commands_total counter
///     synod_commands_total 1234
template <text_stream Stream>
Stream& operator<<(Stream& out, service_metrics const& m) {
  auto const number = [&](std::string_view name, std::string_view kind, std::uint64_t value) {
    out << "# TYPE synod_" << name << " " << kind << "\nsynod_" << name << " "
        << detail::decimal_text{value, 0}.text() << "\n";
  };
  auto const now = [&](std::string_view name, std::uint64_t value) {
    number(name, "gauge", value);
  };
  auto const all = [&](std::string_view name, std::uint64_t value) {
    number(name, "counter", value);
  };
  now("leads", m.who_leads.leads ? 1 : 0);
  now("leader", m.who_leads.leader ? m.who_leads.leader->value : 0);
  std::size_t voters = 0;
  std::size_t joining = 0;
  std::size_t leaving = 0;
  for (group_member const& one : m.members.members) {
    voters += one.votes() ? 1 : 0;
    joining += one.joining ? 1 : 0;
    leaving += one.retiring || (one.outgoing && !one.incoming) ? 1 : 0;
  }
  now("voters", voters);
  now("joining_nodes", joining);
  now("leaving_nodes", leaving);
  now("term", m.who_leads.ballot.value);
  now("connected_nodes", m.connected);
  now("committed_index", m.committed.value);
  now("applied_index", m.applied.value);
  now("compacted_index", m.compacted.value);
  now("state_verified_index", m.state_verified.value);
  now("state_diverged_index", m.state_diverged.value);
  now("waiting_calls", m.calls);
  now("protocol_version", m.protocol);
  if (m.certificate_expires_at != 0)
    now("certificate_expiry_timestamp_seconds", m.certificate_expires_at);
  out << "# TYPE synod_cluster_info gauge\nsynod_cluster_info{id=\""
      << detail::decimal_text{m.cluster_id, 0}.text() << "\"} 1\n";
  now("state_bytes", m.limits.state_bytes);
  now("quota_bytes", m.limits.quota_bytes);
  now("disk_available_bytes", m.limits.disk_available_bytes);
  now("disk_required_bytes", m.limits.disk_required_bytes);
  now("sessions", m.limits.sessions);
  now("clients", m.limits.clients);
  now("over_quota", m.limits.is_over_quota ? 1 : 0);
  now("disk_full", m.limits.is_disk_full ? 1 : 0);
  all("quota_rejections_total", m.limits.quota_rejections);
  all("disk_rejections_total", m.limits.disk_rejections);
  all("session_rejections_total", m.limits.session_rejections);
  all("client_rejections_total", m.limits.client_rejections);
  all("applied_total", m.counters.applied);
  all("commands_total", m.counters.commands);
  all("batches_total", m.counters.batches);
  all("questions_total", m.counters.questions);
  all("leased_read_rounds_total", m.counters.leased_rounds);
  all("stale_queries_total", m.counters.stale_queries);
  now("keyed_queries", m.counters.keyed_queries);
  all("keyed_overflows_total", m.counters.keyed_overflows);
  all("blocked_query_runs_total", m.counters.blocked_runs);
  all("forwarded_total", m.counters.forwarded);
  all("snapshots_taken_total", m.counters.snapshots_taken);
  all("snapshots_installed_total", m.counters.snapshots_installed);
  all("snapshots_failed_total", m.counters.snapshots_failed);
  all("catch_ups_abandoned_total", m.counters.catch_ups_abandoned);
  out << std::string_view{detail::load_text(m.load)};
  return out;
}

}  // namespace synod::inline SYNOD_ABI
