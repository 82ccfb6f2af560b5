// SPDX-License-Identifier: BSL-1.0
// How the processes of a simulated cluster begin and end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/sim/detail/clock.hpp"
#include "synod/sim/detail/faults.hpp"

namespace synod::inline SYNOD_ABI {

/// Starts processes from what their disks hold, and ends them by a loss of power. Holds nothing:
/// its state is the simulator's.
template <class Sim>
class sim_processes {
  using act = typename Sim::act;
  using node = typename Sim::node;

 public:
  explicit sim_processes(Sim& sim) noexcept : sim_(sim) {}

  /// O-REC: what a crash leaves can be started from.
  void start(std::size_t slot) {
    node& n = sim_.nodes_[slot];
    instant const now = sim_.now_;
    n.clock_ran.ns += (n.clock.at(now) - n.clock_began).ns;
    n.clock = draw_clock();
    n.clock_began = n.clock.at(now);
    n.dead = n.disk_failed = false;
    n.effects_left = 0;
    n.last_report = 0;
    n.known_durable = {};
    ++n.lives;
    if constexpr (Sim::charges_time) *sim_.watchers_[slot].budget() = {};
    sim_.model_.starting(slot);
    auto started = sim_.model_.start(slot, n.store, {sim_, slot}, sim_.watchers_[slot],
                                     n.clock.at(now), mix64(sim_.core_seed_ + n.id.value));
    if (!started) {
      sim_.verdict().report("O-REC", Sim::name(slot) + " does not start: " + started.error().what);
      return;
    }
    n.process.emplace(std::move(started).value());
    sim_.arm(slot);
  }

  /// The power fails: a prefix of the outstanding writes is on disk, what was held is unsaid.
  void crash(std::size_t slot) {
    node& n = sim_.nodes_[slot];
    std::size_t const outstanding = n.store.outstanding();
    auto const kept = static_cast<std::size_t>(sim_.chance_.below(outstanding + 1));
    sim_.count(sim_fault::crash);
    if (kept < outstanding) sim_.count(sim_fault::lost_writes);
    n.process.reset();
    std::size_t const writes = n.store.crash(kept);
    n.disk_hangs_until = {};
    sim_.deadlines_[slot] = Sim::never;
    sim_.model_.crashed(slot, writes);
    sim_.note([&] {
      return Sim::name(slot) + " dies; of " + std::to_string(outstanding) + " outstanding writes " +
             std::to_string(kept) + " are on disk";
    });
    if constexpr (Sim::forwards) {
      for (std::size_t other = 0; other < sim_.nodes_.size(); ++other) {
        if (other != slot) sim_.disconnect(slot, other);
      }
    }
    duration const down{sim_.healed() ? 0 : sim_.chance_.below(sim_.mix_.down_most.ns + 1)};
    sim_.queue_.push(sim_.now_ + down, Sim::code(act::restart), slot, 0);
  }

  void restart(std::size_t slot) {
    if (sim_.nodes_[slot].up()) return;
    sim_.count(sim_fault::restart);
    start(slot);
    sim_.note([&] { return Sim::name(slot) + " starts: " + sim_.model_.describe_node(slot); });
  }

 private:
  // It shows anything, and drifts.
  sim_clock draw_clock() noexcept {
    instant const shows{sim_.chance_.below(1'000'000'000'000)};
    std::uint64_t const drift = sim_.mix_.drift;
    std::uint64_t const rate = sim_clock::true_rate - drift + sim_.chance_.below(2 * drift + 1);
    return {sim_.now_, shows, rate};
  }

  Sim& sim_;
};

}  // namespace synod::inline SYNOD_ABI
