// SPDX-License-Identifier: BSL-1.0
// A node of a typed service in the node simulation, with background jobs that take a random time.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/consensus/log_protocol.hpp"
#include "synod/raft/core.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/plain/replica_group.hpp"
#include "synod/service/raft_on_any_log.hpp"
#include "synod/sim/detail/node_network.hpp"
#include "synod/sim/detail/node_world.hpp"
#include "synod/sim/detail/simulated_member.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// A computer, which outlives the processes on it.
class service_computer final : public simulated_driver {
 public:
  service_computer(world& sim, network& net, std::size_t id)
      : simulated_driver(sim, sim.up_to(hours(1))), net_(net), id_(id) {
    background.longest_job = milliseconds(200);
  }

  network::endpoint* endpoint = nullptr;  ///< of the latest process

 private:
  std::shared_ptr<runtime::peer_network> make_network(adapters::peer_options const& options,
                                                      runtime::link_events& events) override {
    endpoint = &net_.attach(id_, options, events).runs_on(*this);
    return {std::shared_ptr<void>{}, endpoint};
  }

  network& net_;
  std::size_t id_;
};

/// Destroying it is a crash.
class service_process final : private runtime::group_observer {
 public:
  using group_type =
      runtime::replica_group<runtime::any_machine, raft::core<raft_on_any_log>, simulated_member>;

  /// Throws `service_error`.
  service_process(world& sim, service_computer& host, service_options const& options,
                  service_tuning const& tuning, runtime::any_machine initial)
      : group(host, options, tuning, calls, *this), sim_(sim), host_(host), id_(options.id) {
    auto state = group.make_machine(std::move(initial));
    std::string unused;
    group.open(options.open_log({}, unused));
    group.start(std::move(state));
    alarm_.set({});
  }

  void turn() {
    group.serve(host_.now());
    if (auto const due = calls.next_deadline()) alarm_.set(*due);
  }

  runtime::outstanding_calls calls;
  group_type group;

 private:
  void on_answer(ticket id, answer const& what) noexcept override { calls.on_answer(id, what); }
  void on_activity() noexcept override { turn(); }
  void on_failure(std::string const& why, failure_kind) override {
    sim_.fail("node " + std::to_string(id_) + " stopped: " + why);
  }
  void report(runtime::report_level, std::string_view what) const override {
    if (sim_.is_traced()) sim_.trace("node " + std::to_string(id_) + ": " + std::string{what});
  }

  world& sim_;
  service_computer& host_;
  std::uint64_t id_;
  runtime::alarm_queue::alarm alarm_{host_.alarms(), [this] { turn(); }};
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
