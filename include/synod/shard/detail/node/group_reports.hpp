// SPDX-License-Identifier: BSL-1.0
// Log lines and metrics that name the shard, at a volume that suits thousands of groups.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/shard/detail/node/shard_replica.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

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

/// Prometheus text. A name that ends in "_total" is a counter.
class metrics_text {
 public:
  void add(std::string_view name, std::uint64_t value) {
    declare(name);
    sample(name, {}, {}, value);
  }
  void add_cluster_id(std::uint64_t id) {
    declare("cluster_info");
    sample("cluster_info", "id", std::to_string(id), 1);
  }
  /// One sample of 1 for each node.
  void add_nodes(std::string_view name, std::span<node_id const> nodes) {
    declare(name);
    for (node_id const each : nodes) sample(name, "node", std::to_string(each.value), 1);
  }
  void add_each(std::string_view name, std::span<shard_replica const* const> groups,
                auto const& value_of) {
    declare(name);
    for (shard_replica const* const one : groups)
      sample(name, "shard", shard_label(one->id()), value_of(*one));
  }
  void add_limits(limit_metrics const& all) {
    add("state_bytes", all.state_bytes);
    add("quota_bytes", all.quota_bytes);
    add("over_quota", all.is_over_quota ? 1 : 0);
    add("quota_rejections_total", all.quota_rejections);
    add("disk_available_bytes", all.disk_available_bytes);
    add("disk_required_bytes", all.disk_required_bytes);
    add("disk_full", all.is_disk_full ? 1 : 0);
    add("disk_rejections_total", all.disk_rejections);
  }
  void add_checks(std::span<shard_replica const* const> groups,
                  adapters::detail::state_check<shard_replica> const& check) {
    using guard_type = adapters::detail::divergence_guard;
    auto const each = [&](std::string_view name, log_index (guard_type::*index)() const noexcept) {
      add_each(name, groups, [&](shard_replica const& one) {
        guard_type const* const guard = check.guard_of(one.id());
        return guard != nullptr ? (guard->*index)().value : 0;
      });
    };
    add("groups_diverged", check.alarms());
    each("shard_state_verified_index", &guard_type::verified);
    each("shard_state_diverged_index", &guard_type::diverged);
  }
  void add_shards(std::span<shard_replica const* const> groups) {
    using group = shard_replica const&;
    auto const each = [&](std::string_view name, auto const& value_of) {
      add_each(name, groups, value_of);
    };
    each("shard_leader",
         [](group g) { return node_of(g.raft_state().leader.value_or(node_id{})).value; });
    each("shard_leads", [](group g) { return g.leads() ? 1u : 0u; });
    each("shard_asleep", [](group g) { return g.is_asleep() ? 1u : 0u; });
    each("shard_term", [](group g) { return g.raft_state().term.value; });
    each("shard_applied_index", [](group g) { return g.replica().applied().value; });
    each("shard_log_bytes", [](group g) { return g.log_bytes(); });
  }
  std::string take() noexcept { return std::move(text_); }

 private:
  void declare(std::string_view name) {
    text_.append("# TYPE synod_")
        .append(name)
        .append(name.ends_with("_total") ? " counter\n" : " gauge\n");
  }
  void sample(std::string_view name, std::string_view label, std::string const& text,
              std::uint64_t value) {
    text_.append("synod_").append(name);
    if (!label.empty()) text_.append("{").append(label).append("=\"").append(text).append("\"}");
    text_.append(" ").append(std::to_string(value)).append("\n");
  }

  std::string text_;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
