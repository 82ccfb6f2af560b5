// SPDX-License-Identifier: BSL-1.0
// Scripts about nodes whose programs restrict their clients.
#pragma once

#include <array>
#include <cstddef>

#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

/// A base, so that it outlives the nodes.
struct access_of_nodes {
  std::array<runtime::access_requirement, node_sim::max_hosts> access{};
};

class access_scripts : private access_of_nodes, public script_base {
 public:
  using script_base::script_base;

  /// Node 4 lacks the rules, and has no address of the node that leads.
  void join_without_rules() {
    group_.protocol = protocol_version;  // earlier programs pass no requirement on
    std::size_t const leader = bootstrap({1, 2, 3});
    for (std::size_t const id : {1U, 2U, 3U}) restart_with(id, id == leader);
    write(1);
    await("the requirement on each node",
          [&] { return access[1].is_required && access[2].is_required && access[3].is_required; });
    restart(after(leader));
    if (!access[after(leader)].blocks_clients()) sim_.fail("a restart forgets the requirement");

    install(4, {after(leader), 4}, true).tuning.synod_access = &access[4];
    access[4].on_blocked = [this] {
      if (!runtime::members_in(running_log(4)).empty()) sim_.fail("data precedes the requirement");
    };
    group_.start(4);
    sim_.run_for(seconds(5));
    if (has_member(leader, 4)) sim_.fail("a node joins without being added");
    running(leader).amend_nodes({*runtime::find_node(running(4).nodes(), {4})}, {});
    await("the added node", [&] { return running(4).view().role.leader.has_value(); });
    if (!access[4].blocks_clients()) sim_.fail("a new node serves without the rules");
    access[4].on_blocked = {};
  }

 private:
  void restart_with(std::size_t id, bool has_rules) {
    access[id].has_rules = has_rules;
    group_.slots[id].tuning.synod_access = &access[id];
    restart(id);
  }
  any_log running_log(std::size_t id) { return group_.slots[id].disk->store->opened(); }
};

inline constexpr node_scenario access_scenarios[] = {
    {"a node joins without the rules",
     run_script<access_scripts, &access_scripts::join_without_rules>}};

}  // namespace synod::test
