// SPDX-License-Identifier: BSL-1.0
// Zab's synchronisation and broadcast, which are phase 2 of Multi-Paxos, too. Entry 1 is the
// founding configuration, entry 2 the first leader's own (NEWLEADER).
#include <string>

#include "synod/paxos.hpp"
#include "synod/zab.hpp"
#include "tests/raft/group.hpp"
#include "tests/raft/messages.hpp"

namespace synod::test {
namespace {

struct by_zab
    : zab::with<option::storage<memory_log>, option::pre_vote<false>, option::check_quorum<false>> {
};
struct by_paxos : paxos::with<option::storage<memory_log>, option::pre_vote<false>,
                              option::check_quorum<false>> {};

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
    "[Z5][Z6][Z7][Z10][Z17][Z-01][Z-02][Z-06][Z-07][M8][R07][heavy]", by_zab, by_paxos) {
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
                   "[Z14][Z15][M7][P-08][R06]", by_zab, by_paxos) {
  auto g = with_3_behind<TestType>(needs::trunc);
  g.hear(3, 2, shows_itself(g.term(2), at{2, g.term(3)}, 9));
  CHECK(g.commit(3) == 2);
}

TEMPLATE_TEST_CASE("proposals keep their order, whatever overtakes or comes twice",
                   "[Z9][Z11][Z12][Z13][Z20][M5][M6][M8]", by_zab, by_paxos) {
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
                   "[Z19][Z21][M9][M15]", by_zab, by_paxos) {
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

}  // namespace
}  // namespace synod::test
