// SPDX-License-Identifier: BSL-1.0
// Restores and forced recoveries on simulated disks, with the era taken from virtual time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/plain/fill_from_backup.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/store/detail/backup_format.hpp"
#include "tests/runtime/sim/node/facts.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// The operator's system clock.
inline std::uint64_t virtual_unix_microseconds(world const& sim) {
  constexpr std::uint64_t year_2026 = 1'767'225'600'000'000;
  return year_2026 + sim.now().ns / 1000;
}

/// The operator repeats one that a power loss has interrupted.
inline error recover_by_force(world& sim, disk_record const& disk, std::string const& address,
                              bool is_interrupted = false) {
  error outcome;
  era_options next_era{.floor = virtual_unix_microseconds(sim)};
  auto const recover = [&](any_log& log) {
    outcome = go_on_alone(log, {disk.node}, address, sim.bits(), next_era);
  };
  if (is_interrupted) {
    sim.count("fault: interrupted recovery");
    next_era.floor -= 500;
    std::string const why = disk.store->interrupt_tool(recover);
    if (!why.empty()) return sim.fail("recovery: the log no longer opens: " + why), outcome;
    next_era.floor += 500;
  }
  disk.store->run_tool(recover);
  return outcome;
}

/// As `restore_backup`, on an empty disk. After an interruption the operator starts over, unless
/// the directory opens and has entries.
inline void restore_disk(world& sim, disk_record const& disk, std::string const& address,
                         std::span<std::byte const> file) {
  auto const check = [](error const& outcome) {
    if (outcome.code != errc::ok) throw service_error(outcome.what, failure_kind::data);
  };
  auto const read_at = [&](std::uint64_t offset, std::span<std::byte> to) {
    std::copy_n(file.data() + offset, to.size(), to.begin());
  };
  auto const read = [&](auto const& write) {
    auto const decoded = backup_decoder{read_at, file.size()}.run(write);
    check(decoded.error());
    return *decoded;
  };
  std::string problem;
  auto const restore = [&](any_log& log) {
    era_options const next_era{.floor = virtual_unix_microseconds(sim)};
    try {
      check(choose_era_floor(next_era, read([](auto const&, payload) {}).era_bound).error());
      runtime::restore_into(log, {disk.node}, address, sim.bits(), next_era, read, check);
      problem.clear();
    } catch (service_error const& failure) {
      problem = failure.what();
    }
  };
  if (sim.one_in(3)) {
    sim.count("fault: interrupted restore");
    std::string const why = disk.store->interrupt_tool(restore);
    if (why.empty() && disk.store->live().last() != log_index{}) return;
    if (!why.empty()) sim.count("seen: a partial restore does not open");
    disk.store->erase();
  }
  disk.store->run_tool(restore);
  if (!problem.empty()) sim.fail("restore: " + problem);
}

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
