// SPDX-License-Identifier: BSL-1.0
// Checks the replicas during a run, and the whole cluster once the faults have ended.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/runtime/shard/network/node_network.hpp"
#include "synod/sim/detail/shard_hosts.hpp"
#include "tests/runtime/sim/shard/identity_oracle.hpp"
#include "tests/runtime/sim/shard/workload.hpp"

namespace synod::test::shard_sim {

class cluster_oracle {
 public:
  /// Without `identity`, no disk may be damaged, and only a removal may stop a node.
  cluster_oracle(shard_world& in, shard_hosts& hosts, identity_oracle const* identity = nullptr)
      : world_(in), hosts_(hosts), identity_(identity) {}

  /// The newest map that any running node has shown.
  shard_map const& map() {
    for (auto const& [id, node] : hosts_.nodes()) {
      shard_map const* const own = node.runs() ? node.process->node->network().map() : nullptr;
      if (own != nullptr && (map_.shards() == 0 || own->version > map_.version)) map_ = *own;
    }
    return map_;
  }

  /// What must hold at any time.
  void sample() {
    for (auto const& [id, node] : hosts_.nodes()) {
      if (node.runs()) {
        std::vector<replica_record>& known = replicas_[node.process];
        known.resize(std::max<std::size_t>(known.size(), map_.shards() + 1));
        map_.for_each_group([&, &one = node](group_id group) {
          sample(one, group, known[group == metadata_group ? 0 : group + 1]);
        });
      } else if (node.failure &&
                 (identity_ == nullptr || (node.failure->kind == failure_kind::removed &&
                                           !identity_->leaving.contains(id)))) {
        world_.violate("node " + std::to_string(id) + " stopped: " + node.failure->what());
      }
    }
  }

  /// Lets time pass until `obstacle` returns nothing. Fails the run if that takes too long.
  template <class Obstacle>
  bool await(duration limit, Obstacle obstacle) {
    for (instant const end = world_.now() + limit; !world_.is_decided();
         world_.pass(milliseconds(100))) {
      std::string const why = obstacle();
      if (why.empty()) return true;
      if (world_.now() >= end) world_.violate("no progress: " + why);
    }
    return false;
  }
  /// Sends no request, so the cluster has to repair itself.
  bool await_rest(duration limit) {
    return await(limit, [this] { return unrest(); });
  }
  /// Empty if the cluster is at rest.
  std::string unrest() {
    std::string why = unsettled_nodes();
    map_.for_each_group([&](group_id group) {
      std::string const found = why.empty() ? unsettled(group) : "";
      if (!found.empty()) why = group_label(group) + " " + found;
    });
    return why;
  }
  /// Runs `start(n, then)` for each `n` below `total`, 64 at a time. Each must be done.
  template <class Start>
  bool expect_done(std::string const& what, std::uint32_t total, Start start) {
    started_ = finished_ = 0;
    next_ = [=, this] {
      if (started_ == total || world_.is_decided()) return;
      start(started_++, [=, this](call_status status) {
        if (status != call_status::done) world_.violate(what + ": " + name_of(status));
        ++finished_;
        next_();
      });
    };
    for (int i = 0; i < 64; ++i) next_();
    return await(minutes(5), [&] { return finished_ == total ? "" : what + " never ends"; });
  }
  bool expect_deposits(std::string const& when, workload& work, bank_client& bank) {
    return expect_done("a deposit " + when, work.accounts(),
                       [&](std::uint32_t account, workload::continuation const& then) {
                         work.issue(bank, {{account, ledger::probe_amount}}, {}, then);
                       });
  }
  void check_history(workload& work, bank_client& bank) {
    auto const audit = [&](std::uint32_t, workload::continuation const& then) {
      work.audit(bank, {}, then);
    };
    if (expect_done("the final audit", 1, audit)) work.check();
  }

 private:
  struct replica_record {
    node_id latest;
    bool is_deleted = false;
    bool is_asleep = false;
  };

  void sample(shard_hosts::slot const& node, group_id group, replica_record& known) {
    hosted_groups const& groups = node.groups();
    node_id const replica = groups.replica_of(group);
    if (replica == node_id{}) {
      known.is_deleted = true;
      return;
    }
    if (replica < known.latest || (replica == known.latest && known.is_deleted))
      world_.violate(group_label(group) + ": a deleted replica has returned");
    if (known.latest != node_id{} && replica != known.latest)
      world_.count("seen: a group returns to a node");
    if (known.is_asleep && !groups.is_asleep(group)) world_.count("seen: a replica wakes");
    known = {replica, false, groups.is_asleep(group)};
    if (groups.leads(group)) check_new_voter(groups, group);
  }
  void check_new_voter(hosted_groups const& leader, group_id group) {
    replica_move const* const moving = map().move_of(group);
    if (moving == nullptr) return;
    if (moving->is_cancelled && cancelled_.insert({group, moving->to}).second)
      world_.count("seen: a cancelled move");
    if (identity_ != nullptr && identity_->is_damaged(host_of(moving->to).process->host())) return;
    auto const members = leader.committed_members(group);
    group_member const* const target = members ? members->find(moving->to) : nullptr;
    if (target != nullptr && (target->votes() || target->joining) &&
        host_of(moving->to).disk->replica_of(group) < moving->to)
      world_.violate(group_label(group) +
                     ": a replica is promoted before it has received anything");
  }
  shard_hosts::slot const& host_of(node_id replica) const {
    return hosts_.at(static_cast<std::size_t>(node_of(replica).value));
  }

  std::string unsettled_nodes() {
    if (!map().moves.empty()) return group_label(map_.moves.begin()->first) + " is still moving";
    for (map_node const& each : map_.nodes) {
      std::string const name = "node " + std::to_string(each.id.value);
      if (each.is_draining) return name + " is still draining";
      if (!host_of(each.id).runs()) continue;
      shard_map const* const own = host_of(each.id).process->node->network().map();
      if (own == nullptr || *own != map_) return name + " has another map";
      for (map_node const& peer : map_.nodes) {
        if (host_of(peer.id).runs() && !host_of(each.id).process->node->network().is_up(peer.id))
          return name + " has no connection with node " + std::to_string(peer.id.value);
      }
    }
    return map_.shards() == 0 ? "no node has a map" : "";
  }
  std::string unsettled(group_id group) const {
    hosted_groups const* leader = nullptr;
    for (map_node const& each : map_.nodes) {
      shard_hosts::slot const& node = host_of(each.id);
      if (!node.runs()) continue;
      if (node.groups().replica_of(group) != map_.replica_on(group, each.id))
        return "is not where the map says";
      if (node.groups().leads(group) && std::exchange(leader, &node.groups()) != nullptr)
        return "has two leaders";
    }
    if (leader == nullptr) return "has no leader";
    if (group != metadata_group) {
      if (char const* const left = leftovers(static_cast<shard_state const&>(leader->state(group))))
        return left;
    }
    auto const members = leader->committed_members(group);
    if (!members) return "has not committed its members";
    for (group_member const& each : members->members) {
      if (map_.replica_on(group, node_of(each.node)) != each.node)
        return std::string{each.votes() ? "has a voter" : "has a learner"} + " on node " +
               std::to_string(node_of(each.node).value) + " that the map lacks";
    }
    for (node_id const replica : map_.row(group)) {
      group_member const* const member = members->find(replica);
      if (member == nullptr || !member->votes()) return "lacks a voter that the map names";
      if (!host_of(replica).runs()) continue;
      hosted_groups const& groups = host_of(replica).groups();
      if (!groups.is_asleep(group)) return "is awake";
      if (groups.applied(group) != leader->applied(group)) return "has a lagging replica";
      if (groups.state(group).fingerprint() != leader->state(group).fingerprint())
        return "has replicas that differ";
    }
    return {};
  }
  static char const* leftovers(shard_state const& state) {
    if (!state.transactions().open.empty()) return "holds locks";
    if (!state.transactions().outcomes.empty()) return "keeps outcome records";
    if (!ledger_in(state).prepared.empty()) return "has a prepare without commit or abort";
    return ledger_in(state).timer ? "has a deadline that does not expire" : nullptr;
  }

  shard_world& world_;
  shard_hosts& hosts_;
  identity_oracle const* identity_;
  shard_map map_;
  std::map<shard_process const*, std::vector<replica_record>> replicas_;  // never iterated
  std::set<std::pair<group_id, node_id>> cancelled_;
  std::function<void()> next_;
  std::uint32_t started_ = 0;
  std::uint32_t finished_ = 0;
};

}  // namespace synod::test::shard_sim
