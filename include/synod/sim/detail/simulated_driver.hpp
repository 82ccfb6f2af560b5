// SPDX-License-Identifier: BSL-1.0
// The clock, timer and randomness of a simulated host.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/logged_date.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/sim/detail/clock.hpp"
#include "synod/sim/detail/node_world.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// How a host's threads and child processes fare.
struct background_conditions {
  duration longest_job = milliseconds(20);
  instant stalls_until = {};  ///< no job ends before
  instant fails_until = {};   ///< until then none starts, and a saver dies
  duration longest_database_step = microseconds(300);
  instant database_stalls_until = {};
  std::uint64_t fork_bytes = 0;
  std::uint64_t log_weight = 1;  ///< see `node_driver`
};

/// Must live as long as the world runs.
class simulated_driver : public runtime::node_driver {
 public:
  instant now() const noexcept override { return clock_.at(true_time()); }

  std::uint64_t unix_ms() const noexcept override {
    return simulated_unix_ms + true_time().ns / 1'000'000 +
           static_cast<std::uint64_t>(wall_clock_error_ms);
  }

  std::int64_t wall_clock_error_ms = 0;
  /// What each entry or query takes; empty: no time. Meanwhile the host's other events wait.
  std::function<duration()> step_cost;
  instant const& busy_until() const noexcept { return busy_until_; }

  background_conditions background;
  /// A larger machine is saved and loaded in the background, from the next start on.
  std::uint64_t snapshot_in_place_bytes = ~std::uint64_t{0};
  runtime::alarm_queue& alarms() noexcept { return node_; }
  world& sim() const noexcept { return sim_; }

  /// The process is stopped for so long.
  void pause(duration span) noexcept { busy_until_ = true_time() + span; }

  /// `rate` is above 0, in the units of `sim_clock`.
  void skew_clock(duration jump, std::uint64_t rate) {
    clock_.jump(true_time(), jump);
    clock_.run_at(true_time(), rate);
    armed_.reset();
    set_timer(now());
  }

 protected:
  simulated_driver(world& sim, duration clock_offset)
      : sim_(sim), clock_(sim.now(), sim.now() + clock_offset, sim_clock::true_rate) {}
  ~simulated_driver() = default;

  virtual void after_alarms() {}

  world& sim_;
  runtime::alarm_queue node_{*this};

 private:
  instant true_time() const noexcept { return std::max(sim_.now(), busy_until_); }
  instant time_after(std::span<std::byte const>) noexcept override {
    if (step_cost) busy_until_ = true_time() + step_cost();
    return now();
  }
  std::uint64_t log_weight() const noexcept override { return background.log_weight; }
  std::uint64_t random_bits() override { return sim_.bits(); }
  void set_timer(std::optional<instant> due) final {
    if (!due || (armed_ && *armed_ <= *due)) return;
    armed_ = due;
    instant at = *clock_.when(*due);
    // After the frames that have arrived meanwhile.
    if (sim_.now() < busy_until_) at = std::max(at, busy_until_ + microseconds(2));
    sim_.at(at, [this, timer = ++timers_] {
      if (timer != timers_) return;
      armed_.reset();
      if (sim_.now() < busy_until_) return set_timer(now());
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
      after_alarms();
    });
  }

  sim_clock clock_;
  instant busy_until_;
  std::optional<instant> armed_;
  std::uint64_t timers_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
