// SPDX-License-Identifier: BSL-1.0
// Membership changes, step by step: rules S30 to S35 of the change itself, and the transfer of a
// leadership on which they stand.
#include "synod/text.hpp"
#include "tests/toolkit/raft/group.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using usual_group = basic_group<usual>;

membership_change voter(name n) { return {{n}, role_change::voter}; }
membership_change learner(name n) { return {{n}, role_change::learner}; }
membership_change removed(name n) { return {{n}, role_change::removed}; }

std::string text(membership const& who) { return to_text(who); }

/// Node 1 leads "joint, from voters 1 2 3 to 1 4 5", which is committed. Its next heartbeat leaves.
usual_group while_joint() {
  usual_group g(3);
  g.elect(1);
  for (name const n : {4u, 5u}) g.join(n);
  REQUIRE(g.change(1, {voter(4), voter(5), removed(2), removed(3)}).accepted);
  g.settle();
  beat(g, 1, 1);
  REQUIRE(text(g.see(1).in_force.who) == "joint, from voters 1 2 3 to 1 4 5");
  REQUIRE(g.commit(1) == g.last(1));
  return g;
}

/// Node 1 leads three, with windows of two entries.
usual_group with_small_windows() {
  usual_group g(3, {.self = {}, .max_in_flight = 2});
  g.elect(1);
  return g;
}
/// Node 1 is given more than a window, and one window goes to each of these and is acknowledged.
void round_under_load(usual_group& g, std::initializer_list<name> followers) {
  REQUIRE(g.propose(1, {"a", "b", "c", "d", "e"}).accepted);
  g.sync(1);
  for (name const n : followers) {
    while (g.under_way(1, n) != 0) g.deliver(1, n);
    g.sync(n);
    while (g.under_way(n, 1) != 0) g.deliver(n, 1);
  }
}

}  // namespace

TEST_CASE("a newcomer learns, votes once it has caught up, and the one it replaces goes",
          "[raft][members][S31][S35][promotes_the_empty]") {
  usual_group g(3);
  g.elect(1);
  for (int i = 0; i < 20; ++i) g.propose(1, "x");
  g.settle();
  g.crash(3);  // its disk is lost
  g.join(4);
  REQUIRE(g.change(1, {voter(4), removed(3)}).accepted);
  CHECK(text(g.see(1).in_force.who) == "voters 1 2 3, joining 4, leaving 3");
  g.cut(4);
  g.settle();
  beat(g, 1, 3);
  CHECK(text(g.see(1).in_force.who) == "voters 1 2 3, joining 4, leaving 3");
  g.mend(4);
  g.settle();
  beat(g, 1);
  for (name const n : {1u, 2u, 4u}) {
    CHECK(text(g.see(n).in_force.who) == "voters 1 2 4");
    CHECK(g.commit(n) == g.last(1));
  }
  // And the two that are left of the old group may lose one more.
  g.crash(2);
  g.propose(1, "y");
  std::uint64_t const last = g.last(1);
  g.settle();
  CHECK(g.commit(1) == last);
  CHECK(g.content(4, last) == "y");
}

TEST_CASE("a leader that is to leave hands over, and its successor completes the change",
          "[raft][members][S33][leads_from_outside][OP8]") {
  usual_group g(3);
  g.elect(1);
  REQUIRE(g.change(1, {removed(1)}).accepted);
  CHECK(text(g.see(1).in_force.who) == "joint, from voters 1 2 3 to 2 3");
  g.settle();
  g.tick(1);  // the joint one is committed: now 1 would have to leave
  CHECK(g.see(1).successor == node_id{2});
  CHECK(g.propose(1, "x").reason == refusal::not_leader);
  g.settle();
  REQUIRE(g.role(2) == role::leader);
  CHECK(g.term(2) == 2);
  beat(g, 2);
  CHECK(text(g.see(2).in_force.who) == "voters 2 3");
  CHECK(text(g.see(3).in_force.who) == "voters 2 3");
  CHECK(g.commit(3) == g.last(2));
  g.pass(seconds(20));  // 1 has never heard that it is out, and disturbs nobody
  CHECK(g.role(2) == role::leader);
  CHECK(g.term(2) == 2);
}

TEST_CASE("a leader that must leave, and has nobody to hand over to, keeps its pace",
          "[raft][members][O-QUIET][hastens_in_vain]") {
  group g(3);  // without check-quorum, by which it would step down
  g.elect(1);
  g.join(4);
  REQUIRE(g.change(1, {voter(4), removed(1), removed(2), removed(3)}).accepted);
  g.settle();
  for (int beats = 0; g.see(1).successor == node_id{}; ++beats) {
    REQUIRE(beats < 10);
    g.tick(1);
    if (g.see(1).successor == node_id{}) g.settle();
  }
  g.crash(4);
  int heartbeats = 0;
  for (instant const end = g.now + seconds(5); g.now < end && heartbeats < 100; ++heartbeats) {
    beat(g, 1, 1);
  }
  REQUIRE(g.role(1) == role::leader);
  CHECK(heartbeats < 60);  // ten a second
}

TEST_CASE("a node without a configuration promises no vote that it would not give",
          "[raft][members][pre_votes_without_members]") {
  usual_group g(std::vector<name>{});
  g.found(1, members_of({1, 2, 3}));
  g.join(2);
  g.cut(3);
  g.pass(seconds(10));
  CHECK(g.term(1) == 0);
}

TEST_CASE("a change goes on whoever leads", "[raft][members][S31]") {
  // Its leader is gone after so many heartbeats: while the newcomer learns, while the group is
  // joint, after all of it.
  int const heartbeats = GENERATE(0, 1, 2, 3, 4, 5);
  CAPTURE(heartbeats);
  usual_group g(3);
  g.elect(1);
  g.join(4);
  g.join(5);
  g.join(6);
  REQUIRE(g.change(1, {voter(4), voter(5), voter(6), removed(2), removed(3)}).accepted);
  g.settle();
  beat(g, 1, heartbeats);
  g.crash(1);
  g.pass(seconds(10));
  name leader = 0;
  for (name const n : {2u, 3u, 4u, 5u, 6u}) {
    if (g.role(n) == role::leader) leader = n;
  }
  REQUIRE(leader != 0);
  CHECK(text(g.see(leader).in_force.who) == "voters 1 4 5 6");
  CHECK(leader >= 4);
  CHECK(g.commit(4) == g.last(leader));
}

TEST_CASE("what cannot be done is refused, and why", "[raft][members][S31][OP20][R17]") {
  usual_group g(3);
  g.elect(1);
  CHECK(g.change(2, {removed(3)}).reason == refusal::not_leader);
  CHECK(g.change(2, {removed(3)}).leader == node_id{1});
  CHECK(g.change(1, {removed(1), removed(2), removed(3)}).reason == refusal::impossible);
  CHECK(g.change(1, {{{4}, role_change::witness}}).reason == refusal::impossible);
  g.join(4);
  REQUIRE(g.change(1, {learner(4)}).accepted);
  CHECK(g.change(1, {learner(5)}).reason == refusal::full);  // until the first is committed
  g.settle();
  CHECK(g.change(1, {removed(4)}).accepted);
  g.settle();
  g.crash(3);
  g.now = g.now + milliseconds(1200);
  g.hear(1, 2, confirms(1, 0));  // only 2 is heard
  CHECK(g.change(1, {removed(2)}).reason == refusal::no_quorum);
  CHECK(text(g.see(1).in_force.who) == "voters 1 2 3");
}

TEST_CASE("a new leader does not count on a voter that has never answered it",
          "[raft][members][OP20][counts_on_who_never_replied]") {
  usual_group g(3);
  g.crash(3);
  g.elect(1);
  CHECK(g.change(1, {removed(2)}).reason == refusal::no_quorum);
  CHECK(g.change(1, {removed(3)}).accepted);
}

TEST_CASE("a leader does not count on a voter whose connection broke, until it answers again",
          "[raft][members][OP20]") {
  usual_group g(3);
  g.elect(1);
  g.step(1, connection_lost{{3}});
  CHECK(g.change(1, {removed(2)}).reason == refusal::no_quorum);
  g.hear(1, 3, confirms(1, 0));
  CHECK(g.change(1, {removed(2)}).accepted);
}

TEST_CASE("a new leader changes nothing before an entry of its own term is committed",
          "[raft][members][S31][configures_twice][R18]") {
  usual_group g(3);
  g.tick(1);
  g.sync(1);
  g.deliver(1, 2);
  g.sync(2);
  g.deliver(2, 1);
  g.sync(1);
  g.deliver(1, 2);
  g.sync(2);
  g.deliver(2, 1);
  REQUIRE(g.role(1) == role::leader);
  CHECK(g.change(1, {removed(3)}).reason == refusal::full);
  g.settle();
  CHECK(g.change(1, {removed(3)}).accepted);
}

TEST_CASE("while joint, a quorum of each half commits", "[raft][members][S32]") {
  usual_group g = while_joint();
  std::uint64_t const joint = g.last(1);
  g.cut(2);
  g.cut(3);
  g.propose(1, "x");
  g.settle();
  CHECK(g.commit(1) == joint);  // 1, 4 and 5 are not enough
  g.mend(2);
  beat(g, 1, 1);
  CHECK(g.commit(1) > joint);
}

TEST_CASE("while joint, a quorum of each half confirms a read",
          "[raft][members][S32][S37][R14][Q04]") {
  usual_group g = while_joint();
  name const silent = GENERATE(2u, 4u);  // with the next one
  ticket const read = g.read(1);
  auto const late = g.take(1, silent);
  g.lose(1, silent + 1);
  g.settle();
  CHECK(g.ready(read) == 0);  // three of five are not enough
  g.arrive(late);
  g.settle();
  CHECK(g.ready(read) == g.last(1));
}

TEST_CASE("while joint, what a voter has confirmed counts for no later read",
          "[raft][members][S32][S37]") {
  usual_group g = while_joint();
  g.read(1);
  ticket const second = g.read(1);
  std::uint64_t const round = g.saying(1, 2).number;
  g.lose_all();
  g.hear(1, 2, confirms(1, round));
  for (name const n : {3u, 4u}) g.hear(1, n, confirms(1, round + 1));
  REQUIRE(g.ready(second) != 0);  // both at once, of which 2 has confirmed one
  ticket const third = g.read(1);
  g.hear(1, 4, confirms(1, round + 2));
  CHECK_FALSE(g.answer_to(third));
  g.hear(1, 2, confirms(1, round + 2));
  CHECK(g.ready(third) != 0);
}

TEST_CASE("while joint, a quorum of each half elects, and keeps a leader", "[raft][members][S32]") {
  usual_group g = while_joint();
  name const silent = GENERATE(2u, 4u);  // with the next one
  g.cut(silent);
  g.cut(silent + 1);
  g.now = g.now + milliseconds(1100);
  g.read(1);  // the others answer
  g.settle();
  g.tick(1);
  CHECK(g.role(1) == role::follower);
  g.pass(seconds(5));
  CHECK(g.term(1) == 1);
  g.mend(silent);
  g.pass(seconds(5));
  CHECK(g.see(1).leader);
}

TEST_CASE("what waited for voters that leave is decided without another answer",
          "[raft][members][S34][T4-23]") {
  usual_group g = while_joint();
  g.cut(2);
  g.cut(3);
  std::uint64_t const entry = g.propose(1, "x").accepted->index.value;
  ticket const read = g.read(1);
  g.settle();
  REQUIRE(g.commit(1) < entry);
  REQUIRE(g.ready(read) == 0);
  g.tick(1);
  REQUIRE(text(g.see(1).in_force.who) == "voters 1 4 5");
  CHECK(g.ready(read) != 0);
  g.sync(1);
  CHECK(g.commit(1) == entry);
}

TEST_CASE("what a leader knows of a node goes with it to its new place",
          "[raft][members][S27][S34][peers_keep_their_places]") {
  usual_group g({1, 3, 4});
  g.elect(1);
  g.cut(3);
  beat(g, 1, 12);
  REQUIRE(g.change(1, {learner(2)}).accepted);
  CHECK(g.peer(1, 2).match_index == log_index{});
  CHECK_FALSE(g[1].keeps_up({3}, g.now));
  CHECK(g[1].keeps_up({4}, g.now));
}

TEST_CASE("a learner has the log and no vote", "[raft][members][S17]") {
  usual_group g(3);
  g.elect(1);
  g.join(4);
  REQUIRE(g.change(1, {learner(4)}).accepted);
  g.settle();
  beat(g, 1);
  g.propose(1, "x");
  g.settle();
  beat(g, 1, 1);
  CHECK(text(g.see(4).in_force.who) == "voters 1 2 3, learners 4");
  CHECK(g.commit(4) == g.last(1));
  g.cut(2);
  g.cut(3);
  std::uint64_t const before = g.commit(1);
  g.propose(1, "y");
  g.settle();
  CHECK(g.commit(1) == before);
  g.crash(1);
  g.pass(seconds(10));
  CHECK(g.role(4) == role::follower);
  CHECK(g.term(4) == 1);
}

TEST_CASE("a newcomer is filled from a snapshot, and may be restarted meanwhile",
          "[raft][members]") {
  usual_group g(3);
  g.elect(1);
  for (int i = 0; i < 5; ++i) g.propose(1, "x");
  g.settle();
  g.take_snapshot(1, 5, 3000);
  g.compact(1, 5);
  g.join(4);
  g.settle();
  g.crash(4);
  g.restart(4);
  REQUIRE(g.change(1, {voter(4)}).accepted);
  g.settle();
  beat(g, 1, 1);
  g.crash(4);
  g.restart(4);
  beat(g, 1, 10);
  CHECK(text(g.see(4).in_force.who) == "voters 1 2 3 4");
  CHECK(g.commit(4) == g.last(1));
}

TEST_CASE("an empty log is right only where a node joins", "[raft][members]") {
  memory_log empty;
  raft::options o;
  o.self = {4};
  CHECK(raft::core<usual>::start(o, empty.recover().value(), {}).error().code ==
        errc::bad_recovered);
  o.joins = true;
  CHECK(raft::core<usual>::start(o, empty.recover().value(), {}));
}

TEST_CASE("leadership is handed over without a time-out",
          "[raft][transfer][S39][hands_over_early]") {
  usual_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.settle();
  g.mend(3);
  g.step(1, transfer_leadership{{3}});
  g.tick(1);
  for (message const& said : g.said_to(1, 3))
    CHECK(said.type != message_type::timeout_now);  // it lacks an entry
  g.settle();
  CHECK(g.see(1).deadline == g.now);  // now it has all
  g.tick(1);
  g.settle();
  CHECK(g.role(3) == role::leader);
  CHECK(g.term(3) == 2);
  CHECK(g.see(1).leader == node_id{3});
  g.propose(3, "y");
  g.settle();
  CHECK(g.commit(3) == g.last(3));
}

TEST_CASE("a transfer that comes to nothing ends, and the leader leads on",
          "[raft][transfer][S39]") {
  usual_group g(3);
  g.elect(1);
  g.cut(3);
  g.step(1, transfer_leadership{{3}});
  CHECK(g.propose(1, "x").reason == refusal::not_leader);
  beat(g, 1, 12);
  CHECK(g.role(1) == role::leader);
  CHECK(g.propose(1, "x").accepted);
  for (name const nobody : {1u, 9u}) {
    g.step(1, transfer_leadership{{nobody}});
    CHECK(g.see(1).successor == node_id{});
  }
}

TEST_CASE("only the leader of this term can tell a node to stand", "[raft][transfer]") {
  usual_group g(3);
  g.elect(1);
  raft::message f;
  f.type = message_type::timeout_now;
  f.term = {1};
  g.hear(2, 3, f);
  CHECK(g.unmoved(2));
  f.term = {0};
  g.hear(2, 1, f);
  CHECK(g.unmoved(2));
  f.term = {1};
  g.hear(2, 1, f);
  CHECK(g.role(2) == role::candidate);
}

TEST_CASE("an order to stand is void when its sender leads a later term", "[raft][transfer]") {
  group g(3);
  g.elect(1);
  g.crash(1);
  g.restart(1);
  g.elect(1);
  REQUIRE(g.term(2) == 2);
  raft::message f;
  f.type = message_type::timeout_now;
  f.term = {1};
  g.hear(2, 1, f);
  CHECK(g.unmoved(2));
}

TEST_CASE("only who refuses a vote can say that a node was removed", "[raft][members]") {
  usual_group g(3);
  g.elect(1);
  g.cut(1);
  while (g.role(1) != role::pre_candidate) g.tick(1);  // nobody answers
  g.mend(1);
  for (message late : {confirms(g.term(1), 9), rejects(g.term(1), 9, at{1, 0})}) {
    late.yes = false;
    late.number = 9;
    late.position = at{9, 1};
    g.hear(1, 2, late);
    CHECK(g[1].next_deadline());  // it goes on
  }
}

TEST_CASE("a node that was removed learns it, whatever it has in its log itself",
          "[raft][members]") {
  usual_group g(3);
  g.elect(1);
  g.cut(1);
  for (int i = 0; i < 9; ++i) g.propose(1, "x");
  REQUIRE(g.change(1, {removed(2)}).accepted);  // nobody else hears of it
  g.now = g.now + milliseconds(1000);
  g.elect(2);
  REQUIRE(g.change(2, {removed(1)}).accepted);
  beat(g, 2);
  REQUIRE(text(g.see(3).in_force.who) == "voters 2 3");
  g.mend(1);
  for (int i = 0; i < 30 && g[1].next_deadline(); ++i) {
    g.tick(1);
    g.settle();
  }
  CHECK_FALSE(g[1].next_deadline());
}

TEST_CASE("nobody is told that it was removed before that is committed", "[raft][members]") {
  usual_group g(3);
  g.elect(1);
  REQUIRE(g.change(1, {removed(3)}).accepted);
  g.settle();
  g.tick(1);
  REQUIRE(text(g.see(1).in_force.who) == "voters 1 2");
  message const asks = asks_for_pre_vote(2, g.see(3).log.last());
  g.hear(1, 3, asks);
  CHECK(g.said_to(1, 3).at(0).position == log_position{});
  g.settle();
  g.hear(1, 3, asks);
  CHECK(g.said_to(1, 3).at(0).position == g.see(1).in_force.at);
}

TEST_CASE("a newcomer is not removed by a configuration from before it came", "[raft][members]") {
  usual_group g(3);
  g.elect(1);
  g.cut(5);
  REQUIRE(g.change(1, {learner(5)}).accepted);
  beat(g, 1, 2);
  g.cut(3);  // it never hears of node 4
  g.join(4);
  REQUIRE(g.change(1, {voter(4)}).accepted);
  beat(g, 1);
  g.crash(4);
  g.restart(4);  // and has forgotten what is committed
  g.mend(3);
  g.tick(4);
  g.hear(3, 1, asks_to_confirm(1, 0));  // so that it refuses
  g.deliver(4, 3);
  REQUIRE(g.saying(3, 4).position.index.value > g.commit(4));
  g.deliver(3, 4);
  CHECK(g[4].next_deadline());  // it goes on
}

TEST_CASE("a leader hands over to nobody who is silent",
          "[raft][transfer][hands_over_to_the_dead]") {
  usual_group g(5);
  g.elect(1);
  g.settle();
  g.crash(2);  // its log is as long as any
  g.crash(3);
  beat(g, 1, 12);
  g.step(1, transfer_leadership{});
  CHECK(g.see(1).successor == node_id{4});
}

TEST_CASE("a leader chooses no successor who is about to leave", "[raft][transfer]") {
  usual_group g(3);
  g.elect(1);
  g.cut(4);
  REQUIRE(g.change(1, {voter(4), removed(2)}).accepted);
  g.settle();
  REQUIRE(text(g.see(1).in_force.who) == "voters 1 2 3, joining 4, leaving 2");
  g.step(1, transfer_leadership{});
  CHECK(g[1].successor() == node_id{3});
}

TEST_CASE("a leader does not hand over to a learner", "[raft][transfer]") {
  usual_group g(3);
  g.elect(1);
  g.join(4);
  REQUIRE(g.change(1, {learner(4)}).accepted);
  g.settle();
  g.step(1, transfer_leadership{{4}});
  CHECK(g.unmoved(1));
  CHECK(g.propose(1, "x").accepted);
}

TEST_CASE("who hands over sends nobody to itself", "[raft][transfer]") {
  usual_group g(3);
  g.elect(1);
  g.step(1, transfer_leadership{{2}});
  auto const said = g.propose(1, "x");
  CHECK(said.reason == refusal::not_leader);
  CHECK(said.leader == std::nullopt);
  g.tick(1);
  g.settle();
  REQUIRE(g.role(2) == role::leader);
  CHECK(g.propose(1, "x").leader == node_id{2});
}

TEST_CASE("the answers of others take nothing of the time for a transfer", "[raft][transfer]") {
  usual_group g(5);
  g.elect(1);
  g.cut(2);
  g.propose(1, "x");
  g.step(1, transfer_leadership{{2}});
  g.tick(1);
  g.settle();  // the others have the whole log now, and say so
  CHECK(g.see(1).deadline > g.now);
  CHECK(g.see(1).transfer_heartbeats_left == raft::max_transfer_heartbeats - 1);
}

TEST_CASE("a later term is written down, whatever brings it", "[raft][transfer]") {
  usual_group g(3);
  g.elect(1);
  raft::message f;
  f.type = message_type::timeout_now;
  f.term = {5};
  std::size_t const before = g.writes(2);
  g.hear(2, 3, f);
  CHECK(g.term(2) == 5);
  CHECK(g.role(2) == role::follower);
  CHECK(g.writes(2) == before + 1);
}

TEST_CASE("members change without check-quorum and pre-votes, too", "[raft][members]") {
  group g(3);
  g.elect(1);
  beat(g, 1, 30);  // longer than an election time-out
  REQUIRE(g.change(1, {removed(3)}).accepted);
  beat(g, 1);
  CHECK(text(g.see(1).in_force.who) == "voters 1 2");
  for (int i = 0; i < 5 && g[3].next_deadline(); ++i) {
    g.tick(3);
    g.settle();
  }
  CHECK_FALSE(g[3].next_deadline());  // it was told that it is out
}

TEST_CASE("a leader that is to become a learner hands over, and goes on learning",
          "[raft][members][S33]") {
  usual_group g(3);
  g.elect(1);
  REQUIRE(g.change(1, {learner(1)}, leave_joint::explicitly).accepted);
  g.settle();
  REQUIRE(g.change(1, {}).accepted);
  g.pass(seconds(5));
  REQUIRE(g.role(2) == role::leader);
  CHECK(text(g.see(1).in_force.who) == "voters 2 3, learners 1");
  CHECK(g[2].keeps_up({1}, g.now));
  g.cut(1);
  g.pass(seconds(5));
  CHECK(!g[2].keeps_up({1}, g.now));
  CHECK(g.role(1) == role::follower);
}

TEST_CASE("a leader is cut off unless it reaches a quorum of each half", "[raft][members][OP7]") {
  auto const only = [](name n) { return [n](node_id node) { return node.value == n; }; };
  usual_group g(3);
  g.elect(1);
  CHECK(g[1].is_cut_off(only(9)));
  CHECK_FALSE(g[2].is_cut_off(only(9)));
  CHECK_FALSE(g[1].is_cut_off(only(3)));
  REQUIRE(g.change(1, {learner(3)}, leave_joint::explicitly).accepted);
  CHECK(g[1].is_cut_off(only(3)));
  CHECK_FALSE(g[1].is_cut_off(only(2)));
}

TEST_CASE("no empty node gets a vote, also where the others would be a quorum",
          "[raft][members][S35]") {
  usual_group g(3);
  g.elect(1);
  g.join(4);
  CHECK(g.change(1, {voter(4)}, leave_joint::explicitly).reason == refusal::no_quorum);
  g.cut(4);
  REQUIRE(g.change(1, {learner(4)}).accepted);
  g.settle();
  CHECK(g.change(1, {voter(4)}, leave_joint::explicitly).reason == refusal::no_quorum);
  g.mend(4);
  beat(g, 1);
  CHECK(g.change(1, {voter(4)}, leave_joint::explicitly).accepted);
}

TEST_CASE("voters become learners, and their leader dies before it has that on disk",
          "[raft][members][S33][demotes_before_commit]") {
  usual_group g(3);
  g.elect(1);
  REQUIRE(g.change(1, {learner(2), learner(3)}, leave_joint::explicitly).accepted);
  g.settle();
  REQUIRE(g.change(1, {}).accepted);
  g.settle();
  g.tick(1);
  REQUIRE(text(g.see(1).in_force.who) == "voters 1, learners 2 3");
  g.deliver_all();
  g.crash(1);
  g.restart(1);
  g.pass(seconds(20));
  CHECK(g.role(1) == role::leader);
  CHECK(text(g.see(3).in_force.who) == "voters 1, learners 2 3");
}

TEST_CASE("who is as fast as a quorum keeps up, also with a full window",
          "[raft][transfer][full_windows_are_behind]") {
  usual_group g = with_small_windows();
  for (int i = 0; i < 5; ++i) {
    round_under_load(g, {2, 3});
    REQUIRE(g.peer(1, 3).next_index.value <= g.last(1));
    CHECK(g[1].keeps_up({3}, g.now));
  }
  round_under_load(g, {2});
  CHECK(g[1].keeps_up({3}, g.now));
  round_under_load(g, {2});
  CHECK_FALSE(g[1].keeps_up({3}, g.now));  // more than a window behind
}

TEST_CASE("who is still getting a snapshot does not keep up", "[raft][members][S35]") {
  usual_group g(3, {.self = {}, .max_message_bytes = 64});
  g.elect(1);
  g.cut(3);
  for (int i = 0; i < 5; ++i) g.propose(1, "x");
  g.settle();
  g.take_snapshot(1, 5, 3000);
  g.compact(1, 5);
  g.mend(3);
  g.tick(1);
  for (int i = 0; i < 4; ++i) {
    while (g.under_way(1, 3) != 0) g.deliver(1, 3);
    g.sync(3);
    while (g.under_way(3, 1) != 0) g.deliver(3, 1);
  }
  REQUIRE(g.peer(1, 3).state == replication_state::snapshot);
  REQUIRE(g.peer(1, 3).snapshot_offset() > g.commit(1));  // bytes, which are no entries
  CHECK_FALSE(g[1].keeps_up({3}, g.now));
  g.settle();
  CHECK(g[1].keeps_up({3}, g.now));
}

TEST_CASE("newcomers that have caught up and fallen silent get no votes that a quorum would need",
          "[raft][members][S35]") {
  usual_group g(3);
  g.elect(1);
  for (name const n : {4u, 5u}) g.join(n);
  REQUIRE(g.change(1, {voter(4), voter(5), removed(2), removed(3)}).accepted);
  g.settle();
  for (name const n : {4u, 5u}) g.cut(n);
  g.now = g.now + milliseconds(1100);
  g.hear(1, 2, confirms(1, 0));  // only 2 is heard
  beat(g, 1, 1);
  CHECK_FALSE(g.see(1).in_force.who.is_joint());
  g.mend(4);
  beat(g, 1);
  CHECK(text(g.see(1).in_force.who) == "voters 1 4 5");
}

TEST_CASE("a newcomer gets its vote under full load, unless it falls behind",
          "[raft][members][S35][OP18][full_windows_are_behind]") {
  bool const falls_behind = GENERATE(false, true);
  usual_group g = with_small_windows();
  g.join(4);
  REQUIRE(g.change(1, {voter(4)}).accepted);
  g.settle();
  for (int i = 0; i < 3; ++i)
    falls_behind ? round_under_load(g, {2, 3}) : round_under_load(g, {2, 3, 4});
  g.tick(1);
  CHECK(g.see(1).in_force.who.is_joint() == !falls_behind);
}

TEST_CASE("newcomers get their votes together, or once the lost one is taken back",
          "[raft][members][OP17]") {
  usual_group g(3);
  g.elect(1);
  g.join(4);
  g.cut(5);
  REQUIRE(g.change(1, {voter(4), voter(5)}).accepted);
  beat(g, 1);
  CHECK(text(g.see(1).in_force.who) == "voters 1 2 3, joining 4 5");
  REQUIRE(g.change(1, {removed(5)}).accepted);
  beat(g, 1);
  CHECK(text(g.see(4).in_force.who) == "voters 1 2 3 4");
}

TEST_CASE("a successor that stops, too, is passed over",
          "[raft][transfer][OP8][waits_for_silent_successors]") {
  usual_group g(5);
  g.elect(1);
  SECTION("by a leader that stops") { g.step(1, transfer_leadership{}); }
  SECTION("by a leader that leaves") {
    REQUIRE(g.change(1, {removed(1)}).accepted);
    g.settle();
    g.tick(1);
  }
  REQUIRE(g[1].successor() == node_id{2});
  g.crash(2);
  g.pass(milliseconds(300));
  CHECK(g.role(3) == role::leader);
  CHECK(g.term(3) == 2);
}

TEST_CASE("a leaving leader serves between transfers that time out",
          "[raft][transfer][leaving_leader_never_serves]") {
  usual_group g(3);
  g.elect(1);
  REQUIRE(g.change(1, {removed(1)}).accepted);
  g.settle();
  REQUIRE(g.propose(1, "x").accepted);
  g.sync(1);
  int serving = 0;
  for (int heartbeat = 0; heartbeat < 60; ++heartbeat) {
    g.tick(1);
    g.deliver_all();  // the followers reply, but never sync the last entry
    if (g[1].successor() == node_id{}) ++serving;
  }
  REQUIRE(g.role(1) == role::leader);
  CHECK(serving >= 45);
  g.pass(seconds(2));
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("who hands over appends nothing of its own accord, and votes",
          "[raft][transfer][S34][OP8]") {
  usual_group g(2);
  g.elect(1);
  g.join(3);
  REQUIRE(g.change(1, {voter(3)}).accepted);
  g.settle();  // the next configuration is due
  std::uint64_t const last = g.last(1);
  g.step(1, transfer_leadership{});
  CHECK(g.change(1, {removed(2)}).reason == refusal::not_leader);
  g.tick(1);
  CHECK(g.last(1) == last);
  g.settle();
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("a transfer ends with the leadership", "[raft][transfer][S39][T4-06][R26]") {
  group g(3);
  g.elect(1);
  g.cut(2);
  g.step(1, transfer_leadership{{2}});
  g.elect(3);
  g.elect(1);
  CHECK(g.propose(1, "x").accepted);
}

TEST_CASE("a successor that is told too late gets no vote for a log that is behind",
          "[raft][transfer][S39][R29]") {
  usual_group g(3);
  g.elect(1);
  g.step(1, transfer_leadership{{3}});
  g.tick(1);
  auto const late = g.take(1, 3, 1);
  REQUIRE(late.what.type == message_type::timeout_now);
  g.cut(3);
  beat(g, 1, 12);
  REQUIRE(g.propose(1, "x").accepted);
  g.settle();
  g.mend(3);
  g.arrive(late);
  g.settle();
  CHECK(g.role(3) == role::candidate);
}
