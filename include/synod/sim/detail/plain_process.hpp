// SPDX-License-Identifier: BSL-1.0
// One run of a plain node on a simulated host, with background jobs that take a random time.
#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/plain/plain_node_base.hpp"
#include "synod/sim/detail/alarm_scheduler.hpp"
#include "synod/sim/detail/simulated_background.hpp"
#include "synod/sim/detail/simulated_driver.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/plain/plain_node.hpp"
#endif

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Fails the run if a turn or the stop breaks an invariant. Destroying it without `stop` is a
/// crash.
class plain_process {
 public:
  struct program {
    runtime::any_machine initial;
    std::span<call_type const> calls = {};
    runtime::core_kind core = runtime::kind_of<raft::core<raft_on_any_log>>();
  };

  /// Throws `service_error`.
  plain_process(simulated_driver& host, runtime::node_settings settings, program runs,
                std::function<any_log(log_opening const&)> const& open_log,
                std::function<void(service_error const&)> on_failure)
      : id_(settings.id), host_(host), clock_(host.alarms()), events_(host) {
    runtime::plain_state initial = runtime::initial_state(settings, std::move(runs.initial));
    any_log log = open_log({settings.cluster, settings.self, 0, [this] { on_progress(); }});
    runtime::plain_environment environment{
        .node = {.alarms = host.alarms(),
                 .clock = clock_,
                 .on_failure = std::move(on_failure),
                 .post = [this](std::function<void()> task) { events_.soon(std::move(task)); }},
        .workers = workers(),
        .after_turn = [this] { check_invariants(); }};
    node_ = runtime::make_plain_node(std::move(environment), std::move(settings),
                                     {runs.core, runs.calls, std::move(initial), std::move(log)});
    node_->start();
  }

  /// On the log of `open_log`. The run fails if the node stops by itself.
  plain_process(simulated_driver& host, service_options const& options,
                service_tuning const& tuning, runtime::any_machine initial)
      : plain_process(
            host, runtime::settings_of(options, tuning), {std::move(initial)},
            [&](log_opening const& by) {
              std::string unused;
              return options.open_log(by, unused);
            },
            [&sim = host.sim(), id = options.id](service_error const& why) {
              sim.fail("node " + std::to_string(id) + " stopped: " + why.what());
            }) {}

  runtime::plain_node_base& node() const noexcept { return *node_; }
  void stop() {
    node_->stop();
    clock_.stop_timers();
    if (std::exception_ptr const thrown = node_->notify_callers()) std::rethrow_exception(thrown);
    check_invariants();
    node_->close();
  }

 private:
  runtime::plain_workers workers() {
    auto const snapshots = [this](runtime::snapshot_target<runtime::plain_state>& target,
                                  runtime::plain_state like) {
      return std::make_unique<simulated_snapshots<runtime::plain_state>>(host_, target,
                                                                         std::move(like));
    };
    auto const schedule = [this](std::function<void()> step, bool is_bulk) {
      is_bulk ? events_.after_job(std::move(step)) : events_.after_database_step(std::move(step));
    };
    return {.in_place_bytes = host_.snapshot_in_place_bytes,
            .snapshots = snapshots,
            .open_database = [this, schedule](runtime::disk_state& database) {
              database.open([this] { on_progress(); }, schedule);
            }};
  }
  void on_progress() {
    if (node_) node_->on_storage_progress();
  }
  void check_invariants() const {
    if (char const* const broken = node_->broken_invariant())
      host_.sim().fail("invariant of node " + std::to_string(id_) + ": " + broken);
  }

  std::uint64_t id_;
  simulated_driver& host_;
  alarm_scheduler clock_;
  host_events events_;
  std::unique_ptr<runtime::plain_node_base> node_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
