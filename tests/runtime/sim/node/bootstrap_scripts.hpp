// SPDX-License-Identifier: BSL-1.0
// Scripts about empty disks and quorum rules.
#pragma once

#include <cstddef>
#include <vector>

#include "synod/runtime/node/admission.hpp"
#include "tests/runtime/sim/node/script_base.hpp"

namespace synod::test {

class bootstrap_scripts : public script_base {
 public:
  using script_base::script_base;

  /// The cluster has grown from one node, which still lists only itself.
  void wipe_sole_founder() {
    grow_from_one_node();
    expect_stop_after_wipe({1}, 2);
  }
  /// The others return only after it has restarted, and has outlived its probation.
  void wipe_sole_founder_in_an_outage() {
    grow_from_one_node();
    for (std::size_t const id : {2U, 3U}) kill(id);
    wipe({1});
    await("a leader", [&] { return leads(1); });
    sim_.run_for(seconds(1));
    restart(1);
    outlive_probation({1});
    group_.start(2);
    await("the wiped node to stop", [&] { return group_.slots[1].disk->is_fenced_for_good; });
  }
  /// Nodes 1 and 2 rebuild the cluster on empty disks, while node 3 is away.
  void wipe_founder_and_joiner() {
    grow_from_one_node();
    for (std::size_t const id : {2U, 3U}) kill(id);
    wipe({1});
    install(2, {1, 2}, true).disk->replaces_wiped = true;
    group_.start(2);
    await("the second history", [&] { return has_member(2, 2); });
    group_.slots[2].disk->joins = false;  // so that the oracle lets it stop
    group_.start(3);
    await("the joiner to stop", [&] { return group_.slots[2].disk->is_fenced_for_good; });
  }
  void wipe_and_shorten_peers() {
    bootstrap({1, 2, 3});
    expect_stop_after_wipe({1}, 2);
  }
  void wipe_majority_and_omit_survivor() {
    bootstrap({1, 2, 3});
    expect_stop_after_wipe({1, 2}, 3);
  }
  void meet_abandoned_node_after_probation() {
    bootstrap({1, 2, 3});
    kill(3);
    wipe({1, 2});
    sim_.run_for(seconds(5));
    outlive_probation({1, 2});
    group_.start(3);
    sim_.run_for(seconds(8));
    if (!group_.slots[1].is_up()) sim_.fail("an abandoned node stops an established cluster");
  }
  /// Three of five have bootstrapped under `majority`, and the fifth never comes.
  void start_late_member_by_default() {
    bootstrap({1, 2, 3, 4, 5}, 3);
    for (std::size_t const id : {1U, 2U, 3U, 4U}) {
      group_.slots[id].options.bootstrap = service_options{}.bootstrap;
      restart(id);
    }
    write(4);
    kill(1);
    write(2);
  }
  /// Under the new rule, node 1 is a quorum by itself.
  void change_quorum_rule() {
    bootstrap({1, 2, 3});
    for (std::size_t const id : {1U, 2U, 3U}) kill(id);
    for (std::size_t const id : {1U, 2U, 3U}) {
      if (leads(1)) sim_.fail("a node leads under a rule that another voter may lack");
      group_.slots[id].disk->differs = node_sim::difference::quorum_rule;
      group_.start(id);
      sim_.run_for(seconds(3));
    }
    write(3);
    kill(2);
    kill(3);
    restart(1);
    write(1);
  }

 private:
  void grow_from_one_node() {
    bootstrap({1});
    for (std::size_t const id : {2U, 3U}) {
      install(id, {1, id}, true);
      group_.start(id);
      write(id);
    }
  }
  void outlive_probation(std::vector<std::size_t> const& ids) {
    for (std::size_t const id : ids) hosts_[id].pause(runtime::bootstrap_probation);
    sim_.run_for(runtime::bootstrap_probation);
    sim_.run_for(seconds(3));
  }
  void wipe(std::vector<std::size_t> const& ids) {
    group_.has_admitted_stray = true;  // they form a second history before anybody can object
    for (std::size_t const id : ids) kill(id);
    for (std::size_t const id : ids) {
      node_sim::node_slot& slot = install(id, ids, false);
      slot.disk->replaces_wiped = true;
      slot.options.bootstrap = service_options{}.bootstrap;
      group_.start(id);
    }
  }
  void expect_stop_after_wipe(std::vector<std::size_t> const& ids, std::size_t survivor) {
    wipe(ids);
    for (std::size_t const id : ids) {
      await("a wiped node to stop", [&] {
        if (ids.size() == 1 && leads(id)) sim_.fail("a wiped node leads beside running survivors");
        return group_.slots[id].disk->is_fenced_for_good;
      });
    }
    if (!group_.slots[survivor].is_up()) sim_.fail("a wiped node stops one with the data");
  }
};

template <void (bootstrap_scripts::*Script)()>
inline constexpr auto run_bootstrap = run_script<bootstrap_scripts, Script>;

inline constexpr node_scenario bootstrap_scenarios[] = {
    {"wiped sole founder", run_bootstrap<&bootstrap_scripts::wipe_sole_founder>},
    {"wiped sole founder in an outage",
     run_bootstrap<&bootstrap_scripts::wipe_sole_founder_in_an_outage>},
    {"wiped founder and joiner", run_bootstrap<&bootstrap_scripts::wipe_founder_and_joiner>},
    {"wiped node that lists itself", run_bootstrap<&bootstrap_scripts::wipe_and_shorten_peers>},
    {"wiped majority that omits the survivor",
     run_bootstrap<&bootstrap_scripts::wipe_majority_and_omit_survivor>},
    {"abandoned node after the probation",
     run_bootstrap<&bootstrap_scripts::meet_abandoned_node_after_probation>},
    {"late member under the default",
     run_bootstrap<&bootstrap_scripts::start_late_member_by_default>}};

/// Only the machine on bytes has a second rule.
inline constexpr node_scenario quorum_scenarios[] = {
    {"new quorum rule", run_bootstrap<&bootstrap_scripts::change_quorum_rule>}};

}  // namespace synod::test
