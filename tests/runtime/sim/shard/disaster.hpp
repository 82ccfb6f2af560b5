// SPDX-License-Identifier: BSL-1.0
// Destroys, wipes and reverts disks at any moment, and recovers as the manual says.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/runtime/shard/recovery/begin_recovery.hpp"
#include "tests/runtime/sim/shard/oracle.hpp"

namespace synod::test::shard_sim {

inline std::string node_label(node_id node) { return "node " + std::to_string(node.value); }

class disaster {
 public:
  disaster(shard_world& in, shard_hosts& hosts, cluster_oracle& oracle, workload& work)
      : world_(in), hosts_(hosts), oracle_(oracle), work_(work) {}

  std::set<std::size_t> lost;
  std::size_t recoveries = 0;
  recovery_plan plan;  ///< the last one

  std::vector<std::size_t> living() const {
    std::vector<std::size_t> all;
    for (auto const& each : hosts_.nodes()) {
      if (!lost.contains(each.first)) all.push_back(each.first);
    }
    return all;
  }
  std::uint64_t clock() const { return year_2200 + world_.now().ns / 1000; }
  /// Of a stopped node, for a later revert.
  void copy_disk(std::size_t id) {
    if (!hosts_.at(id).disk->record("map").empty()) copies_[id] = hosts_.at(id).disk->copy();
  }

  /// The caller starts the survivors. If `is_abandoned`, only some of them get the plan.
  void strike(bool is_abandoned) {
    shard_map const before = oracle_.map();
    if (!before.moves.empty()) world_.count("fault: recovery during a move");
    for (std::size_t const id : living()) hosts_.kill(id, world_.one_in(2));
    world_.pass(milliseconds(1));
    std::vector<node_report> reports = collect();
    if (std::ranges::any_of(reports, [](auto const& each) { return each.pending.has_value(); }))
      world_.count("fault: recovery during a recovery");
    node_report const witness = choose_witness(reports, before);
    damaged_.clear();
    for (std::size_t const id : living()) {
      if (id != witness.node.value) damage(id, witness);
    }
    if (!damaged_.empty() && world_.one_in(2))
      let_them_meet(static_cast<std::size_t>(witness.node.value));
    if (!make_plan()) return;
    if (recoveries++ == 0) check_healthy_shards(before);
    declare_losses();
    hand_out(is_abandoned);
  }

 private:
  static constexpr std::uint64_t year_2200 = 7'258'118'400'000'000;

  recovery_directory directory(std::size_t id) const { return {*hosts_.at(id).disk, "c", {id}}; }
  std::vector<node_report> collect() {
    std::vector<node_report> reports;
    for (std::size_t const id : living()) {
      auto const report = collect_report(*hosts_.at(id).disk, "c", {id});
      if (report)
        reports.push_back(from_recovery_file<node_report>(to_recovery_file(*report)).value());
      if (!report) lost.insert(id);
    }
    return reports;
  }
  /// A member that keeps its disk.
  node_report choose_witness(std::vector<node_report> reports, shard_map const& map) {
    auto const rank = [&](node_report const& each) {
      auto const own = decode_map(each.map);
      return own && own->find(each.node) != nullptr ? (map.is_removed(each.node) ? 1 : 2) : 0;
    };
    int const best = rank(*std::ranges::max_element(reports, {}, rank));
    std::erase_if(reports, [&](node_report const& each) { return rank(each) != best; });
    return reports[world_.below(reports.size())];
  }
  /// A wipe or a revert that no survivor can know of is beyond any recovery.
  void damage(std::size_t id, node_report const& witness) {
    auto const known = witness.identity.ledger.disks.find({id});
    bool const is_known = known != witness.identity.ledger.disks.end();
    auto const copy = copies_.find(id);
    char const* what = "fault: a lost disk";
    if (is_known && copy != copies_.end() && last_boot(*copy->second) < known->second.boot &&
        world_.one_in(2)) {
      what = "fault: a reverted survivor";
      hosts_.at(id).disk = std::move(copies_.extract(copy).mapped());
      damaged_.insert(id);
    } else if (is_known && world_.one_in(8)) {
      what = "fault: a wiped survivor";
      hosts_.at(id).disk = hosts_.empty_disk();
      damaged_.insert(id);
    } else if (world_.one_in(recoveries == 0 ? 2 : 4)) {
      lost.insert(id);
    } else {
      return;
    }
    world_.count(what);
    world_.trace("node " + std::to_string(id) + ": " + what);
  }
  static std::uint64_t last_boot(memory_storage const& disk) {
    return decode<stored_identity>(disk.record("identity"))->ledger.boots.back().boot;
  }
  /// The witness fences them, one by one.
  void let_them_meet(std::size_t witness) {
    // Neither may serve a call meanwhile, or forget what it knows.
    if (recoveries != 0 || hosts_.at(witness).options.replicas == 1) return;
    for (std::size_t const id : damaged_) {
      for (std::size_t const each : {witness, id}) hosts_.start(each);
      world_.pass(world_.up_to(milliseconds(500)));
      if (hosts_.at(id).failure) world_.count("fault: a fenced survivor");
      for (std::size_t const each : {witness, id}) hosts_.kill(each, true);
    }
  }

  bool make_plan() {
    reports_ = collect();
    terms_ = {{}, clock()};
    std::set<std::uint64_t> versions;
    for (node_report const& each : reports_) {
      auto const map = decode_map(each.map);
      if (map) versions.insert(map->version);
      for (std::size_t const id : lost) {
        if (map && map->find({id}) != nullptr) terms_.lost.insert({id});
      }
    }
    if (versions.size() > 1) world_.count("fault: a survivor with a stale map");
    if (auto const wrong = plan_recovery(reports_, terms_, plan))
      return world_.fail(std::string{"plan: "} + wrong->what()), false;
    recovery_plan again;
    std::ranges::reverse(reports_);
    if (plan_recovery(reports_, terms_, again) || again.id() != plan.id())
      world_.fail("plan: it depends on the order of the reports");
    plan = from_recovery_file<recovery_plan>(to_recovery_file(plan)).value();
    for (auto const& [node, why] : plan.given_up) {
      world_.trace("plan: gives up " + node_label(node) + ": " + why);
      lost.insert(static_cast<std::size_t>(node.value));
    }
    return !world_.is_over();
  }
  void check_healthy_shards(shard_map const& before) {
    auto const is_intact = [&](node_id node) {
      auto const id = static_cast<std::size_t>(node.value);
      return !lost.contains(id) && !damaged_.contains(id);
    };
    for (auto const& [node, why] : plan.given_up) {
      if (!damaged_.contains(static_cast<std::size_t>(node.value)) && !before.is_removed(node))
        world_.fail("plan: it gives up the intact " + node_label(node) + ": " + why);
    }
    for (auto const& [shard, how] : plan.repairs) {
      if (shard == metadata_group || how.kind == repair::reconfigured) continue;
      if (before.move_of(shard) == nullptr && has_majority(before, shard, is_intact))
        world_.fail("plan: it forces " + group_label(shard) + ", which has kept its majority");
      for (std::size_t const id : living()) {
        memory_storage& disk = *hosts_.at(id).disk;
        if (std::ranges::count(disk.groups(), shard) == 0) continue;
        if (disk.open(shard, disk.replica_of(shard)).recover()->commit.value >
            std::max<std::uint64_t>(how.last_index, 1))
          world_.fail("plan: " + group_label(shard) +
                      " loses committed entries that a survivor has");
      }
    }
  }
  /// The history must lose nothing that the plan does not announce.
  void declare_losses() {
    std::set<group_id> lossy;
    for (auto const& [group, how] : plan.repairs) {
      if (group == metadata_group) continue;
      char const* const what = how.kind == repair::forced ? "seen: a forced shard"
                               : how.kind == repair::emptied
                                   ? "seen: a lost shard"
                                   : "seen: a shard that the map had missed";
      world_.count(what);
      world_.trace(group_label(group) + " on " + node_label(node_of(how.keeper)) + ": " + what);
      if (!how.copies.empty()) world_.count("seen: a copy that keeps its log");
      if (how.kind != repair::reconfigured) lossy.insert(group);
    }
    if (plan.repairs.size() <= hosts_.shards()) world_.count("seen: an untouched shard");
    if (!plan.history.committed.empty()) world_.count("seen: a commit that a log proves");
    work_.on_recovery(lossy, hosts_.shards());
  }

  void hand_out(bool is_abandoned) {
    world_.count("fault: a plan");
    world_.trace("the plan is applied");
    for (node_report const& each : reports_) {
      auto const id = static_cast<std::size_t>(each.node.value);
      if (lost.contains(id)) continue;
      if (is_abandoned && world_.one_in(2) && !serves_old_data_alone(each)) {
        if (plan.nodes.contains(each.node) && world_.one_in(2)) apply_and_cancel(each);
        continue;
      }
      for (std::size_t times = 1 + world_.below(2); times != 0; --times) {
        if (auto const wrong = directory(id).apply(plan))
          world_.fail(std::string{"apply: "} + wrong->what());
        hosts_.at(id).disk->crash(0);
      }
    }
    if (!is_abandoned && world_.one_in(3)) interrupt_an_execution();
  }
  /// Without the plan, reverted directories serve before any witness can object if they are a
  /// shard's majority, or date from a time when one was the only survivor.
  bool serves_old_data_alone(node_report const& report) const {
    auto const id = static_cast<std::size_t>(report.node.value);
    return damaged_.contains(id) &&
           (2 * damaged_.size() > hosts_.at(id).options.replicas ||
            (report.pending ? report.pending->nodes.size() : report.history.survivors.size()) == 1);
  }
  void apply_and_cancel(node_report const& report) {
    auto const id = static_cast<std::size_t>(report.node.value);
    if (report.pending || directory(id).apply(plan)) return;
    if (auto const wrong = directory(id).cancel())
      world_.fail(std::string{"cancel: "} + wrong->what());
    hosts_.at(id).disk->crash(0);
    world_.count("fault: a cancelled plan");
  }
  /// A node syncs right after it, so only this can stop it halfway.
  void interrupt_an_execution() {
    node_id const node =
        std::next(plan.nodes.begin(), static_cast<std::ptrdiff_t>(world_.below(plan.nodes.size())))
            ->first;
    memory_storage& disk = *hosts_.at(static_cast<std::size_t>(node.value)).disk;
    recovery_state state{disk};
    state.load();
    auto identity = decode<stored_identity>(disk.record("identity")).value();
    forgive_suspects(plan, identity.ledger, node);
    execute_plan(disk, state, identity, node);
    disk.crash(world_.bits());
    world_.count("fault: an interrupted execution");
    world_.trace(node_label(node) + " executes a part of the plan");
  }

  shard_world& world_;
  shard_hosts& hosts_;
  cluster_oracle& oracle_;
  workload& work_;
  std::map<std::size_t, std::unique_ptr<memory_storage>> copies_;
  std::set<std::size_t> damaged_;
  std::vector<node_report> reports_;
  recovery_terms terms_;
};

}  // namespace synod::test::shard_sim
