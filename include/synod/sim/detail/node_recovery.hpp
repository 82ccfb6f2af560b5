// SPDX-License-Identifier: BSL-1.0
// Restores and forced recoveries on simulated disks, with the era taken from virtual time.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/service/detail/fill_from_backup.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/sim/detail/node_facts.hpp"
#include "synod/store/detail/backup_format.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// The operator's system clock.
inline std::uint64_t virtual_unix_microseconds(world const& sim) {
  constexpr std::uint64_t year_2026 = 1'767'225'600'000'000;
  return year_2026 + sim.now().ns / 1000;
}

/// The later of `known` and the state in the disk's snapshot.
inline chain_state latest_state(node_disk const& store, chain_state const& known) {
  constexpr std::uint32_t size = sizeof(chain_state);
  auto const held = store.snapshot();
  if (!held) return known;
  auto const tail = store.read_snapshot({held->at, held->bytes - size, size, held->bytes});
  chain_state const saved = tail ? read_chain(*tail).value() : chain_state{};
  return saved.length > known.length ? saved : known;
}

inline error recover_by_force(world& sim, disk_record const& disk, std::string const& address) {
  any_log log{disk.store};
  error const outcome =
      go_on_alone(log, {disk.node}, address, sim.bits(), {.floor = virtual_unix_microseconds(sim)});
  disk.store->power_off(0);
  return outcome;
}

/// The steps of `restore_backup`, on an empty disk. Throws `service_error`.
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
  any_log log{disk.store};
  backup_info const info = fill_from_backup(log, {disk.node}, read, check);
  check(choose_era_floor({.floor = virtual_unix_microseconds(sim)}, info.era_bound).error());
  log.put_note(protocol_note, info.protocol);
  check(recover_by_force(sim, disk, address));
  log.committed({max_index});
}

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
