// SPDX-License-Identifier: BSL-1.0
// The simulation's `node_driver`: one host, whose groups share a `cluster_node`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <memory>
#include <optional>

#include "synod/base/abi.hpp"
#include "synod/node/detail/cluster_node.hpp"
#include "synod/sim/detail/node_facts.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class simulated_process final : private adapters::detail::node_driver {
 public:
  simulated_process(world& sim, network& net)
      : sim_(sim), net_(net), clock_offset_(sim.up_to(hours(1))) {}

  instant now() const noexcept override { return sim_.now() + clock_offset_; }

  /// Throws `service_error`.
  void start(member_run& run, wire_tap& tap, service_factory factory, service_setup const& setup) {
    starting_ = &run;
    tap_ = &tap;
    run.service = factory(node_, setup);
  }

 private:
  std::uint64_t random_bits() override { return sim_.bits(); }
  void set_timer(std::optional<instant> due) override {
    if (!due || (armed_ && *armed_ <= *due)) return;
    armed_ = due;
    sim_.after(*due > now() ? *due - now() : duration{}, [this, timer = ++timers_] {
      if (timer != timers_) return;
      armed_.reset();
      node_.poll();
    });
  }
  std::shared_ptr<adapters::detail::peer_network> make_network(
      adapters::peer_options const& options, adapters::detail::link_events& events) override {
    starting_->endpoint = &net_.attach(*starting_, *tap_, options, events);
    return {std::shared_ptr<void>{}, starting_->endpoint};
  }

  world& sim_;
  network& net_;
  duration clock_offset_;
  adapters::detail::cluster_node node_{*this};
  member_run* starting_ = nullptr;
  wire_tap* tap_ = nullptr;
  std::optional<instant> armed_;
  std::uint64_t timers_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
