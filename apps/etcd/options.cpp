// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/options.hpp"
#include <unistd.h>
#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <iostream>
#include <string_view>
#include <utility>
#include <vector>
#include "apps/daemon/node_flags.hpp"
#include "apps/etcd/cluster_name.hpp"
#include "apps/etcd/periods.hpp"
#include "synod/wire/detail/peer_hello.hpp"

#if !defined(__GLIBC__)
extern char** environ;
#endif

namespace synod_etcd {

namespace {

constexpr char program_description[] =
    "One node of a replicated key-value store that etcd's v3 clients can use.\n"
    "Acknowledged writes are on the disks of a majority, and reads are linearizable.\n"
    "It also takes etcd's usual flags and ETCD_* variables, such as --name and --initial-cluster.";

std::string read_retention(std::string const& mode, std::string_view text, retention& into) {
  if (mode == "revision") {
    auto const number = take_number(text);
    if (!number || !text.empty())
      return "--auto-compaction-retention: expected a number of revisions";
    into.revisions = *number;
  } else {
    auto const period = read_period(std::string{text});
    if (!period)
      return "--auto-compaction-retention: expected a period such as 1h30m, up to 100000h";
    into.period = *period;
  }
  return {};
}

bool read_revision(std::string_view text, std::int64_t& into) {
  into = take_number<std::int64_t>(text).value_or(-1);
  return text.empty() && 0 <= into && into <= max_imported_revision;
}

bool is_client_url(std::string_view url) {
  return (url.starts_with("http://") || url.starts_with("https://")) &&
         synod::adapters::parse_peer_address(url.substr(url.find("//") + 2));
}

std::vector<std::string> environment_entries() {
  std::vector<std::string> entries;
  for (char const* const* each = environ; *each != nullptr; ++each) entries.emplace_back(*each);
  return entries;
}

void describe_limits(synod_daemon::node_flags& flags, etcd_options& o) {
  member_settings& s = o.settings;
  flags.number("--quota-mib", o.quota_mib, 1, 2048,
               "raise the NOSPACE alarm once keys, history and leases have this size");
  flags.number("--max-request-bytes", s.max_request_bytes, 1, max_item_bytes,
               "maximum size of a request");
  flags.number("--max-txn-ops", s.max_txn_ops, 1, max_txn_operations,
               "maximum operations per transaction");
  flags.number("--max-response-mib", s.max_response_mib, 1, 2047, "maximum size of a response");
  flags.number("--max-watches", s.max_watches, 1, 100'000'000, "maximum watches on this node");
  flags.number("--max-pending-reads", s.max_pending_reads, 1, 100'000'000,
               "maximum reads that wait for the leader");
  flags.number("--watch-progress-ms", s.watch_progress_ms, 10, 86'400'000,
               "interval of progress notifications on idle watches");
  flags.number("--max-concurrent-streams", o.transport.max_streams, 1, max_concurrent_streams,
               "maximum calls per connection");
  flags.shares_memory("--max-watches", s.max_watches, {4096, 20, 512});
  flags.shares_memory("--max-response-mib", s.max_response_mib, {8U << 20, 20}, 1U << 20);
}

std::string read_authentication(bool is_asked_for, etcd_options& into) {
  // As in etcd, an authority for clients makes their certificates mandatory.
  into.requires_client_certificate =
      into.setup.client_tls ? !into.setup.client_tls->authorities.empty() : is_asked_for;
  into.rules_flag = "client certificates (--trusted-ca-file, or the --tls options)";
  into.has_rules = into.has_client_tls() && into.requires_client_certificate;
  return into.has_rules || into.administrators.empty()
             ? ""
             : "--administrator: needs " + into.rules_flag;
}

/// `existing` never bootstraps: an empty directory needs another member to join.
std::string join_existing(etcd_options& options) {
  if (options.setup.existing_by.empty() || options.recovers()) return "";
  options.bootstrap = synod::bootstrap_policy::never;
  options.joins = options.joins || options.peers.size() > 1;
  std::error_code unknown;
  if (options.joins || std::filesystem::exists(options.data + "/log", unknown)) return "";
  return options.setup.existing_by + ": is 'existing', but " + options.data +
         " has no data and no other member is listed, so this node would serve an empty store. "
         "Check --data-dir, list the members in --initial-cluster, or say 'new' for a new cluster";
}

}  // namespace

std::optional<synod_daemon::exit_code> parse_options(int count, char const* const* words,
                                                     etcd_options& into) {
  std::vector<std::string> native;
  try {
    native = translate_etcd_flags({words, words + count}, environment_entries(), into.setup);
  } catch (invalid_setting const& wrong) {
    std::cerr << wrong.what() << '\n';
    return synod_daemon::exit_command_line;
  }
  std::vector<char const*> arguments;
  arguments.reserve(native.size());
  for (std::string const& each : native) arguments.push_back(each.c_str());

  into.request_timeout_ms = into.settings.request_timeout_ms;
  into.client_memory_mib = static_cast<std::uint32_t>(into.transport.max_memory_bytes >> 20);
  into.quota_mib = 2048;
  into.change_nodes_advice = "use /v3/synod/nodes";
  auto client_timeout_ms = static_cast<std::uint32_t>(into.transport.client_timeout.count());
  std::string certificates;
  std::string mode;
  std::string kept = "0";
  std::string min_revision = "0";

  synod_daemon::node_flags flags{"synod-etcd", program_description, "the TLS files", into};
  flags.text("--advertise-client-url", into.advertised_url, "URL",
             "this node's URL in the member list; by default from --listen, with a wildcard "
             "replaced by the host in --peers");
  flags.choice("--client-cert-auth", certificates, {"true", "false"},
               "whether TLS clients need a certificate");
  flags.text("--backup-dir", into.backup_dir, "DIR",
             "directory for /v3/synod/backup, which is disabled without it");
  flags.choice("--auto-compaction-mode", mode, {"periodic", "revision"}, "unit of the retention");
  flags.text("--auto-compaction-retention", kept, "AMOUNT",
             "history to keep: a period such as 30m, or a number of revisions; by default all");
  flags.text("--min-revision", min_revision, "NUMBER",
             "advance a lower revision to this one before serving clients; "
             "keeps the keys, but discards the cluster's history");
  flags.texts("--host-whitelist", into.hosts, "NAME,...",
              "further names under which the JSON gateway serves without TLS; * for any");
  describe_limits(flags, into);
  flags.number("--client-timeout-ms", client_timeout_ms, 10, 86'400'000,
               "disconnect a client that stalls in a handshake or request");
  auto const code =
      flags.parse(static_cast<int>(arguments.size()), arguments.data(), [&]() -> std::string {
        constexpr std::size_t longest = synod::adapters::max_peer_text - cluster_suffix.size();
        if (into.cluster.size() > longest)
          return synod_daemon::text_of("--cluster: more than ", longest, " characters");
        if (!into.advertised_url.empty() && !is_client_url(into.advertised_url))
          return "--advertise-client-url: expected http://HOST:PORT or https://HOST:PORT";
        if (!read_revision(min_revision, into.min_revision))
          return synod_daemon::text_of("--min-revision: expected a number up to ",
                                       max_imported_revision);
        if (std::string wrong = read_authentication(certificates == "true", into); !wrong.empty())
          return wrong;
        if (std::string wrong = join_existing(into); !wrong.empty()) return wrong;
        return read_retention(mode, kept, into.history);
      });

  into.cluster += cluster_suffix;
  if (!into.setup.advertised_urls.empty()) into.advertised_url = into.setup.advertised_urls;
  into.settings.request_timeout_ms = into.request_timeout_ms;
  into.transport.max_message_bytes = std::size_t{into.settings.max_request_bytes} + (512u << 10);
  into.transport.max_memory_bytes = std::size_t{into.client_memory_mib} << 20;
  into.transport.client_timeout = std::chrono::milliseconds{client_timeout_ms};
  return code;
}

}  // namespace synod_etcd
