// SPDX-License-Identifier: BSL-1.0
// Networks in which some pairs of nodes have lost each other, as in Ng, Haridi and Carbone,
// "Omni-Paxos: Breaking the Barriers of Partial Connectivity" (2023): who finds a leader?
// docs/benchmarks.md has these outcomes beside those of the authors.
#include <algorithm>

#include "tests/toolkit/multi_paxos/protocols.hpp"

using namespace synod;
using namespace synod::test;

namespace {

enum class outcome { deadlock, leaders_alternate, stable };

/// Whoever leads is asked to write, twice a second. Gives the highest term in which one has led.
template <class Config>
std::uint64_t write_for(basic_group<Config>& g, duration span) {
  std::uint64_t term = 0;
  for (instant const end = g.now + span; g.now < end; g.pass(milliseconds(500))) {
    for (name n = 1; g.knows({n}); ++n) {
      if (g.role(n) != role::leader) continue;
      term = std::max(term, g.term(n));
      g.propose(n, "after");
    }
    g.settle();
  }
  return term;
}

/// What the group does once it has had twenty election time-outs.
template <class Config>
outcome outcome_of(basic_group<Config>& g) {
  g.lose_all();
  std::uint64_t const term = write_for(g, seconds(20));
  std::size_t const before = g.oracles.committed_entries();
  bool const leader_stays = write_for(g, seconds(10)) == term;
  if (g.oracles.committed_entries() == before) return outcome::deadlock;
  return leader_stays ? outcome::stable : outcome::leaders_alternate;
}

/// Some node leads. Gives it.
template <class Config>
name elect_somebody(basic_group<Config>& g) {
  g.tick(1);
  g.settle();
  for (name n = 1; g.knows({n}); ++n) {
    if (g.role(n) == role::leader) return n;
  }
  FAIL("nobody leads");
  return 0;
}

/// All lose each other, but for one, whom everybody still reaches.
template <class Config>
void leave_only(basic_group<Config>& g, name center) {
  for (name a = 1; a <= 5; ++a) {
    for (name b = a + 1; b <= 5; ++b) {
      if (a != center && b != center) g.part(a, b);
    }
  }
}

template <class Config>
outcome quorum_loss() {
  basic_group<Config> g(5);
  name const leader = elect_somebody(g);
  leave_only(g, leader == 3 ? 2 : 3);
  return outcome_of(g);
}

// The same, but the leader is gone, and who reaches everybody has missed what was committed.
template <class Config>
outcome constrained_election() {
  basic_group<Config> g(5);
  name const leader = elect_somebody(g);
  name const center = leader == 3 ? 2 : 3;
  g.cut(center);
  g.propose(leader, "x");
  g.settle();
  g.cut(leader);
  g.mend(center);
  leave_only(g, center);
  return outcome_of(g);
}

// Three in a chain: the ends have lost each other, and one of them leads.
template <class Config>
outcome chained() {
  basic_group<Config> g(3);
  name const leader = elect_somebody(g);
  g.part(leader, leader % 3 + 1);
  return outcome_of(g);
}

TEST_CASE("partial partitions: the leader has lost its quorum") {
  CHECK(quorum_loss<plain>() == outcome::stable);
  CHECK(quorum_loss<usual>() == outcome::stable);
  CHECK(quorum_loss<plain_paxos>() == outcome::stable);
  CHECK(quorum_loss<usual_paxos>() == outcome::stable);
  CHECK(quorum_loss<plain_zab>() == outcome::stable);
  CHECK(quorum_loss<usual_zab>() == outcome::stable);
}

TEST_CASE("partial partitions: the only node that reaches a quorum lacks entries") {
  CHECK(constrained_election<plain>() == outcome::deadlock);
  CHECK(constrained_election<usual>() == outcome::deadlock);
  CHECK(constrained_election<plain_paxos>() == outcome::stable);
  CHECK(constrained_election<usual_paxos>() == outcome::stable);
  CHECK(constrained_election<plain_zab>() == outcome::deadlock);
  CHECK(constrained_election<usual_zab>() == outcome::deadlock);
}

TEST_CASE("without a pre-vote, a promise does not delay the node's own campaign",
          "[paxos_waits_for_losers]") {
  basic_group<plain_paxos> g(5);
  leave_only(g, 3);
  auto const due = g[3].next_deadline();
  g.tick(1);
  g.settle();
  REQUIRE(g.term(1) != 0);
  REQUIRE(g.term(3) == g.term(1));
  CHECK(g[3].next_deadline() == due);
}

TEST_CASE("partial partitions: a chain") {
  CHECK(chained<plain>() == outcome::stable);
  CHECK(chained<usual>() == outcome::stable);
  CHECK(chained<plain_paxos>() == outcome::leaders_alternate);
  CHECK(chained<usual_paxos>() == outcome::stable);
  CHECK(chained<plain_zab>() == outcome::stable);
  CHECK(chained<usual_zab>() == outcome::stable);
}

TEST_CASE("whoever alone has lost a leader that works changes nothing") {
  basic_group<usual_zab> g(3);
  name const leader = elect_somebody(g);
  beat(g, leader);
  for (name n = 1; n <= 3; ++n) {
    if (n == leader) continue;
    CAPTURE(n);
    g.part(leader, n);
    g.pass(seconds(10));
    CHECK(g.role(leader) == role::leader);
    g.join_again(leader, n);
    g.pass(seconds(10));
  }
}

}  // namespace
