// SPDX-License-Identifier: BSL-1.0
// Quorums of different sizes for the two phases.
#include "synod/quorum/flexible.hpp"
#include "tests/toolkit/multi_paxos/protocols.hpp"

using namespace synod;
using namespace synod::test;

namespace {

template <std::size_t Writes>
struct written_by : plainly<paxos::with, option::quorum<writes_by<Writes>>> {};

TEST_CASE("two of five commit, and four elect", "[F1][F2][F5]") {
  basic_group<written_by<2>> g(5);
  g.elect(1);
  g.cut(3);
  g.cut(4);
  g.cut(5);
  g.propose(1, "x");
  g.settle();
  CHECK(g.commit(1) == 3);

  g.cut(1);  // with it, and three more, all who hold x might be gone
  for (name n = 3; n <= 5; ++n) g.mend(n);
  g.cut(2);
  g.pass(seconds(60));
  for (name n = 3; n <= 5; ++n) CHECK(g.role(n) != role::leader);

  g.mend(2);
  g.pass(seconds(60));
  name const leader = leader_of(g, {2, 3, 4, 5});
  REQUIRE(leader != 0);
  CHECK(g.content(leader, 3) == "x");
}

TEST_CASE("quorums that elect need not meet, and yet a ballot has one leader",
          "[F4][paxos_shared_ballots]") {
  basic_group<written_by<3>> g(4);  // two elect
  for (name a = 1; a <= 2; ++a) {
    for (name b = 3; b <= 4; ++b) g.part(a, b);
  }
  g.elect(1);
  g.elect(3);
  CHECK(g.term(1) != g.term(3));
  g.propose(1, "x");
  g.propose(3, "y");
  g.settle();
  CHECK(g.commit(1) == 1);  // neither reaches three
  CHECK(g.commit(3) == 1);
}

TEST_CASE("two of four commit and confirm a read, but the other two elect nobody",
          "[F2][F6][P-09][P09][pitfall-20]") {
  basic_group<written_by<2>> g(4);
  g.cut(4);
  g.elect(1);
  g.cut(3);
  g.propose(1, "x");
  g.settle();
  ticket const read = g.read(1);
  g.settle();
  CHECK(g.ready(read) == 3);
  for (name n = 1; n <= 4; ++n) n <= 2 ? g.cut(n) : g.mend(n);
  g.pass(seconds(10));
  CHECK(leader_of(g, {3, 4}) == 0);
}

TEST_CASE("a quorum that elects does not confirm a read", "[F3]") {
  basic_group<written_by<3>> g(4);
  g.elect(1);
  g.cut(3);
  g.cut(4);  // these two may have elected another one
  ticket const read = g.read(1);
  g.settle();
  CHECK_FALSE(g.answer_to(read));
  g.mend(3);
  beat(g, 1, 1);
  CHECK(g.ready(read) == 2);
}

TEST_CASE("no more nodes must elect than it takes to meet those that commit", "[F1][pitfall-22]") {
  for (std::size_t nodes = 1; nodes <= max_group_size; ++nodes) {
    writes_by<3> const pair{nodes};
    CHECK(pair.reads().votes_needed() + pair.writes().votes_needed() == nodes + 1);
  }
}

}  // namespace
