// SPDX-License-Identifier: BSL-1.0
// Gives a plain node its files and threads, and starts it on a `node_host`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/detail/data_log.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/background_hasher.hpp"
#include "synod/runtime/asio/backup_runner.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/runtime/asio/node_host.hpp"
#include "synod/runtime/asio/start_service.hpp"
#include "synod/runtime/asio/startup_pages.hpp"
#include "synod/runtime/asio/thread_background.hpp"
#include "synod/runtime/node/large_snapshots.hpp"
#include "synod/runtime/plain/plain_node_base.hpp"
#include "synod/service/detail/memory_disk.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/plain/plain_node.hpp"
#endif

namespace synod::inline SYNOD_ABI::runtime {

/// Throws `service_error`.
inline any_log open_log_of(node_settings const& settings, node_host& host) {
  log_opening const by{settings.cluster, settings.self, adapters::random_bits(),
                       [&host] { host.on_storage_progress(); }};
  std::string why;
  any_log log;
  if (settings.open_log) {
    log = settings.open_log(by, why);
  } else if (settings.data == in_memory) {
    log = any_log{std::make_shared<sized_memory_disk<largest_group_size>>(by.entropy)};
  } else {
    log = adapters::open_data(settings.data, by, why);
  }
  if (!log) refuse(settings.log_option(), why, failure_kind::data);
  return log;
}

/// From the root on, because a relative one depends on where the program was started.
inline std::string absolute_path(std::string const& path) {
  std::unique_ptr<char, decltype(&std::free)> const found{::realpath(path.c_str(), nullptr),
                                                          &std::free};
  return found ? found.get() : path;
}

inline plain_workers workers_for(plain_state const& initial, boost::asio::io_context& loop,
                                 node_host& host) {
  // To save or restore so much takes about as long as a thread, or a child process, takes to begin.
  std::uint64_t const in_place_bytes = initial.synod_features().is_freezable ? 128 << 10 : 4 << 20;
  return {in_place_bytes, [] { return std::make_unique<background_hasher<any_machine>>(); },
          [&loop](snapshot_target<plain_state>& target, plain_state like) {
            return std::make_unique<background_snapshots<plain_state, thread_background>>(
                loop, target, std::move(like));
          },
          [&host](disk_state& database) {
            blocked_signals const inherited;
            database.open([&host] { host.on_storage_progress(); }, {});
          }};
}

template <class Node>
started_host<adapters::service_node> start_service(boost::asio::io_context& loop,
                                                   service_options const& options,
                                                   service_tuning const& tuning,
                                                   plain_program program) {
  host_options outside{options};
  outside.reports = tuning.reports;
  outside.more_metrics = tuning.more_metrics;
  outside.access = tuning.synod_access;
  auto const host = std::make_shared<node_host>(loop, std::move(outside));
  node_settings settings = settings_of(options, tuning);
  settings.reports = [&to = *host](report_level level, std::string_view line) {
    to.report(level, line);
  };
  plain_state initial = initial_state(settings, std::move(program.initial));
  if (!settings.open_log) require_data(settings.data);
  host->probe(settings.listen, settings.listen_option());
  std::optional<startup_pages> early_pages;  // a database may take long to open
  if (disk_of(initial) != nullptr && !settings.status.empty())
    early_pages.emplace(read_address("status", settings.status));

  plain_environment environment{host->environment(), workers_for(initial, loop, *host),
                                [&loop](adapters::service_node& of, outstanding_calls& calls) {
                                  return std::make_shared<backup_runner>(loop, of, calls);
                                }};
  plain_setup setup{program.core, program.calls, std::move(initial), open_log_of(settings, *host),
                    adapters::detail::absolute_path(settings.data)};
  std::shared_ptr<plain_node_base> const made =
      make_plain_node<Node>(std::move(environment), std::move(settings), std::move(setup));
  host->start(made, made);
  early_pages.reset();
  host->listen_for_status();
  host->serve();
  return {host, *made};
}

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
