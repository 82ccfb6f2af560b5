// SPDX-License-Identifier: BSL-1.0
// Returns each group's leadership to its preferred leader.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <map>
#include <set>

#include "synod/base/abi.hpp"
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
    if (!misplaced_.empty()) run_within(interval);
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

  bool is_misplaced(shard_map const& map, group_id group) const {
    return node_of(map.row(group)[0]) != node_.self && node_.groups.leads(group) &&
           map.move_of(group) == nullptr;
  }

  void run(shard_map const& map) override {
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
      node_id const preferred = map.row(group)[0];
      if (!node_.reaches(preferred)) continue;
      run_within(interval);
      if (try_transfer(group, preferred, time) && ++transfers == transfers_per_run) return;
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
  bool needs_scan_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding

#include "synod/base/detail/restore_macros.inc"
