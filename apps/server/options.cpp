// SPDX-License-Identifier: BSL-1.0
#include "apps/server/options.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>

#include "apps/tool/command_line.hpp"
#include "apps/tool/decimal_options.hpp"
#include "synod/version.hpp"

namespace synod_server {

namespace {

constexpr char description[] =
    "One node of a replicated key-value store that Redis clients can use.\n"
    "Acknowledged writes are on the disks of a majority, and reads are linearizable.";

constexpr char exit_codes[] =
    "Signals: SIGTERM and SIGINT stop the node; SIGHUP reloads the users and TLS files.\n"
    "Exit: 0 clean stop, 1 internal error, 2 invalid options or security files,\n"
    "3 unusable data directory, 4 cannot listen, 5 disk failure, 6 removed from the cluster.";

// The checks that see more than one option.
void check(server_options const& o) {
  auto const refuse = [](std::string const& text) { throw CLI::ValidationError(text); };
  if (std::none_of(o.peers.begin(), o.peers.end(),
                   [&](auto const& each) { return each.node.value == o.id; })) {
    refuse("--peers: node " + std::to_string(o.id) + " (--id) is not among them");
  }
#ifdef SYNOD_SERVER_WITHOUT_ROCKSDB
  if (o.store == store_kind::rocksdb) {
    refuse("--store rocksdb: this server was built without RocksDB");
  }
#endif
  if (o.data.empty()) refuse("--data: the directory name is empty");
  if (o.replaces == o.id) refuse("--replace: a node that replaces another one needs a new --id");
  if (o.joins && !o.alone && o.peers.size() == 1)
    refuse("--peers: a node that joins must know one of the others");
  if (o.election_timeout_ms < 2 * o.heartbeat_ms) {
    refuse("--election-timeout-ms: less than twice --heartbeat-ms");
  }
  if (o.certificate.empty() != o.key.empty() || o.key.empty() != o.authorities.empty()) {
    refuse("--tls-certificate, --tls-key and --tls-authorities: all three are needed, or none");
  }
  if (o.listen == o.own_address()) {
    refuse("--listen: " + to_text(o.listen) + " is also this node's address in --peers");
  }
}

// Options whose text is read by ours: `read` gives what is wrong, in words.
template <class Read>
CLI::Option* add_text(CLI::App& line, std::string const& name, std::string const& help,
                      std::string const& type, Read read) {
  return line
      .add_option_function<std::string>(
          name,
          [name, read](std::string const& text) {
            if (std::optional<std::string> const wrong = read(text)) {
              throw CLI::ValidationError(name + ": " + *wrong);
            }
          },
          help)
      ->type_name(type);
}
template <class Address>
auto reads_address(Address& into) {
  return [&into](std::string const& text) -> std::optional<std::string> {
    auto const read = synod::adapters::parse_peer_address(text);
    if (!read) return "'" + text + "': " + read.error().what;
    into = *read;
    return std::nullopt;
  };
}

void describe(CLI::App& line, server_options& o) {
  line.add_option("--id", o.id, "this node's ID in --peers")
      ->required()
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{65535}));
  add_text(line, "--listen", "address for clients; port 0 picks a free port", "HOST:PORT",
           reads_address(o.listen))
      ->required();
  add_text(line, "--peers",
           "peer addresses of all nodes, including this one; identical on all initial members. A "
           "joining node lists itself and at least one member. "
           "An address may be followed by /learner or /priority=N",
           "ID=HOST:PORT,...",
           [&o](std::string const& text) { return synod::adapters::parse_peers(text, o.peers); })
      ->required();
  add_text(line, "--peer-listen", "address to bind for peers, if not the one in --peers",
           "HOST:PORT", reads_address(o.peer_listen));
  tool::add_choice(line, "--bootstrap", o.bootstrap,
                   "which of --peers must meet before empty directories form a new cluster",
                   {{"majority", synod::bootstrap_policy::majority},
                    {"all", synod::bootstrap_policy::all},
                    {"never", synod::bootstrap_policy::never}});
  add_text(line, "--status", "HTTP address for /metrics (Prometheus), /livez, /readyz", "HOST:PORT",
           reads_address(o.status));
  line.add_option("--data", o.data, "data directory; an empty one is bootstrapped")
      ->required()
      ->type_name("DIR");
  line.add_option("--backup-dir", o.backup_dir,
                  "directory for SYNOD BACKUP, which is disabled without it")
      ->type_name("DIR");
  auto const file = [&](std::string const& name, std::string& into, std::string const& help) {
    return line.add_option(name, into, help)->type_name("FILE");
  };
  // An empty name, as from an unset shell variable, must not switch the protection off.
  auto const security_file = [&](std::string const& name, std::string& into,
                                 std::string const& help) {
    file(name, into, help)->check([](std::string const& path) -> std::string {
      return path.empty() ? "the file name is empty; give one, or omit the option" : "";
    });
  };
  security_file("--tls-certificate", o.certificate,
                "this node's certificate chain; enables TLS for clients and peers");
  security_file("--tls-key", o.key, "private key of the certificate");
  security_file("--tls-authorities", o.authorities,
                "CA certificates for verifying clients and peers");
  security_file("--users", o.users, "require AUTH; one NAME:HASH per line");
  line.add_option("--state-check-percent", o.state_check_percent,
                  "share of one core for comparing state hashes; 0 turns the comparison off")
      ->check(CLI::Range(0, 100))
      ->capture_default_str();
  line.add_flag("--join", o.joins, "join a running cluster through the nodes in --peers");
  line.add_option("--replace", o.replaces, "join, and remove that node once this one has caught up")
      ->type_name("ID")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{65535}));
  file("--trace", o.trace, "append the consensus protocol's inputs and outputs, for debugging");
  tool::add_choice(line, "--store", o.store, "storage engine for a new log",
                   {{"files", store_kind::files}, {"rocksdb", store_kind::rocksdb}});
  line.add_flag("--alone", o.alone,
                "force a single-node cluster and exit; may lose acknowledged writes");
  line.add_option("--cluster", o.cluster, "cluster name; peers with another name are rejected")
      ->check([](std::string const& name) {
        bool const fits =
            !name.empty() && name.size() <= 64 &&
            std::all_of(name.begin(), name.end(), [](char c) { return c >= '!' && c <= '~'; });
        return fits ? std::string{} : std::string{"1 to 64 printable characters without blanks"};
      })
      ->type_name("NAME")
      ->capture_default_str();
  tool::add_choice(line, "--protocol", o.by, "consensus protocol; the same on every node",
                   {{name_of(protocol::raft), protocol::raft},
                    {name_of(protocol::paxos), protocol::paxos},
                    {name_of(protocol::zab), protocol::zab}});
  tool::add_choice(line, "--log-level", o.least, "minimum log level",
                   {{"info", log_level::info},
                    {"debug", log_level::debug},
                    {"warn", log_level::warn},
                    {"error", log_level::error}});
  auto const number = [&](std::string const& name, std::uint32_t& value, std::uint32_t least,
                          std::uint32_t most, std::string const& help) {
    line.add_option(name, value, help)->check(CLI::Range(least, most))->capture_default_str();
  };
  number("--election-timeout-ms", o.election_timeout_ms, 20, 60'000,
         "a follower starts an election after one to two times this long without a leader");
  number("--heartbeat-ms", o.heartbeat_ms, 5, 10'000,
         "maximum interval between a leader's messages");
  number("--request-timeout-ms", o.request_timeout_ms, 100, 600'000,
         "deadline for a command; keep it below the clients' read timeout");
  number("--max-clients", o.max_clients, 1, 1'000'000, "maximum client connections");
  number("--client-memory-mib", o.client_memory_mib, 8, 65'536,
         "limit for all client buffers; above it, the largest client is disconnected");
  number("--quota-mib", o.quota_mib, 0, 1024,
         "reject writes that add data once the database has this size; 0: only the built-in 1 GiB");
  number("--disk-reserve-mib", o.disk_reserve_mib, 0, 1U << 30,
         "reject writes that add data unless this much disk is free beyond what snapshots need; 0: "
         "no check");
  number("--max-value-bytes", o.max_value_bytes, 1, 1 << 20, "maximum size of a key or value");
  number("--max-arguments", o.max_arguments, 8, 1 << 20, "maximum arguments per command");
  number("--script-steps", o.batch.steps, 10'000, batch_limits::max_steps,
         "work limit for a script or transaction; a step is about one Lua instruction");
  number("--script-memory-mib", o.batch.script_memory_mib, 1, batch_limits::max_mib,
         "limit for a script's memory, and for the data that a script or transaction adds");
  number("--script-cache-mib", o.batch.script_cache_mib, 1, batch_limits::max_mib,
         "limit for cached scripts; above it, the least recently used are evicted");
  number("--watch-memory-mib", o.batch.watch_memory_mib, 1, batch_limits::max_mib,
         "limit for watched keys; above it, the oldest watches fail their EXEC");
  number("--snapshot-entries", o.snapshot_entries, 1, 100'000'000,
         "log entries between snapshots; the bytes applied also affect when one is taken");
  number("--keep-entries", o.keep_entries, 0, 100'000'000,
         "log entries kept after a snapshot, for lagging nodes");
  number("--sync-delay-ms", o.sync_delay_ms, 0, 10'000,
         "delay added to each disk sync, for benchmarks");
  line.set_version_flag("--version", std::string{"synod-server "} + synod::version_string);
  line.footer(exit_codes);
  tool::require_decimal_numbers(line);
}

}  // namespace

synod::adapters::peer_address const& server_options::own_address() const {
  return std::find_if(peers.begin(), peers.end(),
                      [this](auto const& each) { return each.node.value == id; })
      ->at;
}

parsed_options parse_options(int count, char const* const* words) {
  parsed_options parsed;
  server_options options;
  CLI::App line{description, "synod-server"};
  describe(line, options);
  try {
    line.parse(count, words);
    options.joins = options.joins || options.replaces != 0;
    check(options);
    parsed.options = std::move(options);
  } catch (CLI::RequiredError const& wrong) {
    // Perhaps it is there, and misspelt.
    auto const unknown = line.remaining();
    unknown.empty() ? line.exit(wrong, std::cout, std::cerr)
                    : line.exit(CLI::ExtrasError{unknown}, std::cout, std::cerr);
    parsed.code = exit_command_line;
  } catch (CLI::ParseError const& wrong) {
    bool const harmless = wrong.get_exit_code() == 0;
    line.exit(wrong, std::cout, std::cerr);
    parsed.code = harmless ? exit_clean : exit_command_line;
  }
  return parsed;
}

}  // namespace synod_server
