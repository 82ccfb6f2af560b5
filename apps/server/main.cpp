// SPDX-License-Identifier: BSL-1.0
// synod-server: one node of a replicated key-value store behind the Redis protocol.
#include <boost/asio/io_context.hpp>
#include <memory>
#include <string>

#include "apps/daemon/failure.hpp"
#include "apps/daemon/listening.hpp"
#include "apps/daemon/node_process.hpp"
#include "apps/daemon/process.hpp"
#include "apps/server/clients.hpp"
#include "apps/server/log.hpp"
#include "apps/server/lua_script.hpp"
#include "apps/server/make_service.hpp"
#include "apps/server/options.hpp"
#include "apps/server/users.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/service/detail/metrics_writer.hpp"

namespace {

using namespace synod_server;
using synod_daemon::node_process;

// With what stands around it in a message, 1 MiB and 64 KiB.
constexpr std::size_t longest_command = (1u << 20) + (64u << 10) - synod::service_tuning::overhead;
static_assert(max_transaction_bytes + 1024 < longest_command);

client_limits limits_of(server_options const& options) {
  client_limits limits;
  limits.resp.max_arguments = options.max_arguments;
  limits.resp.max_bulk_bytes = options.max_value_bytes;
  limits.resp.max_request_bytes = std::uint64_t{4} * options.max_value_bytes + (64u << 10);
  limits.max_memory_bytes = std::size_t{options.client_memory_mib} << 20;
  limits.request_timeout = std::chrono::milliseconds{options.request_timeout_ms};
  limits.batch = options.batch;
  limits.max_transaction_bytes = std::size_t{options.max_transaction_mib} << 20;
  limits.response_mib = options.max_response_mib;
  if (options.quota_mib != 0) limits.batch.quota_bytes = std::uint64_t{options.quota_mib} << 20;
  return limits;
}

std::unique_ptr<users> open_users(server_options const& options, event_log& out) {
  if (options.users.empty()) return nullptr;
  std::string wrong;
  auto opened = std::make_unique<users>(options.users, out, wrong);
  if (!wrong.empty()) throw synod_daemon::failure{exit_command_line, "--users " + wrong};
  if (options.certificate.empty()) {
    out.warn("--users without --tls-certificate: passwords are sent unencrypted");
  }
  return opened;
}

// What the results of scripts depend on: object sizes, floating point, and the C library's `pow`.
std::string script_platform() {
#if defined(__x86_64__) || defined(__i386__)
  std::string const family = "x86";
#elif defined(__aarch64__) || defined(__arm__)
  std::string const family = "arm";
#elif defined(__powerpc__)
  std::string const family = "power";
#elif defined(__riscv)
  std::string const family = "riscv";
#elif defined(__s390__)
  std::string const family = "s390";
#else
  std::string const family = "other";
#endif
#if defined(__GLIBC__)
  char const* const library = " glibc";
#elif defined(__APPLE__)
  char const* const library = " macOS";
#else
  char const* const library = "";
#endif
  return family + "-" + std::to_string(8 * sizeof(void*)) + library;
}

synod::service_tuning tuning_of(node_process& process) {
  synod::service_tuning tuning = process.tuning();
  tuning.program = "synod-server";
  tuning.limits = {};  // small ones: clients open sessions, too
  tuning.sessions = {
      .window = tuning.limits.max_outstanding, .pool_size = 64, .waits_for_session = false};
  tuning.max_call_bytes = longest_command;
  return tuning;
}

void serve(server_options const& options, node_process& process) {
  event_log& out = process.out();
  boost::asio::io_context& loop = process.loop();
  client_limits limits = limits_of(options);
  limits.max_clients = process.max_clients();
  auto const who = open_users(options, out);
  if (!options.authenticates())
    process.require_trust("--listen", options.listen, "--users or the --tls options");
  auto acceptors = listen_for_clients(loop, options.listen);
  process.on_reload([&] {
    out.info(who || process.tls() ? "SIGHUP: reloading"
                                  : "SIGHUP: no users or TLS files to reload");
    if (who) who->reload();
  });
  clients all{loop, limits, out, process.tls(), who.get(), process.access(options.authenticates())};
  process.on_blocked([&] { all.close_all(); });
  node behind{options.id, options.cluster, name_of(options.by),
              synod_daemon::text_of_listener(acceptors, options.listen),
              [&] { return process.figures(); }};
  behind.backup_dir = options.backup_dir;

  auto tuning = tuning_of(process);
  tuning.about = behind.clients_at;
  if (!options.mixes_platforms) tuning.platform = script_platform();
  tuning.more_metrics = [&] {
    synod::detail::metrics_writer own;
    own.add("keys", "Number of keys.", behind.keys().size());
    own.add("resp_clients", "Client connections.", all.connected());
    own.add("resp_client_rejections_total", "Connections rejected at --max-clients.",
            all.counts().rejected);
    own.add("resp_client_evictions_total", "Connections closed at --client-memory-mib.",
            all.counts().evicted);
    return own.take() + (who ? who->metrics() : "");
  };
  lua::initialize();
  redis_machine keys{synod::adapters::random_bits()};
  auto const service =
      make_service(loop, options, process.service_options(), std::move(keys), tuning);
  behind.service = &service->node();
  behind.stop = [&service] { service->stop(); };
  out.info(text_of("life ", behind->log().current_life().value, ": log up to ",
                   behind.figures().last_index, ", applied ",
                   behind->current_metrics().applied.value, ", keys ", behind.keys().size()));

  all.serve(std::move(acceptors), behind,
            [&](synod::service_error const* why) { process.end(why); });
  process.run(behind.clients_at, [&] { all.drain(synod_daemon::time_to_drain); });
}

}  // namespace

int main(int count, char** words) {
  if (!synod_daemon::prepare_process()) return exit_internal;
  synod_daemon::block_reload_signal(true);
  auto const parsed = parse_options(count, words);
  if (!parsed.options) return parsed.code;
  return synod_daemon::run_node(*parsed.options,
                                [&](node_process& process) { serve(*parsed.options, process); });
}
