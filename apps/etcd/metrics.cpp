// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/metrics.hpp"

#include <sys/resource.h>
#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <filesystem>
#include <iterator>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/etcd/maintenance.hpp"
#include "synod/adapters/detail/resource_usage.hpp"
#include "synod/service/detail/metrics_writer.hpp"

namespace synod_etcd {

namespace {

using synod::detail::metrics_writer;

void add_node(metrics_writer& out, local_member const& self) {
  auto const store = self.store().query(synod::coordination::store_calls::status{});
  out.add("etcd_server_has_leader", "Whether a leader is known.", self.leader() != 0 ? 1 : 0);
  out.add("etcd_server_is_leader", "Whether this node leads.", self.leader() == self.id() ? 1 : 0);
  out.add("etcd_server_quota_backend_bytes", "Limit on the size of the database.",
          self.metrics().limits.quota_bytes);
  out.add("etcd_mvcc_db_total_size_in_bytes", "Size of the database.", database_bytes(self));
  out.family("etcd_debugging_mvcc_keys_total", "Number of keys.", "gauge").sample(store.keys);
  out.add("etcd_debugging_mvcc_current_revision", "Current revision.",
          static_cast<std::uint64_t>(store.revision));
  out.add("etcd_debugging_mvcc_compact_revision", "Revision of the last compaction.",
          static_cast<std::uint64_t>(store.compact_revision));
  out.add("synod_etcd_leases", "Live leases.", self.leases().live.size());
  out.add("etcd_mvcc_db_total_size_in_use_in_bytes",
          "Size of the database, all of which is in use.", database_bytes(self));
  out.add("etcd_server_leader_changes_seen_total", "Leaders that this node has seen.",
          self.leader_changes());
  out.histogram("etcd_disk_wal_fsync_duration_seconds", "Time of one sync of the log.",
                self.metrics().load.sync_time);
  out.histogram("etcd_disk_backend_commit_duration_seconds", "Time to apply one entry.",
                self.metrics().load.apply_time);
}

void add_clients(metrics_writer& out, transport_counters const& clients) {
  out.add("synod_etcd_connections", "Client connections.", clients.connections);
  out.add("synod_etcd_open_calls", "Requests and streams in flight.", clients.open_calls);
  out.add("synod_etcd_client_memory_bytes", "Memory held for clients.", clients.memory_bytes);
  out.add("synod_etcd_accepted_connections_total", "Connections accepted.", clients.accepted);
  out.add("synod_etcd_rejected_connections_total", "Connections rejected at --max-clients.",
          clients.rejected);
  out.add("synod_etcd_evicted_connections_total",
          "Connections closed to free memory or a place, or after a timeout.", clients.evicted);
  out.add("synod_etcd_protocol_errors_total", "Protocol errors of clients.",
          clients.protocol_errors);
  out.add("synod_etcd_calls_total", "Calls received.", clients.calls);
  out.add("synod_etcd_failed_calls_total", "Calls that failed.", clients.failed_calls);
  out.add("synod_etcd_received_bytes_total", "Bytes received from clients.",
          clients.received_bytes);
  out.add("synod_etcd_sent_bytes_total", "Bytes sent to clients.", clients.sent_bytes);
}

std::string labels_of(method const& served) {
  std::size_t const slash = served.path.rfind('/');
  std::string const name = served.path.substr(slash + 1);
  bool const is_bidirectional = served.path.ends_with(".Watch/Watch") || name == "LeaseKeepAlive";
  char const* const stream = is_bidirectional ? "bidi_stream" : "server_stream";
  return metrics_writer::label("grpc_method", name) + "," +
         metrics_writer::label("grpc_service", served.path.substr(1, slash - 1)) + "," +
         metrics_writer::label("grpc_type", served.unary ? "unary" : stream);
}

// Except for writes, a series begins with its method's first call.
void add_calls(metrics_writer& out, std::vector<routed_method> const& methods) {
  constexpr std::array codes{
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  std::vector<std::pair<routed_method const*, std::string>> shown;
  std::uint64_t failed_writes = 0;
  for (routed_method const& each : methods) {
    auto const& ended = each.calls.ended;
    if (each.served->may_write) {
      failed_writes += ended[static_cast<std::size_t>(status_code::unavailable)] +
                       ended[static_cast<std::size_t>(status_code::deadline_exceeded)];
    }
    if (each.calls.started != 0 || each.served->may_write)
      shown.emplace_back(&each, labels_of(*each.served));
  }
  out.add("etcd_server_proposals_failed_total", "Writes that ended as unavailable or timed out.",
          failed_writes);
  out.family("grpc_server_started_total", "Calls by method, JSON included.");
  for (auto const& [each, labels] : shown) out.sample(each->calls.started, labels);
  out.family("grpc_server_handled_total", "Finished calls by method and code.");
  for (auto const& [each, labels] : shown) {
    for (std::size_t code = 0; code < codes.size(); ++code)
      out.sample(each->calls.ended.at(code),
                 metrics_writer::label("grpc_code", codes.at(code)).append(",").append(labels));
  }
  out.family("grpc_server_handling_seconds", "Duration of unary calls.", "histogram");
  for (auto const& [each, labels] : shown) {
    if (each->served->unary) out.buckets(each->calls.time, labels);
  }
}

void add_peers(metrics_writer& out, local_member const& self) {
  out.family("etcd_network_peer_sent_failures_total",
             "Checks at which a peer was unreachable, by peer.");
  for (auto const& [id, missed] : self.missed_contacts()) {
    std::array<char, 16> digits{};
    std::string_view const in_hex{
        digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), id, 16).ptr};
    out.sample(missed, metrics_writer::label("To", in_hex));
  }
}

void add_process(metrics_writer& out) {
  if (auto const bytes = synod::adapters::detail::resident_bytes())
    out.add("process_resident_memory_bytes", "Resident memory.", *bytes);
  std::timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  out.family("process_cpu_seconds_total", "CPU time.")
      .sample(synod::duration{static_cast<std::uint64_t>(used.tv_sec) * 1'000'000'000 +
                              static_cast<std::uint64_t>(used.tv_nsec)});
  if (::rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    out.add("process_max_fds", "Limit on open file descriptors.", limit.rlim_cur);
  std::error_code unreadable;
  std::filesystem::directory_iterator const descriptors{"/dev/fd", unreadable};
  if (!unreadable)
    out.add("process_open_fds", "Open file descriptors.",
            static_cast<std::uint64_t>(std::distance(descriptors, {})));
}

}  // namespace

std::string program_metrics(local_member const& self, listener const& clients,
                            synod::adapters::encryption const* client_tls) {
  metrics_writer out{""};
  add_node(out, self);
  add_clients(out, clients.counters());
  add_calls(out, clients.methods());
  add_peers(out, self);
  add_process(out);
  if (client_tls != nullptr) {
    out.add("synod_client_certificate_expiry_timestamp_seconds",
            "Earliest expiry in the chain of --cert-file.", client_tls->expires_at());
    if (std::uint64_t const at = client_tls->authority_expires_at(); at != 0)
      out.add("synod_client_authority_expiry_timestamp_seconds",
              "Next expiry in --trusted-ca-file.", at);
    out.add("synod_client_certificates_last_reload_successful",
            "Whether the TLS files for clients are usable.", client_tls->is_outdated() ? 0 : 1);
  }
  return out.take();
}

}  // namespace synod_etcd
