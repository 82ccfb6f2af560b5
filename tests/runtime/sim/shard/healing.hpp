// SPDX-License-Identifier: BSL-1.0
// Checks that each shard serves one kind of call, right after the faults or beside a lasting one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "tests/runtime/sim/shard/sharded_target.hpp"

namespace synod::test::shard_sim {

/// For runs that have lost no disk and no node.
class early_progress {
 public:
  early_progress(shard_world& in, shard_hosts& hosts, cluster_oracle& oracle, workload& work,
                 bank_client& bank)
      : world_(in), hosts_(hosts), oracle_(oracle), work_(work), bank_(bank) {}

  /// One node keeps a fault for good. Its groups must have a majority without it.
  void outlast_a_fault(sharded_target& target) {
    std::size_t const victim = 1 + world_.below(hosts_.nodes().size());
    if (!hosts_.at(victim).runs() || !can_spare(victim)) return;
    target.hinder(victim);
    if (serve_all(true, "liveness: ", [&] { return can_spare(victim); }))
      world_.count("seen: progress beside lasting faults");
    target.heal();
  }
  /// Any call may wake a stuck group, so it sends one kind only.
  void serve_only(bool writes) {
    world_.count(writes ? "healing: only writes" : "healing: only reads");
    serve_all(writes, "", [] { return true; });
  }

 private:
  bool can_spare(std::size_t victim) {
    shard_map const& map = oracle_.map();
    auto const has_met_all = [&](map_node const& each) {
      shard_hosts::slot const& node = hosts_.at(static_cast<std::size_t>(each.id.value));
      return each.id.value == victim || (node.runs() && node.process->node->network().map());
    };
    return map.shards() != 0 && map.replicas >= 3 && std::ranges::all_of(map.nodes, has_met_all);
  }
  bool serve_all(bool writes, std::string const& prefix, auto const& is_possible) {
    served_.clear();
    std::optional<std::int64_t> change;
    if (writes) change = ledger::probe_amount;
    auto const unserved = [&]() -> std::string {
      if (!is_possible()) return "";
      std::string why;
      for (std::uint32_t shard = 0; shard < hosts_.shards(); ++shard) {
        if (served_.contains(shard)) continue;
        why = prefix + group_label(shard) + " completes no " + (writes ? "write" : "read");
        if (!busy_.insert(shard).second) continue;
        work_.issue(bank_, {{shard, change}}, {seconds(5)}, [this, shard](call_status status) {
          busy_.erase(shard);
          if (status == call_status::done) served_.insert(shard);
        });
      }
      return why;
    };
    return oracle_.await(seconds(60), unserved) && is_possible();
  }

  shard_world& world_;
  shard_hosts& hosts_;
  cluster_oracle& oracle_;
  workload& work_;
  bank_client& bank_;
  std::set<std::uint32_t> served_;
  std::set<std::uint32_t> busy_;
};

}  // namespace synod::test::shard_sim
