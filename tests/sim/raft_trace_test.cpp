// SPDX-License-Identifier: BSL-1.0
// A simulated run is recorded, and cores do the same once more.
#include "synod/sim/raft_trace.hpp"

#include <string>
#include <vector>

#include "tests/sim/protocols.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using namespace synod::test;

namespace {

struct kept_lines {
  static inline std::vector<std::string> all;
  static void line(std::string const& text) { all.push_back(text); }
};

struct traced_raft : changing_raft_observer<raft_trace::traced<simulated_raft>> {
  using core = traced_core<simulated_raft, kept_lines>;
};

}  // namespace

TEST_CASE("what cores did in a simulated run they do again, and a changed line is found") {
  static replica_model<traced_raft, adding> model;
  static sim simulator{model};
  kept_lines::all.clear();
  sim_setup setup;
  setup.seed = 3;
  REQUIRE_FALSE(simulator.run(setup).verdict.broken());
  std::vector<std::string> lines = kept_lines::all;
  REQUIRE(lines.size() > 1000);
  CHECK(replay<simulated_raft>(lines) == 0);

  std::size_t tried = 0;
  for (std::size_t i = 100; i < lines.size(); i += lines.size() / 50) {
    std::string const right = lines[i];
    if (right.find(" at ") != std::string::npos) continue;  // it was told something else
    lines[i].insert(lines[i].find(' ') + 1, "not ");
    CHECK(replay<simulated_raft>(lines) == i + 1);
    lines[i] = right;
    ++tried;
  }
  CHECK(tried > 10);

  std::size_t in_the_middle = lines.size() / 2;  // an effect: an event may have had none
  while (lines.at(in_the_middle).find(" sends ") == std::string::npos) ++in_the_middle;
  lines.erase(lines.begin() + static_cast<std::ptrdiff_t>(in_the_middle));
  std::size_t const found = replay<simulated_raft>(lines);
  CHECK(found > in_the_middle);
  lines.resize(in_the_middle);
  lines.push_back("1 at noon");
  CHECK(replay<simulated_raft>(lines) == lines.size());
}
