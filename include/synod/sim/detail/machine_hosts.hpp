// SPDX-License-Identifier: BSL-1.0
// What saves and restores the machines of simulated replicas that do not do so themselves.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/replica/detail/snapshots.hpp"

namespace synod::inline SYNOD_ABI {

/// A part at a time; now and then it gives up.
class machine_hosts {
 public:
  void started(std::size_t slot) noexcept { of_[slot] = {}; }

  /// Whether a node's machine is being saved, and the fingerprint that it had.
  bool saves(std::size_t slot) const noexcept { return !of_[slot].bytes.empty(); }
  std::uint64_t saved_state(std::size_t slot) const noexcept { return of_[slot].state; }

  /// `initial()` gives a machine in its first state.
  template <class Replica, class Store, class Initial>
  void serve(std::size_t slot, Replica& replica, Store const& disk, Initial&& initial,
             splitmix64& draw, instant now) {
    if (auto const whole = replica.snapshot_to_restore()) {
      (void)replica.install_machine(machine_in(disk, *whole, initial()), *whole, now);
    }
    saved& one = of_[slot];
    if (one.bytes.empty()) {
      if (!replica.snapshot_due() || !replica.begin_snapshot()) return;
      one = {snapshot_of(replica.machine()), 0, replica.machine().fingerprint()};
    }
    if (draw.below(16) == 0) {
      replica.give_up_snapshot();
      one = {};
      return;
    }
    std::size_t const n = std::min(one.bytes.size() - one.given,
                                   static_cast<std::size_t>(1 + draw.below(one.bytes.size())));
    bool const goes_on =
        replica.add_to_snapshot(std::span{one.bytes}.subspan(one.given, n), one.bytes.size());
    one.given += n;
    if (!goes_on || one.given == one.bytes.size()) one = {};
  }

 private:
  struct saved {
    std::vector<std::byte> bytes;  // empty: nothing is saved
    std::size_t given = 0;
    std::uint64_t state = 0;
  };
  std::array<saved, largest_group_size> of_;
};

}  // namespace synod::inline SYNOD_ABI
