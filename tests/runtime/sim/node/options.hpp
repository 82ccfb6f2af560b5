// SPDX-License-Identifier: BSL-1.0
// The features of one run of a plain service, and the options that its nodes draw from them.
// tests/runtime/sim/options_test.cpp lists the options that are not drawn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "synod/runtime/plain/service_tuning.hpp"
#include "synod/service/detail/service_options.hpp"
#include "tests/runtime/sim/features.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// All are off in a script.
struct plain_features {
  bool has_leases = false;
  bool has_priorities = false;
  bool has_learners = false;
  bool has_background_snapshots = false;
  bool has_paced_snapshots = false;
  bool has_quota = false;
  bool has_tiny_limits = false;
  bool has_remote_clients = false;
  bool has_other_timeouts = false;
  bool broadcasts_commits = false;
  bool forgets_commits = false;
  bool checks_state_often = false;

  static constexpr auto table() {
    using self = plain_features;
    return std::to_array<feature<self>>(
        {{"feature: read leases", &self::has_leases, 3},
         {"feature: priorities", &self::has_priorities, 3},
         {"feature: learners", &self::has_learners, 4},
         {"feature: background snapshots", &self::has_background_snapshots, 2},
         {"feature: paced snapshots", &self::has_paced_snapshots, 4},
         {"feature: quota", &self::has_quota, 4},
         {"feature: tiny limits", &self::has_tiny_limits, 4},
         {"feature: remote clients", &self::has_remote_clients, 4},
         {"feature: other timeouts", &self::has_other_timeouts, 3},
         {"feature: broadcast commits", &self::broadcasts_commits, 4},
         {"feature: a log without a commit index", &self::forgets_commits, 3},
         {"feature: frequent state checks", &self::checks_state_often, 4}});
  }
};

struct node_options {
  service_options service;
  service_tuning tuning;
};

/// Nodes of one group may differ in all of these.
inline node_options draw_options(world& sim, plain_features const& features) {
  node_options drawn;
  service_options& options = drawn.service;
  service_tuning& tuning = drawn.tuning;
  options.events = nullptr;
  options.election_timeout = milliseconds(300);
  options.snapshot_entries = sim.one_in(3) ? 1000 : 5 + sim.below(30);
  tuning.limits = {.max_sessions = 256, .max_outstanding = 4, .max_reply_bytes = 128};
  tuning.sessions = {.window = 4, .pool_size = 2};
  tuning.max_call_bytes = 1024;
  tuning.heartbeat = milliseconds(100);
  tuning.answer_timeout = milliseconds(500);
  tuning.keep_entries = sim.below(10);
  tuning.broadcasts_commits = features.broadcasts_commits;

  if (features.has_leases && !sim.one_in(4))
    options.read_lease = milliseconds(10 + sim.below(1000));
  if (features.has_paced_snapshots)
    options.snapshot_bytes_per_second = std::uint64_t{200'000} << sim.below(4);
  if (features.has_quota && !sim.one_in(3)) options.quota_bytes = 100 + sim.below(3000);
  if (features.checks_state_often) options.state_check_percent = sim.one_in(4) ? 0 : 100;
  if (features.has_other_timeouts) {
    options.election_timeout = milliseconds(250 + sim.below(350));
    tuning.heartbeat = sim.one_in(2) ? duration{} : milliseconds(20 + sim.below(60));
    tuning.answer_timeout = milliseconds(100 + sim.below(2000));
  }
  if (features.has_remote_clients && !sim.one_in(3)) {
    options.administrators = {sim.one_in(2) ? "client" : "operator"};
    options.tls = simulated_tls;
  }
  if (features.has_tiny_limits) {
    options.snapshot_entries = 1 + sim.below(4);
    options.max_clients = static_cast<std::uint32_t>(1 + sim.below(2));
    options.max_sessions = static_cast<std::uint32_t>(1 + sim.below(12));
    options.memory_bytes = sim.one_in(3) ? 0 : (128 + sim.below(64)) << 20;
    options.max_keyed_bytes = sim.below(1000);
    options.disk_reserve_bytes = sim.one_in(2) ? 0 : 1 + sim.below(10'000);
    tuning.catch_up_bytes = 1 + sim.below(300);
    tuning.sessions.window = static_cast<std::uint32_t>(1 + sim.below(4));
    tuning.sessions.pool_size = static_cast<std::uint32_t>(1 + sim.below(2));
  }
  return drawn;
}

/// What follows a node's address in a list of peers.
inline std::string draw_attributes(world& sim, plain_features const& features, bool may_learn) {
  if (features.has_learners && may_learn && sim.one_in(2)) return "/learner";
  if (!features.has_priorities || sim.one_in(2)) return "";
  return "/priority=" + std::to_string(1 + sim.below(2));
}

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
