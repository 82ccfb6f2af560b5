// SPDX-License-Identifier: BSL-1.0
// A command that throws on every node.
#pragma once

#include <cstddef>
#include <string>

#include "synod/service/reject_command.hpp"
#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

class poison_scripts : public script_base {
 public:
  using script_base::script_base;

  /// The first run of the tool loses power. Nobody tells node 4 of the rejection.
  void reject_and_join() {
    group_.protocol = protocol_version;
    group_.has_older_machine = true;  // one with migrations never replays
    bootstrap({1, 2, 3});
    group_.has_poison = true;
    for (std::size_t const node : {1U, 2U, 3U})
      group_.slots[node].disk->database.fault = {group_.calls().next_token(), true};
    group_.call(1, delivery::exactly_once, false, seconds(2));
    sim_.run_for(seconds(3));
    auto const command = detail::failed_command_in(group_.last_failure);
    if (!command) return sim_.fail("no node names the command");
    std::string const id = detail::command_id_text{*command}.text;
    for (std::size_t const node : {1U, 2U, 3U}) {
      kill(node);
      error outcome;
      auto const reject = [&](any_log& log) { outcome = reject_command(log, id); };
      node_sim::file_disk& disk = *group_.slots[node].disk->store;
      if (std::string const why = disk.interrupt_tool(reject); !why.empty()) return sim_.fail(why);
      disk.run_tool(reject);
      if (outcome.code != errc::ok) return sim_.fail(outcome.what);
    }
    for (int round = 0; round < 8; ++round, sim_.run_for(seconds(1))) {
      for (std::size_t const node : {1U, 2U, 3U}) group_.start(node);  // unless it runs
    }
    group_.has_poison = false;
    install(4, {1, 2, 3, 4}, true).disk->database.fault = group_.slots[1].disk->database.fault;
    group_.start(4);
    for (std::size_t const node : {1U, 2U, 3U, 4U}) write(node);
  }

  /// The node fails, is repaired, and is killed as soon as it has executed the command. Its earlier
  /// failure does not count for the rejection that follows.
  void reject_after_a_repair() {
    group_.features.forgets_commits = true;
    bootstrap({1});
    group_.has_poison = true;
    node_sim::apply_fault& fault = group_.slots[1].disk->database.fault;
    fault = {group_.calls().next_token(), true};
    group_.call(1, delivery::exactly_once, false, seconds(2));
    sim_.run_for(seconds(3));
    auto const command = detail::failed_command_in(group_.last_failure);
    if (!command) return sim_.fail("no node names the command");
    fault.throws = false;
    group_.start(1);
    await("the command", [&] { return fault.has_executed; });
    kill(1);
    group_.slots[1].disk->store->run_tool([&](any_log& log) {
      error const outcome = reject_command(log, detail::command_id_text{*command}.text);
      if (outcome.code != errc::ok) sim_.fail(outcome.what);
    });
    group_.start(1);
    write(1);
  }
};

inline constexpr node_scenario poison_scenarios[] = {
    {"rejection of a poison command", run_script<poison_scripts, &poison_scripts::reject_and_join>},
    {"rejection after a repair",
     run_script<poison_scripts, &poison_scripts::reject_after_a_repair>}};

}  // namespace synod::test
