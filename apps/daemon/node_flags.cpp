// SPDX-License-Identifier: BSL-1.0
#include "apps/daemon/node_flags.hpp"
#include <CLI/CLI.hpp>
#include <algorithm>
#include <iostream>
#include <utility>
#include "apps/daemon/failure.hpp"
#include "apps/text/escape.hpp"
#include "apps/text/lines.hpp"
#include "apps/tool/command_line.hpp"
#include "apps/tool/decimal_options.hpp"
#include "apps/tool/era_flags.hpp"
#include "synod/version.hpp"

namespace synod_daemon {

namespace {

constexpr char exit_codes[] =
    "Exit: 0 clean stop, 1 internal error, 2 invalid options or security files,\n"
    "3 unusable data directory, 4 cannot listen, 5 disk failure, 6 removed from the cluster.";

// The checks that see more than one option.
void check_together(node_options const& o) {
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
  if (o.joins && !o.recovers() && o.peers.size() == 1)
    refuse("--peers: a joining node must list at least one existing member");
  if (o.election_timeout_ms < 2 * o.heartbeat_ms) {
    refuse("--election-timeout-ms: must be at least twice --heartbeat-ms");
  }
  if (o.certificate.empty() != o.key.empty() || o.key.empty() != o.authorities.empty()) {
    refuse("--tls-certificate, --tls-key and --tls-authorities: all three are needed, or none");
  }
  if (o.certificate.empty() && (!o.peer_authorities.empty() || !o.node_names.empty()))
    refuse("--tls-peer-authorities and --tls-node-name: need the other --tls options");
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

void describe_locations(CLI::App& line, node_options& o) {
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
           [&o](std::string const& text) {
             return synod::adapters::parse_peers(text, o.peers, synod::adapters::max_service_nodes);
           })
      ->required();
  add_text(line, "--peer-listen", "address to bind for peers, if not the one in --peers",
           "HOST:PORT", reads_address(o.peer_listen));
  tool::add_choice(line, "--bootstrap", o.bootstrap,
                   "which of --peers must meet before empty directories form a new cluster",
                   {{"all", synod::bootstrap_policy::all},
                    {"majority", synod::bootstrap_policy::majority},
                    {"never", synod::bootstrap_policy::never}});
  add_text(line, "--status",
           "HTTP address for a status page, /metrics (Prometheus), /livez, /readyz", "HOST:PORT",
           reads_address(o.status));
  line.add_option("--data", o.data, "data directory; for an empty one, see --bootstrap")
      ->required()
      ->type_name("DIR");
}

void describe_recovery(CLI::App& line, node_options& o) {
  auto const is_named = [](std::string const& file) { return file.empty() ? "is empty" : ""; };
  CLI::Option* const alone = line.add_flag(
      "--alone", o.alone,
      "force a single-node cluster on the only survivor, and exit; may lose acknowledged writes");
  tool::add_era_flags(line, o.next_era, alone);
  CLI::Option* const collect =
      line.add_option("--recover-collect", o.report_file,
                      "as `synodctl recover collect`, also for RocksDB; then exit")
          ->type_name("REPORT")
          ->check(is_named)
          ->excludes(alone);
  CLI::Option* const apply =
      line.add_option("--recover-apply", o.plan_file, "as `synodctl recover apply`; then exit")
          ->type_name("PLAN")
          ->check(is_named)
          ->excludes(alone, collect);
  line.add_flag("--recover-cancel", o.cancels_recovery, "as `synodctl recover cancel`; then exit")
      ->excludes(alone, collect, apply);
  line.add_flag("--drop-access-rules", o.drops_rules,
                "let the cluster serve clients without access rules again; then exit")
      ->excludes(alone, collect, apply, "--recover-cancel");
}

void describe_operation(CLI::App& line, node_options& o) {
  line.add_option("--state-check-percent", o.state_check_percent,
                  "share of one core for comparing state hashes; 0 turns the comparison off")
      ->check(CLI::Range(0, 100))
      ->capture_default_str();
  line.add_option("--snapshot-kib-per-second", o.snapshot_kib_per_second,
                  "rate at which snapshots are sent to each peer; 0: no limit")
      ->check(CLI::Range(0, 100'000'000))
      ->capture_default_str();
  line.add_flag("--join", o.joins, "join a running cluster through the nodes in --peers");
  line.add_option("--replace", o.replaces, "join, and remove that node once this one has caught up")
      ->type_name("ID")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{65535}));
  tool::add_choice(line, "--store", o.store, "storage engine for a new log",
                   {{"files", store_kind::files}, {"rocksdb", store_kind::rocksdb}});
  describe_recovery(line, o);
  line.add_option("--cluster", o.cluster, "cluster name; peers with another name are rejected")
      ->check([](std::string const& name) {
        bool const fits =
            !name.empty() && name.size() <= 64 &&
            std::all_of(name.begin(), name.end(), [](char c) { return c >= '!' && c <= '~'; });
        return fits ? std::string{} : std::string{"1 to 64 printable characters without blanks"};
      })
      ->type_name("NAME")
      ->capture_default_str();
  tool::add_choice(line, "--log-level", o.least, "minimum log level",
                   {{"info", log_level::info},
                    {"debug", log_level::debug},
                    {"warn", log_level::warn},
                    {"error", log_level::error}});
}

void describe_limits(node_flags& flags, node_options& o) {
  flags.number("--election-timeout-ms", o.election_timeout_ms, 20, 60'000,
               "a follower starts an election after one to two times this long without a leader");
  flags.number("--heartbeat-ms", o.heartbeat_ms, 5, 10'000,
               "maximum interval between a leader's messages");
  flags.number("--request-timeout-ms", o.request_timeout_ms, 100, 600'000,
               "deadline for a command; keep it below the clients' read timeout");
  flags.number("--memory-mib", o.memory_mib, 0, 1U << 24,
               "memory that this node may use: 112 plus four times the state; lowers the quota and "
               "the other limits that are not given. 0: no limit");
  flags.number("--max-clients", o.max_clients, 1, 1'000'000, "maximum client connections");
  flags.number("--client-memory-mib", o.client_memory_mib, 8, 65'536,
               "limit for all client buffers; above it, the largest client is disconnected");
  flags.number(
      "--disk-reserve-mib", o.disk_reserve_mib, 0, 1U << 30,
      "reject writes that add data unless this much disk is free beyond what snapshots need; 0: "
      "no check");
  flags.number("--snapshot-entries", o.snapshot_entries, 1, 100'000'000,
               "log entries between snapshots; the bytes applied also affect when one is taken");
  flags.number("--keep-entries", o.keep_entries, 0, 100'000'000,
               "log entries kept after a snapshot, for lagging nodes");
  flags.number("--sync-delay-ms", o.sync_delay_ms, 0, 10'000,
               "delay added to each disk sync, for benchmarks");
}

}  // namespace

synod::adapters::peer_address const& node_options::own_address() const {
  return std::find_if(peers.begin(), peers.end(),
                      [this](auto const& each) { return each.node.value == id; })
      ->at;
}

struct node_flags::parser : CLI::App {
  using CLI::App::App;
};

node_flags::node_flags(std::string const& program, std::string const& description,
                       std::string const& reloaded, node_options& into)
    : parser_(std::make_unique<parser>(description, program)), options_(into) {
  describe_locations(*parser_, into);
  security_file("--tls-certificate", into.certificate,
                "this node's certificate chain; enables TLS for clients and peers");
  security_file("--tls-key", into.key, "private key of the certificate");
  security_file("--tls-authorities", into.authorities,
                "CA certificates for verifying clients and peers");
  security_file("--tls-peer-authorities", into.peer_authorities,
                "CA certificates that sign only nodes; replaces the check of their addresses");
  texts("--tls-node-name", into.node_names, "NAME",
        "name in the nodes' certificates; repeatable; replaces the check of their addresses");
  texts("--administrator", into.administrators, "NAME",
        "with authentication: who may administer; repeatable; * for everyone");
  parser_->add_flag("--trusted-network", into.trusts_network,
                    "serve anyone on addresses that have no authentication, not only on loopback");
  parser_->add_flag("--status-shows-names", into.status_shows_names,
                    "with authentication: --status still shows names, not only totals");
  describe_operation(*parser_, into);
  describe_limits(*this, into);
  shares_memory("--quota-mib", into.quota_mib, memory_plan::state, memory_plan::mib);
  shares_memory("--client-memory-mib", into.client_memory_mib, memory_plan::client_buffers,
                memory_plan::mib);
  parser_->set_version_flag("--version", program + " " + synod::version_string);
  parser_->footer("Signals: SIGTERM and SIGINT stop the node; SIGHUP reloads " + reloaded + ".\n" +
                  exit_codes);
}

node_flags::~node_flags() = default;

void node_flags::number(std::string const& name, std::uint32_t& value, std::uint32_t least,
                        std::uint32_t most, std::string const& help) {
  parser_->add_option(name, value, help)->check(CLI::Range(least, most))->capture_default_str();
}

void node_flags::text(std::string const& name, std::string& value, std::string const& type,
                      std::string const& help) {
  parser_->add_option(name, value, help)->type_name(type);
}

void node_flags::security_file(std::string const& name, std::string& value,
                               std::string const& help) {
  auto const check = [](std::string const& file) -> std::string {
    return file.empty() ? "the file name is empty; give one, or omit the option" : "";
  };
  parser_->add_option(name, value, help)->type_name("FILE")->check(check);
}

void node_flags::file_check(std::string const& name, std::string const& help,
                            std::function<std::string(std::string const&)> read) {
  auto const run = [name, summarize = std::move(read)](std::string const& file) {
    try {
      std::cout << ::text::escaped(file + ": " + summarize(file)) << '\n';
    } catch (::text::read_error const& wrong) {
      throw CLI::ValidationError(name + " " + ::text::escaped(wrong.what()));
    }
    throw CLI::Success{};
  };
  parser_->add_option_function<std::string>(name, run, help)->type_name("FILE");
}

void node_flags::choice(std::string const& name, std::string& value,
                        std::vector<std::string> const& words, std::string const& help) {
  value = words.front();
  parser_->add_option(name, value, help)->check(CLI::IsMember(words))->capture_default_str();
}

void node_flags::texts(std::string const& name, std::vector<std::string>& values,
                       std::string const& type, std::string const& help) {
  auto const check = [](std::string const& one) -> std::string {
    return one.empty() ? "it is empty" : "";
  };
  parser_->add_option(name, values, help)->type_name(type)->allow_extra_args(false)->check(check);
}

void node_flags::shares_memory(char const* name, std::uint32_t& value, memory_share const& share,
                               std::uint64_t unit) {
  fits_.emplace_back([this, name, &value, share, unit](memory_plan& plan) {
    std::uint64_t total = value * unit;
    plan.fit(name, total, !is_given(name), share);
    value = static_cast<std::uint32_t>(total / unit);
  });
}

std::string node_flags::fit_memory() {
  shares_memory("--max-clients", options_.max_clients,
                memory_plan::connections(!options_.certificate.empty()));
  memory_plan plan{options_.memory_bytes()};
  for (auto const& fit : fits_) fit(plan);
  auto const failed = plan.failure();
  return failed ? failure_of(*failed, options_).text : "";
}

void node_flags::allow_single_node() {
  for (char const* const name : {"--id", "--listen", "--peers", "--data"}) {
    CLI::Option* const option = parser_->get_option(name)->required(false);
    if (option->get_name() != "--peers") parser_->get_option("--peers")->needs(option);
  }
}

bool node_flags::is_given(std::string const& name) const { return parser_->count(name) != 0; }

std::optional<exit_code> node_flags::parse(int count, char const* const* words,
                                           std::function<std::string()> const& check) {
  CLI::App& line = *parser_;
  tool::require_decimal_numbers(line);
  try {
    line.parse(count, words);
    options_.joins = options_.joins || options_.replaces != 0;
    check_together(options_);
    if (std::string const wrong = fit_memory(); !wrong.empty()) throw CLI::ValidationError(wrong);
    if (std::string const wrong = check ? check() : ""; !wrong.empty())
      throw CLI::ValidationError(wrong);
    return std::nullopt;
  } catch (CLI::RequiredError const& wrong) {
    // Perhaps it is there, and misspelt.
    auto const unknown = line.remaining();
    unknown.empty() ? line.exit(wrong, std::cout, std::cerr)
                    : line.exit(CLI::ExtrasError{unknown}, std::cout, std::cerr);
    return exit_command_line;
  } catch (CLI::ParseError const& wrong) {
    return line.exit(wrong, std::cout, std::cerr) == 0 ? exit_clean : exit_command_line;
  }
}

}  // namespace synod_daemon
