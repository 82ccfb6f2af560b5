// SPDX-License-Identifier: BSL-1.0
// The `scheduler` of a simulated process.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/service/detail/scheduler.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// The timers of a process's callers, on the alarms of its host.
class alarm_scheduler : public scheduler {
 public:
  explicit alarm_scheduler(runtime::alarm_queue& alarms)
      : alarms_(alarms), alarm_(alarms, [this] { on_alarm(); }) {}
  virtual ~alarm_scheduler() = default;

  instant now() const noexcept override { return alarms_.now(); }
  bool can_block() const override { return false; }
  using scheduler::stop_timers;

 protected:
  bool is_alive_ = true;  // otherwise no timer fires

 private:
  void on_earlier_timer() override { alarm_.set(now()); }
  void on_alarm() {
    if (!is_alive_) return;
    try {
      run_timers(now());
    } catch (...) {
      on_earlier_timer();
      throw;
    }
    if (auto const next = next_timer()) alarm_.set(*next);
  }

  runtime::alarm_queue& alarms_;
  runtime::alarm_queue::alarm alarm_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
