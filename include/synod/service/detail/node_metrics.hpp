// SPDX-License-Identifier: BSL-1.0
// The metrics that plain and sharded nodes have in common. Templates, so that only their users
// compile them.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/metrics_writer.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Of `service_metrics` or `sharded_metrics`. `port` has the figures on clients.
void write_connections(metrics_writer& out, auto const& all, auto const& port) {
  out.add("connected_nodes", "Other nodes that are connected.", all.connected);
  out.add("waiting_calls", "Calls pending in this process.", all.calls);
  out.add("clients", "Connections to the clients address.", port.clients);
  out.add("client_rejections_total", "Connections rejected at max_clients.",
          port.client_rejections);
  out.add("client_bytes", "Buffers of those connections.", port.client_bytes);
  out.add("client_evictions_total",
          "Connections closed at max_client_bytes, or because they did not read.",
          port.client_evictions);
  if (all.certificate_expires_at != 0) {
    out.add("certificate_expiry_timestamp_seconds",
            "Earliest expiry in the certificate chain, in Unix time.", all.certificate_expires_at);
  }
}

void write_cluster_id(auto& out, std::uint64_t id) {
  out.family("cluster_info", "Always 1; the label has the cluster ID.")
      .sample(1, out.label("id", std::to_string(id)));
}

/// Of `limit_metrics`.
void write_space(metrics_writer& out, auto const& all) {
  out.add("state_bytes", "Size of the state, as counted against the quota.", all.state_bytes);
  out.add("quota_bytes", "Lowest quota among the connected members; 0 if none.", all.quota_bytes);
  out.add("over_quota", "Whether the state is at its quota.", all.is_over_quota ? 1 : 0);
  out.add("quota_rejections_total", "Commands rejected for the quota.", all.quota_rejections);
  out.add("disk_available_bytes", "Free space on this node's volume.", all.disk_available_bytes);
  out.add("disk_required_bytes", "Free space that this node needs; 0 if it is not checked.",
          all.disk_required_bytes);
  out.add("disk_full", "Whether this node or a connected member is short of space.",
          all.is_disk_full ? 1 : 0);
  out.add("disk_rejections_total", "Commands rejected for lack of space.", all.disk_rejections);
  out.add("log_full", "Whether the log of this node or a connected member is at its cap.",
          all.is_log_full ? 1 : 0);
  out.add("log_rejections_total", "Commands rejected because snapshots fail or are too slow.",
          all.log_rejections);
}

/// Of `load_metrics`.
void write_load(metrics_writer& out, auto const& all) {
  out.histogram("call_duration_seconds", "Time from a call's arrival at this node to its response.",
                all.call_latency);
  out.histogram("queue_wait_seconds",
                "Wait of a command for the log, or of a deferred query for its turn.",
                all.queue_wait);
  out.histogram("apply_duration_seconds", "Time to apply one entry.", all.apply_time);
  out.histogram("sync_duration_seconds", "Time of one write to the log.", all.sync_time);
  out.family("longest_turn_seconds", "Longest turn of the event loop since the node started.")
      .sample(all.longest_turn);
  out.add("returned_requests_total",
          "Requests that waited too long and went back to their senders.", all.returned_requests);
  out.add("overload_rejections_total", "Calls of this process that ended as overloaded.",
          all.overload_rejections);
}

}  // namespace synod::inline SYNOD_ABI::detail
