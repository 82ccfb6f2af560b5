// SPDX-License-Identifier: BSL-1.0
// Decides whether a set of reports is complete and of one history, and whose disks can be trusted.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/protocol/mesh_link.hpp"
#include "synod/runtime/shard/recovery/recovery_records.hpp"
#include "synod/service/detail/service_error.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The reports are valid, and outlive this object.
class survivor_census {
 public:
  std::map<node_id, node_report const*> survivors;
  /// Survivors that may have forgotten a vote or an entry, with the evidence.
  std::map<node_id, std::string> suspects;
  std::map<node_id, std::string> given_up;
  std::set<node_id> lost;  ///< includes those
  shard_map map;           ///< the newest
  recovery_history history;

  maybe_error take(std::span<node_report const> reports, std::set<node_id> const& named) {
    for (node_report const& each : reports) {
      if (!survivors.try_emplace(each.node, &each).second)
        return service_error{"there are two reports of " + node_text(each.node)};
      if (named.contains(each.node))
        return service_error{node_text(each.node) + " has a report, but is named with --lost"};
    }
    auto const reported = survivors;
    if (auto wrong = compare_disks()) return wrong;
    std::erase_if(survivors, [](auto const& each) { return each.second->map.empty(); });
    if (survivors.empty()) return service_error{"no report is from a member of a cluster"};
    choose_newest();
    if (auto wrong = compare_histories()) return wrong;
    for (node_id const each : named) {
      // The survivors may have missed that it was added.
      if (map.find(each) == nullptr && !map.is_removed(each) && !is_mentioned(each))
        return service_error{"the cluster has no " + node_text(each)};
      lost.insert(each);
    }
    for (map_node const& each : map.nodes) {
      if (!reported.contains(each.id) && !lost.contains(each.id)) {
        return service_error{"there is no report of " + node_text(each.id) + " (" + each.address +
                             "); collect one, or name it with --lost"};
      }
      if (!survivors.contains(each.id) && !lost.contains(each.id) && is_in_a_row(each.id))
        give_up(each.id, "its directory has no data");
    }
    if (survivors.empty()) return service_error{"no report is from a member of the cluster"};
    return std::nullopt;
  }

  void give_up(node_id node, std::string const& why) {
    given_up.try_emplace(node, why);
    lost.insert(node);
    survivors.erase(node);
    suspects.erase(node);
  }

 private:
  /// As the node would present itself at its next start.
  static runtime::node_evidence evidence_of(node_report const& own, node_id other) {
    auto all = own.identity.ledger.evidence(own.node, other);
    all.boots.push_back({all.boots.back().boot + 1, 0, {0, own.mark}});
    return all;
  }
  static service_error two_clusters(node_id a, node_id b) {
    return service_error{"the reports of " + node_text(a) + " and " + node_text(b) +
                         " are from different clusters"};
  }

  maybe_error compare_disks() {
    std::set<node_id> wiped;
    for (auto const& [id, own] : survivors) {
      if (!own->identity.fence.empty())
        suspects.try_emplace(id, "it is fenced: " + own->identity.fence);
      for (auto const& [group, replica] : own->replicas) {
        if (replica.has_diverged)
          suspects.try_emplace(id, group_label(group) + " has diverged on it");
      }
      for (auto const& [other, witness] : survivors) {
        if (other == id) continue;
        cluster_settings const& a = own->identity.settings;
        cluster_settings const& b = witness->identity.settings;
        if (own->cluster != witness->cluster || are_other_clusters(a.origin, b.origin) ||
            are_other_clusters(own->cluster_id, witness->cluster_id) ||
            (!own->map.empty() && !witness->map.empty() && a.shards != b.shards))
          return two_clusters(id, other);
        auto const fault = disk_fault(evidence_of(*own, other), evidence_of(*witness, id));
        if (!fault) continue;
        if (fault->reason.why == adapters::hello_refusal::another_incarnation) {
          if (has_data(*own)) return two_clusters(id, other);
          wiped.insert(id);
        } else {
          suspects.try_emplace(id,
                               "its directory is older than " + node_text(other) + " has seen it");
        }
      }
    }
    for (node_id const id : wiped) give_up(id, "it has another disk than the one known for it");
    std::map<node_id, std::pair<std::uint64_t, node_id>> initial_disks;
    for (auto const& [id, own] : survivors) {
      for (auto const& each : evidence_of(*own, {}).history.disks) {
        auto const [disk, witness] =
            initial_disks.try_emplace(each.node, each.incarnation, id).first->second;
        if (disk != each.incarnation) return two_clusters(witness, id);
      }
    }
    return std::nullopt;
  }
  static bool has_data(node_report const& report) {
    return std::ranges::any_of(report.replicas,
                               [](auto const& each) { return each.second.last_index > 1; });
  }

  void choose_newest() {
    for (auto const& [id, each] : survivors) {
      shard_map own = decode_map(each->map).value();
      versions_[id] = own.version;
      if (map.table.empty() || own.version > map.version) map = std::move(own);
      if (each->history.plans.size() > history.plans.size()) history = each->history;
      lost.insert(each->lost.begin(), each->lost.end());
    }
    lost.insert(history.lost.begin(), history.lost.end());
  }

  maybe_error compare_histories() {
    for (auto const& [id, each] : std::map{survivors}) {
      bool const is_behind = versions_[id] < history.map_version;
      bool const has_other_plan =
          !each->history.plans.empty() && !history.has_plan(each->history.last_plan());
      if (map.is_removed(id)) {
        give_up(id, "it was removed from the cluster");
      } else if (lost.contains(id) || has_other_plan || map.find(id) == nullptr ||
                 (is_behind && !history.survivors.contains(id))) {
        return service_error{
            node_text(id) +
            " took no part in a forced recovery that others have "
            "finished, so there are two histories; pass the reports of one side only"};
      } else if (is_behind && !each->pending) {
        suspects.try_emplace(id, "its directory is older than the last forced recovery");
      }
    }
    // Starting with a pending plan has erased the evidence against its suspects.
    for (auto const& [id, each] : survivors) {
      if (!each->pending) continue;
      for (auto const& [other, planned] : each->pending->nodes) {
        if (planned.trusted_as && survivors.contains(other) &&
            !history.has_plan(each->pending->id()))
          suspects.try_emplace(other, "an earlier plan found that it had lost state");
      }
    }
    return std::nullopt;
  }
  bool is_mentioned(node_id node) const {
    return lost.contains(node) || std::ranges::any_of(survivors, [&](auto const& each) {
             return each.second->identity.ledger.disks.contains(node) ||
                    each.second->overlooked_survivor().has_value();
           });
  }
  bool is_in_a_row(node_id node) const {
    return std::ranges::any_of(map.table, [&](node_id each) { return node_of(each) == node; });
  }

  std::map<node_id, std::uint64_t> versions_;  // of the survivors' maps
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
