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
  std::vector<std::string> administrators;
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
  flags.texts("--administrator", into.administrators, "NAME",
              "common name or DNS name of a client certificate that may administer; repeatable. "
              "Default: every client may, unless there are --permissions");
  flags.security_file("--permissions", into.permissions_file,
                      "lines of NAME LEVEL KIND PREFIX; all that they do not allow is denied");
  return flags.parse(count, words, [&]() -> std::string {
    if (!flags.is_given("--peers") && !flags.is_given("--listen") && !into.status)
      into.status = {"127.0.0.1", 9379};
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

bool reload_permissions(std::string const& file, access_policy& policy,
                        synod_daemon::event_log& out) try {
  policy.replace(parse_permissions(text::from_file(file)));
  out.info("new permissions are in use");
  return true;
} catch (text::read_error const& wrong) {
  out.error(std::string{"--permissions "} + wrong.what() + "; the previous rules stay in use");
  return false;
}

void serve(coordinator_options const& options, synod_daemon::node_process& process) {
  std::optional<permissions> rules = read_permissions(options.permissions_file);
  access_policy policy;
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
  bool is_reloaded = true;
  auto tuning = process.tuning();
  if (rules) {
    tuning.more_metrics = [&] {
      synod::detail::metrics_writer own;
      own.add("permissions_last_reload_successful",
              "0 while the permissions file is unusable and the previous rules apply.",
              is_reloaded ? 1U : 0U);
      return own.take();
    };
  }
  synod::service<synod::coordination::machine> running{process.loop(), chosen, std::move(initial),
                                                       tuning};
  running.node().attach(ending);
  synod::adapters::detail::client_port& port = *running.node().synod_client_port();
  policy.guard(port, std::move(rules), [&]() -> co::machine const& {
    return running.node().state().inner().value<co::machine>();
  });
  port.guard().on_audit = [&](std::string const& line) { process.out().audit(line); };
  history_trimmer trimmer{running, process};
  process.on_reload([&] {
    process.out().info(process.tls() ? "SIGHUP: reloading" : "SIGHUP: no TLS files to reload");
    if (!options.permissions_file.empty())
      is_reloaded = reload_permissions(options.permissions_file, policy, process.out());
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
