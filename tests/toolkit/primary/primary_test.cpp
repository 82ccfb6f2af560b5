// SPDX-License-Identifier: BSL-1.0
// Replica, store and simulator take a log protocol that is not Raft.
#include <cstdint>
#include <string>

#include "synod/sim.hpp"
#include "tests/runtime/sim/protocols.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/repetitions.hpp"
#include "tests/toolkit/primary/primary.hpp"

using namespace synod;

namespace {

struct primary_observer {
  using core = test::primary::core<crashable<memory_log>>;
  static constexpr duration election_timeout = milliseconds(100);

  static core::options options(node_id self, std::uint64_t, std::size_t largest_command,
                               splitmix64& random) noexcept {
    return {self,
            {election_timeout.ns / (4 + random.below(8))},
            (3 * largest_command + 400) << random.below(4)};
  }
  static log_observation observe(core const& c) noexcept {
    auto const now = c.leadership();
    return {now.leads, now.ballot, c.last(), c.commit()};
  }
  static log_promise promise(hard_state const& held) noexcept { return {{held.words[0]}, {}}; }
  static log_testimony testimony(node_id, node_id, core::message const& m) noexcept {
    log_testimony t;
    t.ballot = m.ballot;
    if (!m.is_reply) t.shown = m.previous;
    if (m.is_reply && m.yes) t.holds = m.previous.index;
    return t;
  }
  static std::optional<log_progress> progress(core const&, std::size_t) noexcept { return {}; }
  static std::string describe(core::message const& m) {
    return (m.is_reply ? m.yes ? "holds up to " : "lacks what is after " : "entries after ") +
           std::to_string(m.previous.index.value);
  }
  static std::string describe(core const& c) { return "log to " + std::to_string(c.last().value); }
};

}  // namespace

TEST_CASE("replicas of a fixed leader hold under faults") {
  replica_model<primary_observer, test::adding> model;
  sim simulator{model};
  sim_summary summary;
  for (std::uint64_t seed = 0; seed < test::repetitions(100); ++seed) {
    sim_setup setup;
    setup.seed = seed;
    sim_report const report = simulator.run(setup);
    INFO(describe(report));
    REQUIRE_FALSE(report.verdict.broken());
    summary.add(report);
  }
  INFO(summary.text());
  CHECK(summary.committed() >= summary.runs() * 100);
  CHECK(summary.elections_median() >= 1);
  CHECK(summary.history().reads > summary.runs() * 10);
}
