// SPDX-License-Identifier: BSL-1.0
// Your state machine on disk, on a cluster where everything goes wrong.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstdint>
#include <exception>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/disk_machine.hpp"
#include "synod/sim/detail/disk_testing.hpp"
#include "synod/sim/detail/service_cluster.hpp"

namespace synod::inline SYNOD_ABI {

/// Runs three whole nodes for each seed, in virtual time, with real databases: under kills, power
/// failures that undo unsynced commits, partitions and pauses, and with frequent snapshots.
///
/// `open(directory)` is as for `check_disk_machine`; `commands` and `invariants` are those
/// of the other `simulate`. A fourth database executes the log once, without faults. Every response
/// and the final records must equal its own.
template <detail::is_disk_machine Machine, std::invocable<std::string const&> Open, class Commands,
          std::invocable<Machine const&> Invariants>
disk_report simulate(std::uint64_t seeds, Open open, Commands commands, Invariants invariants,
                     std::uint64_t first_seed = 0) {
  auto const subject = detail::machine_subject::of<Machine>(std::move(open), std::move(commands));
  auto const broken = [&](runtime::any_machine const& state) -> std::string {
    // The first migrations may create the tables.
    if (!state.has_agreed() && runtime::disk_host::of(state).database.hooks.migrate != nullptr)
      return "";
    auto const holds =
        invariants(static_cast<Machine const&>(runtime::disk_host::of(state).database.machine()));
    if constexpr (std::same_as<decltype(holds), bool const>) {
      return holds ? "" : "the invariant does not hold";
    } else {
      return std::string{holds};
    }
  };
  std::map<std::string_view, std::uint64_t> counts;
  for (std::uint64_t seed = first_seed; seed - first_seed < seeds; ++seed) {
    detail::node_sim::run_result outcome;
    try {
      outcome = detail::node_sim::service_cluster{seed, subject, broken}.run();
    } catch (std::exception const& thrown) {
      outcome.violation = thrown.what();
    }
    if (!outcome.violation.empty())
      return {false, "failed in seed " + std::to_string(seed) + ": " + outcome.violation};
    for (auto const& [what, count] : outcome.counts) counts[what] += count;
  }
  if (!counts.contains("commands")) return {false, "failed: no command got a response"};
  std::string text = "passed:";
  for (auto const& [what, count] : counts)
    text.append(" ").append(std::to_string(count)).append(" ").append(what).append(",");
  text.pop_back();
  return {true, text};
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
