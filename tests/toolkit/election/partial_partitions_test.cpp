// SPDX-License-Identifier: BSL-1.0
// Networks in which some pairs of nodes have lost each other, as in Ng, Haridi and Carbone,
// "Omni-Paxos: Breaking the Barriers of Partial Connectivity" (2023): one node that reaches a
// quorum is enough.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "tests/support/repetitions.hpp"
#include "tests/toolkit/election/group.hpp"

using namespace synod;
using test::election::group;

TEST_CASE("quorum loss: the leader reaches one node, which reaches everybody", "[B3][B4]") {
  group g(5);
  g.pass(seconds(1));
  std::uint64_t const before = g.leader();
  REQUIRE(before != 0);
  std::uint64_t const center = before == 3 ? 2 : 3;
  g.leave_only(center);
  g.pass(seconds(1));
  CHECK(g.leader() == center);
  for (std::uint64_t id = 1; id <= 5; ++id) CHECK(g.at(id).leader == node_id{center});
  std::size_t const terms = g.terms();
  g.pass(seconds(60));
  CHECK(g.terms() == terms);  // and it stays
}

TEST_CASE("constrained election: the same, and the leader is gone") {
  group g(5);
  g.pass(seconds(1));
  std::uint64_t const before = g.leader();
  std::uint64_t const center = before == 3 ? 2 : 3;
  g.leave_only(center);
  g.stop(before);
  g.pass(seconds(1));
  CHECK(g.leader() == center);
  std::size_t const terms = g.terms();
  g.pass(seconds(60));
  CHECK(g.terms() == terms);
}

TEST_CASE("chained: the ends have lost each other, and one of them leads",
          "[B4][pitfall-28][ble_deposes_leaders]") {
  for (std::uint64_t lost = 1; lost <= 2; ++lost) {
    group g(3);
    g.pass(seconds(1));
    std::uint64_t const before = g.leader();
    REQUIRE(before != 0);
    g.cut(before, (before + lost - 1) % 3 + 1);
    g.pass(seconds(1));
    std::size_t const terms = g.terms();
    CHECK(g.leader() == before);  // it still reaches one of them
    g.pass(seconds(60));
    CHECK(g.terms() == terms);  // the ends do not depose each other for ever
  }
}

TEST_CASE("whatever becomes of the links: one leads if any node reaches a quorum",
          "[ble_leads_unfollowed][lease_outlives_the_leader]") {
  duration const lease = milliseconds(GENERATE(0u, 400u));
  CAPTURE(lease.ns);
  std::size_t not_one = 0;
  std::size_t unstable = 0;
  splitmix64 random(16);
  for (std::uint64_t run = 0; run < synod::test::repetitions(1000); ++run) {
    group g(5, lease);
    for (std::uint64_t changes = random.below(6); changes > 0; --changes) {
      g.cut_at_random(random());
      g.pass(milliseconds(random.below(600)));
      if (random.below(3) == 0) g.start(1 + random.below(5));
    }
    std::uint64_t const links = random();
    g.cut_at_random(links);
    g.pass(duration{seconds(2).ns + 5 * lease.ns});
    not_one += (g.leader() != 0) != (g.best_connected() >= 3);
    std::size_t const terms = g.terms();
    g.pass(seconds(2));
    unstable += g.terms() != terms;
  }
  CHECK(not_one == 0);
  CHECK(unstable == 0);
}
