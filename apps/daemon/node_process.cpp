// SPDX-License-Identifier: BSL-1.0
#include "apps/daemon/node_process.hpp"
#include <unistd.h>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string_view>
#include <system_error>
#include "apps/daemon/data_directory.hpp"
#include "apps/daemon/failure.hpp"
#include "apps/daemon/memory.hpp"
#include "apps/daemon/process.hpp"
#include "apps/daemon/supervision.hpp"
#include "apps/tool/out_of_memory.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/runtime/asio/heap_trimmer.hpp"
#include "synod/runtime/asio/loopback_check.hpp"
#include "synod/text.hpp"
#include "synod/tls.hpp"

namespace synod_daemon {

namespace {

constexpr std::uint64_t reserved_descriptors = 256;  // for the log, the peers and --status

// Clients must never take the descriptors that the log needs.
std::uint32_t fit_clients_into(std::uint64_t descriptors, std::uint32_t wanted, event_log& out) {
  if (descriptors >= wanted + reserved_descriptors) return wanted;
  std::uint64_t const left =
      descriptors > reserved_descriptors ? descriptors - reserved_descriptors : 1;
  out.warn(text_of("--max-clients ", wanted, " lowered to ", left,
                   ": the system allows this process ", descriptors, " open files (ulimit -n)"));
  return static_cast<std::uint32_t>(left);
}

std::shared_ptr<synod::adapters::encryption> open_tls(node_options const& options, event_log& out) {
  if (options.certificate.empty()) return nullptr;
  std::string wrong;
  synod::tls const files{options.certificate, options.key, options.authorities,
                         options.peer_authorities, options.node_names};
  auto const log = [&out](std::string_view event) {
    event == synod::adapters::detail::certificates_reloaded ? out.info(event) : out.warn(event);
  };
  auto opened = files({true, log}, wrong);
  if (wrong.starts_with("peer_")) wrong[wrong.find('_')] = '-';
  if (!opened) throw failure{exit_command_line, "--tls-" + wrong};
  return opened;
}

// Only a warning: the directory may be created or mounted before the first backup.
void check_backup_directory(std::string const& path, event_log& out) {
  if (path.empty() || ::access((path + "/").c_str(), W_OK | X_OK) == 0) return;
  std::string const reason = std::generic_category().message(errno);
  out.warn(text_of("--backup-dir ", path, ": ", reason, "; backups will fail until this is fixed"));
}

synod::service_options service_options_of(node_options const& options) {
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
          .disk_reserve_bytes = std::uint64_t{options.disk_reserve_mib} << 20,
          .snapshot_bytes_per_second = std::uint64_t{options.snapshot_kib_per_second} << 10,
          .memory_bytes = options.memory_bytes(),
          .max_client_bytes = std::uint64_t{options.client_memory_mib} << 20,
          .trusts_network = options.trusts_network,
          .status_shows_names = options.status_shows_names};
}

event_log* log_of_violations = nullptr;

}  // namespace

node_process::node_process(node_options const& options, event_log& out)
    : options_(options),
      out_(out),
      descriptors_(raise_descriptor_limit()),
      max_clients_(fit_clients_into(descriptors_, options.max_clients, out)),
      tls_(open_tls(options, out)),
      stop_signals_(loop_, SIGTERM, SIGINT),
      reload_signal_(loop_, SIGHUP) {
  check_backup_directory(options.backup_dir, out);
  prepare_memory(options, out);
  requirement_.has_rules = options.has_rules;
  requirement_.on_blocked = [this] {
    out_.error("this node serves no client: its cluster requires " + options_.rules_flag +
               ". Restart it with that, or end the requirement with --drop-access-rules");
    if (close_clients_) close_clients_();
  };
}

void node_process::require_trust(char const* flag, synod::adapters::peer_address const& at,
                                 std::string const& authentication) {
  if (options_.trusts_network || synod::runtime::is_loopback(at)) return;
  std::string const why = synod::runtime::open_listener_text(at, authentication);
  throw failure{exit_command_line, text_of(flag, ": ", with_flag_names(why, options_))};
}

node_process::~node_process() { block_reload_signal(true); }

synod::service_options node_process::service_options() {
  auto chosen = service_options_of(options_);
  if (tls_) chosen.tls = [this](synod::encryption_opening const&, std::string&) { return tls_; };
  chosen.open_log = [this](synod::log_opening const& by, std::string&) {
    opened_log opened = open_data_directory(options_, by.on_progress);
    figures_ = std::move(opened.figures);
    return std::move(opened.log);
  };
  return chosen;
}

synod::service_tuning node_process::tuning() {
  return {.max_waiting_bytes = std::size_t{options_.client_memory_mib} << 20,
          .heartbeat = synod::milliseconds(options_.heartbeat_ms),
          .answer_timeout = synod::milliseconds(options_.request_timeout_ms),
          .keep_entries = options_.keep_entries,
          .reports =
              [this](synod::runtime::report_level level, std::string_view what) {
                level == synod::runtime::report_level::info
                    ? out_.info(what)
                    : out_.warn(with_flag_names(what, options_));
              },
          .synod_access = &requirement_};
}

void node_process::wait_for_reload() {
  reload_signal_.async_wait([this](boost::system::error_code stopped, int) {
    if (stopped) return;
    if (reload_) reload_();
    if (tls_) tls_->reload_certificates();
    wait_for_reload();
  });
}

void node_process::run(std::string const& clients_at, std::function<void()> const& drain) {
  wait_for_reload();
  block_reload_signal(false);  // threads that started earlier, such as RocksDB's, keep it blocked
  stop_signals_.async_wait([&](boost::system::error_code stopped, int) {
    if (stopped) return;
    out_.info("shutting down: rejecting new requests, finishing those in flight");
    notify_supervisor(loop_, "STOPPING=1", out_);
    drain();
  });
  out_.info(text_of("ready: clients ", clients_at, ", nodes ", to_text(options_.own_address()),
                    tls_ ? ", TLS" : "", ", data ", options_.data, ", at most ", max_clients_,
                    " clients and ", descriptors_, " open files"));
  notify_supervisor(loop_, "READY=1", out_);
  // With --memory-mib, the service does this.
  auto const trimmer =
      options_.memory_mib == 0 ? synod::runtime::keep_heap_trimmed(loop_) : nullptr;
  loop_.run();
  if (failed_) throw *failed_;
  out_.info("stopped");
}

void node_process::end(synod::service_error const* failed) {
  if (failed != nullptr) failed_ = *failed;
  loop_.stop();
}

exit_code run_node(node_options const& options, std::function<void(node_process&)> const& serve) {
  event_log out{options.least, options.id};
  tool::exit_when_out_of_memory();
  log_of_violations = &out;
  synod::set_contract_handler([](synod::contract_violation const& what) {
    log_of_violations->error("internal error: " + to_text(what));
    std::_Exit(exit_internal);
  });
  try {
    if (options.recovers()) {
      synod::service_options service = service_options_of(options);
      if (auto tls = open_tls(options, out))
        service.tls = [tls](synod::encryption_opening const&, std::string&) { return tls; };
      recover(options, std::move(service), out);
      return exit_clean;
    }
    node_process process{options, out};
    serve(process);
    return exit_clean;
  } catch (failure const& why) {
    out.error(why.text);
    return why.code;
  } catch (synod::service_error const& wrong) {
    failure const why = failure_of(wrong, options);
    out.error(why.text);
    return why.code;
  } catch (std::bad_alloc const&) {
    out.error("out of memory");
    return exit_internal;
  } catch (std::exception const& wrong) {
    out.error(text_of("internal error: ", wrong.what()));
    return exit_internal;
  }
}

}  // namespace synod_daemon
