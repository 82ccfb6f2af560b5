// SPDX-License-Identifier: BSL-1.0
// Groups that agree by Multi-Paxos or Zab change their members, as those of Raft do
// (tests/toolkit/raft/members_test.cpp): what differs is how the next leader is found.
#include "synod/quorum/flexible.hpp"
#include "synod/text.hpp"
#include "tests/toolkit/multi_paxos/protocols.hpp"

using namespace synod;
using namespace synod::test;

namespace {

struct flexible_paxos : paxos::with<option::storage<memory_log>, option::quorum<writes_by<2>>> {};

static_assert(reconfigurable<raft::core<usual_paxos>>);
static_assert(reconfigurable<raft::core<usual_zab>>);
static_assert(!reconfigurable<raft::core<flexible_paxos>>);  // two quorums that elect need not meet

membership_change voter(name n) { return {{n}, role_change::voter}; }
membership_change removed(name n) { return {{n}, role_change::removed}; }

/// Three nodes, and the first of them that leads.
template <class Config>
struct three : basic_group<Config> {
  name leader = 0;
  std::vector<name> others;

  three() : basic_group<Config>(3) {
    this->pass(seconds(5));
    leader = leader_of(*this, {1, 2, 3});
    for (name n = 1; n <= 3; ++n) {
      if (n != leader) others.push_back(n);
    }
  }
};

TEMPLATE_TEST_CASE("a change of members goes on whoever leads", "[members]", usual_paxos,
                   usual_zab) {
  int const heartbeats = GENERATE(0, 1, 2, 3, 4, 5);
  CAPTURE(heartbeats);
  three<TestType> g;
  for (name const n : {4u, 5u, 6u}) g.join(n);
  REQUIRE(
      g.change(g.leader, {voter(4), voter(5), voter(6), removed(g.others[0]), removed(g.others[1])})
          .accepted);
  g.settle();
  beat(g, g.leader, heartbeats);
  g.crash(g.leader);
  g.pass(seconds(20));
  std::vector<name> rest = g.others;
  rest.insert(rest.end(), {4, 5, 6});
  name const next = leader_of(g, rest);
  CHECK(to_text(g.see(next).in_force.who) == "voters " + std::to_string(g.leader) + " 4 5 6");
  CHECK(next >= 4);
  CHECK(g.commit(4) == g.last(next));
}

TEMPLATE_TEST_CASE("a leader that is to leave hands over, without a time-out",
                   "[members][transfer]", usual_paxos, usual_zab) {
  three<TestType> g;
  REQUIRE(g.change(g.leader, {removed(g.leader)}).accepted);
  g.settle();
  instant const before = g.now;
  g.tick(g.leader);
  g.settle();
  name const next = leader_of(g, g.others);
  CHECK(g.now - before < milliseconds(500));
  beat(g, next);
  CHECK(g.see(next).in_force.who == members_of(g.others));
  g.pass(seconds(20));  // the old one asks for votes, and is told
  CHECK_FALSE(g[g.leader].next_deadline());
  CHECK(g.role(next) == role::leader);
}

TEMPLATE_TEST_CASE("newcomers vote that do not know yet that they do",
                   "[members][zab_refuses_strangers]", usual_paxos, usual_zab) {
  three<TestType> g;
  for (name const n : {4u, 5u}) g.join(n);
  REQUIRE(g.change(g.leader, {voter(4), voter(5), removed(g.others[0]), removed(g.others[1])})
              .accepted);
  g.settle();
  while (!g.see(g.leader).in_force.who.is_joint()) {
    g.tick(g.leader);
    for (name const n : {4u, 5u}) {
      if (g.see(g.leader).in_force.who.is_joint()) g.lose(g.leader, n);
    }
    g.settle();
  }
  REQUIRE_FALSE(g.see(4).in_force.who.is_joint());
  g.crash(g.leader);
  g.pass(seconds(20));
  CHECK(leader_of(g, {4, 5}) >= 4);
}

TEMPLATE_TEST_CASE("those who have left elect nobody, whatever they remember",
                   "[M13][members][paxos_promises_former_members]", usual_paxos, usual_zab) {
  three<TestType> g;
  name const cut_off = g.others[0];  // it never hears of the change
  g.cut(cut_off);
  for (name const n : {4u, 5u}) g.join(n);
  REQUIRE(
      g.change(g.leader, {voter(4), voter(5), removed(cut_off), removed(g.others[1])}).accepted);
  beat(g, g.leader);
  REQUIRE(to_text(g.see(4).in_force.who) == "voters " + std::to_string(g.leader) + " 4 5");
  for (name const n : {g.leader, name{4}, name{5}}) g.cut(n);
  g.mend(cut_off);
  for (int i = 0; i < 20; ++i) {
    g.pass(milliseconds(500));
    for (name const n : g.others) CHECK(g.role(n) != role::leader);
  }
}

TEMPLATE_TEST_CASE("between two configurations each of them must commit, and elect",
                   "[members][M13][F7][Z8]", usual_paxos, usual_zab) {
  three<TestType> g;
  std::vector<name> const newcomers{4, 5};
  for (name const n : newcomers) g.join(n);
  REQUIRE(g.change(g.leader, {{{4}, role_change::learner}, {{5}, role_change::learner}}).accepted);
  beat(g, g.leader);
  REQUIRE(g.change(g.leader, {voter(4), voter(5), removed(g.others[0]), removed(g.others[1])},
                   leave_joint::explicitly)
              .accepted);
  beat(g, g.leader);
  std::vector<name> const away = GENERATE(false, true) ? g.others : newcomers;
  for (name const n : away) g.cut(n);  // three of five are left
  REQUIRE(g.propose(g.leader, "x").accepted);
  g.settle();
  CHECK(g.commit(g.leader) < g.last(g.leader));
  std::uint64_t const term = g.term(g.leader);
  g.pass(seconds(10));
  CHECK(g.term(g.leader) == term);
  g.mend(away[0]);
  g.pass(seconds(10));
  CHECK(leader_of(g, {1, 2, 3, 4, 5}) != 0);
}

TEMPLATE_TEST_CASE("one change at a time; it waits for the newcomer's log, also through snapshots",
                   "[members][M11][M12][B9][Z13]", usual_paxos, usual_zab) {
  three<TestType> g;
  g.join(4);
  g.cut(4);
  REQUIRE(g.change(g.leader, {voter(4)}).accepted);
  CHECK(g.change(g.leader, {removed(g.others[0])}).reason == refusal::full);
  beat(g, g.leader);
  for (name n = 1; n <= 3; ++n) g.compact(n, g.take_snapshot(n, g.last(n)).index.value);
  power_cycle(g, {1, 2, 3});
  g.pass(seconds(5));
  CHECK(g.see(1).in_force.who.awaits_anybody());
  g.mend(4);
  g.pass(seconds(5));
  CHECK(g.see(4).in_force.who == members_of({1, 2, 3, 4}));
}

}  // namespace
