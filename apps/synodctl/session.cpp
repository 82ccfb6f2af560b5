// SPDX-License-Identifier: BSL-1.0
#include "apps/synodctl/session.hpp"
#include <unistd.h>
#include <charconv>
#include <cstdint>
#include <iostream>
#include <map>
#include <string_view>
#include "apps/text/escape.hpp"
#include "apps/tool/command_line.hpp"
#include "synod/admin.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/tls.hpp"

namespace synodctl {

namespace {

constexpr std::pair<std::string_view, std::string_view> command_line_terms[] = {
    {"set_limit", "`synodctl limits set`"},
    {"max_messages or max_bytes with queue::configure",
     "--max-messages or --max-bytes with `synodctl queues configure`"},
    {"disk_reserve_bytes", "--disk-reserve-mib"},
    {"memory_bytes", "--memory-mib"},
    {"max_clients", "--max-clients"}};

/// A plain node accepts clients while it waits for the other initial nodes, and only says so here.
void note_bootstrap_wait(synod::client_options options) {
  options.call_timeout = synod::milliseconds(500);
  options.events = {};
  auto const now = synod::admin{options}.status();
  if (now && now->problem.starts_with(synod::runtime::bootstrap_wait_prefix))
    session::note(now->problem);
}

}  // namespace

void fail(std::string const& what, synod::call_status why, int exit_code) {
  using enum synod::call_status;
  std::map<synod::call_status, char const*> const in_our_terms{
      {invalid_argument, "a name is empty, or a value is out of range"},
      {invalid_ttl, "--ttl is zero, or above the limit locks.max_ttl_ms or leases.max_ttl_ms"},
      {name_too_long, "a name is too long; see max_name_bytes in `synodctl limits`"},
      {unknown_limit, "no such limit; `synodctl limits` lists them"},
      {limit_out_of_range, "the value is out of range; `synodctl limits` shows the ranges"},
      {over_quota,
       "the state has reached its quota; delete data, or raise the quota of every node"},
      {permission_denied,
       "permission denied: --cluster or the TLS options are wrong, or the node's audit line says "
       "what this certificate lacks"},
      {not_understood,
       "some node runs an older release or another state machine, or has not started since an "
       "upgrade, or an upgrade is held; see `synodctl upgrade`"}};
  auto const own = in_our_terms.find(why);
  if (why == invalid_argument || why == invalid_ttl || why == name_too_long) exit_code = 2;
  std::string reason = own != in_our_terms.end() ? own->second : name_of(why);
  for (auto const& [of_library, ours] : command_line_terms) {
    if (std::size_t const at = reason.find(of_library); at != reason.npos)
      reason.replace(at, of_library.size(), ours);
  }
  throw failure{what + ": " + reason, why == unknown ? exit_unknown : exit_code, why == timed_out};
}

std::string named(std::string const& kind, std::string const& name) {
  return kind + " " + text::excerpt(name);
}

std::string not_a_file_name(std::string const& name) {
  return name == "-" ? "it must be a file; write ./- for one of that name"
                     : tool::file_name_error(name);
}

CLI::Option* add_duration(CLI::App& command, std::string const& name, synod::duration& value,
                          std::string const& help) {
  return add_duration(command, name, help, [&value](synod::duration given) { value = given; });
}

CLI::Option* add_duration(CLI::App& command, std::string const& name, std::string const& help,
                          std::function<void(synod::duration)> const& take) {
  auto const read = [take, name](std::string const& given) {
    std::map<std::string_view, std::uint64_t> const units{
        {"ms", 1}, {"", 1000}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
    std::uint32_t count = 0;
    char const* const end = given.data() + given.size();
    auto const [rest, wrong] = std::from_chars(given.data(), end, count);
    auto const unit = units.find({rest, end});
    constexpr std::uint64_t year_ms = std::uint64_t{366} * 24 * 3'600'000;
    if (wrong != std::errc{} || unit == units.end() || count * unit->second > year_ms)
      throw CLI::ValidationError(
          name, "expected a whole number with ms, s, m, h or d, of at most a year");
    take(synod::milliseconds(count * unit->second));
  };
  return command.add_option_function<std::string>(name, read, help)->type_name("TIME");
}

session::session(CLI::App& line) {
  line.add_option("-s,--servers", servers_, "client addresses of one or more nodes")
      ->envname("SYNOD_SERVERS")
      ->type_name("HOST:PORT,...")
      ->capture_default_str();
  line.add_option("--cluster", cluster_name_, "cluster name")
      ->envname("SYNOD_CLUSTER")
      ->type_name("NAME")
      ->capture_default_str();
  auto const add_file = [&](char const* name, char const* variable, std::string& value,
                            char const* help) {
    line.add_option(name, value, help)
        ->envname(variable)
        ->type_name("FILE")
        ->check(tool::file_name_error);
  };
  add_file("--tls-certificate", "SYNOD_TLS_CERTIFICATE", certificate_,
           "this client's certificate chain");
  add_file("--tls-key", "SYNOD_TLS_KEY", key_, "private key of the certificate");
  add_file("--tls-authorities", "SYNOD_TLS_AUTHORITIES", authorities_,
           "CA certificates for verifying the nodes");
  add_duration(line, "--timeout", timeout_, "for each request to the cluster (default 10s)");
  line.add_flag("--json", json_, "print JSON instead of tables");
  line.add_flag("-y,--yes", yes_, "confirm a destructive operation; required without a terminal");
}

void session::on(CLI::App* command, std::function<void()> action) {
  command->callback([this, chosen = std::move(action)] {
    if (!action_) action_ = chosen;  // a subcommand's callback precedes its parent's
  });
}

int session::run() {
  int const code = run_action();
  cluster_.reset();  // revokes its leases
  return code;
}

int session::run_action() {
  try {
    action_();
    if (!(std::cout << rows_.str()).flush()) throw failure{"cannot write the output"};
    return exit_code;
  } catch (failure const& wrong) {
    note(wrong.text);
    if (wrong.is_timeout) note_bootstrap_wait(client_options());
    return wrong.exit_code;
  } catch (tool::bad_input const& wrong) {
    note(wrong.what);
    return 1;
  } catch (synod::service_error const& wrong) {
    std::string text = wrong.what();
    if (text.starts_with("call_timeout")) text.replace(0, text.find(':'), "--timeout");
    note(text);
    return wrong.kind == synod::failure_kind::option ? 2 : 1;
  }
}

synod::client_options session::client_options() const {
  synod::client_options options{.servers = servers_,
                                .cluster = cluster_name_,
                                .call_timeout = timeout_,
                                .events = [](std::string_view event) { note(std::string{event}); }};
  if (certificate_.empty() != key_.empty() || key_.empty() != authorities_.empty())
    throw failure{
        "--tls-certificate, --tls-key and --tls-authorities: all three are needed, or none", 2};
  if (!certificate_.empty()) options.tls = synod::tls{certificate_, key_, authorities_};
  return options;
}

synod::client<co::machine>& session::cluster() {
  return cluster_ ? *cluster_ : cluster_.emplace(client_options());
}

table::writer session::rows(std::vector<table::column> columns) const {
  return {rows_, json_ ? table::format::json : table::format::text, std::move(columns)};
}

void session::record(std::vector<std::pair<std::string, table::cell>> const& fields) const {
  char const* separator = "{";
  for (auto const& [name, value] : fields) {
    auto const* const words = std::get_if<std::string>(&value);
    std::string const plain =
        words != nullptr ? *words : std::to_string(std::get<std::uint64_t>(value));
    if (json_) {
      std::cout << std::exchange(separator, ", ") << table::json_string(name) << ": "
                << (words != nullptr ? table::json_string(plain) : plain);
    } else if (!plain.empty()) {
      std::cout << name << ": " << text::escaped(plain) << '\n';
    }
  }
  if (json_) std::cout << "}\n";
}

void session::note(std::string const& line) {
  std::cerr << "synodctl: " + text::escaped(line) + "\n";
}

void session::note_lock_wait() const {
  synod::client_options options = client_options();
  options.call_timeout = synod::milliseconds(500);
  options.events = {};
  auto const limits = synod::admin{options}.limits();
  if (!limits) return;
  for (synod::limit_info const& each : *limits) {
    if (each.name == "locks.awaits_holders" && each.value != 0)
      note(
          "after a restore or a recovery, no lock is granted for locks.max_ttl_ms, because earlier "
          "holders may still run. If none does, run `synodctl limits set locks.awaits_holders 0`");
  }
}

void session::confirm(std::string const& question) const {
  if (yes_) return;
  if (::isatty(STDIN_FILENO) == 0)
    throw failure{question + " Without a terminal, confirm it with --yes; nothing was changed", 2};
  std::cerr << text::escaped(question) << " [y/N] " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  if (answer != "y" && answer != "Y" && answer != "yes") throw failure{"nothing was changed"};
}

}  // namespace synodctl
