// SPDX-License-Identifier: BSL-1.0
// Another leader at once where the connections to the old one have ended, and no change where it
// works: each voter judges by its own connection.
#include "tests/toolkit/raft/group.hpp"
#include "tests/toolkit/raft/messages.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using usual_group = basic_group<usual>;

/// Node 1 leads, and the others have just heard of it.
usual_group led_by_1(std::size_t n) {
  usual_group g(n);
  g.elect(1);
  g.tick(1);
  g.settle();
  return g;
}

std::size_t leaders(usual_group const& g, std::size_t n) {
  std::size_t count = 0;
  for (name each = 1; each <= n; ++each) {
    count += g.of(each).up && g.role(each) == role::leader ? 1 : 0;
  }
  return count;
}

}  // namespace

TEST_CASE("a leader whose process ends is replaced within milliseconds", "[OP1]") {
  for (std::size_t const n : {3u, 5u, 7u}) {
    CAPTURE(n);
    usual_group g = led_by_1(n);
    g.crash(1);
    for (name each = 2; each <= n; ++each) g.step(each, connection_lost{{1}});
    g.pass(milliseconds(40));
    CHECK(leaders(g, n) == 1);
  }
}

TEST_CASE("who notices late refuses first, and is asked again", "[OP4]") {
  usual_group g = led_by_1(3);
  g.crash(1);
  g.step(2, connection_lost{{1}});
  g.pass(milliseconds(5));
  CHECK(leaders(g, 3) == 0);
  g.step(3, connection_lost{{1}});
  g.pass(milliseconds(40));
  CHECK(leaders(g, 3) == 1);
}

TEST_CASE("who was refused asks again within rounds, where nobody else can win", "[OP4]") {
  usual_group g = led_by_1(3);
  g.propose(1, "x");
  g.lose(1, 3);
  g.settle();
  g.crash(1);
  for (name const n : {2u, 3u}) {
    CHECK(leaders(g, 3) == 0);
    g.step(n, connection_lost{{1}});
    g.pass(milliseconds(20));
  }
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("followers that notice at the same moment ask in turns", "[OP5]") {
  usual_group g(5);
  g.elect(3);
  instant earliest = g.now;
  for (name const n : {4u, 5u, 1u, 2u}) {
    g.step(n, connection_lost{{3}});
    instant const turn = g[n].next_deadline().value();
    CHECK(turn >= earliest);
    CHECK(turn <= earliest + milliseconds(1));
    earliest = turn + milliseconds(3);
  }
}

TEST_CASE("who grants a pre-vote puts off its own turn by a round", "[OP5]") {
  usual_group g = led_by_1(3);
  g.crash(1);
  for (name const n : {2u, 3u}) g.step(n, connection_lost{{1}});
  instant const after_a_round = g.now + raft::failover_round(g.see(3));
  REQUIRE(*g[3].next_deadline() < after_a_round);
  g.tick(2);
  g.deliver(2, 3);
  REQUIRE(g.saying(3, 2).yes);
  CHECK(*g[3].next_deadline() >= after_a_round);
}

TEST_CASE("a broken connection to a leader that works changes nothing",
          "[O-QUIET][OP1][OP7][OM01]") {
  usual_group g = led_by_1(3);
  g.part(1, 2);
  for (int i = 0; i < 10; ++i) {
    g.step(2, connection_lost{{1}});
    g.pass(seconds(3));
    CHECK(g.role(1) == role::leader);
    CHECK(g.term(3) == 1);
  }
}

TEST_CASE("who forgets its leader keeps its vote", "[O-VOTE][OP1][OM02]") {
  usual_group g = led_by_1(3);
  g.step(2, connection_lost{{1}});
  g.hear(2, 3, asks_for_vote(1, at{2, 1}));
  CHECK(g.said_to(2, 3) == std::vector{votes(1, false)});
  CHECK(g.vote(2) == node_id{1});
}

TEST_CASE("only the end of the connection to the leader counts", "[OP3][OP8][OM03]") {
  usual_group g = led_by_1(3);
  instant const due = *g[2].next_deadline();
  g.step(2, connection_lost{{3}});
  CHECK(g.unmoved(2));
  CHECK(g[2].next_deadline() == due);
  auto const leader = g[1].fingerprint();  // it only notes that 2 has not replied since
  auto const heartbeat = g[1].next_deadline();
  g.step(1, connection_lost{{2}});
  CHECK(g[1].fingerprint() == leader);
  CHECK(g[1].next_deadline() == heartbeat);
  CHECK(g.role(1) == role::leader);
}

TEST_CASE("who comes back does not help to depose a leader that works",
          "[votes_after_restart][OP1]") {
  usual_group g = led_by_1(3);
  g.crash(3);
  g.restart(3);
  g.part(1, 2);
  g.step(2, connection_lost{{1}});
  for (int i = 0; i < 20; ++i) {  // before node 3 has heard of anybody
    g.now = g.now + milliseconds(20);
    if (*g[2].next_deadline() <= g.now) g.tick(2);
    while (g.under_way(2, 3) != 0) g.deliver(2, 3);
    while (g.under_way(3, 2) != 0) g.deliver(3, 2);
  }
  CHECK(g.term(2) == 1);
  g.pass(seconds(3));
  CHECK(g.role(1) == role::leader);
}

TEST_CASE("the leader's next word ends the fail-over", "[OP2]") {
  usual_group g = led_by_1(3);
  g.step(2, connection_lost{{1}});
  CHECK_FALSE(g[2].leadership().leader);
  g.tick(1);
  g.settle();
  CHECK(g[2].leadership().leader == node_id{1});
  CHECK(*g[2].next_deadline() >= g.now + seconds(1));
}

TEST_CASE("a new leader has done with the fail-over") {
  usual_group g = led_by_1(3);
  g.crash(1);
  g.step(2, connection_lost{{1}});
  g.step(3, connection_lost{{1}});
  g.pass(milliseconds(40));
  for (name const n : {2u, 3u}) CHECK(g.see(n).quick_elections == 0);
}
