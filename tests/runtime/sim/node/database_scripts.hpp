// SPDX-License-Identifier: BSL-1.0
// Machines on disk: slow databases, full volumes, adoption, migrations and interrupted transfers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

class database_scripts : public script_base {
 public:
  database_scripts(node_sim::world& in, node_sim::service_kind const& kind, std::uint32_t)
      : script_base(in, kind, protocol_version) {}

  void apply_for_five_seconds() {
    std::size_t const leader = bootstrap({1, 2, 3});
    ballot const term = running(leader).view().role.ballot;
    stall(leader, seconds(5));
    write(after(leader));
    for (std::size_t const id : all) stall(id, seconds(5));
    write(leader);
    expect(running(leader).view().role.ballot == term, "a slow database causes an election");
  }
  void hang_database_of_leader() {
    std::size_t const leader = bootstrap({1, 2, 3});
    stall(leader, hours(1));
    write(after(leader));
    expect(!running(leader).unready().empty(), "a node whose database hangs is ready");
  }
  /// The only follower that the leader reaches is being replaced.
  void hang_database_during_replacement() {
    std::size_t const leader = bootstrap({1, 2, 3});
    begin_replacement(after(leader), {1, 2, 3, 4}, leader);
    cut(leader, after(after(leader)));
    stall(leader, hours(1));
    write(after(leader));
  }
  void hang_database_of_follower() {
    std::size_t const leader = bootstrap({1, 2, 3});
    std::size_t const follower = after(leader);
    hosts_[follower].background.log_weight = std::uint64_t{1} << 20;
    stall(follower, hours(1));
    for (int i = 0; i < 10; ++i) write(leader);
    log_index const last = store(follower).live().last();
    for (int i = 0; i < 5; ++i) write(leader);
    expect(store(follower).live().last() == last, "the backlog of a database has no limit");
    stall(follower, {});
    await("the follower",
          [&] { return running(follower).view().applied >= store(leader).live().last(); });
  }
  void fill_volume() {
    std::size_t const leader = bootstrap({1, 2, 3});
    files(after(leader)).is_nearly_full = true;
    sim_.run_for(seconds(2));
    std::uint64_t const before = running(leader).view().state.length;
    for (std::uint64_t token = 1; token <= 5; ++token) {
      running(leader).add({.until = hosts_[leader].now() + seconds(1)},
                          group_.kind.encode(node_sim::chain_call::command, token));
      running(leader).turn();
      sim_.run_for(seconds(1));
    }
    expect(running(leader).view().state.length == before, "a full volume takes writes");
    files(after(leader)).is_nearly_full = false;
    write(leader);

    // A database that hangs cannot report that there is room again.
    files(after(leader)).is_nearly_full = true;
    sim_.run_for(seconds(2));
    stall(after(leader), hours(1));
    for (int i = 0; i < 2; ++i) write(leader);
  }

  void reach_quota_through_stalled_follower() {
    group_.initial_members = 3;
    for (std::size_t const id : all) {
      install(id, {1, 2, 3}, false).options.quota_bytes = node_sim::chain_record({}).size() + 400;
      group_.start(id);
    }
    write(1);
    std::size_t const follower = leads(1) ? 2 : 1;
    stall(follower, hours(1));
    for (int i = 0; i < 200; ++i) {
      group_.call(follower, delivery::exactly_once, false);
      sim_.run_for(milliseconds(300));
    }
    expect(running(3).view().state.length < 130, "a stalled follower bypasses the quota");
  }

  void adopt_and_grow() {
    group_.has_older_machine = true;  // one with migrations never replays
    group_.adopted_record = "existing";
    bootstrap({1});
    install(2, {1, 2}, true);
    group_.start(2);
    write(2);
    await("the copy", [&] { return files(2).commits.back().adopted == "existing"; });
  }
  /// It finds the initial state in the log, or gets a snapshot.
  template <bool OthersAdopt>
  void found_on_other_records() {
    group_.has_older_machine = true;
    group_.adopted_record = OthersAdopt ? "existing" : "";
    bootstrap({1, 2, 3}, 2);
    group_.has_poison = true;
    files(3).commits.back().adopted = "other";
    group_.start(3);
    await("its stop",
          [&] { return group_.last_failure.find("the databases differ") != std::string::npos; });
    expect(files(3).commits.size() == 1 && files(3).commits.back().checkpoint.empty(),
           "a rejected database has changed");
    write(1);
  }

  void crash_during_migration() {
    group_.has_older_machine = true;
    bootstrap({1, 2, 3});
    for (std::size_t const id : all) {
      hosts_[id].background.longest_database_step = milliseconds(20);
      group_.slots[id].has_older_machine = false;
      restart(id);
    }
    await("the migration", [&] { return files(1).commits.back().schema.size() > 5; });
    restart(1);
    group_.stop(2, node_sim::ending::power_failure);
    group_.stop(3, node_sim::ending::orderly);
    for (std::size_t const id : {2U, 3U}) group_.start(id);
    for (std::size_t const id : all) write(id);
  }

  /// The receiver is away for longer than a snapshot is usually kept, while writes continue.
  template <bool Restarts>
  void interrupt_transfer() {
    constexpr std::size_t total = 3'000'000;
    group_.adopted_record.assign(total, 'a');
    group_.initial_members = 1;
    node_sim::node_slot& sender = install(1, {1}, false);
    sender.options.snapshot_entries = 10;
    sender.options.snapshot_bytes_per_second = total;
    group_.start(1);
    write(1);
    install(2, {1, 2}, true);
    start_receiver();
    await("half of the snapshot", [&] { return received_ > total / 2; });
    if (Restarts) group_.stop(2, node_sim::ending::power_failure);
    cut(1, 2);
    for (int i = 0; i < 25; ++i) write(1);
    net_.heal();
    if (Restarts) start_receiver();
    await("the copy", [&] { return files(2).commits.back().adopted.size() == total; });
    expect(received_ < total + total / 3, "the transfer begins again");
  }

 private:
  static constexpr std::size_t all[] = {1, 2, 3};

  node_sim::chain_database& files(std::size_t id) { return group_.slots[id].disk->database; }
  void stall(std::size_t id, duration span) {
    hosts_[id].background.database_stalls_until = sim_.now() + span;
  }
  void expect(bool holds, char const* otherwise) {
    if (!holds && !sim_.is_over()) sim_.fail(otherwise);
  }
  void start_receiver() {
    group_.start(2);
    auto& hook = store(2).hooks.on_entries;
    hook = [this, usual = hook](payload written) {
      received_ += written.bytes.size(), usual(written);
    };
  }

  std::size_t received_ = 0;
};

template <void (database_scripts::*Script)()>
inline constexpr auto run_on_disk = run_script<database_scripts, Script>;

inline constexpr node_scenario database_scenarios[] = {
    {"apply of five seconds", run_on_disk<&database_scripts::apply_for_five_seconds>},
    {"hung database of a leader", run_on_disk<&database_scripts::hang_database_of_leader>},
    {"hung database of a leader during a replacement",
     run_on_disk<&database_scripts::hang_database_during_replacement>},
    {"hung database of a follower", run_on_disk<&database_scripts::hang_database_of_follower>},
    {"full volume of a database", run_on_disk<&database_scripts::fill_volume>},
    {"quota beside a stalled database",
     run_on_disk<&database_scripts::reach_quota_through_stalled_follower>},
    {"adoption and a join", run_on_disk<&database_scripts::adopt_and_grow>},
    {"founder with records", run_on_disk<&database_scripts::found_on_other_records<false>>},
    {"founder with other records", run_on_disk<&database_scripts::found_on_other_records<true>>},
    {"crashes during a migration", run_on_disk<&database_scripts::crash_during_migration>},
    {"partition during a transfer", run_on_disk<&database_scripts::interrupt_transfer<false>>},
    {"restart during a transfer", run_on_disk<&database_scripts::interrupt_transfer<true>>}};

}  // namespace synod::test
