// SPDX-License-Identifier: BSL-1.0
// A command that throws on every node. It needs a machine on disk: any other aborts the process.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "synod/service/reject_command.hpp"
#include "tests/sim/node/script_base.hpp"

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
    running(1).add(
        {.until = hosts_[1].now() + seconds(5)},
        group_.kind.encode(node_sim::chain_call::command, node_sim::chain_database::poison));
    running(1).turn();
    sim_.run_for(seconds(3));
    constexpr std::string_view before_id = "reject DIRECTORY ";
    std::size_t const at = group_.last_failure.find(before_id);
    if (at == std::string::npos) return sim_.fail("no node names the command");
    std::string id = group_.last_failure.substr(at + before_id.size());
    id.resize(id.find('`'));
    for (std::size_t const node : {1U, 2U, 3U}) {
      kill(node);
      error outcome;
      auto const reject = [&](any_log& log) { outcome = reject_command(log, id); };
      node_sim::file_disk& disk = *group_.slots[node].disk->store;
      if (std::string const why = disk.interrupt_tool(reject); !why.empty()) return sim_.fail(why);
      disk.run_tool(reject);
      if (outcome.code != errc::ok) return sim_.fail(outcome.what);
    }
    group_.has_poison = false;
    for (std::size_t const node : {1U, 2U, 3U}) group_.start(node);
    install(4, {1, 2, 3, 4}, true);
    group_.start(4);
    for (std::size_t const node : {1U, 2U, 3U, 4U}) write(node);
  }
};

inline constexpr node_scenario poison_scenarios[] = {
    {"rejection of a poison command",
     run_script<poison_scripts, &poison_scripts::reject_and_join>}};

}  // namespace synod::test
