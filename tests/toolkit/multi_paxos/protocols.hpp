// SPDX-License-Identifier: BSL-1.0
// Multi-Paxos and Zab for scenarios, as `plain` and `usual` are Raft.
#pragma once

#include <vector>

#include "synod/paxos.hpp"
#include "synod/zab.hpp"
#include "tests/toolkit/raft/group.hpp"

namespace synod::test {

/// Of what keeps elections quiet, scenarios of their own speak.
template <template <class...> class With, class... More>
using plainly = With<option::storage<memory_log>, option::pre_vote<false>,
                     option::check_quorum<false>, More...>;

struct plain_paxos : plainly<paxos::with> {};
struct plain_zab : plainly<zab::with> {};
struct usual_paxos : paxos::with<option::storage<memory_log>> {};
struct usual_zab : zab::with<option::storage<memory_log>> {};

/// The first of these nodes that leads; 0: none.
template <class Group>
name leader_of(Group const& g, std::vector<name> const& nodes) {
  for (name const n : nodes) {
    if (g.role(n) == role::leader) return n;
  }
  return 0;
}

/// These nodes lose what is not on their disks, and start again.
template <class Group>
void power_cycle(Group& g, std::vector<name> const& nodes) {
  for (name const n : nodes) {
    g.crash(n);
    g.restart(n);
  }
  g.lose_all();
}

}  // namespace synod::test
