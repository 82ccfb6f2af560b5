// SPDX-License-Identifier: BSL-1.0
// Phase 1 of Multi-Paxos, step by step. Entry 1 is the founding configuration.
#include "synod/paxos/phase_one.hpp"

#include <set>
#include <string>

#include "tests/toolkit/multi_paxos/protocols.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using paxos_group = basic_group<plain_paxos>;

/// Node 1 is gone, and node 3, which has missed something, is back: node 2 has its promise on disk.
void let_3_ask_2(paxos_group& g) {
  g.cut(1);
  g.mend(3);
  g.tick(3);
  g.sync(3);
  g.deliver(3, 2);
  g.sync(2);
}

TEST_CASE("each ballot belongs to one node", "[S1]") {
  std::set<std::uint64_t> drawn;
  for (std::size_t slot = 0; slot < max_group_size; ++slot) {
    ballot last;
    for (int i = 0; i < 100; ++i) {
      ballot const next = paxos::next_ballot(last, slot);
      CHECK(next > last);
      CHECK(drawn.insert(next.value).second);
      last = next;
    }
  }
  CHECK(drawn.size() == 700);
  CHECK(*drawn.rbegin() <= 707);  // none is left out
}

TEST_CASE("a node leads that lacks what was chosen, and learns it before",
          "[S7][M3][M4][paxos_keeps_own_log]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.propose(1, "y");
  g.settle();
  REQUIRE(g.commit(1) == 4);
  g.cut(1);
  g.mend(3);
  g.elect(3);
  CHECK(g.content(3, 3) == "x");
  CHECK(g.content(3, 4) == "y");
  CHECK(g.commit(3) == 5);  // with its own first entry
}

TEST_CASE("the log of the highest ballot is taken over, not the longest",
          "[B7][pitfall-6][S7][P-03][paxos_longest_log]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(1);
  for (int i = 0; i < 5; ++i) g.propose(1, "lost");
  g.elect(2);
  g.propose(2, "chosen");
  g.settle();
  REQUIRE(g.last(2) < g.last(1));
  g.cut(2);
  g.mend(1);
  g.tick(1);
  g.settle();  // it hears of the later ballot
  g.elect(1);
  CHECK(g.content(1, 4) == "chosen");
  CHECK(g.content(1, 5).empty());
}

TEST_CASE(
    "of several logs that hold more than its own, the one that holds the most is taken over") {
  paxos_group g(5);
  g.elect(1);
  g.cut(5);
  g.propose(1, "x");
  g.settle();
  g.cut(3);
  g.propose(1, "y");
  g.settle();
  REQUIRE(g.commit(1) == 4);
  g.cut(1);
  g.cut(4);
  g.mend(3);
  g.mend(5);
  g.elect(5);  // node 2 promises first, then node 3, which lacks "y"
  CHECK(g.content(5, 4) == "y");
}

TEST_CASE("a successor needs promises, although it has taken over a log before") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.settle();
  g.cut(1);
  g.mend(3);
  g.elect(3);
  g.elect(2);
  raft::message hands_over;
  hands_over.type = message_type::timeout_now;
  hands_over.term = {g.term(2)};
  g.hear(3, 2, hands_over);
  g.sync(3);
  CHECK(g.role(3) == role::candidate);
  g.settle();
  CHECK(g.role(3) == role::leader);
}

TEST_CASE("a log is taken over message by message", "[M2][paxos_leads_half_way]") {
  raft::options small;
  small.max_message_bytes = 64;
  paxos_group g(3, small);
  g.elect(1);
  g.cut(3);
  for (int i = 0; i < 10; ++i) g.propose(1, std::string(20, static_cast<char>('a' + i)));
  g.settle();
  g.elect(2);  // entries of another ballot behind them
  g.propose(2, "z");
  g.settle();
  let_3_ask_2(g);
  g.deliver(2, 3);
  int asked = 0;
  for (; g.under_way(3, 2) != 0; ++asked) {
    CHECK(g.role(3) == role::candidate);
    g.deliver(3, 2);
    g.deliver(2, 3);
    if (g.under_way(3, 2) != 0) g.sync(3);
  }
  CHECK(asked > 5);
  CHECK(g.role(3) == role::candidate);  // until it is on its disk
  g.settle();
  CHECK(g.role(3) == role::leader);
  CHECK(g.content(3, 14) == "z");
  CHECK(g.terms(3) == g.terms(2));
}

TEST_CASE("a part that is lost is asked for in the next campaign", "[M2]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.settle();
  let_3_ask_2(g);
  g.deliver(2, 3);
  g.lose_all();
  REQUIRE(g.role(3) == role::candidate);
  g.elect(3);
  CHECK(g.content(3, 3) == "x");
}

TEST_CASE("a promise that comes twice does not disturb what is taken over", "[M2]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.settle();
  g.pass(seconds(1));
  g.take_snapshot(2, 2);
  g.compact(2, 2);  // so that it cannot begin anew
  let_3_ask_2(g);
  auto const promise = g.take(2, 3);
  g.arrive(promise);
  g.arrive(promise);
  g.settle();
  CHECK(g.role(3) == role::leader);
}

TEST_CASE("an answer to an earlier question is not followed by another question", "[M2]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.settle();
  g.elect(2);  // an entry of another ballot: a second part
  let_3_ask_2(g);
  for (int i = 0; i < 2; ++i) {  // the promise, and the first part
    auto const answer = g.take(2, 3);
    g.arrive(answer);
    g.arrive(answer);
    REQUIRE(g.under_way(3, 2) == 1);
    g.deliver(3, 2);
  }
  g.settle();
  CHECK(g.role(3) == role::leader);
}

TEST_CASE("a candidate has a whole time-out for each part that it asks for", "[M2]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.settle();
  g.elect(2);  // an entry of another ballot: a second part
  let_3_ask_2(g);
  for (int i = 0; i < 2; ++i) {  // the promise, and the first part
    instant const due = *g[3].next_deadline();
    g.now = g.now + milliseconds(900);
    g.deliver(2, 3);
    CHECK(*g[3].next_deadline() == due + milliseconds(900));
    g.deliver(3, 2);
  }
}

TEST_CASE("a promise counts for its ballot alone", "[S6][G5][P-06]") {
  paxos_group g(3);
  g.tick(1);
  g.sync(1);
  g.deliver(1, 2);
  g.sync(2);
  auto const late = g.take(2, 1);
  g.lose_all();
  g.tick(1);
  g.sync(1);
  g.arrive(late);
  CHECK(g.role(1) == role::candidate);
}

TEST_CASE("a promise leaves when it is on disk", "[S4][G2][P-01]") {
  paxos_group g(3);
  g.tick(1);
  g.sync(1);
  g.deliver(1, 2);
  CHECK(g.under_way(2, 1) == 0);
  g.sync(2);
  CHECK(g.saying(2, 1).yes);
}

TEST_CASE("after a restart a node draws another ballot", "[S2][P-04]") {
  paxos_group g(3);
  g.tick(1);
  g.sync(1);
  std::uint64_t const before = g.saying(1, 2).term.value;
  g.crash(1);
  g.lose_all();
  g.restart(1);
  g.tick(1);
  g.sync(1);
  CHECK(g.saying(1, 2).term.value > before);
}

TEST_CASE("a promise is repeated to its owner, and refused to others", "[S3]") {
  paxos_group g(3);
  g.tick(1);
  g.sync(1);
  raft::message const prepare = g.saying(1, 2);
  g.hear(2, 1, prepare);
  g.hear(2, 1, prepare);
  g.hear(2, 3, prepare);
  g.sync(2);
  CHECK(g.saying(2, 1, 0).yes);
  CHECK(g.saying(2, 1, 1).yes);
  CHECK_FALSE(g.saying(2, 3).yes);
}

TEST_CASE("who lacks what is compacted leaves it to others", "[M10]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.propose(1, "y");
  g.settle();
  g.pass(seconds(1));
  g.take_snapshot(2, 4);
  g.compact(2, 4);
  g.cut(1);
  g.mend(3);
  g.tick(3);
  g.settle();
  CHECK(g.role(3) == role::follower);
  CHECK(*g[2].next_deadline() < *g[3].next_deadline());
  g.elect(2);
  g.pass(seconds(1));
  CHECK(g.commit(3) == g.commit(2));  // by the snapshot
}

TEST_CASE("who leaves it to others waits longer than any of them can", "[M10]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  beat(g, 1, 2);
  g.take_snapshot(2, 3);
  g.compact(2, 3);
  let_3_ask_2(g);
  g.settle();
  REQUIRE(g.role(3) == role::follower);
  CHECK(*g[3].next_deadline() >= g.now + seconds(2));  // the longest election time-out
}

TEST_CASE("one promise covers slots that do not exist yet", "[M1]") {
  paxos_group g(3);
  g.elect(1);
  let_3_ask_2(g);
  g.mend(1);
  g.propose(1, "x");
  g.deliver(1, 2);
  CHECK(g.last(2) == 2);
  CHECK_FALSE(g.saying(2, 1).yes);
}

TEST_CASE("nothing is chosen behind a gap, and new commands go above all that was found",
          "[M4][M5][P-07][pitfall-13][paxos_keeps_own_log]") {
  paxos_group g(3);
  g.elect(1);
  g.cut(3);
  for (char const* content : {"chosen", "lost", "behind the gap"}) g.propose(1, content);
  g.take(1, 2, 1);
  g.sync(1);
  g.deliver(1, 2);
  g.deliver(1, 2);
  g.block(1, 2);
  g.settle();
  CHECK(g.commit(1) == 3);
  let_3_ask_2(g);
  g.deliver(2, 3);
  CHECK_FALSE(g.propose(3, "too early").accepted);
  g.settle();
  CHECK(g.propose(3, "new").accepted.value().index == log_index{5});
  CHECK(g.content(3, 3) == "chosen");
  CHECK(g.content(3, 4).empty());  // the no-op
}

TEST_CASE("logs that begin at different slots are compared by slot", "[pitfall-11]") {
  paxos_group g(3);
  g.elect(1);
  g.propose(1, {"3", "4", "5"});
  beat(g, 1, 2);
  g.cut(3);
  g.propose(1, {"6", "7", "8"});
  g.settle();
  std::uint64_t const own = GENERATE(2u, 5u);
  g.compact(3, g.take_snapshot(3, own).index.value);
  g.compact(2, g.take_snapshot(2, 7 - own).index.value);
  let_3_ask_2(g);
  g.settle();
  REQUIRE(g.role(3) == role::leader);
  CHECK(g.content(3, 6) + g.content(3, 7) + g.content(3, 8) == "678");
}

TEST_CASE("a snapshot leaves the promise, and what was accepted behind it", "[pitfall-18]") {
  paxos_group g(3);
  g.elect(1);
  g.propose(1, {"3", "4", "5"});
  g.settle();
  auto const bytes = g.oracles.snapshot_at({4}, 0);
  auto const size = static_cast<std::uint32_t>(bytes.size());
  g.hear_part(2, 1, brings(g.term(1), at{4, g.term(1)}, 0, size, size, members_of({1, 2, 3})),
              bytes);
  g.sync(2);
  power_cycle(g, {2});
  REQUIRE(g.disk_of({2}).base().index == log_index{4});
  CHECK(g.content(2, 5) == "5");
  CHECK(g.term(2) == g.term(1));
  CHECK(g.vote(2) == node_id{1});
}

TEST_CASE("who has missed the prepare is brought in line, although nothing more is proposed",
          "[B7][B8][pitfall-30]") {
  paxos_group g(3);
  g.elect(3);
  g.cut(3);
  g.propose(3, std::vector<std::string>(2, "lost"));
  g.elect(1);
  g.propose(1, "last");
  g.settle();
  REQUIRE(g.last(3) == g.last(1));  // as long, but of another ballot
  g.mend(3);
  beat(g, 1, 1);
  CHECK(g.terms(3) == g.terms(1));
  CHECK(g.commit(3) == 4);
}

TEST_CASE("of proposers that begin at the same moment the highest ballot leads, and stays",
          "[S12]") {
  paxos_group g(3);
  for (name n = 1; n <= 3; ++n) g.tick(n);
  std::uint64_t const highest = std::max({g.term(1), g.term(2), g.term(3)});
  g.settle();
  g.pass(seconds(10));
  CHECK(g.term(leader_of(g, {1, 2, 3})) == highest);
}

}  // namespace
