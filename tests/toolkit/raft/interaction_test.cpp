// SPDX-License-Identifier: BSL-1.0
// Scenarios of a whole group, named after the scripts of etcd-io/raft that ask the same questions.
// They run without those files; interaction_vectors_test.cpp replays the scripts themselves.
#include "synod/text.hpp"
#include "tests/toolkit/raft/group.hpp"
#include "tests/toolkit/raft/messages.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using usual_group = basic_group<usual>;

/// So long after anybody was heard that nobody holds to a leader.
template <class Group>
void wait(Group& g) {
  g.now = g.now + milliseconds(1000);
}

}  // namespace

TEST_CASE("prevote.txt: a log that is behind gets no pre-votes, one that is not leads") {
  basic_group<only_pre_vote> g(3);
  g.elect(1);
  g.propose(1, "prop_1");
  g.deliver(1, 2);
  g.sync(1);
  g.sync(2);
  g.lose(1, 3);  // 3 is behind
  wait(g);
  g.tick(3);
  g.settle();
  CHECK(g.term(3) == 1);
  CHECK(g.role(3) != role::leader);
  g.tick(1);
  g.settle();
  CHECK(g.role(1) == role::leader);
  CHECK(g.last(3) == g.last(1));
  wait(g);
  g.tick(2);
  g.settle();
  CHECK(g.role(2) == role::leader);
  CHECK(g.term(2) == 2);
}

TEST_CASE("prevote_checkquorum.txt: no pre-votes while voters hear a leader") {
  usual_group g(3);
  g.elect(1);
  g.tick(1);
  g.settle();
  auto const campaigns = [&](name n) {  // without waiting for its own deadline
    REQUIRE(g.role(n) == role::follower);
    instant const before = g.now;
    g.tick(n);
    g.now = before;
  };
  campaigns(2);
  g.settle();
  CHECK(g.role(1) == role::leader);
  CHECK(g.term(2) == 1);

  // 1 is silent, and 2 has not heard it for long enough: it helps 3.
  g.cut(1);
  g.lose_all();
  wait(g);
  g.tick(3);
  REQUIRE(g.role(3) == role::pre_candidate);
  g.settle();
  CHECK(g.role(3) == role::leader);
  CHECK(g.term(3) == 2);
  g.mend(1);
  g.tick(3);
  g.settle();
  REQUIRE(g.see(1).leader == node_id{3});

  // A quorum that has given a leader up replaces it, although it is alive.
  campaigns(1);
  g.lose_all();
  CHECK(g.role(1) == role::pre_candidate);
  campaigns(2);
  g.settle();
  CHECK(g.role(2) == role::leader);
  CHECK(g.term(2) == 3);
  CHECK(g.role(3) == role::follower);
}

TEST_CASE(
    "checkquorum.txt: votes are refused beside a leader; one that nobody answers steps down") {
  basic_group<only_check_quorum> g(3);
  g.elect(1);
  g.tick(1);
  g.settle();
  g.hear(1, 2, asks_for_vote(2, at{2, 1}));
  g.hear(3, 2, asks_for_vote(2, at{2, 1}));
  CHECK(g.term(1) == 1);
  CHECK(g.term(3) == 1);
  g.lose_all();
  instant const heard = g.now;
  while (g.role(1) == role::leader) {
    g.tick(1);
    g.lose_all();
  }
  CHECK(g.now - heard == milliseconds(1100));
  CHECK(g.term(1) == 1);
  g.tick(2);
  g.settle();
  CHECK(g.role(2) == role::leader);
}

TEST_CASE("snapshot_succeed_via_app_resp.txt: a snapshot of the last entry is all that is needed") {
  usual_group g(3);
  g.cut(3);
  g.elect(1);
  g.propose(1, "x");
  g.settle();
  std::uint64_t const last = g.last(1);
  g.take_snapshot(1, last);
  g.compact(1, last);
  g.mend(3);
  for (int i = 0; i < 3; ++i) {
    g.tick(1);
    g.settle();
  }
  CHECK(g.peer(1, 3).state == replication_state::replicate);
  CHECK(g.peer(1, 3).match_index == log_index{last});
  CHECK(g.peer(1, 3).next_index == log_index{last + 1});
  CHECK(g.commit(3) == last);
}

TEST_CASE("slow_follower_after_compaction.txt: a full window is no obstacle", "[T6-09]") {
  raft::options o;
  o.max_in_flight = 2;
  usual_group g(3, o);
  g.elect(1);
  for (char const* content : {"12", "13", "14"}) g.propose(1, content);
  g.settle();
  REQUIRE(g.peer(1, 3).match_index == log_index{5});
  for (char const* content : {"15", "16", "17", "18"}) {
    g.propose(1, content);
    for (int i = 0; i < 3; ++i) {
      g.sync(1);
      while (g.under_way(1, 2) != 0) g.deliver(1, 2);
      g.sync(2);
      while (g.under_way(2, 1) != 0) g.deliver(2, 1);
    }
  }
  REQUIRE(g.commit(1) == 9);
  REQUIRE(g.peer(1, 3).next_index == log_index{8});
  REQUIRE_FALSE(g.peer(1, 3).may_send(2));
  g.lose(1, 3);
  g.take_snapshot(1, 8);
  g.compact(1, 8);
  g.tick(1);
  g.settle();
  CHECK(g.peer(1, 3).state == replication_state::replicate);
  CHECK(g.peer(1, 3).match_index == log_index{9});
  CHECK(g.of(3).live.base() == at{8, 1});
}

TEST_CASE("confchange_v1_add_single.txt: one node becomes two") {
  usual_group g(1);
  g.elect(1);
  g.join(2);
  REQUIRE(g.change(1, {{{2}, role_change::voter}}).accepted);
  beat(g, 1);
  for (name const n : {1u, 2u}) {
    CHECK(to_text(g.see(n).in_force.who) == "voters 1 2");
    CHECK(g.commit(n) == g.last(1));
  }
}

TEST_CASE("confchange_v2_add_double_auto.txt: one becomes three, and one again, while it works") {
  usual_group g(1);
  g.elect(1);
  for (name const n : {2u, 3u}) g.join(n);
  REQUIRE(g.change(1, {{{2}, role_change::voter}, {{3}, role_change::voter}}).accepted);
  beat(g, 1);
  for (name const n : {1u, 2u, 3u}) CHECK(to_text(g.see(n).in_force.who) == "voters 1 2 3");

  REQUIRE(g.change(1, {{{2}, role_change::removed}, {{3}, role_change::removed}}).accepted);
  CHECK(to_text(g.see(1).in_force.who) == "joint, from voters 1 2 3 to 1");
  std::uint64_t const joint = g.last(1);
  g.sync(1);
  CHECK(g.commit(1) < joint);  // 1 alone cannot decide that
  for (char const* content : {"foo", "bar"}) REQUIRE(g.propose(1, content).accepted);
  g.settle();
  beat(g, 1);
  CHECK(to_text(g.see(1).in_force.who) == "voters 1");
  CHECK(g.last(1) == joint + 3);  // it was left once
  CHECK(g.commit(1) == g.last(1));
}

TEST_CASE("campaign_learner_must_vote.txt: who does not know yet that it votes, votes",
          "[S17][R19]") {
  usual_group g(2);
  g.elect(1);
  g.join(3);
  REQUIRE(g.change(1, {{{3}, role_change::learner}}).accepted);
  beat(g, 1);
  REQUIRE(to_text(g.see(3).in_force.who) == "voters 1 2, learners 3");
  g.cut(3);
  REQUIRE(g.change(1, {{{3}, role_change::voter}}).accepted);
  beat(g, 1, 3);
  REQUIRE(to_text(g.see(2).in_force.who) == "voters 1 2 3");
  g.crash(1);
  g.mend(3);
  REQUIRE(to_text(g.see(3).in_force.who) == "voters 1 2, learners 3");
  wait(g);
  g.tick(2);
  g.settle();
  CHECK(g.role(2) == role::leader);
  beat(g, 2);
  CHECK(to_text(g.see(3).in_force.who) == "voters 1 2 3");
}

TEST_CASE("confchange_v2_add_single_explicit.txt: joint until it is told to leave",
          "[leaves_joint_unasked]") {
  usual_group g(1);
  g.elect(1);
  g.join(2);
  CHECK(g.change(1, {{{2}, role_change::voter}}, leave_joint::explicitly).reason ==
        refusal::no_quorum);
  REQUIRE(g.change(1, {{{2}, role_change::learner}}).accepted);
  beat(g, 1);
  REQUIRE(g.change(1, {{{2}, role_change::voter}}, leave_joint::explicitly).accepted);
  g.pass(seconds(5));
  CHECK(g.see(2).in_force.who.is_joint());
  CHECK(g.change(1, {{{3}, role_change::voter}}).reason == refusal::full);
  REQUIRE(g.change(1, {}).accepted);
  beat(g, 1);
  CHECK(to_text(g.see(2).in_force.who) == "voters 1 2");
  CHECK(g.change(1, {}).reason == refusal::impossible);
}

TEST_CASE("single_node.txt, campaign.txt: the first election, of one node and of three") {
  name const nodes = GENERATE(1u, 3u);
  usual_group g(nodes);
  g.elect(1);
  beat(g, 1, 1);
  for (name n = 1; n <= nodes; ++n) {
    CHECK(g.term(n) == 1);
    CHECK(g.vote(n) == node_id{1});
    CHECK(g.commit(n) == 2);  // the configuration, and the leader's empty entry
  }
}

TEST_CASE("async_storage_writes.txt: entries are sent at once, and count once they are written") {
  usual_group g(3);
  g.elect(1);
  for (char const* content : {"prop_1", "prop_2", "prop_3"}) g.propose(1, content);
  g.deliver_all();
  CHECK(g.last(2) == 5);
  g.sync(2);
  g.deliver_all();
  CHECK(g.commit(1) == 2);
  g.sync(1);
  CHECK(g.commit(1) == 5);
}

TEST_CASE("lagging_commit.txt: who acknowledges late hears of the commit with the next heartbeat") {
  usual_group g(3);
  g.elect(1);
  g.propose(1, {"data1", "data2"});
  g.settle();
  REQUIRE(g.commit(1) == 4);
  CHECK(g.commit(3) < 4);
  beat(g, 1, 1);
  CHECK(g.commit(3) == 4);
}

TEST_CASE(
    "replicate_pause.txt, heartbeat_resp_recovers_from_probing.txt: a heartbeat ends the pause") {
  raft::options o;
  o.max_in_flight = 3;
  usual_group g(3, o);
  g.elect(1);
  g.cut(3);
  for (int i = 0; i < 6; ++i) g.propose(1, "x");
  g.settle();
  CHECK(g.commit(1) == 8);
  CHECK(g.peer(1, 3).in_flight() == 3);
  g.mend(3);
  beat(g, 1, 1);
  CHECK(g.peer(1, 3).state == replication_state::replicate);
  CHECK(g.last(3) == 8);
}

TEST_CASE("probe_and_replicate.txt: the logs of the paper's figure 7 become the leader's") {
  std::vector<std::string> const logs{"1114455666",   "111445566", "1114",       "11144556666",
                                      "111445567777", "1114444",   "11122233333"};
  group g(7);
  for (name n = 1; n <= 7; ++n) {
    at last{1, 0};
    for (char const digit : logs[n - 1]) {
      auto const term = static_cast<std::uint64_t>(digit - '0');
      g.hear(n, n % 7 + 1, appends(7, last, term, 1), {"x"});
      g.sync(n);
      last = {last.index + 1, term};
    }
  }
  g.lose_all();
  g.elect(1);
  for (name n = 1; n <= 7; ++n) {
    CHECK(g.terms(n) == std::vector<std::uint64_t>{1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8});
  }
}
