// SPDX-License-Identifier: BSL-1.0
// Zab and Multi-Paxos among hostile nodes, and where numbers end.
#include "tests/toolkit/multi_paxos/protocols.hpp"
#include "tests/toolkit/raft/besieged.hpp"

using namespace synod;
using namespace synod::test;

TEMPLATE_TEST_CASE("among hostile nodes no invariant breaks", "[O-ROBUST]", plain_zab,
                   plain_paxos) {
  std::size_t led = 0;
  std::size_t taken_over = 0;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    besieged<TestType> node(seed);
    for (int i = 0; i < 1'000; ++i) node.step();
    led += node.led;
    taken_over += node.taken_over;
  }
  CHECK(led > 200);
  if (std::same_as<TestType, plain_paxos>) CHECK(taken_over > 20);
}

TEMPLATE_TEST_CASE("where epochs and ballots end a node stops, and its disk stays readable",
                   "[Z18]", plain_zab, plain_paxos, usual) {
  basic_group<TestType> g(1);
  g.hear(1, 2, votes(max_ballot, false));
  g.sync(1);
  g.tick(1);
  REQUIRE(g.last_effects(1).size() == 1);
  CHECK(g.last_effects(1)[0].why_stopped.code == errc::exhausted);
  g.sync(1);
  power_cycle(g, {1});
  CHECK(g.term(1) == max_ballot);
}

namespace {

/// One node, whose history has reached this counter in an epoch beyond 32 bits.
basic_group<plain_zab> alone_at(std::uint64_t counter) {
  basic_group<plain_zab> g(1);
  g.crash(1);
  std::uint64_t const epoch = std::uint64_t{1} << 40;
  auto const bytes = g.oracles.snapshot_at({1}, 0);
  log_batch b;
  b.hard = raft::term_and_vote{{epoch}, {}}.to_hard_state();
  b.chunk = {at{counter, epoch}, 0, static_cast<std::uint32_t>(bytes.size()), bytes.size()};
  b.who = members_of({1});
  g.of(1).image.write(b, {bytes, 0}, {{1}, 1});
  g.restart(1);
  g.elect(1);
  return g;
}

}  // namespace

TEST_CASE("a counter passes 32 bits within one epoch", "[Z18][ZP32]") {
  auto g = alone_at(0xffff'fff0);
  std::uint64_t const epoch = g.term(1);
  g.propose(1, std::vector<std::string>(32, "x"));
  g.settle();
  CHECK(g.commit(1) == 0x1'0000'0011);
  CHECK(g.see(1).log.last().ballot.value == epoch);
}

TEST_CASE("where counters end proposals are refused, and no epoch begins", "[Z18]") {
  auto g = alone_at(max_index - 2);
  CHECK(g.propose(1, "last").accepted);
  CHECK(g.propose(1, "beyond").reason == refusal::full);
  g.settle();
  power_cycle(g, {1});
  g.tick(1);
  g.sync(1);
  CHECK(g.last_effects(1).back().why_stopped.code == errc::exhausted);
  CHECK(g.last(1) == max_index);
}
