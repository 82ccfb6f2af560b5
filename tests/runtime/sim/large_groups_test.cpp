// SPDX-License-Identifier: BSL-1.0
// Groups of 9 and 31 in the protocol simulator.
#include <cstddef>
#include <cstdint>

#include "tests/runtime/sim/protocols.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

using large_storage = option::storage<crashable<sized_memory_log<31>>>;
struct large_raft : raft::with<large_storage, option::max_members<31>> {};
struct large_paxos : synod::paxos::with<large_storage, option::max_members<31>> {};
struct large_zab : synod::zab::with<large_storage, option::max_members<31>> {};

template <class Observer>
void run_large_groups() {
  replica_model<Observer, test::adding> model;
  sim simulator{model};
  for (std::size_t const nodes : {9U, 31U}) {
    for (std::uint64_t seed = 0; seed < (nodes == 9 ? 12 : 3); ++seed) {
      sim_setup setup;
      setup.seed = seed;
      setup.nodes = nodes;
      sim_report const report = simulator.run(setup);
      INFO(describe(report));
      REQUIRE_FALSE(report.verdict.broken());
      CHECK(report.committed >= 100);
    }
  }
}

}  // namespace

TEST_CASE("Raft holds in groups of 9 and 31") { run_large_groups<raft_observer<large_raft>>(); }
TEST_CASE("Paxos holds in groups of 9 and 31") { run_large_groups<raft_observer<large_paxos>>(); }
TEST_CASE("Zab holds in groups of 9 and 31") { run_large_groups<raft_observer<large_zab>>(); }
