// SPDX-License-Identifier: BSL-1.0
// The plan of a forced recovery, as a pure function of all survivors' reports.
//
// A shard is healthy if the survivors can elect a leader: Raft then guarantees that it has every
// committed entry. See docs/internals.md.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/recovery/recovery_files.hpp"
#include "synod/runtime/shard/recovery/survivor_census.hpp"
#include "synod/runtime/shard/recovery/transaction_audit.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The era floor of a plan must exceed this.
inline std::uint64_t highest_number(std::span<node_report const> reports) {
  std::uint64_t highest = 0;
  for (node_report const& each : reports) {
    highest = std::max({highest, each.era_floor, each.history.era_floor,
                        each.pending ? each.pending->history.era_floor : 0});
    for (auto const& replica : each.replicas)
      highest = std::max(highest, replica.second.last_index);
  }
  return highest;
}

class recovery_planner {
 public:
  recovery_planner(survivor_census nodes, recovery_terms terms)
      : nodes_(std::move(nodes)), terms_(std::move(terms)) {}

  recovery_plan run() && {
    read_replicas();
    give_up_unneeded_suspects();
    begin_plan();
    for (group_id shard = 0; shard < old_map().shards(); ++shard) plan_shard(shard);
    // Its log may be behind or ahead of the map, so it always starts over.
    rebuild(metadata_group, {repair::emptied, new_replica_of(metadata_group)});
    std::set<transaction> dismissed;
    plan_.still_lost = nodes_.history.emptied;
    for (auto const& each : nodes_.survivors) {
      dismissed.insert(each.second->dismissed.begin(), each.second->dismissed.end());
      for (group_id const shard : each.second->recreated) plan_.still_lost.erase(shard);
    }
    audit_.add_to(plan_.history, dismissed);
    plan_.compacted_logs = audit_.compacted_logs();
    plan_.map = encode_map(map_);
    return std::move(plan_);
  }

 private:
  using replica_list = std::vector<replica_report const*>;
  /// The lost nodes may have used later terms, generations and map versions.
  static constexpr std::uint64_t skipped_versions = 1'000'000;
  static constexpr std::uint32_t skipped_generations = 100'000;

  shard_map const& old_map() const noexcept { return nodes_.map; }
  bool survives(node_id replica) const { return nodes_.survivors.contains(node_of(replica)); }
  bool is_suspect(node_id replica) const { return nodes_.suspects.contains(node_of(replica)); }

  void read_replicas() {
    map_ = old_map();
    for (auto const& [id, report] : nodes_.survivors) {
      for (auto const& [group, each] : report->replicas) {
        if (!each.is_erased) replicas_[group].push_back(&each);
        audit_.add_evidence(each);
        plan_.term = std::max(plan_.term, each.term);
        map_.generation = std::max(map_.generation, generation_of(each.id));
      }
      if (report->pending) read_pending(id, *report->pending);
    }
  }
  /// A node that is lost now may have executed that plan, and served.
  void read_pending(node_id holder, recovery_plan const& earlier) {
    plan_.term = std::max(plan_.term, earlier.term);
    shard_map const map = decode_map(earlier.map).value();
    map_.version = std::max(map_.version, map.version);
    map_.generation = std::max(map_.generation, map.generation);
    if (nodes_.history.has_plan(earlier.id())) {
      // These copies still have the old members, and must not elect a leader among them.
      for (auto const& [group, each] : earlier.repairs) {
        if (each.copies.contains(map.replica_on(group, holder))) forked_.insert(group);
      }
      return;
    }
    bool const has_returned =
        std::ranges::any_of(earlier.history.lost, [this](node_id each) { return survives(each); });
    for (auto const& [group, each] : earlier.repairs) {
      if (!survives(each.keeper) || is_suspect(each.keeper) ||
          (each.kind != repair::reconfigured && !has_returned))
        forked_.insert(group);
    }
  }
  void give_up_unneeded_suspects() {
    if (nodes_.suspects.size() == nodes_.survivors.size()) return;
    auto unneeded = nodes_.suspects;
    for (group_id shard = 0; shard < old_map().shards(); ++shard) {
      replica_report const* const best = best_of(replicas_[shard]);
      if (best != nullptr && electable(shard).empty()) unneeded.erase(node_of(best->id));
    }
    for (auto const& [id, why] : unneeded) nodes_.give_up(id, why);
    for (auto& each : replicas_)
      std::erase_if(each.second, [this](replica_report const* one) { return !survives(one->id); });
  }
  void begin_plan() {
    plan_.base_version = old_map().version;
    plan_.term += skipped_versions;
    map_.version += skipped_versions;
    map_.generation += skipped_generations;
    // The metadata group may have ended any move. The rebalancer starts again those it needs.
    for (auto& each : map_.moves) each.second.is_cancelled = true;
    plan_.given_up = nodes_.given_up;
    recovery_history& history = plan_.history = nodes_.history;
    history.map_version = map_.version;
    history.era_floor = terms_.era_floor;
    history.lost = nodes_.lost;
    history.survivors.clear();
    for (auto const& [id, report] : nodes_.survivors) {
      plan_.cluster = report->cluster;
      plan_.origin = report->identity.settings.origin;
      plan_.cluster_id = std::max(plan_.cluster_id, report->cluster_id);
      history.survivors.insert(id);
      plan_.nodes[id] = {report->fingerprint()};
      if (!is_suspect(id)) continue;
      plan_.nodes[id].trusted_as = report->identity.ledger.disks.at(id);
      plan_.nodes[id].suspicion = nodes_.suspects.at(id);
    }
  }

  void plan_shard(group_id shard) {
    replica_list const leaders = electable(shard);
    replica_report const* const best = best_of(leaders.empty() ? replicas_[shard] : leaders);
    // The first entry names only the members, and a wiped node has it too.
    if (leaders.empty() && (best == nullptr || best->last_index <= 1)) {
      audit_.add_shard(shard, nullptr, true);
      plan_.history.emptied.insert(shard);
      return rebuild(shard, {repair::emptied, new_replica_of(shard)});
    }
    audit_.add_shard(shard, best, leaders.empty());
    if (leaders.empty()) return continue_from(shard, repair::forced, *best);
    auto const matches = [&](replica_report const* one) {
      return matches_map(shard, one->members());
    };
    if (!std::ranges::all_of(leaders, matches)) continue_from(shard, repair::reconfigured, *best);
  }

  /// Whether the replica will run, and remembers what it has promised.
  bool may_vote(group_id shard, node_id replica) const {
    return !is_suspect(replica) && (generation_of(replica) > old_map().generation ||
                                    old_map().replica_on(shard, node_of(replica)) == replica);
  }
  replica_list electable(group_id shard) {
    replica_list found;
    if (forked_.contains(shard)) return found;
    replica_list const& all = replicas_[shard];
    for (replica_report const* const candidate : all) {
      membership const who = candidate->members();
      group_member const* const own = who.find(candidate->id);
      auto const votes_for_it = [&](node_id voter) {
        return may_vote(shard, voter) && std::ranges::any_of(all, [&](replica_report const* each) {
                 return each->id == voter && each->position() <= candidate->position();
               });
      };
      if (own != nullptr && own->votes() && votes_for_it(candidate->id) &&
          has_quorum(who, votes_for_it))
        found.push_back(candidate);
    }
    return found;
  }
  replica_report const* best_of(replica_list const& all) const {
    auto const rank = [this](replica_report const* each) {
      return std::tuple{each->last_index > 1, !each->has_diverged, each->position(),
                        !is_suspect(each->id)};
    };
    return all.empty() ? nullptr : *std::ranges::max_element(all, {}, rank);
  }

  /// Whether a leader with these members can be left to the `replica_mover`.
  bool matches_map(group_id shard, membership const& who) const {
    replica_move const* const found = old_map().move_of(shard);
    replica_move const moving = found != nullptr ? *found : replica_move{};
    for (group_member const& each : who.members) {
      bool const is_listed = old_map().replica_on(shard, node_of(each.node)) == each.node;
      if (!is_listed && (each.votes() || each.joining)) return false;
      if (each.joining && each.node != moving.to && !survives(each.node)) return false;
    }
    group_member const* const target = who.find(moving.to);
    // The source may be needed for a majority, and then cannot leave.
    if (target != nullptr && target->votes() && survives(moving.to)) {
      int margin = 0;
      for (group_member const& each : who.members) {
        if (each.incoming && each.node != moving.from) margin += survives(each.node) ? 1 : -1;
      }
      if (margin <= 0) return false;
    }
    return std::ranges::all_of(old_map().replicas_of(shard), [&](node_id replica) {
      if (!survives(replica)) return true;
      if (is_suspect(replica)) return false;
      if (who.find(replica) == nullptr)
        return replica == moving.to ||
               (replica == moving.from && target != nullptr && target->votes());
      auto const& held = nodes_.survivors.at(node_of(replica))->replicas;
      auto const own = held.find(shard);
      return own == held.end() || own->second.id < replica ||
             (own->second.id == replica && !own->second.is_erased);
    });
  }

  node_id new_replica_of(group_id group) const {
    auto const row = old_map().row(group);
    auto const own = std::ranges::find_if(row, [this](node_id each) { return survives(each); });
    auto const any = std::next(nodes_.survivors.begin(),
                               static_cast<std::ptrdiff_t>(group % nodes_.survivors.size()));
    return replica_id(own != row.end() ? node_of(*own) : any->first, map_.generation);
  }
  void continue_from(group_id shard, repair kind, replica_report const& best) {
    group_repair how{kind, best.id, best.last_index};
    for (replica_report const* const each : replicas_[shard]) {
      if (each != &best && each->position() == best.position() && !is_suspect(each->id))
        how.copies.insert(each->id);
    }
    rebuild(shard, std::move(how));
  }
  /// The other survivors in the row get new replicas. Lost nodes stay until they are drained.
  void rebuild(group_id group, group_repair how) {
    auto const row = map_.row(group);
    auto const place = std::ranges::max_element(row, {}, [&](node_id each) {
      replica_move const* const moving = map_.move_of(group);
      return std::tuple{node_of(each) == node_of(how.keeper), !survives(each),
                        moving != nullptr && moving->from == each};
    });
    std::iter_swap(row.begin(), place);
    row[0] = how.keeper;
    for (node_id& each : row.subspan(1)) {
      if (survives(each) && !how.keeps(each)) each = replica_id(node_of(each), map_.generation);
    }
    std::erase_if(how.copies, [&](node_id each) { return std::ranges::count(row, each) == 0; });
    map_.moves.erase(group);
    plan_.repairs[group] = std::move(how);
  }

  survivor_census nodes_;
  recovery_terms terms_;
  std::map<group_id, replica_list> replicas_;
  std::set<group_id> forked_;  // may have continued elsewhere, whatever their logs show
  transaction_audit audit_;
  shard_map map_;
  recovery_plan plan_;
};

/// The reports are valid; their order does not matter.
inline maybe_error plan_recovery(std::span<node_report const> reports, recovery_terms const& terms,
                                 recovery_plan& plan) {
  survivor_census nodes;
  if (auto wrong = nodes.take(reports, terms.lost)) return wrong;
  plan = recovery_planner{std::move(nodes), terms}.run();
  if (is_valid(plan)) return std::nullopt;
  return service_error{"the reports contradict each other"};
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
