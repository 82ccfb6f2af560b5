// SPDX-License-Identifier: BSL-1.0
// Quorums where it matters who votes, in the election of Zab.
#include "synod/quorum/by_node.hpp"
#include "tests/toolkit/multi_paxos/protocols.hpp"

using namespace synod;
using namespace synod::test;

namespace {

constexpr std::uint64_t site(node_id node) { return node.value / 10; }
struct by_site : zab::with<option::storage<memory_log>, option::quorum<by_groups<site>>> {};

TEST_CASE("a majority of sites elects and commits", "[quorum_rule]") {
  basic_group<by_site> g({11, 12, 13, 21, 31, 32, 33});
  for (name const n : {13u, 31u, 32u, 33u}) g.cut(n);
  g.pass(seconds(20));
  name const leader = leader_of(g, {11, 12, 21});  // three of seven nodes
  REQUIRE(leader != 0);
  g.propose(leader, "x");
  g.settle();
  CHECK(g.content(leader, g.commit(leader)) == "x");

  g.cut(21);
  for (name const n : {13u, 31u}) g.mend(n);
  g.pass(seconds(20));
  CHECK(leader_of(g, {11, 12, 13, 31}) == 0);  // four nodes, but one site
}

}  // namespace
