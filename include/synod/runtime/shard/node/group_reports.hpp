// SPDX-License-Identifier: BSL-1.0
// Log lines and metrics that name the shard, at a volume that suits thousands of groups.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/node/shard_replica.hpp"
#include "synod/service/detail/node_metrics.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

inline std::string shard_label(group_id group) {
  return group == metadata_group ? "metadata" : std::to_string(group);
}

/// Collects events into one line for each kind: "leads shards 1, 4, 7 and 20 more".
class event_digest {
 public:
  /// `what` is a string literal.
  void add(std::string_view what, group_id group) {
    line& entry = lines_[what];
    if (++entry.count <= max_named)
      entry.names.append(entry.count == 1 ? "" : ", ").append(shard_label(group));
  }
  void flush(auto const& report) {
    for (auto const& [what, entry] : std::exchange(lines_, {})) {
      std::string text{what};
      text.append(entry.count == 1 ? " shard " : " shards ").append(entry.names);
      if (entry.count > max_named)
        text.append(" and ").append(std::to_string(entry.count - max_named)).append(" more");
      report(text);
    }
  }

 private:
  static constexpr std::size_t max_named = 16;
  struct line {
    std::size_t count = 0;
    std::string names;
  };
  std::map<std::string_view, line> lines_;
};

inline void write_groups(detail::metrics_writer& out, std::span<shard_replica const* const> all) {
  auto const count = [&](auto const& is_counted) {
    return static_cast<std::uint64_t>(std::count_if(all.begin(), all.end(), is_counted));
  };
  std::uint64_t sessions = 0;
  std::uint64_t keyed = 0;
  for (shard_replica const* const group : all) {
    sessions += group->replica().machine().open_sessions();
    keyed += group->replica().counters().keyed_queries;
  }
  out.add("sessions", "Open sessions.", sessions);
  out.add("keyed_queries", "Queries that wait on a key.", keyed);
  out.add("groups", "Groups with a replica on this node.", all.size());
  out.add("groups_led", "Groups that this node leads.",
          count([](auto* group) { return group->leads(); }));
  out.add("groups_asleep", "Groups that are idle and send no heartbeats.",
          count([](auto* group) { return group->is_asleep(); }));
  out.add("groups_leaderless", "Groups for which this node knows no leader.",
          count([](auto* group) { return !group->raft_state().leader; }));
}

inline void write_replicas(detail::metrics_writer& out,
                           std::span<shard_replica const* const> groups,
                           runtime::state_check<shard_replica> const& check) {
  using group = shard_replica const&;
  using guard_type = runtime::divergence_guard;
  auto const each = [&](char const* name, char const* help, auto const& value_of) {
    out.family(name, help);
    for (shard_replica const* const one : groups)
      out.sample(value_of(*one), detail::metrics_writer::label("shard", shard_label(one->id())));
  };
  auto const each_index = [&](char const* name, char const* help, auto index) {
    each(name, help, [&](group g) {
      guard_type const* const guard = check.guard_of(g.id());
      return guard != nullptr ? (guard->*index)().value : 0;
    });
  };
  out.add("groups_diverged", "Groups with a divergence alarm.", check.alarms());
  each_index("shard_state_verified_index",
             "Last index at which a majority had this replica's state hash.",
             &guard_type::verified);
  each_index("shard_state_diverged_index", "Index of an unresolved hash mismatch; 0 if none.",
             &guard_type::diverged);
  each("shard_leader", "Node ID of the leader; 0 if unknown.",
       [](group g) { return node_of(g.raft_state().leader.value_or(node_id{})).value; });
  each("shard_leads", "Whether this replica leads.", [](group g) { return g.leads() ? 1u : 0u; });
  each("shard_asleep", "Whether this replica is idle.",
       [](group g) { return g.is_asleep() ? 1u : 0u; });
  each("shard_term", "This replica's term.", [](group g) { return g.raft_state().term.value; });
  each("shard_applied_index", "Last entry that this replica has applied.",
       [](group g) { return g.replica().applied().value; });
  each("shard_uncommitted_entries", "Entries that this leader has not committed; 0 on a follower.",
       [](group g) { return g.uncommitted_entries(); });
  each("shard_log_bytes", "Memory of this replica's log entries.",
       [](group g) { return g.log_bytes(); });
  each("shard_state_bytes", "Size of this replica's last snapshot.",
       [](group g) { return g.space.bytes(); });
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
