// SPDX-License-Identifier: BSL-1.0
// Zab's synchronisation and broadcast, which are phase 2 of Multi-Paxos, too. Entry 1 is the
// founding configuration, entry 2 the first leader's own (NEWLEADER).
#include <string>

#include "tests/toolkit/multi_paxos/protocols.hpp"

using namespace synod;
using namespace synod::test;

namespace {

enum class needs { diff, trunc, snap };

/// Node 3 has led, and has missed that node 2 leads and has committed "0" to "5" as entries 4 to 9.
template <class Config>
basic_group<Config> with_3_behind(needs what) {
  raft::options o;
  o.max_message_bytes = 12;  // so that it takes several
  o.max_in_flight = 2;
  basic_group<Config> g(3, o);
  g.elect(3);
  g.cut(3);
  for (int i = 0; what != needs::diff && i < 10; ++i) g.propose(3, "lost");
  g.elect(2);
  for (int i = 0; i < 6; ++i) g.propose(2, std::to_string(i));
  g.settle();
  REQUIRE(g.commit(2) == 9);
  if (what == needs::snap) {
    g.take_snapshot(2, 7);
    g.compact(2, 7);
  }
  g.mend(3);
  g.tick(2);
  return g;
}

TEMPLATE_TEST_CASE(
    "DIFF, TRUNC and SNAP survive a crash at every step, with what is proposed meanwhile",
    "[Z5][Z6][Z7][Z10][Z17][Z-06][Z-07][M8][R07][heavy]", plain_zab, plain_paxos) {
  needs const what = GENERATE(needs::diff, needs::trunc, needs::snap);
  int const steps = GENERATE(range(0, 24));
  CAPTURE(what, steps);
  auto g = with_3_behind<TestType>(what);
  g.propose(2, "new");
  for (int i = 0; i < steps; ++i) i % 2 == 0 ? g.deliver_all() : g.sync(3);
  g.crash(3);
  g.restart(3);
  std::uint64_t const counted = g.peer(2, 3).match_index.value;
  CHECK(g.last(3) >= counted);
  if (counted > 2) CHECK(g.see(3).log.last().ballot.value == g.term(2));
  if (steps == 23) CHECK(counted == 10);  // no step was left out
  beat(g, 2, 12);
  REQUIRE(g.last(3) == 10);
  CHECK(g.commit(3) == 10);
  CHECK(g.content(3, 8) + g.content(3, 9) + g.content(3, 10) == "45new");
}

TEMPLATE_TEST_CASE("a commit says nothing of what an earlier leader has left in the log",
                   "[Z14][Z15][M7][P-08][R06]", plain_zab, plain_paxos) {
  auto g = with_3_behind<TestType>(needs::trunc);
  g.hear(3, 2, shows_itself(g.term(2), at{2, g.term(3)}, 9));
  CHECK(g.commit(3) == 2);
}

TEMPLATE_TEST_CASE("proposals keep their order, whatever overtakes or comes twice",
                   "[G3][B8][ZP23][Z9][Z11][Z12][Z13][Z20][M5][M6][M8]", plain_zab, plain_paxos) {
  basic_group<TestType> g(3);
  g.elect(3);
  g.cut(1);
  for (char const* content : {"a", "b", "c"}) g.propose(3, content);
  g.arrive(g.take(3, 2, 2));
  CHECK(g.last(2) == 2);
  auto const first = g.take(3, 2);
  g.arrive(first);
  g.arrive(first);
  CHECK(g.last(2) == 3);
  g.sync(2);
  g.deliver_all();
  CHECK(g.commit(3) == 2);  // the leader's own disk has nothing yet
  beat(g, 3);
  CHECK(g.commit(2) == 5);
  CHECK(g.content(2, 3) + g.content(2, 4) + g.content(2, 5) == "abc");
}

TEMPLATE_TEST_CASE("a leader that was replaced answers no read, and steps down when it hears of it",
                   "[pitfall-16][Z21][M9][M15]", plain_zab, plain_paxos) {
  auto g = with_3_behind<TestType>(needs::diff);
  g.lose_all();
  REQUIRE(g.role(3) == role::leader);
  ticket const read = g.read(3);
  CHECK(!g.answer_to(read));
  g.settle();
  REQUIRE(g.answer_to(read));
  CHECK(g.ready(read) == 0);
  CHECK(g.propose(3, "x").reason == refusal::not_leader);
}

TEMPLATE_TEST_CASE("the same events at other times of day have the same outcome", "[G1]", plain_zab,
                   plain_paxos) {
  auto one = with_3_behind<TestType>(needs::snap);
  auto other = one;
  other.now = other.now + seconds(3600);
  one.settle();  // a group makes each step twice, too, and compares cores and effects
  other.settle();
  REQUIRE(one.commit(3) == 9);
  for (name n = 1; n <= 3; ++n) CHECK(one[n].fingerprint() == other[n].fingerprint());
}

TEMPLATE_TEST_CASE("no clock lets a leader that is cut off answer a read", "[pitfall-15]",
                   usual_zab, usual_paxos) {
  basic_group<TestType> g(3);
  g.elect(3);
  instant const confirmed = g.now;
  g.cut(3);
  g.now = g.now + seconds(3);
  g.elect(2);
  g.now = confirmed;  // by its own clock no time has passed
  ticket const read = g.read(3);
  CHECK_FALSE(g.answer_to(read));
}

TEMPLATE_TEST_CASE("batches leave without waiting for each other", "[pitfall-14]", plain_zab,
                   plain_paxos) {
  basic_group<TestType> g(3);
  g.elect(3);
  g.propose(3, {"a", "b", "c"});
  g.propose(3, {"d", "e", "f", "g"});
  CHECK(g.saying(3, 1, 0).count == 3);
  CHECK(g.saying(3, 1, 1).count == 4);
}

TEMPLATE_TEST_CASE("an empty log acknowledges nothing behind a gap", "[M8][pitfall-12]", plain_zab,
                   plain_paxos) {
  basic_group<TestType> g(1);
  g.join(2);
  g.hear(2, 1, appends(7, at{7, 7}, 7, 1, 8), {"eighth"});
  g.sync(2);
  CHECK_FALSE(g.saying(2, 1).yes);
  CHECK(g.last(2) == 0);
}

TEST_CASE("the power fails at every step of a new epoch, and its leader stays away",
          "[Z7][Z-01][Z-02][Z01][Z02][ZP3][ZP4][ZP15][ZP16][ZP17][ZP18][ZP19][ZP20][ZP24][heavy]") {
  needs const what = GENERATE(needs::diff, needs::snap);
  std::size_t const kept = GENERATE(0u, 1u);  // of the writes on their way
  basic_group<plain_zab> g(3, {.self = {}, .max_message_bytes = 12});
  g.elect(3);
  g.cut(1);
  for (char const* content : {"a", "b", "c"}) g.propose(3, content);
  g.settle();
  g.cut(2);
  g.propose(3, "tail");  // entry 6, at node 3 alone
  g.settle();
  if (what == needs::snap) g.compact(3, g.take_snapshot(3, 4).index.value);
  power_cycle(g, {1, 3});
  g.mend(1);
  g.tick(3);
  for (int step = 0; g.commit(3) < 7; ++step) {
    CAPTURE(what, kept, step);
    REQUIRE(step < 100);
    step % 3 == 0 ? g.deliver_all() : g.sync(step % 3 == 1 ? 3 : 1);
    auto after = g;
    after.crash(3);
    after.crash(1, kept);
    after.lose_all();
    after.restart(1);
    bool const has_epoch = after.see(1).log.last().ballot > ballot{1};  // currentEpoch
    if (g.commit(3) >= 6) CHECK(has_epoch);
    after.mend(2);
    after.pass(seconds(5));
    REQUIRE(leader_of(after, {1, 2}) != 0);
    CHECK(after.content(2, 5) == "c");
    if (has_epoch) CHECK(after.content(2, 6) == "tail");
  }
}

TEST_CASE(
    "the leader dies in TRUNC or SNAP, and the next one comes while the follower still writes",
    "[Z17][ZP25][ZP26][ZP28][heavy]") {
  needs const what = GENERATE(needs::trunc, needs::snap);
  auto g = with_3_behind<plain_zab>(what);
  for (int step = 0; g.last(3) != 9; ++step) {
    CAPTURE(what, step);
    REQUIRE(step < 100);
    g.sync(3);
    g.deliver_all();
    auto after = g;
    after.crash(2);
    for (int round = 0; round < 2; ++round) {
      after.tick(1);
      after.deliver_all();
      after.sync(1);
      after.deliver_all();
    }
    CHECK(leader_of(after, {1, 3}) == 0);  // no ACK-E tells what is only in memory
    after.pass(seconds(5));
    power_cycle(after, {3});
    CHECK(after.see(3).log.last() == after.see(1).log.last());
    CHECK(after.content(3, 8) + after.content(3, 9) == "45");
  }
}

TEST_CASE("a history is committed with NEWLEADER, and not before", "[Z8][ZP6]") {
  basic_group<plain_zab> g(3);
  g.elect(3);
  g.cut(1);
  g.cut(2);
  g.propose(3, "tail");
  g.settle();
  power_cycle(g, {1, 3});
  g.mend(1);
  g.tick(3);
  g.deliver_all();
  REQUIRE(g.role(3) == role::candidate);
  CHECK(g.see(3).log.last().ballot == ballot{1});  // its last zxid is not of the new epoch
  for (int step = 0; g.peer(3, 1).match_index.value < 3; ++step) {
    REQUIRE(step < 100);
    step % 3 == 0 ? g.deliver_all() : g.sync(step % 3 == 1 ? 3 : 1);
  }
  CHECK(g.commit(3) < 3);  // although a quorum has the tail
  g.settle();
  CHECK(g.commit(3) == 4);
}

TEST_CASE("TRUNC takes the tail that nobody else has, no more, and none of it was delivered",
          "[Z5][Z-07][ZP7][ZP14]") {
  auto g = with_3_behind<plain_zab>(needs::trunc);
  CHECK(g.commit(3) == 2);
  g.settle();
  std::vector<log_index> cuts;
  for (auto const& write : g.of(3).writes) {
    if (write.what.batch.truncate_from) cuts.push_back(*write.what.batch.truncate_from);
  }
  CHECK(cuts == std::vector{log_index{3}});
  CHECK(g.terms(3) == g.terms(2));
}

TEST_CASE("a follower whose TRUNC or DIFF fails stops, and comes back without a gap",
          "[ZP9][ZP27]") {
  auto g = with_3_behind<plain_zab>(GENERATE(needs::trunc, needs::diff));
  for (int step = 0; g.commit(3) == 2; ++step) {  // until its memory is ahead of its disk
    REQUIRE(step < 100);
    g.sync(3);
    g.deliver_all();
  }
  g.fail(3, g.writes(3));
  REQUIRE(g.last_effects(3).size() == 1);
  CHECK(g.last_effects(3)[0].why_stopped.code == errc::write_failed);
  CHECK(g.under_way(3, 2) == 0);
  power_cycle(g, {3});
  beat(g, 2);
  CHECK(g.terms(3) == g.terms(2));
}

TEST_CASE("after a restart of all, an uncommitted tail is delivered by all or by none", "[ZP11]") {
  bool const comes_late = GENERATE(false, true);
  basic_group<plain_zab> g(3);
  g.elect(3);
  g.propose(3, "tail");
  g.sync(3);
  power_cycle(g, {1, 2, 3});
  g.cut(comes_late ? 3 : 2);
  g.pass(seconds(5));
  g.mend(comes_late ? 3 : 2);
  g.pass(seconds(5));
  for (name n = 1; n <= 3; ++n) {
    CHECK(g.commit(n) >= 3);
    CHECK(g.content(n, 3) == (comes_late ? "" : "tail"));
  }
}

TEST_CASE("a new epoch costs a follower two writes, however long the history", "[ZP12][ZP13]") {
  basic_group<plain_zab> g(3);
  g.elect(3);
  g.propose(3, std::vector<std::string>(100, "x"));
  beat(g, 3, 2);
  g.compact(2, g.take_snapshot(2, 102).index.value);
  std::size_t const before = g.writes(1);
  g.crash(3);
  g.elect(2);
  CHECK(g.writes(1) - before == 2);  // acceptedEpoch, NEWLEADER
  CHECK_FALSE(g.disk_of({1}).snapshot());
  CHECK(g.commit(2) == 103);
}

TEST_CASE("proposals and commits pass a follower's acknowledgement of NEWLEADER",
          "[Z8][Z10][Z-04][Z-06][Z04][Z06][ZP21][ZP22]") {
  basic_group<plain_zab> g(3);
  g.block(1, 3);
  g.elect(3);
  REQUIRE(g.last(1) == 2);
  g.propose(3, "meanwhile");
  g.settle();
  REQUIRE(g.commit(3) == 3);
  g.join_again(1, 3);
  message const of_newleader = acknowledges(g.term(3), 2);
  GENERATE(false, true) ? beat(g, 3, 1) : g.hear(3, 1, of_newleader);  // overtaken, or only late
  g.settle();
  CHECK(g.content(1, 3) == "meanwhile");
  CHECK(g.commit(1) == 3);  // the leader's, not that of NEWLEADER
  g.hear(3, 1, of_newleader);
  CHECK(g.unmoved(3));
}

TEST_CASE("SNAP exactly where the leader's log does not reach back to the follower's",
          "[Z5][ZP29][ZP30]") {
  std::uint64_t const compacted = GENERATE(range(2u, 8u));
  basic_group<plain_zab> g(3);
  g.elect(3);
  g.propose(3, {"3", "4", "5"});
  g.settle();
  g.cut(1);
  g.propose(3, {"6", "7", "8"});
  g.settle();
  g.take_snapshot(3, 7);
  g.compact(3, compacted);
  g.mend(1);
  beat(g, 3);
  CHECK(g.disk_of({1}).snapshot().has_value() == (compacted > 5));
  CHECK(g.commit(1) == 8);
  for (auto const& write : g.of(1).writes) CHECK_FALSE(write.what.batch.truncate_from);
}

TEST_CASE("after a restart from snapshots alone a newcomer gets SNAP, and what comes meanwhile",
          "[Z16][ZP10][ZP31][ZP35]") {
  role_change const what = GENERATE(role_change::voter, role_change::learner);
  basic_group<plain_zab> g(3, {.self = {}, .max_message_bytes = 12});
  g.elect(3);
  g.propose(3, "old");
  beat(g, 3, 2);
  for (name n = 1; n <= 3; ++n) g.compact(n, g.take_snapshot(n, 3).index.value);
  power_cycle(g, {1, 2, 3});
  g.elect(3);
  g.join(4);
  REQUIRE(g.change(3, {{{4}, what}}).accepted);
  for (int step = 0; g.see(4).receiving.received == 0; ++step) {
    REQUIRE(step < 100);
    g.sync(4);
    g.under_way(3, 4) != 0 ? g.deliver(3, 4) : g.deliver(4, 3);
  }
  log_index const meanwhile = g.propose(3, "new").accepted.value().index;
  beat(g, 3);
  CHECK(g.disk_of({4}).base().index == log_index{3});
  CHECK(g.content(4, meanwhile.value) == "new");
  CHECK(g.commit(4) == g.last(3));
}

}  // namespace
