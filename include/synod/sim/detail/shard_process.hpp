// SPDX-License-Identifier: BSL-1.0
// One run of a sharded node or client on a simulated host.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/runtime/shard/calls/shard_client.hpp"
#include "synod/runtime/shard/node/shard_node.hpp"
#include "synod/service/detail/scheduler.hpp"
#include "synod/sim/detail/alarm_scheduler.hpp"
#include "synod/sim/detail/node_network.hpp"
#include "synod/sim/detail/simulated_driver.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A world that blocking operations can run.
class blocking_world : public detail::node_sim::world {
 public:
  using detail::node_sim::world::world;

  bool is_running() const noexcept { return is_running_; }
  void pass(duration span) {
    running_scope const scope{is_running_};
    run_for(span);
  }
  void run_until(bool const& is_done) {
    running_scope const scope{is_running_};
    instant const limit = now() + hours(1);
    while (!is_done && step_regardless(limit)) {
    }
    SYNOD_EXPECTS(is_done,
                  "an operation has blocked for an hour of virtual time; it probably waits for "
                  "its own thread, so give it a timeout or a callback");
  }

 private:
  struct running_scope {
    explicit running_scope(bool& flag) : is_inside(flag) {
      SYNOD_EXPECTS(!is_inside, "virtual time cannot pass inside a callback");
      is_inside = true;
    }
    ~running_scope() { is_inside = false; }
    bool& is_inside;
  };

  bool is_running_ = false;
};

/// Holds either a `node` or a `client`.
class shard_process final : public detail::node_sim::simulated_driver,
                            public detail::node_sim::alarm_scheduler {
 public:
  shard_process(blocking_world& in, detail::node_sim::network& net, std::size_t host,
                duration clock_offset = {})
      : detail::node_sim::simulated_driver(in, clock_offset),
        alarm_scheduler(node_),
        world_(in),
        net_(net),
        host_(host) {}
  ~shard_process() override { kill(false); }

  /// For a machine that is to fail on some hosts: a node reads its clock before it applies entries.
  static inline thread_local std::size_t running_host = 0;

  instant now() const noexcept override {
    return running_host = host_, detail::node_sim::simulated_driver::now();
  }
  bool can_block() const override { return !world_.is_running(); }
  bool has_thread() const override { return false; }
  void run_until(bool const& is_done) override { world_.run_until(is_done); }

  std::size_t host() const noexcept { return host_; }
  bool is_alive() const noexcept { return is_alive_; }
  shard_calls& calls() { return node ? node->calls() : client->calls(); }

  /// Shows `tap` the frames between nodes. Call it for all nodes or none, before `node` is made.
  void watch(detail::node_sim::member_run& run, detail::node_sim::wire_tap& tap) noexcept {
    run_ = &run;
    tap_ = &tap;
  }

  /// Nothing more is sent. A client stays usable, and ends its calls; a node is destroyed.
  void kill(bool notifies_peers) {
    if (!std::exchange(is_alive_, false)) return;
    for (auto* const each : endpoints_) each->kill(notifies_peers);
    node.reset();
    if (!client) return;
    client->stop();
    stop_timers();
  }
  void reset_links_to(std::size_t other) {
    for (auto* const each : endpoints_) each->reset_links_to(other);
  }

 private:
  std::shared_ptr<runtime::peer_network> make_network(adapters::peer_options const& options,
                                                      runtime::link_events& events) override {
    bool const is_tapped = tap_ != nullptr && endpoints_.empty();  // the client port comes second
    endpoints_.push_back(is_tapped ? &net_.attach(*run_, *tap_, options, events)
                                   : &net_.attach(host_, options, events));
    return {std::shared_ptr<void>{}, &endpoints_.back()->runs_on(*this)};
  }
  void after_alarms() override {
    char const* broken = nullptr;
    if (node) broken = node->broken_invariant();
    if (client) broken = client->calls().broken_invariant();
    if (broken != nullptr) sim_.fail("node " + std::to_string(host_) + ": " + broken);
  }

  blocking_world& world_;
  detail::node_sim::network& net_;
  std::size_t host_;
  detail::node_sim::member_run* run_ = nullptr;
  detail::node_sim::wire_tap* tap_ = nullptr;
  std::vector<detail::node_sim::network::endpoint*> endpoints_;

 public:
  std::unique_ptr<shard_node> node;
  std::unique_ptr<shard_client> client;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
