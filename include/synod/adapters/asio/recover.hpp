// SPDX-License-Identifier: BSL-1.0
// `synodctl recover` for a plain service whose log the tool cannot open (docs/operations.md).
//
// Pass the options of the stopped node, with its `open_log` and `tls`. The functions block, and
// throw `service_error`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/detail/data_log.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/offline_recovery.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/plain/survivor_log.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// Calls `use(survivor_log&, any_log&)`, which returns a `maybe_error`.
void with_survivor_log(service_options const& options, auto const& use) {
  (void)runtime::check(options);
  char const* const option = options.open_log ? "open_log" : "data";
  if (std::error_code unknown;
      !options.open_log && !std::filesystem::is_directory(options.data, unknown))
    runtime::refuse(option, "there is no such directory", failure_kind::data);
  log_opening const by{options.cluster, {options.id}, adapters::random_bits(), [] {}};
  std::string why;
  any_log log =
      options.open_log ? options.open_log(by, why) : adapters::open_data(options.data, by, why);
  if (!log) runtime::refuse(option, why, failure_kind::data);
  runtime::survivor_log survivor{log, options.cluster, by.node};
  if (auto const wrong = use(survivor, log))
    runtime::refuse(option, wrong->what(), failure_kind::data);
}

}  // namespace detail

/// Writes the node's report to `path`, for `synodctl recover plan`.
inline void collect_recovery_report(service_options const& options, std::string const& path) {
  runtime::survivor_report report;
  detail::with_survivor_log(options,
                            [&](auto& survivor, any_log&) { return survivor.collect(report); });
  detail::merge_node_lists(report.addresses, options.peers);
  runtime::write_recovery_file(path, report);
}

/// Stores the plan in `path`, which the node follows at its next start. On the node that continues,
/// it fails while another node of the cluster runs.
inline void apply_recovery_plan(service_options const& options, std::string const& path) {
  auto const plan = runtime::read_recovery_file<runtime::survivor_plan>(path);
  detail::with_survivor_log(options, [&](auto& survivor, any_log& log) {
    return survivor.apply(plan, [&](std::string const& addresses) {
      return runtime::check_that_none_runs(
          options.cluster, log.note(protocol_note).value_or("raft"), addresses, &options);
    });
  });
}

/// Withdraws a plan that the node has not executed.
inline void cancel_recovery(service_options const& options) {
  detail::with_survivor_log(options, [](auto& survivor, any_log&) { return survivor.cancel(); });
}

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
