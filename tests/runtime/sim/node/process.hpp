// SPDX-License-Identifier: BSL-1.0
// The simulation's `node_driver`: one host, whose groups share a `alarm_queue`.
#pragma once

#include <memory>

#include "synod/base/detail/abi.hpp"
#include "synod/sim/detail/simulated_driver.hpp"
#include "tests/runtime/sim/node/facts.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class simulated_process final : public simulated_driver {
 public:
  simulated_process(world& sim, network& net)
      : simulated_driver(sim, sim.up_to(hours(1))), net_(net) {}

  /// Throws `service_error`.
  void start(member_run& run, wire_tap& tap, service_kind const& kind, service_setup const& setup) {
    starting_ = &run;
    tap_ = &tap;
    run.service = kind.start(*this, setup);
  }

  network& net() noexcept { return net_; }

 private:
  std::shared_ptr<runtime::peer_network> make_network(adapters::peer_options const& options,
                                                      runtime::link_events& events) override {
    if (options.max_half_open == 0) {  // a `node_probe`, which only dials from this host
      network::endpoint& probe = net_.attach(*starting_, *tap_, options, events);
      (void)probe.listen({"h", static_cast<std::uint16_t>(9000 + starting_->disk->node)});
      return {std::shared_ptr<void>{}, &probe.runs_on(*this)};
    }
    // A member opens its peer port first.
    network::endpoint& made =
        starting_->endpoint == nullptr
            ? *(starting_->endpoint = &net_.attach(*starting_, *tap_, options, events))
            : *(starting_->client_port = &net_.attach(starting_->disk->node, options, events));
    return {std::shared_ptr<void>{}, &made.runs_on(*this)};
  }

  network& net_;
  member_run* starting_ = nullptr;
  wire_tap* tap_ = nullptr;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
