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

#include "apps/etcd/maintenance.hpp"
#include "synod/adapters/detail/resource_usage.hpp"

namespace synod_etcd {

namespace {

using synod_daemon::text_of;

std::string in_seconds(synod::duration span) {
  return synod::detail::decimal_text{span.ns, 9}.text();
}

struct metrics_writer {
  std::string text;

  void declare(std::string_view name, std::string_view kind) {
    text += text_of("# TYPE ", name, " ", kind, "\n");
  }
  void sample(std::string_view name, std::string const& labels, auto const& value) {
    text += text_of(name, labels.empty() ? "" : "{" + labels + "}", " ", value, "\n");
  }
  void gauge(std::string_view name, auto const& value) {
    declare(name, "gauge");
    sample(name, "", value);
  }
  void counter(std::string_view name, auto const& value) {
    declare(name, "counter");
    sample(name, "", value);
  }
  void buckets(std::string const& name, std::string const& labels,
               synod::duration_histogram const& one) {
    std::uint64_t count = 0;
    for (std::size_t i = 0; i < one.counts.size(); ++i) {
      std::string const bound = i < one.bounds ? in_seconds(one.bound(i)) : "+Inf";
      sample(name + "_bucket", text_of(labels, labels.empty() ? "" : ",", "le=\"", bound, "\""),
             count += one.counts[i]);
    }
    sample(name + "_sum", labels, in_seconds(one.sum));
    sample(name + "_count", labels, count);
  }
  void histogram(std::string const& name, synod::duration_histogram const& one) {
    declare(name, "histogram");
    buckets(name, "", one);
  }
};

void add_node(metrics_writer& out, local_member const& self) {
  auto const store = self.store().query(synod::coordination::store_calls::status{});
  out.gauge("etcd_server_has_leader", self.leader() != 0 ? 1 : 0);
  out.gauge("etcd_server_is_leader", self.leader() == self.id() ? 1 : 0);
  out.gauge("etcd_server_quota_backend_bytes", self.metrics().limits.quota_bytes);
  out.gauge("etcd_mvcc_db_total_size_in_bytes", database_bytes(self));
  out.gauge("etcd_debugging_mvcc_keys_total", store.keys);
  out.gauge("etcd_debugging_mvcc_current_revision", store.revision);
  out.gauge("etcd_debugging_mvcc_compact_revision", store.compact_revision);
  out.gauge("synod_etcd_leases", self.leases().live.size());
  out.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", database_bytes(self));
  out.counter("etcd_server_leader_changes_seen_total", self.leader_changes());
  out.histogram("etcd_disk_wal_fsync_duration_seconds", self.metrics().load.sync_time);
  out.histogram("etcd_disk_backend_commit_duration_seconds", self.metrics().load.apply_time);
}

void add_clients(metrics_writer& out, transport_counters const& clients) {
  out.gauge("synod_etcd_connections", clients.connections);
  out.gauge("synod_etcd_open_calls", clients.open_calls);
  out.gauge("synod_etcd_client_memory_bytes", clients.memory_bytes);
  out.counter("synod_etcd_accepted_connections_total", clients.accepted);
  out.counter("synod_etcd_rejected_connections_total", clients.rejected);
  out.counter("synod_etcd_evicted_connections_total", clients.evicted);
  out.counter("synod_etcd_protocol_errors_total", clients.protocol_errors);
  out.counter("synod_etcd_calls_total", clients.calls);
  out.counter("synod_etcd_failed_calls_total", clients.failed_calls);
  out.counter("synod_etcd_received_bytes_total", clients.received_bytes);
  out.counter("synod_etcd_sent_bytes_total", clients.sent_bytes);
}

std::string labels_of(method const& served) {
  std::size_t const slash = served.path.rfind('/');
  std::string const name = served.path.substr(slash + 1);
  bool const is_bidirectional = served.path.ends_with(".Watch/Watch") || name == "LeaseKeepAlive";
  return text_of("grpc_method=\"", name, "\",grpc_service=\"", served.path.substr(1, slash - 1),
                 "\",grpc_type=\"",
                 served.unary       ? "unary"
                 : is_bidirectional ? "bidi_stream"
                                    : "server_stream",
                 "\"");
}

// Except for writes, a series begins with its method's first call.
void add_calls(metrics_writer& out, std::vector<routed_method> const& methods) {
  constexpr std::array codes{
      "OK",       "Canceled",       "Unknown",          "InvalidArgument",   "DeadlineExceeded",
      "NotFound", "AlreadyExists",  "PermissionDenied", "ResourceExhausted", "FailedPrecondition",
      "Aborted",  "OutOfRange",     "Unimplemented",    "Internal",          "Unavailable",
      "DataLoss", "Unauthenticated"};
  metrics_writer started, handled, timed;
  std::uint64_t failed_writes = 0;
  for (routed_method const& each : methods) {
    auto const& ended = each.calls.ended;
    if (each.served->may_write) {
      failed_writes += ended[static_cast<std::size_t>(status_code::unavailable)] +
                       ended[static_cast<std::size_t>(status_code::deadline_exceeded)];
    }
    if (each.calls.started == 0 && !each.served->may_write) continue;
    std::string const labels = labels_of(*each.served);
    started.sample("grpc_server_started_total", labels, each.calls.started);
    for (std::size_t code = 0; code < codes.size(); ++code)
      handled.sample("grpc_server_handled_total",
                     text_of("grpc_code=\"", codes.at(code), "\",", labels), ended.at(code));
    if (each.served->unary) timed.buckets("grpc_server_handling_seconds", labels, each.calls.time);
  }
  out.counter("etcd_server_proposals_failed_total", failed_writes);
  out.declare("grpc_server_started_total", "counter");
  out.text += started.text;
  out.declare("grpc_server_handled_total", "counter");
  out.text += handled.text;
  out.declare("grpc_server_handling_seconds", "histogram");
  out.text += timed.text;
}

void add_peers(metrics_writer& out, local_member const& self) {
  out.declare("etcd_network_peer_sent_failures_total", "counter");
  for (auto const& [id, missed] : self.missed_contacts()) {
    std::array<char, 16> digits{};
    std::string_view const in_hex{
        digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), id, 16).ptr};
    out.sample("etcd_network_peer_sent_failures_total", text_of("To=\"", in_hex, "\""), missed);
  }
}

void add_process(metrics_writer& out) {
  if (auto const bytes = synod::adapters::detail::resident_bytes())
    out.gauge("process_resident_memory_bytes", *bytes);
  std::timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  out.counter("process_cpu_seconds_total",
              in_seconds({static_cast<std::uint64_t>(used.tv_sec) * 1'000'000'000 +
                          static_cast<std::uint64_t>(used.tv_nsec)}));
  if (::rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    out.gauge("process_max_fds", limit.rlim_cur);
  std::error_code unreadable;
  std::filesystem::directory_iterator const descriptors{"/dev/fd", unreadable};
  if (!unreadable) out.gauge("process_open_fds", std::distance(descriptors, {}));
}

}  // namespace

std::string program_metrics(local_member const& self, listener const& clients) {
  metrics_writer out;
  add_node(out, self);
  add_clients(out, clients.counters());
  add_calls(out, clients.methods());
  add_peers(out, self);
  add_process(out);
  return std::move(out.text);
}

}  // namespace synod_etcd
