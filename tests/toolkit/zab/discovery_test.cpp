// SPDX-License-Identifier: BSL-1.0
// Zab's election and discovery, step by step. Entry 1 is the founding configuration.
#include "synod/zab/discovery.hpp"

#include "tests/toolkit/multi_paxos/protocols.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using zab_group = basic_group<plain_zab>;

TEST_CASE("of equal histories the highest id leads", "[Z1]") {
  zab_group g(3);
  g.tick(1);
  g.settle();
  CHECK(g.role(3) == role::leader);
}

TEST_CASE("the fingerprint covers the round of an election") {
  zab_group g(3);
  g.tick(1);
  auto const in_first_round = g[1].fingerprint();
  g.tick(1);
  CHECK(g[1].fingerprint() != in_first_round);
}

TEST_CASE("the most recent history leads, whoever looks first", "[Z1]") {
  zab_group g(3);
  g.elect(3);
  g.cut(1);
  g.propose(3, "x");
  g.settle();
  g.cut(3);
  g.mend(1);
  g.tick(1);
  g.settle();
  CHECK(g.role(2) == role::leader);
  CHECK(g.content(1, 3) == "x");
}

TEST_CASE("a later epoch counts more than a longer history", "[Z1]") {
  zab_group g(3);
  g.elect(3);
  g.cut(3);
  for (int i = 0; i < 5; ++i) g.propose(3, "lost");
  g.tick(1);
  g.settle();
  REQUIRE(g.role(2) == role::leader);
  g.propose(2, "delivered");
  g.settle();
  g.cut(2);
  g.mend(3);
  g.tick(3);
  g.settle();  // it hears of the later epoch
  g.tick(1);
  g.settle();
  CHECK(g.role(1) == role::leader);
  CHECK(g.content(3, 4) == "delivered");  // its own tail is gone (TRUNC)
  CHECK(g.last(3) == g.last(1));
}

TEST_CASE("who has decided too early follows a better one after all", "[Z1]") {
  zab_group g(5);
  g.tick(1);
  raft::message vote = g.saying(1, 2);
  g.lose_all();
  auto const hears_of = [&](name from, name leader) {
    vote.number = leader;
    g.hear(1, from, vote);
  };
  hears_of(2, 3);
  hears_of(3, 3);
  REQUIRE(g.role(1) == role::follower);  // three of five would follow node 3
  g.lose_all();
  hears_of(4, 4);  // and so would node 3, which has heard it before it began its epoch
  CHECK(g.role(1) == role::pre_candidate);
  CHECK(g.saying(1, 3).number == 4);
  hears_of(3, 4);
  REQUIRE(g.role(1) == role::follower);
  g.hear(1, 4, asks_for_vote(7, g.see(4).log.last()));
  hears_of(5, 5);
  CHECK(g.role(1) == role::follower);  // it has acknowledged an epoch
}

/// Node 1 begins an epoch without asking whom the others would follow.
raft::message new_epoch(zab_group const& g, std::uint64_t epoch) {
  return asks_for_vote(epoch, g.see(1).log.last());
}

TEST_CASE("an epoch is acknowledged to one leader, once it is on disk", "[Z3][Z-03][Z03]") {
  zab_group g(3);
  g.hear(2, 1, new_epoch(g, 5));
  CHECK(g.under_way(2, 1) == 0);
  g.sync(2);
  CHECK(g.saying(2, 1).yes);
  g.hear(2, 3, new_epoch(g, 5));
  CHECK_FALSE(g.saying(2, 3).yes);
  g.crash(2);
  g.restart(2);
  CHECK(g.term(2) == 5);
  g.hear(2, 3, new_epoch(g, 5));
  CHECK_FALSE(g.said_to(2, 3).at(0).yes);
}

TEST_CASE("a new epoch is above all that were acknowledged", "[Z2]") {
  zab_group g(3);
  g.hear(1, 2, new_epoch(g, 7));  // which came to nothing
  g.sync(1);
  g.lose_all();
  g.pass(seconds(10));
  name const leader = leader_of(g, {1, 2, 3});
  REQUIRE(leader != 0);
  CHECK(g.term(leader) > 7);
  CHECK(g.term(1) == g.term(leader));
}

TEST_CASE("the first epoch that is proposed is above those that its supporters know", "[Z2]") {
  zab_group g(3);
  g.hear(1, 2, new_epoch(g, 7));  // which came to nothing
  g.sync(1);
  g.cut(2);
  g.tick(1);
  g.settle();
  CHECK(g.role(3) == role::leader);
  CHECK(g.term(3) == 8);
}

TEST_CASE("a successor leads in a new epoch") {
  zab_group g(3);
  g.elect(3);
  std::uint64_t const epoch = g.term(3);
  g.step(3, transfer_leadership{{1}});
  beat(g, 3);
  CHECK(g.role(1) == role::leader);
  CHECK(g.term(1) > epoch);
}

TEST_CASE("a node that has missed its removal is told, and deposes nobody") {
  zab_group g(3);
  g.elect(3);
  std::uint64_t const epoch = g.term(3);
  g.cut(1);
  REQUIRE(g.change(3, {{{1}, role_change::removed}}).accepted);
  beat(g, 3);
  g.mend(1);
  g.tick(1);
  g.settle();
  CHECK_FALSE(g[1].next_deadline());
  CHECK(g.role(3) == role::leader);
  CHECK(g.term(3) == epoch);
}

TEST_CASE("who finds a more recent history does not lead",
          "[G8][Z4][Z-05][zab_follows_the_stale]") {
  zab_group g(3);
  g.elect(3);
  g.cut(1);
  g.propose(3, "x");
  g.settle();
  g.cut(3);
  g.mend(1);
  g.tick(1);  // of node 2 it hears nothing, but what a wrong oracle says: both would follow node 1
  raft::message follows_1 = g.saying(1, 2);
  follows_1.yes = false;
  g.lose_all();
  g.hear(1, 2, follows_1);
  REQUIRE(g.role(1) == role::candidate);
  g.settle();
  CHECK(g.role(1) == role::follower);
  g.tick(1);
  g.settle();
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("an epoch without a proposal counts in the election, also after a restart", "[Z1][ZP1]") {
  zab_group g(3);
  g.elect(3);
  g.cut(3);
  g.propose(3, {"lost", "lost", "lost"});
  g.elect(2);
  g.crash(2);
  power_cycle(g, {1, 3});
  g.mend(3);
  g.elect(1);
  CHECK(g.content(3, 3).empty());
}

TEST_CASE("NEWEPOCH leaves when the leader has the epoch on its own disk", "[Z2][ZP2]") {
  zab_group g(3);
  g.cut(2);
  g.tick(3);
  g.deliver_all();
  REQUIRE(g.role(3) == role::candidate);
  CHECK(g.term(1) == 0);
  g.sync(3);
  g.deliver_all();
  CHECK(g.term(1) == 1);
}

TEST_CASE("a node that starts again in round 1 joins a leader, and helps to elect the next",
          "[ZP33]") {
  basic_group<usual_zab> g(3);
  for (int round = 0; round < 20; ++round) g.tick(3);
  g.lose_all();
  g.elect(3);
  std::uint64_t const epoch = g.term(3);
  g.cut(1);
  power_cycle(g, {1});
  g.pass(seconds(2));
  REQUIRE(g.role(1) == role::pre_candidate);
  g.mend(1);
  beat(g, 3, 1);
  CHECK(g.see(1).leader == node_id{3});
  CHECK(g.term(3) == epoch);
  g.crash(3);
  g.pass(seconds(4));
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("who was elected waits for no time-out when its supporter looks again",
          "[ZP34][zab_waits_in_vain]") {
  zab_group g(3);
  g.cut(3);
  g.tick(1);
  g.deliver_all();
  REQUIRE(g.role(2) == role::candidate);
  g.tick(1);
  g.deliver(1, 2);  // the timer of node 2 has not been called
  CHECK(g.role(2) == role::pre_candidate);
  g.settle();
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("a leader without a quorum steps down, and its late proposals are refused", "[Z19]") {
  basic_group<usual_zab> g(3);
  g.elect(3);
  g.propose(3, "late");
  auto const late = g.take(3, 1);
  g.cut(3);
  g.pass(seconds(5));
  CHECK(g.role(3) != role::leader);
  g.mend(3);
  g.arrive(late);
  CHECK(g.see(1).leader == node_id{2});
  CHECK_FALSE(g.saying(1, 3).yes);
}

/// The nodes 1 to 3 vote, 4 and 5 observe.
zab_group observed_group() {
  membership who = members_of({1, 2, 3});
  for (name const n : {4u, 5u}) {
    membership_change const comes{{n}, role_change::learner};
    who = who.changed({&comes, 1}).value();
  }
  zab_group g(std::vector<name>{});
  for (name n = 1; n <= 5; ++n) g.found(n, who);
  return g;
}

TEST_CASE("observers get what is committed, and no write waits for them", "[Z16]") {
  zab_group g = observed_group();
  g.tick(1);
  g.settle();
  REQUIRE(g.role(3) == role::leader);  // of the voters the highest id
  g.propose(3, "x");
  g.settle();
  beat(g, 3, 1);
  CHECK(g.content(5, g.last(3)) == "x");
  CHECK(g.commit(5) == g.last(3));
  g.cut(4);
  g.cut(5);
  g.propose(3, "y");
  g.settle();
  CHECK(g.commit(3) == g.last(3));
  g.mend(4);
  g.mend(5);
  beat(g, 3);
  CHECK(g.content(4, g.last(3)) == "y");
}

TEST_CASE("observers elect nobody", "[Z1][Z16]") {
  zab_group g = observed_group();
  g.elect(3);
  g.cut(2);
  g.cut(3);
  g.pass(seconds(60));
  CHECK(g.role(1) != role::leader);
  CHECK(g.role(4) == role::follower);
  CHECK(g.term(4) == g.term(5));
  g.mend(2);
  g.pass(seconds(10));
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("an observer's history does not count, even where it answers before the voters") {
  zab_group g = observed_group();
  g.elect(3);
  g.cut(1);
  g.cut(2);
  g.propose(3, "lost");
  g.settle();
  g.cut(3);
  g.mend(1);
  g.mend(2);
  g.tick(1);
  g.deliver_all();
  REQUIRE(g.role(2) == role::candidate);
  g.sync(2);
  g.deliver(2, 4);
  g.sync(4);
  REQUIRE(g.saying(4, 2).number > g.last(2));
  g.deliver(4, 2);
  g.settle();
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("what only an observer has is not committed, and keeps nobody from leading") {
  zab_group g = observed_group();
  g.elect(3);
  g.cut(1);
  g.cut(2);
  g.propose(3, "lost");
  g.settle();
  REQUIRE(g.content(4, g.last(3)) == "lost");
  g.cut(3);
  g.mend(1);
  g.mend(2);
  g.pass(seconds(10));
  REQUIRE(g.role(2) == role::leader);
  g.propose(2, "kept");
  g.settle();
  beat(g, 2);
  CHECK(g.content(4, g.last(2)) == "kept");
  CHECK(g.last(4) == g.last(2));
}

}  // namespace
