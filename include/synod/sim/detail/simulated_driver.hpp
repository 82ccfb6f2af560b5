// SPDX-License-Identifier: BSL-1.0
// The clock, timer and randomness of a simulated host.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <optional>

#include "synod/base/abi.hpp"
#include "synod/node/detail/cluster_node.hpp"
#include "synod/sim/clock.hpp"
#include "synod/sim/detail/node_world.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Must live as long as the world runs.
class simulated_driver : public adapters::detail::node_driver {
 public:
  instant now() const noexcept override { return clock_.at(sim_.now()); }

  /// `rate` is above 0, in the units of `sim_clock`.
  void skew_clock(duration jump, std::uint64_t rate) {
    clock_.jump(sim_.now(), jump);
    clock_.run_at(sim_.now(), rate);
    armed_.reset();
    set_timer(now());
  }

 protected:
  simulated_driver(world& sim, duration clock_offset)
      : sim_(sim), clock_(sim.now(), sim.now() + clock_offset, sim_clock::true_rate) {}
  ~simulated_driver() = default;

  world& sim_;
  adapters::detail::cluster_node node_{*this};

 private:
  std::uint64_t random_bits() override { return sim_.bits(); }
  void set_timer(std::optional<instant> due) final {
    if (!due || (armed_ && *armed_ <= *due)) return;
    armed_ = due;
    sim_.at(*clock_.when(*due), [this, timer = ++timers_] {
      if (timer != timers_) return;
      armed_.reset();
#if defined(__cpp_exceptions)
      try {
        node_.poll();
      } catch (...) {  // from a user's callback; the other alarms are still due
        set_timer(now());
        throw;
      }
#else
      node_.poll();
#endif
    });
  }

  sim_clock clock_;
  std::optional<instant> armed_;
  std::uint64_t timers_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
