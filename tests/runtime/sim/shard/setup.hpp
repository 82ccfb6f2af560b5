// SPDX-License-Identifier: BSL-1.0
// Gives the nodes of a run the disks and the background workers that its features ask for.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "synod/sharded_cluster.hpp"
#include "synod/sim/detail/simulated_background.hpp"
#include "tests/runtime/sim/shard/file_backed_device.hpp"
#include "tests/runtime/sim/shard/options.hpp"
#include "tests/runtime/sim/shard/programs.hpp"

namespace synod::test::shard_sim {

using namespace synod::runtime::sharding;

inline shard_workers simulated_workers(shard_process& process) {
  using namespace detail::node_sim;
  world& sim = process.sim();
  process.background.longest_job = sim.up_to(milliseconds(sim.one_in(3) ? 1000 : 50));
  if (sim.one_in(4)) process.background.fork_bytes = sim.below(2000);
  shard_workers workers;
  workers.backups.thread = [events = std::make_shared<host_events>(process)](
                               std::function<void()> work, std::function<void()> then) {
    events->after_job([run = std::move(work), next = std::move(then)] {
      run();
      next();
    });
  };
  workers.snapshots = [&process](auto& target, group_sessions like) {
    return std::make_unique<simulated_snapshots<group_sessions>>(process, target, std::move(like));
  };
  return workers;
}

inline shard_hosts_setup draw_setup(blocking_world& sim, shard_features const& features) {
  sharded_cluster_options shape;
  shape.nodes = 3 + sim.below(3);
  shape.zones = features.has_zones ? 3 : 0;
  shape.configure = [&](sharded_options& options) {
    options = draw_options(sim, features, shape.nodes);
  };
  shard_hosts_setup setup = hosts_setup(shape, plain_bank{});
  if (sim.is_traced())
    setup.options.events = [&sim](std::string_view event) { sim.trace(std::string{event}); };
  sim.trace(std::to_string(shape.nodes) + " nodes, " + std::to_string(setup.options.shards) +
            " shards, " + std::to_string(setup.options.replicas) + " replicas");
  setup.latency = sim.up_to(milliseconds(15));
  if (sim.one_in(3)) setup.fragment_bytes = 128;
  if (features.has_background_snapshots) setup.make_workers = simulated_workers;
  if (!features.has_files) return setup;
  setup.make_disk = [&sim] {
    shared_log_limits const limits{sim.one_in(2) ? 1U : 2048U, 256, 2 * test_segment_bytes};
    return std::make_unique<memory_storage>(std::make_unique<file_backed_device>(sim),
                                            sim.bits() | 1, limits);
  };
  return setup;
}

}  // namespace synod::test::shard_sim
