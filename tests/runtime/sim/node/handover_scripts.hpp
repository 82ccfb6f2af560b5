// SPDX-License-Identifier: BSL-1.0
// Scripts of the node simulation in which a leader hands over to a node that cannot be elected.
#pragma once

#include <cstddef>
#include <cstdint>

#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

/// The followers reach only the leader, so it wins the election that follows each transfer.
class handover_scripts : public script_base {
 public:
  using script_base::script_base;

  template <std::uint64_t LeaseSeconds>
  void prefer_cut_off_node() {
    constexpr std::size_t preferred = 1;
    constexpr std::size_t hub = nodes;  // among equal logs, Zab's nodes vote for no lower ID
    group_.initial_members = nodes;
    group_.slots[preferred].attributes = "/priority=1";
    for (std::size_t id = 1; id <= nodes; ++id) {
      install(id, {1, 2, 3, 4, 5}, false).options.read_lease = seconds(LeaseSeconds);
      group_.start(id);
    }
    write(1);
    await("the preferred leader", [&] { return leads(preferred); });
    write(1);
    kill(preferred);
    separate_followers(hub);
    group_.start(preferred);
    await("another leader", [&] { return leads(hub); });
    expect_few_elections(hub);
    net_.heal();
    await("the preferred leader to return", [&] { return leads(preferred); });
  }
  void remove_sole_candidate() {
    std::size_t const leader = bootstrap({1, 2, 3, 4, 5});
    separate_followers(leader);
    group_.slots[leader].may_be_removed = true;
    running(leader).amend_nodes({}, {leader});
    await("the transfer", [&] { return !leads(leader); });
    await("the same leader", [&] { return leads(leader); });
    expect_few_elections(leader);
    net_.heal();
    await("the removal", [&] { return group_.slots[leader].disk->is_removed; });
  }

 private:
  static constexpr std::size_t nodes = 5;
  static constexpr int max_elections = 4;

  void separate_followers(std::size_t leader) {
    for (std::size_t a = 1; a <= nodes; ++a) {
      for (std::size_t b = 1; b < a; ++b) {
        if (a != leader && b != leader) cut(a, b);
      }
    }
  }
  /// For 15 seconds. Each leadership must complete a write.
  void expect_few_elections(std::size_t leader) {
    int ended = 0;
    bool was_leading = true;
    instant elected = sim_.now();
    for (instant const end = elected + seconds(15); sim_.now() < end && !sim_.is_over();) {
      if (was_leading && group_.slots[leader].run->last_write < elected)
        group_.call(leader, delivery::exactly_once, false);
      sim_.run_for(milliseconds(100));
      if (leads(leader) == was_leading) continue;
      was_leading = !was_leading;
      if (was_leading) {
        elected = sim_.now();
      } else if (group_.slots[leader].run->last_write < elected) {
        sim_.fail("a leader hands over before it has served");
      } else if (++ended > max_elections) {
        sim_.fail("transfers that fail are repeated too often");
      }
    }
  }
};

inline constexpr node_scenario handover_scenarios[] = {
    {"priority of a node that reaches no quorum",
     run_script<handover_scripts, &handover_scripts::prefer_cut_off_node<0>>},
    {"priority of a node that reaches no quorum, with read leases",
     run_script<handover_scripts, &handover_scripts::prefer_cut_off_node<2>>},
    {"removal of the only node that reaches a quorum",
     run_script<handover_scripts, &handover_scripts::remove_sole_candidate>}};

}  // namespace synod::test
