// SPDX-License-Identifier: BSL-1.0
// Scripts in which a node loads a snapshot or is far behind, and must not take responsibility.
#pragma once

#include <cstddef>
#include <vector>

#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

class lagging_scripts : public script_base {
 public:
  using script_base::script_base;

  void shut_down_leader() {
    if (!begin_load()) return;
    running(leader_).hand_over({});
    expect_other_leader();
    if (!leads(ready_)) sim_.fail("the ready voter does not take over");
  }
  void transfer_to_loader() {
    if (!begin_load()) return;
    running(leader_).hand_over({lagging_});
    expect_other_leader();
  }
  void kill_leader() {
    if (!begin_load()) return;
    kill(leader_);
    expect_other_leader();
  }
  void prefer_loader() {
    group_.slots[3].attributes = "/priority=1";
    if (!begin_load(3)) return;
    expect_other_leader();
    end_load();
    await("the preferred leader", [&] { return leads(3); });
  }
  /// Only the loader has the last write, so it wins, and hands over before its load ends.
  void elect_loader() {
    if (!begin_load()) return;
    cut(leader_, ready_);
    write(leader_);
    kill(leader_);
    write(ready_);
    if (!running(lagging_).view().is_loading) sim_.fail("the load has ended");
  }
  /// No voter is ready to take over. Once the loads end, the leader commits without any call.
  void elect_one_of_two_loaders() {
    if (!begin_load()) return;
    std::size_t const first = lagging_;
    kill(ready_);
    for (int i = 0; i < 60; ++i) call_and_pause(leader_);
    hold_loads(ready_);
    group_.start(ready_);
    await("the second load", [&] { return running(ready_).view().is_loading; });
    sim_.run_for(seconds(3));
    kill(leader_);
    await("a leader", [&] { return leads(first) || leads(ready_); });
    sim_.run_for(seconds(1));
    for (std::size_t const id : {first, ready_}) hosts_[id].background.stalls_until = {};
    await("a commit", [&] {
      return running(first).view().applied == group_.slots[first].disk->store->live().last();
    });
  }
  void replace_by_loader() {
    bootstrap({1, 2, 3});
    fill_log(1, true);
    hold_loads(4);
    replace_first_node();
    end_load();
    await("the replacement", [&] { return group_.slots[1].disk->is_removed; });
  }
  /// Node 5 knows only node 4, whose options list it, and which has not applied a node list yet.
  void join_through_loader() {
    bootstrap({1, 2, 3});
    fill_log(1, true);
    hold_loads(4);
    install(4, {1, 2, 3, 4, 5}, true);
    group_.start(4);
    await("the load", [&] { return running(4).view().is_loading && has_member(4, 4); });
    install(5, {4, 5}, true);
    group_.start(5);
    sim_.run_for(seconds(3));
    end_load();
    await("the second join", [&] { return has_member(1, 5); });
  }
  /// The new node gets the whole log at once, and needs ten seconds to apply it.
  void replace_by_slow_node() {
    bootstrap({1, 2, 3});
    fill_log(1, false);
    auto const entries = static_cast<std::uint64_t>(running(1).view().applied.value);
    hosts_[4].step_cost = [entries] { return duration{seconds(10).ns / entries}; };
    replace_first_node();
    await("the replacement", [&] { return group_.slots[1].disk->is_removed; });
  }
  /// A follower has had a backlog of several seconds for one second.
  void shut_down_beside_slow_node() {
    leader_ = bootstrap({1, 2, 3});
    lagging_ = leader_ == 1 ? 2 : 1;  // the first among equal logs
    ready_ = 6 - leader_ - lagging_;
    build_backlog({lagging_});
    running(leader_).hand_over({});
    expect_other_leader();
  }
  /// Nobody is ready to campaign, and the fail-over must not wait for an election timeout.
  void kill_leader_of_slow_nodes() {
    group_.initial_members = 3;
    for (std::size_t const id : {1U, 2U, 3U}) {
      install(id, {1, 2, 3}, false).options.election_timeout = seconds(5);
      group_.start(id);
    }
    write(1);
    leader_ = leads(1) ? 1 : leads(2) ? 2 : 3;
    std::vector const others{after(leader_), after(after(leader_))};
    sim_.run_for(seconds(5));  // a new node refuses votes for one timeout
    build_backlog(others);
    kill(leader_);
    sim_.run_for(seconds(4));
    if (!leads(others[0]) && !leads(others[1])) sim_.fail("the fail-over waits for a timeout");
  }
  /// Small commands add up to more than the quota leaves, while the state stays the same.
  template <std::uint64_t PauseMs>
  void write_during_slow_transfer() {
    group_.initial_members = 3;
    for (std::size_t const id : {1U, 2U, 3U}) {
      service_options& options = install(id, {1, 2, 3}, false).options;
      options.quota_bytes = 200 * 4096 + 8000;
      options.snapshot_bytes_per_second = 30'000;
      group_.slots[id].arguments.padding_pages = 200;
      if (id != 3) group_.start(id);
    }
    // With few commands, the quota causes snapshots by time; with many, measurements.
    for (int i = 0; i < 200; ++i) call_and_pause(1, milliseconds(250));
    group_.start(3);
    std::uint64_t const before = running(1).view().state.length;
    for (std::uint64_t ms = 0; ms < 60'000 && running(3).view().snapshots_installed == 0;
         ms += PauseMs)
      call_and_pause(1, milliseconds(PauseMs));
    if (running(3).view().snapshots_installed == 0) sim_.fail("the transfer does not end");
    if (running(1).view().state.length < before + 40) sim_.fail("the transfer holds up writes");
  }
  /// A follower needs a full snapshot, and its scan hangs. Those of the state checks do not.
  void hang_scan_of_leader() {
    group_.protocol = protocol_version;
    group_.initial_members = 3;
    for (std::size_t const id : {1U, 2U, 3U}) {
      node_sim::node_slot& slot = install(id, {1, 2, 3}, false);
      slot.options.state_check_percent = 100;
      slot.tuning.catch_up_bytes = 50;
      group_.start(id);
    }
    write(1);
    kill(3);
    fill_log(1, true);
    leader_ = leads(1) ? 1 : 2;
    hold_loads(leader_);
    group_.start(3);
    for (int i = 0; i < 10; ++i) write(3 - leader_);
    if (leads(leader_)) sim_.fail("a leader whose scan hangs does not hand over");
  }
  /// The leader reaches only the follower that waits for its scan. The third node must take over.
  void hang_scan_of_cut_off_leader() {
    group_.protocol = protocol_version;
    bootstrap({1, 2, 3});
    kill(3);
    fill_log(1, true);
    leader_ = leads(1) ? 1 : 2;
    hold_loads(leader_);
    group_.start(3);
    sim_.run_for(seconds(1));
    cut(1, 2);
    write(3 - leader_);
  }

 private:
  void build_backlog(std::vector<std::size_t> const& slow) {
    for (std::size_t const id : slow) hosts_[id].step_cost = [] { return milliseconds(30); };
    for (int i = 0; i < 150; ++i) {
      group_.call(leader_, delivery::at_most_once, false);
      sim_.run_for(milliseconds(1));
    }
    sim_.run_for(seconds(1));
  }
  /// Afterwards `lagging_` has the whole log, and its load does not end.
  bool begin_load(std::size_t preferred = 0) {
    leader_ = bootstrap({1, 2, 3});
    lagging_ = preferred != 0 ? preferred : after(leader_);
    kill(lagging_);
    fill_log(after(lagging_), true);
    if (sim_.is_over()) return false;
    leader_ = leads(after(lagging_)) ? after(lagging_) : after(after(lagging_));
    ready_ = 6 - leader_ - lagging_;
    hold_loads(lagging_);
    group_.start(lagging_);
    await("the load", [&] { return running(lagging_).view().is_loading; });
    write(leader_);
    return !sim_.is_over();
  }
  void fill_log(std::size_t through, bool compacts) {
    for (std::size_t id = 1; compacts && id <= 3; ++id) {
      group_.slots[id].options.snapshot_entries = 10;
      if (group_.slots[id].is_up()) restart(id);
    }
    write(through);
    for (int i = 0; i < 60; ++i) call_and_pause(through);
    write(through);
  }
  void call_and_pause(std::size_t id, duration pause = milliseconds(50)) {
    group_.call(id, delivery::exactly_once, false);
    sim_.run_for(pause);
  }
  void hold_loads(std::size_t id) {
    hosts_[id].snapshot_in_place_bytes = 0;
    hosts_[id].background.stalls_until = sim_.now() + hours(1);
    lagging_ = id;
  }
  void end_load() { hosts_[lagging_].background.stalls_until = {}; }

  void expect_other_leader() {
    for (instant const end = sim_.now() + seconds(4); !sim_.is_over() && sim_.now() < end;) {
      if (leads(lagging_)) sim_.fail("a node that cannot apply leads");
      sim_.run_for(milliseconds(1));
    }
    write(ready_);
  }
  void replace_first_node() {
    group_.slots[1].may_be_removed = true;
    install(4, {1, 2, 3, 4}, true).options.replaces = 1;
    group_.start(4);
    await("the new member", [&] { return has_member(2, 4); });
    sim_.run_for(seconds(4));
    if (!sim_.is_over() && raft::votes_in(running(2).view().members, {4}))
      sim_.fail("a node that cannot apply replaces a voter");
  }

  std::size_t leader_ = 0;
  std::size_t lagging_ = 0;
  std::size_t ready_ = 0;
};

template <void (lagging_scripts::*Script)()>
inline constexpr auto run_lagging = run_script<lagging_scripts, Script>;

inline constexpr node_scenario lagging_scenarios[] = {
    {"shutdown beside a loading node", run_lagging<&lagging_scripts::shut_down_leader>},
    {"transfer to a loading node", run_lagging<&lagging_scripts::transfer_to_loader>},
    {"election beside a loading node", run_lagging<&lagging_scripts::kill_leader>},
    {"priority of a loading node", run_lagging<&lagging_scripts::prefer_loader>},
    {"election that only a loading node can win", run_lagging<&lagging_scripts::elect_loader>},
    {"election among loading nodes", run_lagging<&lagging_scripts::elect_one_of_two_loaders>},
    {"shutdown beside a node that is far behind",
     run_lagging<&lagging_scripts::shut_down_beside_slow_node>},
    {"fail-over among nodes that are far behind",
     run_lagging<&lagging_scripts::kill_leader_of_slow_nodes>},
    {"slow transfer with a quota", run_lagging<&lagging_scripts::write_during_slow_transfer<250>>},
    {"slow transfer with a quota, under load",
     run_lagging<&lagging_scripts::write_during_slow_transfer<10>>},
    {"join through a loading node", run_lagging<&lagging_scripts::join_through_loader>},
    {"replacement by a loading node", run_lagging<&lagging_scripts::replace_by_loader>},
    {"replacement by a node that is far behind",
     run_lagging<&lagging_scripts::replace_by_slow_node>}};

/// These need a machine on disk.
inline constexpr node_scenario lagging_disk_scenarios[] = {
    {"hung scan beside state checks", run_lagging<&lagging_scripts::hang_scan_of_leader>},
    {"hung scan beside a partition", run_lagging<&lagging_scripts::hang_scan_of_cut_off_leader>}};

}  // namespace synod::test
