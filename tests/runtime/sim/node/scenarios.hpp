// SPDX-License-Identifier: BSL-1.0
// Scripted runs of the node simulation, for sequences of faults that random runs rarely produce.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

class scripted_group : public script_base {
 public:
  using script_base::script_base;

  void reuse_id_of_sole_voter() {
    if (!rejoin_with_first_entry()) return;
    expect_no_campaign(1);
    group_.slots[1].options.peers = "1=h:101";  // the options of the first node 1
    group_.slots[1].options.joins = false;
    restart(1);
    expect_no_campaign(1);
    net_.heal();
    write(1);
  }
  void recover_partial_log() {
    if (!rejoin_with_first_entry()) return;
    sim_.run_for(seconds(1));
    // A node has this note if it joined before its cluster's log had a member table.
    store(1).opened().put_note(runtime::joined_at_note,
                               "1000 " + std::to_string(running(2).view().role.ballot.value));
    group_.stop(1, node_sim::ending::orderly);
    kill(2);
    if (node_sim::recover_by_force(sim_, *group_.slots[1].disk, "h:101").code != errc::ok)
      return sim_.fail("recovery failed");
    group_.slots[1].options.peers = "1=h:101";
    group_.slots[1].options.joins = false;
    for (int start = 0; start < 2; ++start) {
      restart(1);
      await("the recovered node to lead", [&] { return leads(1); });
    }
  }
  /// Node 3 has not stored the disk of node 2, and could bootstrap again with its successor.
  void bootstrap_by_hearsay() {
    group_.initial_members = 3;
    group_.waits_for_all = true;
    for (std::size_t const id : {1u, 2u, 3u}) install(id, {1, 2, 3}, false);
    group_.start(1);
    group_.start(3);
    sim_.run_for(seconds(1));
    cut(1, 3);
    cut(2, 3);
    group_.start(2);
    sim_.run_for(seconds(3));
    if (leads(1) || leads(2)) sim_.fail("a bootstrap under `all` does not wait for a member");
    net_.heal();
    write(2);
  }
  /// The leader reaches two of four followers, and one of those has a hung disk.
  template <bool IsSuccessorLeaving>
  void hang_disk_beside_partition() {
    std::size_t const leader = bootstrap({1, 2, 3, 4, 5});
    auto const other = [&](std::size_t n) { return (leader + n - 1) % 5 + 1; };
    if (IsSuccessorLeaving) begin_replacement(other(4), {1, 2, 3, 4, 5, 6}, leader);
    group_.slots[other(1)].disk->store->hung_until = sim_.now() + hours(1);
    cut(leader, other(2));
    cut(leader, other(3));
    write(other(4));
  }
  /// The options of node 3 name node 2, which has yet to join. Node 3 restarts without a commit
  /// index, so it applies the list of nodes and its first entry as the leader in one turn.
  void join_node_that_the_leader_expects() {
    group_.features.forgets_commits = true;
    bootstrap({1});
    install(3, {1, 2, 3}, true);
    group_.start(3);
    write(3);
    kill(1);
    restart(3);
    group_.slots[1].options.election_timeout = seconds(5);
    group_.start(1);
    write(3);
    install(2, {1, 2, 3}, true);
    group_.start(2);
    await("the second join", [&] { return has_member(3, 2); });
  }
  /// The node with the longest log reaches one other node, and is heard of through that one.
  void isolate_longest_log() {
    std::size_t const leader = bootstrap({1, 2, 3, 4, 5});
    for (std::size_t a = 1; a <= 5; ++a) {
      for (std::size_t b = 1; b < a; ++b) cut(a, b);
    }
    group_.call(leader, delivery::at_most_once, false);
    sim_.run_for(seconds(5));
    net_.heal();
    std::size_t const neighbor = leader == 5 ? 4 : 5;  // the best of the others
    for (std::size_t id = 1; id <= 5; ++id) {
      if (id != leader && id != neighbor) cut(leader, id);
    }
    kill(leader == 1 ? 2 : 1);
    write(neighbor);
  }
  /// The others elect a successor long before the leader notices that it is cut off.
  void read_at_deposed_leader() {
    group_.initial_members = 3;
    for (std::size_t const id : {1U, 2U, 3U}) {
      service_options& options = install(id, {1, 2, 3}, false).options;
      options.read_lease = seconds(4);
      if (id == 1) options.election_timeout = seconds(5);
      group_.start(id);
    }
    write(2);
    await("the transfer", [&] {
      for (std::size_t const id : {2U, 3U}) running(id).hand_over({1});
      sim_.run_for(seconds(1));
      return leads(1);
    });
    write(1);
    cut(1, 2);
    cut(1, 3);
    write(2);
    group_.call(1, delivery::question, false);
    sim_.run_for(seconds(1));
  }
  void bootstrap_without_learner() {
    group_.initial_members = 2;
    group_.waits_for_all = true;
    group_.slots[2].attributes = "/learner";
    for (std::size_t const id : {1U, 2U}) install(id, {1, 2}, false);
    group_.start(1);
    sim_.run_for(seconds(3));
    if (leads(1)) sim_.fail("a bootstrap under `all` does not wait for a learner");
    group_.start(2);
    write(2);
  }
  /// The leader meets node 3 while its link to the other member is open, but carries nothing.
  void meet_last_member_behind_stalled_link() {
    std::size_t const leader = bootstrap({1, 2, 3}, 2);
    std::size_t const other = 3 - leader;
    cut(leader, other);
    cut(3, other);
    group_.start(3);
    sim_.run_for(seconds(2));
    if (running(leader).view().cluster_id != 0) sim_.fail("a cluster ID before all know all disks");
    net_.heal();
    await("a cluster ID", [&] { return running(leader).view().cluster_id != 0; });
  }
  /// Node 3 moves while node 2 is down. Node 1 still dials the old address.
  void move_highest_id() {
    bootstrap({1, 2, 3});
    kill(2);
    kill(3);
    group_.slots[3].options.peers = "1=h:101,2=h:102,3=h:123";
    group_.start(3);
    write(1);
  }
  /// Only a joining node has met the first disk of node 3.
  void join_after_meeting_a_wiped_disk() {
    install(3, {1, 2, 3}, false);
    install(4, {1, 3, 4}, true);
    for (std::size_t const id : {3u, 4u}) group_.start(id);
    sim_.run_for(seconds(1));
    for (std::size_t const id : {3u, 4u}) kill(id);
    bootstrap({1, 2, 3});
    group_.start(4);
    write(4);
    await("a link between nodes 3 and 4",
          [&] { return group_.slots[4].run->endpoint->has_open_link_to(3); });
  }
  /// The node is connected, but has not been admitted.
  void fill_disk_of_outsider() {
    bootstrap({1, 2, 3});
    install(4, {1, 2, 3, 4}, true).options.replaces = 7;
    group_.slots[4].disk->store->is_nearly_full = true;
    group_.slots[4].options.quota_bytes = 1;
    group_.start(4);
    await("a link", [&] { return group_.slots[4].run->endpoint->has_open_link_to(1); });
    sim_.run_for(seconds(1));
    if (has_member(1, 4)) sim_.fail("a node replaces one that does not exist");
    write(1);
  }
  void revert_follower() { revert_beside_stale_node(false); }
  void revert_leader() { revert_beside_stale_node(true); }
  void revert_after_rolling_restart() {
    std::size_t const leader = bootstrap({1, 2, 3});
    std::size_t const victim = after(leader);
    node_sim::disk_record const copy = group_.copy_of_disk(victim);
    write(leader);
    kill(victim);
    for (std::size_t const id : {leader, after(victim)}) {
      restart(id);
      write(id);
    }
    expect_fenced_on(copy);
  }
  /// A follower still has a link to the removed node when its ID joins again.
  void reuse_id_behind_stale_link() {
    std::size_t const leader = bootstrap({1, 2, 3});
    std::size_t const reused = after(leader);
    std::size_t const follower = after(reused);
    cut(reused, follower);
    remove_and_rejoin(reused, leader, {1, 2, 3});
    net_.heal();
    write(reused);
    kill(leader);
    write(follower);
  }
  /// Node 4 knows only the first disk of node 5, and keeps the cluster provisional.
  void reuse_id_beside_lagging_node() {
    std::vector<std::size_t> const all{1, 2, 3, 4, 5};
    std::size_t const leader = bootstrap(all, 3);
    group_.start(4);
    write(4);
    for (std::size_t const id : {1u, 2u, 3u}) cut(id, 4);
    group_.start(5);
    write(5);
    remove_and_rejoin(5, leader, all);
    sim_.run_for(seconds(5));
    net_.heal();
    write(4);
    write(5);
  }
  /// One node has only the first configuration, in which it and a reused ID are a majority.
  template <std::size_t Reused, std::size_t Obsolete>
  void reuse_id_beside_obsolete_candidate() {
    constexpr std::size_t reused = Reused;
    constexpr std::size_t obsolete = Obsolete;
    constexpr std::size_t leader = 6 - reused - obsolete;
    group_.initial_members = 3;
    for (std::size_t const id : {1u, 2u, 3u})
      install(id, {1, 2, 3}, false).options.election_timeout =
          milliseconds(id == leader ? 300 : 900);
    group_.start(leader);
    group_.start(obsolete);
    sim_.run_for(milliseconds(150));  // they connect, but elect nobody yet
    cut(leader, obsolete);
    kill(obsolete);
    group_.start(reused);
    write(leader);
    install(4, {leader, 4}, true);
    group_.start(4);
    write(4);
    remove(reused, leader);
    if (sim_.is_over()) return;
    node_sim::disk_record const& disk = rejoin(reused, leader, {1, 2, 3});
    await("the first entry", [&] { return disk.store->live().last() != log_index{}; });
    net_.heal();
    for (std::size_t const id : {reused, obsolete}) {
      cut(id, leader);
      cut(id, 4);
    }
    group_.start(obsolete);
    sim_.run_for(seconds(5));
    if (leads(obsolete) || leads(reused)) sim_.fail("an obsolete configuration elects a leader");
  }
  /// Only the deposed leader has the entry that removes an initial member. Its successor reaches no
  /// other node, and so cannot repeat that entry.
  void truncate_removal() {
    std::size_t const leader = bootstrap({1, 2, 3, 4});
    std::size_t const leaving = leader % 4 + 1;
    group_.slots[leaving].may_be_removed = true;
    running(leader).amend_nodes({}, {leaving});
    await("the removal", [&] { return !has_member(leader, leaving); });
    sim_.run_for(duration{1});
    for (std::size_t id = 1; id <= 4; ++id) cut(leader, id);
    std::size_t successor = leader;
    await("a successor", [&] {
      successor = successor % 4 + 1;
      return successor != leader && leads(successor);
    });
    net_.heal();
    for (std::size_t id = 1; id <= 4; ++id) {
      if (id != leader) cut(successor, id);
      if (id != successor) cut(leader, id);
    }
    sim_.run_for(seconds(1));
    if (has_member(leader, leaving) &&
        !runtime::noted_incarnation(store(leader).opened(), {leaving}))
      sim_.fail("a truncated removal forgets a member's disk");
  }
  /// Only the deposed leader has the entry that adds node 4. It must still reject a second disk.
  void wipe_during_truncated_join() {
    std::size_t const leader = bootstrap({1, 2, 3});
    auto const& log = group_.slots[after(leader)].disk->store->live();
    log_index const last = log.last();
    install(4, {leader, 4}, true);
    group_.start(4);
    await("the new list of nodes", [&] { return log.last() > last; });
    for (std::size_t const id : {after(leader), after(after(leader))})
      net_.between(leader, id).cut_until = sim_.now() + seconds(2);
    await("the new configuration", [&] { return has_member(leader, 4); });
    kill(4);
    group_.insert_empty_disk(4).replaces_wiped = true;
    group_.start(4);
    sim_.run_for(seconds(10));
  }

 private:
  void remove(std::size_t id, std::size_t leader) {
    group_.slots[id].may_be_removed = true;
    running(leader).amend_nodes({}, {id});
    await("the removal", [&] { return group_.slots[id].disk->is_removed; });
    kill(id);
  }
  void remove_and_rejoin(std::size_t id, std::size_t leader, std::vector<std::size_t> const& all) {
    remove(id, leader);
    rejoin(id, leader, all);
    await("the reused ID to join", [&] { return has_member(leader, id); });
    sim_.run_for(milliseconds(200));
  }
  node_sim::disk_record& rejoin(std::size_t id, std::size_t leader,
                                std::vector<std::size_t> const& all) {
    node_sim::disk_record& disk = *install(id, all, true).disk;
    group_.start(id);
    running(leader).amend_nodes({*runtime::find_node(running(id).nodes(), {id})}, {});
    return disk;
  }
  /// Node 2 replaces node 1. A new node 1 gets the configuration {1}, and loses its leader.
  bool rejoin_with_first_entry() {
    bootstrap({1});
    group_.slots[1].may_be_removed = true;
    install(2, {1, 2}, true).options.replaces = 1;
    group_.start(2);
    await("the replacement", [&] { return group_.slots[1].disk->is_removed; });
    write(2);
    if (sim_.is_over()) return false;
    node_sim::disk_record const& disk = rejoin(1, 2, {1, 2});
    await("the first entry", [&] { return disk.store->live().last() != log_index{}; });
    cut(1, 2);
    if (running(1).view().members.members.size() != 1) sim_.fail("the log is not partial");
    return !sim_.is_over();
  }
  /// Two nodes commit a write and stop. One returns without it, and meets only the third.
  void revert_beside_stale_node(bool reverts_leader) {
    std::size_t const leader = bootstrap({1, 2, 3});
    std::size_t const follower = after(leader);
    node_sim::disk_record const copy = group_.copy_of_disk(reverts_leader ? leader : follower);
    cut(leader, after(follower));
    write(leader);
    kill(leader);
    kill(follower);
    net_.heal();
    expect_fenced_on(copy);
  }

  void expect_no_campaign(std::size_t id) {
    if (!group_.slots[id].is_up()) return sim_.fail("the joining node has stopped");
    ballot const term = running(id).view().role.ballot;
    sim_.run_for(seconds(2));
    if (leads(id) || running(id).view().role.ballot != term) sim_.fail("a reused ID elects itself");
  }
  void expect_fenced_on(node_sim::disk_record const& copy) {
    group_.put_back(copy);
    node_sim::disk_record const& disk = *group_.slots[copy.node].disk;
    log_index const last = disk.store->live().last();
    group_.start(copy.node);
    await("the reverted node to be fenced", [&] {
      if (disk.store->live().last() > last) sim_.fail("a reverted node takes part");
      return disk.is_fenced_for_good;
    });
  }
};

inline constexpr node_scenario node_scenarios[] = {
    {"reused ID of a sole voter",
     run_script<scripted_group, &scripted_group::reuse_id_of_sole_voter>},
    {"reused ID behind a stale link",
     run_script<scripted_group, &scripted_group::reuse_id_behind_stale_link>},
    {"reused ID beside a lagging node",
     run_script<scripted_group, &scripted_group::reuse_id_beside_lagging_node>},
    {"reused ID beside an obsolete candidate",
     run_script<scripted_group, &scripted_group::reuse_id_beside_obsolete_candidate<1, 3>>},
    {"reused ID beside an obsolete candidate with a lower one",
     run_script<scripted_group, &scripted_group::reuse_id_beside_obsolete_candidate<2, 1>>},
    {"truncated removal", run_script<scripted_group, &scripted_group::truncate_removal>},
    {"wipe during a truncated join",
     run_script<scripted_group, &scripted_group::wipe_during_truncated_join>},
    {"forced recovery of a partial log",
     run_script<scripted_group, &scripted_group::recover_partial_log>},
    {"bootstrap by hearsay", run_script<scripted_group, &scripted_group::bootstrap_by_hearsay>},
    {"hung disk beside a partition",
     run_script<scripted_group, &scripted_group::hang_disk_beside_partition<false>>},
    {"hung disk beside a partition and a replacement",
     run_script<scripted_group, &scripted_group::hang_disk_beside_partition<true>>},
    {"isolation of the longest log",
     run_script<scripted_group, &scripted_group::isolate_longest_log>},
    {"read at a deposed leader",
     run_script<scripted_group, &scripted_group::read_at_deposed_leader>},
    {"bootstrap of a sole voter",
     run_script<scripted_group, &scripted_group::bootstrap_without_learner>},
    {"last member behind a stalled link",
     run_script<scripted_group, &scripted_group::meet_last_member_behind_stalled_link>},
    {"move of the highest ID", run_script<scripted_group, &scripted_group::move_highest_id>},
    {"join after meeting a wiped disk",
     run_script<scripted_group, &scripted_group::join_after_meeting_a_wiped_disk>},
    {"join of a node in the leader's options",
     run_script<scripted_group, &scripted_group::join_node_that_the_leader_expects>},
    {"full disk and quota of an outsider",
     run_script<scripted_group, &scripted_group::fill_disk_of_outsider>},
    {"reverted follower", run_script<scripted_group, &scripted_group::revert_follower>},
    {"reverted leader", run_script<scripted_group, &scripted_group::revert_leader>},
    {"revert after a rolling restart",
     run_script<scripted_group, &scripted_group::revert_after_rolling_restart>}};

}  // namespace synod::test
