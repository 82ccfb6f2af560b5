// SPDX-License-Identifier: BSL-1.0
// synod-server: one node of a replicated key-value store behind the Redis protocol.
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "apps/daemon/process.hpp"
#include "apps/server/clients.hpp"
#include "apps/server/data_directory.hpp"
#include "apps/server/failure.hpp"
#include "apps/server/listening.hpp"
#include "apps/server/log.hpp"
#include "apps/server/lua_script.hpp"
#include "apps/server/make_service.hpp"
#include "apps/server/options.hpp"
#include "apps/server/users.hpp"
#include "synod/adapters/random_bits.hpp"
#include "synod/base/contract.hpp"
#include "synod/text.hpp"
#include "synod/tls.hpp"

namespace {

using namespace synod_server;

constexpr std::chrono::milliseconds time_to_drain{2000};
// With what stands around it in a message, 1 MiB and 64 KiB.
constexpr std::size_t longest_command = (1u << 20) + (64u << 10) - synod::service_tuning::overhead;
static_assert(max_transaction_bytes + 1024 < longest_command);
constexpr std::uint64_t reserved_descriptors = 256;  // for the log, the peers and --status

// Clients must never take the descriptors that the log needs.
void fit_clients_into(std::uint64_t descriptors, client_limits& limits, event_log& out) {
  if (descriptors >= limits.max_clients + reserved_descriptors) return;
  std::uint64_t const left =
      descriptors > reserved_descriptors ? descriptors - reserved_descriptors : 1;
  out.warn(text_of("--max-clients ", limits.max_clients, " lowered to ", left,
                   ": the system allows this process ", descriptors, " open files (ulimit -n)"));
  limits.max_clients = static_cast<std::uint32_t>(left);
}

// Calls `reload` for each SIGHUP. Outside its lifetime the signal is blocked.
class reload_handler {
 public:
  reload_handler(boost::asio::io_context& loop, std::function<void()> reload)
      : signals_(loop, SIGHUP), reload_(std::move(reload)) {
    wait();
    // Not before the loop runs: threads that start earlier, such as RocksDB's, keep it blocked.
    boost::asio::post(loop, [] { synod_daemon::block_reload_signal(false); });
  }
  ~reload_handler() { synod_daemon::block_reload_signal(true); }

 private:
  void wait() {
    signals_.async_wait([this](boost::system::error_code stopped, int) {
      if (stopped) return;
      reload_();
      wait();
    });
  }

  boost::asio::signal_set signals_;
  std::function<void()> reload_;
};

client_limits limits_of(server_options const& options) {
  client_limits limits;
  limits.resp.max_arguments = options.max_arguments;
  limits.resp.max_bulk_bytes = options.max_value_bytes;
  limits.resp.max_request_bytes = std::uint64_t{4} * options.max_value_bytes + (64u << 10);
  limits.max_clients = options.max_clients;
  limits.max_memory_bytes = std::size_t{options.client_memory_mib} << 20;
  limits.request_timeout = std::chrono::milliseconds{options.request_timeout_ms};
  limits.batch = options.batch;
  if (options.quota_mib != 0) limits.batch.quota_bytes = std::uint64_t{options.quota_mib} << 20;
  return limits;
}

std::shared_ptr<synod::adapters::encryption> open_tls(server_options const& options,
                                                      event_log& out) {
  if (options.certificate.empty()) return nullptr;
  std::string wrong;
  synod::tls const files{options.certificate, options.key, options.authorities};
  auto opened = files({true, [&out](std::string_view event) { out.warn(event); }}, wrong);
  if (!opened) throw failure{exit_command_line, "--tls-" + wrong};
  return opened;
}

std::unique_ptr<users> open_users(server_options const& options, event_log& out) {
  if (options.users.empty()) return nullptr;
  std::string wrong;
  auto opened = std::make_unique<users>(options.users, out, wrong);
  if (!wrong.empty()) throw failure{exit_command_line, "--users " + wrong};
  if (options.certificate.empty()) {
    out.warn("--users without --tls-certificate: passwords are sent unencrypted");
  }
  return opened;
}

synod::service_options service_options_of(server_options const& options) {
  return {.id = options.id,
          .peers = synod::adapters::text_of_peers(options.peers),
          .joins = options.joins,
          .replaces = options.replaces,
          .status = options.status ? to_text(*options.status) : "",
          .cluster = options.cluster,
          .call_timeout = synod::milliseconds(options.request_timeout_ms),
          .election_timeout = synod::milliseconds(options.election_timeout_ms),
          .max_calls = std::size_t{1} << 20,
          .snapshot_entries = options.snapshot_entries,
          .events = {},
          .bootstrap = options.bootstrap,
          .peer_listen = options.peer_listen ? to_text(*options.peer_listen) : "",
          .state_check_percent = options.state_check_percent,
          .quota_bytes = std::uint64_t{options.quota_mib} << 20,
          .disk_reserve_bytes = std::uint64_t{options.disk_reserve_mib} << 20};
}

synod::service_tuning tuning_of(server_options const& options, event_log& out) {
  return {.limits = {},  // small ones: clients open sessions, too
          .sessions = {.window = synod::machine::session_limits{}.max_outstanding,
                       .max_sessions = 64,
                       .waits_for_session = false},
          .max_call_bytes = longest_command,
          .max_waiting_bytes = std::size_t{options.client_memory_mib} << 20,
          .heartbeat = synod::milliseconds(options.heartbeat_ms),
          .answer_timeout = synod::milliseconds(options.request_timeout_ms),
          .keep_entries = options.keep_entries,
          .reports = [&out](synod::adapters::report_level level, std::string_view what) {
            level == synod::adapters::report_level::info ? out.info(what)
                                                         : out.warn(with_flag_names(what));
          }};
}

exit_code serve(server_options const& options, event_log& out) {
  client_limits limits = limits_of(options);
  std::uint64_t const files = synod_daemon::raise_descriptor_limit();
  fit_clients_into(files, limits, out);
  auto const tls = open_tls(options, out);
  auto const who = open_users(options, out);
  boost::asio::io_context loop{1};
  auto acceptors = listen_for_clients(loop, options.listen);
  // Both outlive the service and its threads. Signals that arrive during startup wait for the loop.
  boost::asio::signal_set stop_signals{loop, SIGTERM, SIGINT};
  reload_handler reloads{
      loop, [&] {
        out.info(who || tls ? "SIGHUP: reloading" : "SIGHUP: no users or TLS files to reload");
        if (who) who->reload();
        if (tls) tls->reload_certificates();
      }};
  clients all{loop, limits, out, tls.get(), who.get()};
  node behind{options.id, options.cluster, name_of(options.by),
              text_of_listener(acceptors, options.listen)};
  behind.backup_dir = options.backup_dir;

  auto chosen = service_options_of(options);
  if (tls) chosen.tls = [&](synod::encryption_opening const&, std::string&) { return tls; };
  chosen.open_log = [&](synod::log_opening const& by, std::string&) {
    opened_log opened = open_data_directory(options, by.on_progress);
    behind.figures = std::move(opened.figures);
    return std::move(opened.log);
  };
  auto tuning = tuning_of(options, out);
  tuning.about = behind.clients_at;
  tuning.more_metrics = [&] {
    return text_of("# TYPE synod_keys gauge\nsynod_keys ", behind->state().inner().size(), "\n",
                   "# TYPE synod_resp_clients gauge\nsynod_resp_clients ", all.connected(), "\n",
                   "# TYPE synod_resp_client_rejections_total counter\n",
                   "synod_resp_client_rejections_total ", all.counts().rejected, "\n",
                   who ? who->metrics() : "");
  };
  lua::initialize();
  redis_machine keys{synod::adapters::random_bits()};
  std::optional<synod::service_error> failed;
  auto const service = make_service(loop, options, chosen, std::move(keys), tuning);
  behind.service = &service->node();
  out.info(text_of("life ", behind->log().current_life().value, ": log up to ",
                   behind.figures().last_index, ", applied ",
                   behind->current_metrics().applied.value, ", keys ",
                   behind->state().inner().size()));

  all.serve(std::move(acceptors), behind, [&](synod::service_error const* why) {
    if (why != nullptr) failed = *why;
    loop.stop();
  });
  stop_signals.async_wait([&](boost::system::error_code stopped, int) {
    if (stopped) return;
    out.info("asked to stop: takes no more requests, answers those under way");
    all.drain(time_to_drain);
  });
  out.info(text_of("ready: clients ", behind.clients_at, ", nodes ", to_text(options.own_address()),
                   tls ? ", TLS" : "", ", data ", options.data, ", at most ", limits.max_clients,
                   " clients and ", files, " open files"));
  loop.run();
  if (failed) throw *failed;
  out.info("stopped");
  return exit_clean;
}

event_log* log_of_violations = nullptr;

}  // namespace

int main(int count, char** words) {
  if (!synod_daemon::prepare_process()) return exit_internal;
  synod_daemon::block_reload_signal(true);
  auto const parsed = parse_options(count, words);
  if (!parsed.options) return parsed.code;
  event_log out{parsed.options->least, parsed.options->id};
  log_of_violations = &out;
  synod::set_contract_handler([](synod::contract_violation const& what) {
    log_of_violations->error("a defect of the program: " + to_text(what));
    std::_Exit(exit_internal);
  });
  try {
    if (parsed.options->alone) return leave_alone(*parsed.options, out), exit_clean;
    return serve(*parsed.options, out);
  } catch (failure const& why) {
    out.error(why.text);
    return why.code;
  } catch (synod::service_error const& wrong) {
    failure const why = failure_of(wrong, parsed.options->data);
    out.error(why.text);
    return why.code;
  } catch (std::bad_alloc const&) {
    out.error("the machine is out of memory");
    return exit_internal;
  } catch (std::exception const& wrong) {
    out.error(text_of("a defect of the program: ", wrong.what()));
    return exit_internal;
  }
}
