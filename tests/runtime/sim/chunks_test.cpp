// SPDX-License-Identifier: BSL-1.0
// The simulator over logs in tiny chunks: what is replicated, applied and compared stands in
// several pieces of memory, and every oracle holds.
#include <cstdint>

#include "tests/runtime/sim/protocols.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using namespace synod::test;

TEST_CASE("Raft holds under faults where no two or three entries stand together",
          "[T2-21][heavy]") {
  sim_summary summary;
  sim_summary usual;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    sim_setup setup;
    setup.seed = seed;
    setup.check_all_every = 200;
    sim_report const report = simulator_of<chunked_raft_under_test>().run(setup);
    INFO(describe(report));
    REQUIRE_FALSE(report.verdict.broken());
    summary.add(report);
    usual.add(simulator_of<raft_under_test>().run(setup));
  }
  INFO(summary.text());
  for (std::string const& what : summary.unmet(chunked_raft_under_test::demands)) FAIL_CHECK(what);

  // The ends of chunks did cut messages short, so that many more were needed.
  CHECK(summary.steps() > usual.steps() + usual.steps() / 4);
}
