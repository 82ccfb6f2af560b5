// SPDX-License-Identifier: BSL-1.0
// The features of one run of a sharded service, and the options that follow from them.
// tests/runtime/sim/options_test.cpp lists the options that are not drawn.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/service/detail/sharded_options.hpp"
#include "tests/runtime/sim/features.hpp"

namespace synod::test::shard_sim {

struct shard_features {
  bool has_files = false;
  bool has_background_snapshots = false;
  bool has_paced_snapshots = false;
  bool has_zones = false;
  bool has_other_replica_count = false;
  bool has_quota = false;
  bool has_tiny_limits = false;
  bool has_backup = false;
  bool has_coordination = false;  ///< from the start; other runs may gain it by an upgrade
  bool checks_state_often = false;
  bool waits_for_all = false;

  static constexpr auto table() {
    using self = shard_features;
    return std::to_array<detail::node_sim::feature<self>>(
        {{"feature: shared log on files", &self::has_files, 2},
         {"feature: background snapshots", &self::has_background_snapshots, 2},
         {"feature: paced snapshots", &self::has_paced_snapshots, 4},
         {"feature: zones", &self::has_zones, 3},
         {"feature: one to five replicas", &self::has_other_replica_count, 6},
         {"feature: quota", &self::has_quota, 4},
         {"feature: tiny limits", &self::has_tiny_limits, 4},
         {"feature: backup and restore", &self::has_backup, 4},
         {"feature: coordination", &self::has_coordination, 5},
         {"feature: frequent state checks", &self::checks_state_often, 4},
         {"feature: bootstrap with all nodes", &self::waits_for_all, 2}});
  }
};

inline sharded_options draw_options(detail::node_sim::world& sim, shard_features const& features,
                                    std::size_t nodes) {
  auto const from_one_to = [&](std::size_t most) {
    return static_cast<std::uint32_t>(1 + sim.below(most));
  };
  sharded_options options;
  options.events = nullptr;
  options.shards = 1 + from_one_to(3);
  if (features.has_other_replica_count)
    options.replicas = from_one_to(features.has_zones ? 3 : nodes);
  if (!features.waits_for_all) options.bootstrap = bootstrap_policy::majority;
  options.election_timeout = milliseconds(500 + sim.below(500));
  options.sleep_after = milliseconds(20 + sim.below(600));
  options.snapshot_entries = 4 + sim.below(60);
  options.abandon_after = milliseconds(100 + sim.below(2000));
  options.max_moves = from_one_to(4);
  options.max_snapshot_transfers = from_one_to(3);
  if (features.has_background_snapshots) options.snapshot_in_place_bytes = sim.below(600);
  if (features.has_paced_snapshots) options.snapshot_bytes_per_second = 2000 + sim.below(50'000);
  options.data = "data";  // never opened; a node in memory would not listen at its first start
  if (features.has_quota) options.quota_bytes = 100 + sim.below(3000);
  if (features.checks_state_often) options.state_check_percent = sim.one_in(4) ? 0 : 100;
  if (options.snapshot_entries % 3 == 0) {  // their entries are then stamped
    options.administrators = {"client"};
    options.tls = detail::node_sim::simulated_tls;
  }
  options.holds_upgrades = options.snapshot_entries % 2 == 0;
  if (features.has_tiny_limits) {
    options.max_log_bytes = 500 + sim.below(2000);
    options.snapshot_entries = from_one_to(4);
    options.transactions.max_transactions = 8 + from_one_to(8);
    options.transactions.max_images = 1;
    options.transactions.image_ttl = seconds(5 + sim.below(20));
    options.memory_bytes = sim.one_in(3) ? 0 : (128 + sim.below(64)) << 20;
    options.max_sessions = 256;
    options.disk_reserve_bytes = sim.one_in(2) ? 0 : 1 + sim.below(2'000'000);
  }
  return options;
}

}  // namespace synod::test::shard_sim
