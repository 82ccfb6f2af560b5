// SPDX-License-Identifier: BSL-1.0
// synod-coordinator: one node of a service that runs `coordination::machine`.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>
#include "apps/coordinator/access_policy.hpp"
#include "apps/coordinator/history_trimmer.hpp"
#include "apps/coordinator/permissions_file.hpp"
#include "apps/coordinator/permissions_watch.hpp"
#include "apps/daemon/failure.hpp"
#include "apps/daemon/node_flags.hpp"
#include "apps/daemon/node_process.hpp"
#include "apps/daemon/process.hpp"
#include "synod/coordination/machine.hpp"
#include "synod/service.hpp"

namespace synod_coordinator {

namespace {

using synod_daemon::exit_code;

struct coordinator_options : synod_daemon::node_options {
  std::string permissions_file;
};

std::optional<exit_code> parse_options(int count, char const* const* words,
                                       coordinator_options& into) {
  into.id = 1;
  into.listen = {"127.0.0.1", 8379};
  into.peers = {{synod::node_id{1}, {"127.0.0.1", 0}}};
  into.data = "synod-coordinator.data";
  into.quota_mib = 2048;
  into.request_timeout_ms = 10'000;
  into.change_nodes_advice = "use synodctl members";
  synod_daemon::node_flags flags{
      "synod-coordinator",
      "A node of a replicated service for locks, elections, queues, a store and a registry.\n"
      "Without --peers it is one node for trying things out: clients on 127.0.0.1:8379, status on\n"
      "127.0.0.1:9379, data in ./synod-coordinator.data.",
      "the permissions and the TLS files", into};
  flags.allow_single_node();
  flags.number("--quota-mib", into.quota_mib, 0, 1U << 20,
               "reject writes that add data once the state has this size; 0: no limit");
  flags.security_file("--permissions", into.permissions_file,
                      "lines of CLIENT LEVEL KIND NAME; all that they do not allow is denied");
  flags.file_check(
      "--check-permissions", "check such a file, and exit",
      [](std::string const& file) { return summary_of(parse_permissions(text::from_file(file))); });
  into.rules_flag = "--permissions";
  return flags.parse(count, words, [&]() -> std::string {
    if (!flags.is_given("--peers") && !flags.is_given("--listen") && !into.status)
      into.status = {"127.0.0.1", 9379};
    into.has_rules = !into.permissions_file.empty();
    if (into.has_rules && std::ranges::count(into.administrators, "*") != 0)
      return "--administrator *: would override all --permissions; add the rule `* administer "
             "cluster` instead";
    if (!into.certificate.empty()) return "";
    if (!into.permissions_file.empty()) return "--permissions: needs the --tls options";
    return into.administrators.empty() ? "" : "--administrator: needs the --tls options";
  });
}

class exit_on_end final : public synod::adapters::loop_caller {
 public:
  explicit exit_on_end(synod_daemon::node_process& process) : process_(process) {}

 private:
  void on_end(synod::service_error const* failed) noexcept override { process_.end(failed); }

  synod_daemon::node_process& process_;
};

std::optional<permissions> read_permissions(std::string const& file) try {
  return file.empty() ? std::nullopt : std::optional{parse_permissions(text::from_file(file))};
} catch (text::read_error const& wrong) {
  throw synod_daemon::failure{synod_daemon::exit_command_line,
                              std::string{"--permissions "} + wrong.what()};
}

void serve(coordinator_options const& options, synod_daemon::node_process& process) {
  access_policy policy;
  std::optional<permissions_watch> watch;
  if (options.has_rules) watch.emplace(options.permissions_file, policy, process);
  std::optional<permissions> rules = read_permissions(options.permissions_file);
  synod::service_options chosen = process.service_options();
  chosen.clients = to_text(options.listen);
  chosen.max_clients = process.max_clients();
  chosen.administrators = options.administrators;
  synod::coordination::machine initial;
  if (options.memory_mib != 0) {  // or the history alone would fill a small quota
    std::uint64_t& history = initial.store.state.retained_bytes;
    history = std::min(history, (std::uint64_t{options.quota_mib} << 20) / 8);
  }
  exit_on_end ending{process};
  auto tuning = process.tuning();
  if (watch) tuning.more_metrics = [&] { return watch->metrics(); };
  synod::service<synod::coordination::machine> running{process.loop(), chosen, std::move(initial),
                                                       tuning};
  running.node().attach(ending);
  synod::runtime::client_port& port = *running.node().synod_client_port();
  policy.guard(port, std::move(rules), [&]() -> co::machine const& {
    return running.node().state().inner().value<co::machine>();
  });
  port.guard().on_audit = [&](std::string const& line) { return process.out().audit(line); };
  process.on_blocked([&] { port.disconnect_if([](auto const&) { return true; }); });
  history_trimmer trimmer{running, process};
  process.on_reload([&] {
    process.out().info(process.tls() ? "SIGHUP: reloading" : "SIGHUP: no TLS files to reload");
    if (watch) watch->reload();
  });
  synod::adapters::peer_address const bound{options.listen.host, running.node().client_port()};
  process.run(to_text(bound), [&] { running.node().prepare_to_stop([&] { running.stop(); }); });
}

}  // namespace

}  // namespace synod_coordinator

int main(int count, char** words) {
  if (!synod_daemon::prepare_process()) return synod_daemon::exit_internal;
  synod_daemon::block_reload_signal(true);
  synod_coordinator::coordinator_options options;
  if (auto const code = synod_coordinator::parse_options(count, words, options)) return *code;
  return run_node(options, [&](synod_daemon::node_process& process) {
    synod_coordinator::serve(options, process);
  });
}
