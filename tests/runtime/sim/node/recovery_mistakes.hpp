// SPDX-License-Identifier: BSL-1.0
// The end of a run: a disaster, and an operator who follows the plan or makes a random mistake.
//
// The group's oracles follow one cluster at a time, so the nodes run without them here. The check
// is that two clusters never both serve, unless no message can have passed between them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "synod/runtime/plain/survivor_log.hpp"
#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class recovery_mistakes final : private wire_tap {
 public:
  static constexpr char const* outcomes[] = {"recovery: a plan",
                                             "recovery: a cancelled plan",
                                             "recovery: on every node",
                                             "recovery: a restore on every node",
                                             "recovery: old nodes return",
                                             "recovery: beside a running majority",
                                             "recovery: behind a partition",
                                             "recovery: under a new ID",
                                             "recovery: an earlier restore returns",
                                             "recovery: its first node is wiped",
                                             "seen: a plan passes over an older log"};

  explicit recovery_mistakes(simulated_group& group) : group_(group), sim_(group.sim) {}

  /// The group has healed. It is retired afterwards, unless it does not suit.
  void run() {
    if (!find_members() || !take_backup()) return;
    strike();
    switch (sim_.below(7)) {
      case 0: recover_everywhere(sim_.one_in(2)); break;
      case 1: force_beside_a_majority(); break;
      case 2: force_behind_a_partition(); break;
      case 3: restore_twice(); break;
      default: follow_the_plan();
    }
    for (std::size_t const id : ids_) stop(id);
  }

 private:
  using survivor_log = runtime::survivor_log;

  struct node {
    disk_record* disk = nullptr;
    service_options options;
    member_run* run = nullptr;
  };

  std::uint64_t stamp(member_run const&) const override { return 0; }
  void before_frame(tapped_frame const&) override {}
  void after_frame(tapped_frame const&, bool) override {}

  // --- the disaster ---

  /// At least three voters, all of them up and in one configuration.
  bool find_members() {
    if (sim_.is_over() || !is_intact(group_)) return false;
    for (std::size_t id = 1; id < max_hosts; ++id) {
      if (group_.slots[id].is_up()) ids_.push_back(id);
    }
    return ids_.size() >= 3 && std::ranges::all_of(ids_, [&](std::size_t id) {
             node_slot const& slot = group_.slots[id];
             service_view const view = slot.run->service->view();
             auto const is_voter = [&](std::size_t each) {
               group_member const* const member = view.members.find({each});
               return member != nullptr && member->votes();
             };
             return !slot.may_be_removed && !slot.has_older_machine && view.cluster_id != 0 &&
                    view.members.members.size() == ids_.size() &&
                    std::ranges::all_of(ids_, is_voter);
           });
  }
  bool take_backup() {
    running_service& source = *group_.slots[any()].run->service;
    if (!source.begin_backup(seconds(5))) return false;
    bool is_whole = false;
    for (int step = 0; step < 500 && !is_whole && !sim_.is_over(); ++step) {
      is_whole = source.continue_backup(virtual_unix_microseconds(sim_) - 1000, backup_);
      sim_.run_for(milliseconds(10));
    }
    source.end_backup();
    return is_whole;
  }
  /// The nodes fail one by one under load, so that their logs differ.
  void strike() {
    std::vector<std::size_t> left = ids_;
    while (!left.empty()) {
      for (std::size_t const id : left) group_.call(id, delivery::exactly_once, false);
      sim_.run_for(sim_.up_to(milliseconds(sim_.one_in(2) ? 50 : 1000)));
      auto const next = left.begin() + static_cast<std::ptrdiff_t>(sim_.below(left.size()));
      group_.stop(*next, static_cast<ending>(sim_.below(3)));
      nodes_[*next] = {group_.slots[*next].disk, group_.slots[*next].options};
      left.erase(next);
    }
    group_.retire();
    sim_.run_for(milliseconds(10));
  }

  // --- what the operator does ---

  void recover_everywhere(bool restores) {
    record(restores ? "recovery: a restore on every node" : "recovery: on every node");
    bool const lists_all = sim_.one_in(2);
    for (std::size_t const id : ids_) {
      restores ? restore(id, id) : force(id);
      set_peers(id, lists_all);
    }
    for (std::size_t const id : ids_) {
      start(id);
      hold(sim_.up_to(seconds(3)), lists_all ? 0 : 1);
    }
    hold(seconds(5), lists_all ? 0 : 1);
  }
  void force_beside_a_majority() {
    record("recovery: beside a running majority");
    std::size_t const forced = start_all_and_stop_one();
    recover_somehow(forced, sim_.one_in(2));
    bool const knows_members = sim_.one_in(2);
    if (!knows_members) {  // as after the restore of a backup of 0.3.0
      nodes_[forced].disk->store->run_tool(
          [](any_log& log) { (void)runtime::write_note(log, former_nodes_note, ""); });
    }
    nodes_[forced].options.bootstrap = service_options{}.bootstrap;
    bool const are_hung = knows_members && sim_.one_in(2);
    for (std::size_t const id : ids_) {
      if (are_hung && id != forced) group_.host(id).pause(seconds(6));
    }
    start(forced);
    if (are_hung) sim_.run_for(seconds(6));
    hold(seconds(5), 1);
    if (is_up(forced)) sim_.fail("recovery: a forced node runs beside the old majority");
    await_service(forced == ids_[0] ? ids_[1] : ids_[0]);
  }
  void force_behind_a_partition() {
    record("recovery: behind a partition");
    std::size_t const forced = start_all_and_stop_one();
    for (std::size_t const id : ids_) {
      group_.net.between(id, forced).cut_until = group_.net.between(forced, id).cut_until =
          sim_.now() + hours(1);
    }
    recover_somehow(forced, false);
    start(forced);
    await_service(forced);
    group_.net.heal();
    expect_old_nodes_to_stop(forced);
  }
  /// The first attempt is set aside, and the others join the second.
  void restore_twice() {
    std::size_t const first = any();
    std::size_t const second = first == ids_[0] ? ids_[1] : ids_[0];
    restore(first, first);
    start(first);
    await_service(first);
    stop(first);
    node const set_aside = nodes_[first];
    restore(second, second);
    set_peers(second, true);
    start(second);
    rebuild_around(second);
    await_all_voters();
    std::size_t const stale = sim_.one_in(2) ? first : second;
    record(stale == first ? "recovery: an earlier restore returns"
                          : "recovery: its first node is wiped");
    stop(stale);
    if (stale == first) {
      nodes_[stale] = set_aside;
    } else {
      for (std::size_t const id : ids_) stop(id);
      empty_disk(stale, stale);
      set_peers(stale, false);
      nodes_[stale].options.bootstrap = service_options{}.bootstrap;
    }
    start(stale);
    if (stale == second) await_service(stale);
    for (std::size_t const id : ids_) {
      if (!is_up(id) && id != stale) start(id);
    }
    await("recovery: a stale node runs beside the later cluster", [&] { return !is_up(stale); });
    for (std::size_t const id : ids_) {
      if (id != stale) await_service(id);
    }
  }
  void follow_the_plan() {
    record("recovery: a plan");
    std::vector<runtime::survivor_report> reports;
    std::set<node_id> lost;
    for (std::size_t const id : ids_) {
      if (sim_.one_in(3) && lost.size() + 1 < ids_.size()) {
        lost.insert({id});
      } else {
        on_log(id, [&](survivor_log& log) { return log.collect(reports.emplace_back()); });
      }
    }
    runtime::survivor_plan plan;
    auto const make = [&](std::set<node_id> const& named) {
      return runtime::survivor_planner{}.run(reports, named, virtual_unix_microseconds(sim_), plan);
    };
    if (sim_.is_over()) return;
    if (!lost.empty() && !make({})) return sim_.fail("plan: it overlooks a member");
    if (auto const wrong = make(lost)) return sim_.fail(std::string{"plan: "} + wrong->what());
    plan = runtime::from_recovery_file<runtime::survivor_plan>(runtime::to_recovery_file(plan))
               .value();

    std::uint64_t applied = 0;
    for (auto const& each : reports) {
      auto const id = static_cast<std::size_t>(each.node.value);
      applied = std::max(applied, nodes_[id].disk->synced.length);
      if (each.last().index < plan.last.index) sim_.count("seen: a plan passes over an older log");
      apply(id, plan);
    }
    auto const keeper = static_cast<std::size_t>(plan.keeper.value);
    bool const lists_all = sim_.one_in(2);
    set_peers(keeper, lists_all);
    for (auto const& each : reports) {
      auto const id = static_cast<std::size_t>(each.node.value);
      start(id);
      if (is_up(id) != (id == keeper)) sim_.fail("plan: the wrong survivor starts, or none");
    }
    if (lists_all) rebuild_around(keeper);
    await_service(keeper);
    // It is ready before it has applied its log. No caller knows it, so nothing else is applied.
    await("plan: it loses a command that a survivor has applied", [&] {
      return is_up(keeper) && nodes_[keeper].run->service->view().state.length >= applied;
    });
    if (sim_.is_over()) return;
    if (lists_all) return restart_without_one(keeper);
    record("recovery: old nodes return");
    for (node_id const each : lost) start(static_cast<std::size_t>(each.value));
    expect_old_nodes_to_stop(keeper);
  }
  void apply(std::size_t id, runtime::survivor_plan const& plan) {
    auto const store = [&](survivor_log& log) {
      return log.apply(plan, [](std::string const&) { return maybe_error{}; });
    };
    on_log(id, store);
    if (sim_.one_in(4)) {
      record("recovery: a cancelled plan");
      on_log(id, [](survivor_log& log) { return log.cancel(); });
    }
    on_log(id, store);
    if (plan.keeper.value != id || !sim_.one_in(3)) return;
    sim_.count("fault: interrupted recovery");
    adapters::peer_location const self{{id},
                                       adapters::parse_peer_address(group_.address_of(id)).value()};
    std::string const why = nodes_[id].disk->store->interrupt_tool(
        [&](any_log& log) { (void)runtime::execute_stored_plan(log, self, sim_.bits()); });
    if (!why.empty()) sim_.fail("plan: the log no longer opens: " + why);
  }
  /// The others join under their old IDs, and it serves only once all have come.
  void rebuild_around(std::size_t keeper) {
    for (std::size_t const id : ids_) {
      if (id == keeper) continue;
      hold(sim_.up_to(seconds(2)), 0);
      empty_disk(id, id);
      set_peers(id, true);
      nodes_[id].options.joins = true;
      start(id);
    }
  }
  void await_all_voters() {
    await("recovery: the others do not join", [&] {
      return std::ranges::all_of(ids_, [&](std::size_t id) {
        if (!is_up(id)) return false;
        auto const members = nodes_[id].run->service->view().members;
        return !members.is_joint() && members.counts().incoming == ids_.size();
      });
    });
    sim_.run_for(seconds(1));
  }
  void restart_without_one(std::size_t keeper) {
    await_all_voters();
    for (std::size_t const id : ids_) stop(id);
    for (std::size_t const id : ids_) {
      if (id != (keeper == ids_[0] ? ids_[1] : ids_[0])) start(id);
    }
    await_service(keeper);
  }
  std::size_t start_all_and_stop_one() {
    for (std::size_t const id : ids_) start(id);
    for (std::size_t const id : ids_) await_service(id);
    sim_.run_for(sim_.up_to(seconds(8)));
    std::size_t const chosen = any();
    stop(chosen);
    return chosen;
  }
  void recover_somehow(std::size_t id, bool lists_all) {
    if (sim_.one_in(3)) {
      record("recovery: under a new ID");
      return restore(id, max_hosts + id);
    }
    sim_.one_in(2) ? restore(id, id) : force(id);
    set_peers(id, lists_all);
  }
  /// The node lists only itself.
  void restore(std::size_t host, std::size_t id) {
    restore_disk(sim_, empty_disk(host, id), group_.address_of(host), backup_.file);
    nodes_[host].disk->node = host;  // for the network
    set_peers(host, false);
    nodes_[host].options.id = id;
    nodes_[host].options.peers = std::to_string(id) + "=" + group_.address_of(host);
  }
  void force(std::size_t id) {
    error const outcome =
        recover_by_force(sim_, *nodes_[id].disk, group_.address_of(id), sim_.one_in(3));
    if (outcome.code != errc::ok) sim_.fail(outcome.what);
  }

  // --- checks ---

  /// At no time during the span do more clusters serve.
  void hold(duration span, std::size_t most) {
    for (instant const end = sim_.now() + span; sim_.now() < end && !sim_.is_over();) {
      sim_.run_for(milliseconds(50));
      std::set<std::uint64_t> clusters;
      for (std::size_t const id : ids_) {
        if (is_up(id) && nodes_[id].run->service->view().role.leads)
          clusters.insert(nodes_[id].run->service->view().cluster_id);
      }
      if (clusters.size() > most) {
        sim_.fail(most == 0 ? "recovery: a node serves before its peers have joined"
                            : "recovery: two clusters serve");
      }
    }
  }
  /// A node whose `peers` omit the recovered one may learn its address only from a leader.
  void expect_old_nodes_to_stop(std::size_t recovered) {
    auto const could_know = [&](std::size_t id) {
      return id != recovered && is_up(id) &&
             (lists_address(nodes_[id].options.peers, group_.address_of(recovered)) ||
              nodes_[id].run->service->view().role.leader);
    };
    for (int round = 0; round < 2; ++round, sim_.run_for(seconds(3))) {
      await("recovery: an old node runs beside the recovered cluster",
            [&] { return std::ranges::none_of(ids_, could_know); });
    }
    await_service(recovered);
  }
  void await_service(std::size_t id) {
    await("recovery: node " + std::to_string(id) + " does not serve",
          [&] { return is_up(id) && nodes_[id].run->service->unready().empty(); });
  }
  void await(std::string const& failure, auto const& holds) {
    instant const limit = sim_.now() + seconds(30);
    while (!sim_.is_over() && !holds()) {
      sim_.run_for(milliseconds(50));
      if (sim_.now() > limit) sim_.fail(failure);
    }
  }

  // --- nodes ---

  std::size_t any() { return ids_[sim_.below(ids_.size())]; }
  bool is_up(std::size_t id) { return nodes_[id].run != nullptr && nodes_[id].run->is_up(); }
  void record(char const* what) {
    sim_.count(what);
    sim_.trace(what);
  }
  void on_log(std::size_t id, auto const& action) {
    nodes_[id].disk->store->run_tool([&](any_log& log) {
      survivor_log survivor{log, "synod", {id}};
      if (auto const wrong = action(survivor)) sim_.fail(std::string{"plan: "} + wrong->what());
    });
  }
  disk_record& empty_disk(std::size_t host, std::size_t id) {
    disk_record& disk = group_.disks.emplace_back();
    disk.node = id;
    disk.store = std::make_shared<file_disk>(sim_, id, milliseconds(1));
    return *(nodes_[host].disk = &disk);
  }
  void set_peers(std::size_t id, bool lists_all) {
    service_options& options = nodes_[id].options;
    options.joins = false;
    options.replaces = 0;
    options.peers.clear();
    for (std::size_t const each : ids_) {
      if (lists_all || each == id)
        merge_node_lists(options.peers, std::to_string(each) + "=" + group_.address_of(each));
    }
  }
  void start(std::size_t id) {
    if (sim_.is_over()) return;
    disk_record& disk = *nodes_[id].disk;
    member_run& run = *(nodes_[id].run = &group_.runs.emplace_back());
    run.disk = &disk;
    run.on_apply = [](chain_state const&) {};
    node_slot const& slot = group_.slots[id];
    service_setup setup{nodes_[id].options, slot.tuning, slot.arguments, &run.on_apply,
                        &disk.database};
    setup.tuning.sessions.seed = sim_.bits();
    setup.options.open_log = [&disk](log_opening const& by, std::string&) {
      disk.store->hooks.on_progress = by.on_progress;
      return disk.store->opened();
    };
    setup.clients = "h:" + std::to_string(800 + id);  // which the clients do not know
    setup.on_failure = [this, &run](std::string const& why, failure_kind) {
      group_.trace(run.disk->node, "stopped: " + why);
      run.has_failed = true;
      sim_.after({}, [&run] { end(run); });
    };
    try {
      group_.host(id).start(run, *this, group_.kind, setup);
    } catch (service_error const& failure) {
      group_.trace(id, failure.what());
      disk.store->crash(false);
    }
  }
  void stop(std::size_t id) {
    if (nodes_[id].run != nullptr) end(*nodes_[id].run);
  }
  static void end(member_run& run) {
    if (!run.service) return;
    run.endpoint->kill(true);
    run.client_port->kill(true);
    run.service.reset();
    run.disk->store->crash(false);
  }

  simulated_group& group_;
  world& sim_;
  std::vector<std::size_t> ids_;
  std::map<std::size_t, node> nodes_;
  backup_copy backup_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

namespace synod::test {

/// The same on a new cluster, so that a few seeds reach every mistake.
struct recovery_scripts : script_base {
  using script_base::script_base;

  void random_mistake() {
    bootstrap({1, 2, 3});
    node_sim::recovery_mistakes{group_}.run();
  }
  /// The cluster comes from a recovery of one that had no ID yet, so its lineage is 0.
  void mistake_after_an_early_recovery() {
    group_.protocol = protocol_version;
    group_.initial_members = 3;
    install(1, {1, 2, 3}, false);
    group_.start(1);
    sim_.run_for(seconds(1));
    kill(1);
    if (node_sim::recover_by_force(sim_, *group_.slots[1].disk, "h:101").code != errc::ok)
      return sim_.fail("recovery failed");
    group_.slots[1].options.peers = "1=h:101";
    group_.start(1);
    write(1);
    for (std::size_t const id : {4U, 5U}) {
      install(id, {1, id}, true);
      group_.start(id);
      write(id);
    }
    sim_.run_for(seconds(3));
    node_sim::recovery_mistakes{group_}.run();
  }
};

inline constexpr node_scenario recovery_scenarios[] = {
    {"a disaster, and a random mistake",
     run_script<recovery_scripts, &recovery_scripts::random_mistake>},
    {"a second disaster, and a random mistake",
     run_script<recovery_scripts, &recovery_scripts::mistake_after_an_early_recovery>}};

}  // namespace synod::test
