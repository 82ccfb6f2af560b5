// SPDX-License-Identifier: BSL-1.0
// The conformance suite for backends. It needs no test framework.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <vector>

#include "synod/adapters/conformance/detail/backend_report.hpp"
#include "synod/adapters/conformance/detail/handle_checks.hpp"
#include "synod/adapters/conformance/detail/lock_checks.hpp"
#include "synod/adapters/conformance/detail/routine_checks.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

namespace adapters::detail::conformance {

enum class handle_kind : std::uint8_t { locks, counters, elections, services };
struct named_check {
  char const* name;
  handle_kind needs;
  void (*run)(harness const&);
};

inline std::vector<named_check> all_checks() {
  return {{"mutex_excludes", handle_kind::locks, mutex_excludes},
          {"names_are_independent", handle_kind::locks, names_are_independent},
          {"waiters_keep_order", handle_kind::locks, waiters_keep_order},
          {"waiters_withdraw", handle_kind::locks, waiters_withdraw},
          {"leases_end_locks", handle_kind::locks, leases_end_locks},
          {"holder_outlasts_ttl", handle_kind::locks, holder_outlasts_ttl},
          {"stopping_ends_operations", handle_kind::locks, stopping_ends_operations},
          {"isolated_holder_loses", handle_kind::locks, isolated_holder_loses},
          {"mutex_survives_faults", handle_kind::locks, mutex_survives_faults},
          {"late_request_takes_no_lock", handle_kind::locks, late_request_takes_no_lock},
          {"contention_survives_restart", handle_kind::locks, contention_survives_restart},
          {"counter_counts", handle_kind::counters, counter_counts},
          {"addition_survives_faults", handle_kind::counters, addition_survives_faults},
          {"counter_survives_restart", handle_kind::counters, counter_survives_restart},
          {"election_hands_over", handle_kind::elections, election_hands_over},
          {"late_proclaim_changes_nothing", handle_kind::elections, late_proclaim_changes_nothing},
          {"registry_lists", handle_kind::services, registry_lists},
          {"registry_survives_faults", handle_kind::services, registry_survives_faults},
          {"late_request_lists_nothing", handle_kind::services, late_request_lists_nothing},
          {"operations_outlast_restart", handle_kind::locks, operations_outlast_restart},
          {"operations_outlast_denial", handle_kind::locks, operations_outlast_denial},
          {"operations_outlast_rotation", handle_kind::locks, operations_outlast_rotation},
          {"holder_outlasts_slow_server", handle_kind::locks, holder_outlasts_slow_server},
          {"handles_leave_nothing", handle_kind::locks, handles_leave_nothing}};
}

inline bool supports(backends::connection const& client, handle_kind kind) {
  if (kind == handle_kind::counters) return client.counters != nullptr;
  if (kind == handle_kind::services) return client.services != nullptr;
  return client.elections || (kind == handle_kind::locks && client.locks);
}

}  // namespace adapters::detail::conformance

namespace backends {

/// Runs each check with two new clients. It blocks, for some minutes.
inline backend_report check_backend(test_server const& server, check_options const& options = {}) {
  namespace suite = adapters::detail::conformance;
  backend_report report;
  std::vector<std::string> unknown = options.only;
  for (adapters::detail::conformance::named_check const& each :
       adapters::detail::conformance::all_checks()) {
    std::string const name = each.name;
    if (std::erase(unknown, name) == 0 && !options.only.empty()) continue;
    std::optional<adapters::detail::conformance::harness> running;
    try {
      adapters::detail::conformance::harness const& at = running.emplace(server, options);
      adapters::detail::conformance::skip_unless(
          adapters::detail::conformance::supports(at.mine, each.needs),
          "the connection has no such backend");
      each.run(at);
      report.passed.push_back(name);
    } catch (adapters::detail::conformance::check_skipped const& reason) {
      report.skipped.push_back(name + ": " + reason.what());
    } catch (std::exception const& failure) {
      report.failed.push_back(name + ": " + failure.what() +
                              (running && running->has_restarted ? " (after a restart)" : ""));
    }
  }
  for (std::string const& each : unknown) report.failed.push_back(each + ": no such check");
  return report;
}

}  // namespace backends

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
