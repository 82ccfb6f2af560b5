// SPDX-License-Identifier: BSL-1.0
// Returns each group's leadership to its preferred leader, unless another replica is connected to
// more nodes.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/runtime/shard/map/control_task.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Touches only groups that have the wrong leader, and only while the right one is up.
class leader_balancer final : public control_task {
 public:
  using control_task::control_task;

  void on_map() {
    needs_scan_ = true;
    run_within(interval);
  }
  void on_peer_up(node_id peer) {
    stable_at_[peer] = now() + settling_time;
    needs_scan_ = true;
    run_within(interval);
  }
  void on_reach() {
    run_within(settling_time);
    reach_settles_at_ = now() + settling_time;
    awaits_settling_ = true;
  }
  void on_change(shard_map const& map, group_id group) {
    if (is_misplaced(map, group) && misplaced_.insert(group).second) run_within(interval);
  }

 private:
  static constexpr duration interval = milliseconds(250);
  static constexpr duration settling_time = seconds(3);
  static constexpr duration max_backoff = minutes(1);
  static constexpr std::size_t transfers_per_run = 128;

  /// Outlasts a transfer, in case the preferred leader cannot keep its leadership.
  struct retry_state {
    instant until;
    duration delay;
  };

  /// A replica with the most connections: the preferred one, or else this node's. While connections
  /// change, their numbers may only keep a group from its preferred leader.
  node_id best_leader(shard_map const& map, group_id group) const {
    auto const reach = [this](node_id replica) { return node_.reach(node_of(replica)); };
    node_id best = node_.self;
    for (node_id const each : map.row(group)) {
      if (!awaits_settling_ && node_.reaches(each) && reach(each) > reach(best)) best = each;
    }
    node_id const preferred = map.row(group)[0];
    return node_.reaches(preferred) && reach(preferred) >= reach(best) ? preferred : best;
  }
  /// The best leader, or while that one lags, any replica with more connections than this node's.
  node_id successor(shard_map const& map, group_id group) const {
    node_id const best = best_leader(map, group);
    if (awaits_settling_ || node_.groups.has_caught_up(group, best)) return best;
    for (node_id const each : map.row(group)) {
      if (node_.reaches(each) && node_.reach(node_of(each)) > node_.reach(node_.self) &&
          node_.groups.has_caught_up(group, each))
        return each;
    }
    return best;
  }
  bool is_misplaced(shard_map const& map, group_id group) const {
    return node_.groups.leads(group) && map.move_of(group) == nullptr &&
           node_of(best_leader(map, group)) != node_.self;
  }

  void run(shard_map const& map) override {
    if (awaits_settling_ && now() < reach_settles_at_) {
      run_within(reach_settles_at_ - now());
    } else if (std::exchange(awaits_settling_, false)) {
      needs_scan_ = true;
    }
    if (needs_scan_) {
      for (group_id const group : node_.groups.groups()) on_change(map, group);
      needs_scan_ = false;
    }
    instant const time = now();
    std::erase_if(misplaced_, [&](group_id group) { return !is_misplaced(map, group); });
    std::erase_if(backoffs_,
                  [&](auto const& each) { return each.second.until + max_backoff < time; });
    std::size_t transfers = 0;
    for (group_id const group : misplaced_) {
      run_within(interval);
      if (try_transfer(group, successor(map, group), time) && ++transfers == transfers_per_run)
        return;
    }
  }

  bool try_transfer(group_id group, node_id preferred, instant time) {
    if (time < stable_at_[node_of(preferred)] || !node_.groups.has_caught_up(group, preferred))
      return false;
    retry_state& pause = backoffs_[group];
    if (time < pause.until) return false;
    pause.delay = detail::backoff{settling_time, max_backoff}.after(pause.delay);
    pause.until = time + pause.delay;
    node_.groups.transfer_leadership(group, preferred);
    return true;
  }

  std::set<group_id> misplaced_;
  std::map<group_id, retry_state> backoffs_;
  std::map<node_id, instant> stable_at_;
  instant reach_settles_at_;
  bool awaits_settling_ = false;
  bool needs_scan_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
