// SPDX-License-Identifier: BSL-1.0
// Limits and contracts of the analysis.
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/quorum.hpp"
#include "synod/quorum/analysis.hpp"
#include "synod/quorum/load.hpp"
#include "synod/quorum/quorum_expression.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

namespace analysis_guards_test {
namespace {

using synod::errc;
using synod::majority;
using synod::read_write_quorums;
using synod::threshold;
using synod::voter_set;
using synod::test::violation_of;

synod::quorum_expression all_of(std::string const& prefix, int members) {
  std::string text = prefix;
  for (int i = 1; i < members; ++i) text += " and " + prefix + std::to_string(i);
  return synod::quorum_expression::parse(text).value();
}

template <bool IsReversed>
struct named_pair {
  static constexpr std::string_view all[] = {"a", "b", "a"};
  static constexpr std::size_t size() noexcept { return 2; }
  static constexpr bool is_quorum(voter_set who) noexcept { return who.contains(0); }
  static constexpr std::span<std::string_view const> names() noexcept {
    return std::span{all}.subspan(IsReversed ? 1 : 0, 2);
  }
  bool operator==(named_pair const&) const = default;
};

TEST_CASE("an analysis beyond its limits violates a contract", "[quorum]") {
  auto const first = all_of("a", 40);
  auto const second = all_of("b", 40);
  CHECK(violation_of([&] { synod::common_names(first, second); }) ==
        "common_names: more than 64 members");
  CHECK(violation_of([&] { synod::intersects(first, second); }) ==
        "analysis: more than 64 members");
  CHECK(violation_of([] {
          synod::intersects(named_pair<false>{}, named_pair<true>{});
        }).starts_with("analysis: custom systems must list their names"));
  CHECK(violation_of([] {
          synod::intersects(*synod::grid::make(4, 4), *synod::grid::make(4, 4));
        }).starts_with("analysis: more than 12 members"));
  CHECK(violation_of([] { synod::truth_table{13}; }).starts_with("truth_table: more members"));
  auto const quorums = read_write_quorums::make(majority{3}, majority{3}).value();
  CHECK(violation_of([&] {
          quorums.read_latency(voter_set::of_mask(1), synod::workload{synod::rational(1, 2)});
        }) == "quorum: latency of a set that is not a quorum");
}

TEST_CASE("a counterexample may share members", "[quorum]") {
  auto const square = synod::grid::make(3, 3).value();
  auto const found = synod::quorums_sharing_less(square, square, 3).value();
  CHECK(square.is_quorum(found.first));
  CHECK(square.is_quorum(found.second));
  CHECK((found.first & found.second).size() == 2);
}

TEST_CASE("strategies reject quorums that they cannot choose from", "[quorum]") {
  CHECK(read_write_quorums::make(majority{3}, majority{4}).error().code == errc::bad_input);
  CHECK(read_write_quorums::make(majority{3}, majority{3}, 2).error().code == errc::empty);
  CHECK(read_write_quorums::make(threshold{1, 3}, threshold{3, 3}, 1).error().code == errc::empty);
  CHECK(synod::find_load(majority{3}, majority{3}, synod::rational(2)).error().code ==
        errc::bad_input);

  auto const quorums = read_write_quorums::make(majority{3}, majority{3}).value();
  synod::quorum_strategy const reads_one{{{voter_set::of_mask(0b1), 1}},
                                         {{voter_set::of_mask(0b11), 1}}};
  CHECK(synod::measure(quorums, synod::workload{synod::rational(1, 2)}, reads_one).error().code ==
        errc::bad_input);
}

TEST_CASE("a strategy over too many sets is an error", "[quorum]") {
  synod::workload const mixed{synod::rational(1, 2)};
  auto const many = read_write_quorums::make(threshold{9, 18}, threshold{10, 18}).value();
  CHECK(synod::optimal_strategy(many, mixed).error() ==
        synod::error{errc::too_large, "", 48'620 + 43'758});
  auto const surviving = read_write_quorums::make(threshold{8, 16}, threshold{9, 16}, 1).value();
  CHECK(synod::optimal_strategy(surviving, mixed, synod::strategy_goal::latency).error() ==
        synod::error{errc::too_large, "", 11'440 + 8008});
}

TEST_CASE("a search that gives up is an error of what needed it", "[quorum][.long]") {
  CHECK(read_write_quorums::make(majority{41}, majority{41}).error().code == errc::too_large);
  CHECK(read_write_quorums::make(threshold{1, 41}, threshold{41, 41}, 20).error().code ==
        errc::too_large);
  CHECK(synod::find_resilience(*synod::hierarchy::make(7, 9)).error().code == errc::too_large);
}

}  // namespace
}  // namespace analysis_guards_test
