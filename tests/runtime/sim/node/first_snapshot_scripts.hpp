// SPDX-License-Identifier: BSL-1.0
// Scripts in which the log has no initial state, and the snapshot that will have it is late.
// They need a typed machine: one on bytes saves its first snapshot in place.
#pragma once

#include <cstddef>

#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

class first_snapshot_scripts : public script_base {
 public:
  using script_base::script_base;

  /// The recovered node had never met another.
  void restart_after_recovery() {
    group_.protocol = protocol_version;
    group_.initial_members = 3;
    install(1, {1, 2, 3}, false);
    group_.start(1);
    sim_.run_for(seconds(1));
    kill(1);
    if (node_sim::recover_by_force(sim_, *group_.slots[1].disk, "h:101").code != errc::ok)
      return sim_.fail("recovery failed");
    group_.slots[1].options.peers = "1=h:101";
    hold_snapshots(1);
    group_.start(1);
    sim_.run_for(seconds(1));
    group_.call(1, delivery::exactly_once, false, seconds(1));
    sim_.run_for(seconds(2));
    kill(1);
    ++group_.slots[1].arguments.origin;
    release_snapshots();
    group_.start(1);
    write(1);
  }
  void join_after_upgrade() {
    upgrade();
    ++install(2, {1, 2}, true).arguments.origin;
    group_.start(2);
    sim_.run_for(seconds(3));
    release_snapshots();
    write(2);
  }
  void back_up_after_upgrade() {
    upgrade();
    sim_.after(seconds(1), [this] { release_snapshots(); });
    node_sim::backup_copy copy;
    running(1).begin_backup(seconds(5));
    await("the backup", [&] {
      return running(1).continue_backup(node_sim::virtual_unix_microseconds(sim_), copy);
    });
    running(1).end_backup();
    if (!copy.has_snapshot) sim_.fail("a restore would replay from its own initial state");
  }

 private:
  /// Opens the directory of a single node from before `history_version`.
  void upgrade() {
    group_.protocol = protocol_version;
    group_.initial_members = 1;
    install(1, {1}, false).disk->store->run_tool([](any_log& log) {
      membership alone;
      alone.add_voter({1});
      (void)log.bootstrap(alone);
      auto const held = log.wide().recover().value();
      detail::forced_entries entries{log, held,
                                     raft::core<raft_on_any_log>::next_ballot(held.hard)};
      entries.add_command(machine::session_protocol{history_version - 1});
      entries.add_command(machine::session_open{seconds(60)});
      (void)log.sync();
    });
    hold_snapshots(1);
    group_.start(1);
    sim_.run_for(seconds(2));
  }
  void hold_snapshots(std::size_t id) {
    hosts_[id].snapshot_in_place_bytes = 0;
    hosts_[id].background.stalls_until = sim_.now() + hours(1);
  }
  void release_snapshots() {
    for (node_sim::simulated_process& host : hosts_) host.background.stalls_until = {};
  }
};

template <void (first_snapshot_scripts::*Script)()>
inline constexpr auto run_first_snapshot = run_script<first_snapshot_scripts, Script>;

inline constexpr node_scenario first_snapshot_scenarios[] = {
    {"restart just after a recovery",
     run_first_snapshot<&first_snapshot_scripts::restart_after_recovery>},
    {"join just after an upgrade", run_first_snapshot<&first_snapshot_scripts::join_after_upgrade>},
    {"backup just after an upgrade",
     run_first_snapshot<&first_snapshot_scripts::back_up_after_upgrade>}};

}  // namespace synod::test
