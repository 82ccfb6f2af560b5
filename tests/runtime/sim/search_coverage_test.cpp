// SPDX-License-Identifier: BSL-1.0
#include "tests/runtime/sim/search_coverage.hpp"

#include <cstdint>
#include <initializer_list>
#include <sstream>
#include <string_view>

#include "tests/runtime/sim/election_record.hpp"
#include "tests/support/catch.hpp"

namespace {

using synod::test::seeds::search_coverage;

search_coverage two_by_two() {
  return search_coverage{{{"a", "b"}, {"x", "y"}, {"seen"}, {{"b", "y"}}}};
}
void add_runs(search_coverage& to, std::uint64_t runs,
              std::initializer_list<std::string_view> counts) {
  synod::detail::node_sim::run_result run;
  for (std::string_view const each : counts) run.counts[each] = 1;
  for (; runs != 0; --runs) to.add(run);
}
bool passes(search_coverage const& coverage) {
  std::ostringstream unused;
  return coverage.report(unused);
}

TEST_CASE("a large search must reach every possible pair of a feature and a fault", "[sim]") {
  search_coverage coverage = two_by_two();
  add_runs(coverage, 1, {"a", "x", "y", "seen"});
  CHECK_FALSE(passes(coverage));
  add_runs(coverage, 1, {"b"});
  CHECK(passes(coverage));
  add_runs(coverage, search_coverage::runs_for_pairs, {});
  CHECK_FALSE(passes(coverage));
  add_runs(coverage, 1, {"b", "x"});
  CHECK(passes(coverage));
  add_runs(coverage, 1, {"b", "y"});
  CHECK_FALSE(passes(coverage));
}

TEST_CASE("a search may excuse 1% of its runs, and skip the progress check in 5%", "[sim]") {
  search_coverage coverage = two_by_two();
  add_runs(coverage, 93, {"a", "x", "y"});
  add_runs(coverage, 1, {"b"});
  add_runs(coverage, 1, {"exempt: harm"});
  add_runs(coverage, 5, {"exempt from progress: lost disks"});
  CHECK(passes(coverage));
  add_runs(coverage, 1, {GENERATE("exempt: harm", "exempt from progress: lost disks")});
  CHECK_FALSE(passes(coverage));
}

TEST_CASE("a quarter of a search's runs may need a forced recovery", "[sim]") {
  search_coverage coverage = two_by_two();
  add_runs(coverage, 74, {"a", "x", "y"});
  add_runs(coverage, 1, {"b"});
  add_runs(coverage, 25, {"repaired: lost disks"});
  CHECK(passes(coverage));
  add_runs(coverage, 1, {"repaired: lost disks"});
  CHECK_FALSE(passes(coverage));
}

TEST_CASE("only two leaders of a term, or one without a committed entry, excuse a violation",
          "[sim]") {
  synod::detail::node_sim::election_record record;
  record.elected({1}, {{1}, {0}});
  record.committed({{5}, {1}});
  record.elected({2}, {{7}, {1}});
  record.committed({{7}, {1}});
  REQUIRE_FALSE(record.is_broken());
  SECTION("a term twice") { record.elected({2}, {{7}, {1}}); }
  SECTION("a short log") { record.elected({3}, {{6}, {1}}); }
  SECTION("a commit by the deposed leader") { record.committed({{8}, {1}}); }
  CHECK(record.is_broken());
}

}  // namespace
