// SPDX-License-Identifier: BSL-1.0
// Limits and contracts of systems, sets and tallies.
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "synod/quorum.hpp"
#include "synod/quorum/by_expression.hpp"
#include "synod/quorum/by_node.hpp"
#include "synod/quorum/quorum_expression.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"
#include "tests/toolkit/quorum/systems.hpp"

namespace quorum_guards_test {
namespace {

using synod::errc;
using synod::error;
using synod::majority;
using synod::node_id;
using synod::test::violation_of;

constexpr int one_less(node_id node) { return static_cast<int>(node.value) - 1; }

TEST_CASE("systems and elections beyond their limits are errors", "[quorum]") {
  CHECK(synod::masking::make(65'536, 1).error() == error{errc::too_large, "", 65'536});
  CHECK(synod::hierarchy::make(std::vector<synod::grouped>(65)).error() ==
        error{errc::too_large, "", 65});
  CHECK(synod::weighted_pair::make({1, 1}, 1, 3).error() == error{errc::bad_input, "", 3});
  std::array<std::uint64_t, 3> const weights{1, 1, 1};
  CHECK(synod::plurality<2, 2>::make(2, weights).error() == error{errc::too_large, "", 3});
  std::vector<node_id> const many(65);
  CHECK(synod::by_votes<one_less>::of(many).error() == error{errc::too_large, "", 65});
  CHECK(synod::by_groups<one_less>::of(many).error() == error{errc::too_large, "", 65});
  CHECK(synod::by_votes<one_less>::of(std::array{node_id{0}, node_id{1}}).error().code ==
        errc::bad_input);
}

TEST_CASE("a voter without stake is a member that changes no verdict", "[quorum]") {
  auto const system = synod::by_votes<one_less>::of(std::array{node_id{1}, node_id{2}}).value();
  synod::tally votes{system};
  CHECK(votes.vote(0, false) == synod::verdict::pending);
  CHECK(votes.vote(1, true) == synod::verdict::won);
  CHECK(synod::commit_index(system, std::array{9, 4}) == 4);
  CHECK(synod::commit_index(system, std::array{4, 9}) == 9);

  auto election = synod::plurality<>::make(2, std::array<std::uint64_t, 2>{0, 1}).value();
  CHECK(election.vote(0, 0).state == synod::plurality_state::open);
  CHECK(election.vote(1, 1) == synod::plurality_result{synod::plurality_state::elected, 1});
}

TEST_CASE("nothing is committed in a system without a quorum", "[quorum]") {
  std::array<synod::log_index, 3> const held{{{3}, {1}, {2}}};
  CHECK(synod::commit_index(synod::test::table{0, 3}, held).value == 0);
}

TEST_CASE("misusing a system, a set or a tally violates a contract", "[quorum]") {
  CHECK(violation_of([] { majority{65'536}; }) == "majority: more than 65535 voters");
  CHECK(violation_of([] { synod::threshold{4, 3}; }) == "threshold: exceeds the number of voters");
  CHECK(violation_of([] { synod::tally{majority{65}}; }).starts_with("tally: more members"));
  CHECK(violation_of([] { synod::voter_set::first(65); }).starts_with("voter_set: more slots"));
  CHECK(violation_of([] { synod::voter_set{}.insert(64); }).starts_with("voter_set: a slot"));
  CHECK(violation_of([] {
          static_cast<void>(synod::named_tally<majority, 1, std::uint8_t>::make({256}));
        }) == "typed_tally: a number does not fit the type of voters");

  std::string const one_each = "commit_index: expected one value per member";
  std::array<synod::log_index, 2> const two{};
  CHECK(violation_of([&] {
          synod::commit_index(majority{3}, std::span<synod::log_index const>{two});
        }) == one_each);
  CHECK(violation_of([] { synod::commit_index(majority{3}, std::vector{1, 2}); }) == one_each);
  CHECK(violation_of([] {
          synod::commit_index(*synod::grid::make(9, 9), std::vector<int>(81));
        }).starts_with("commit_index: more members than the set"));

  auto const rule = synod::quorum_expression::parse("1 and 2").value();
  CHECK(violation_of([&] { rule.slot_of("3"); }) == "quorum_expression: no member has this name");
  CHECK(violation_of([&] { synod::expression_among(rule, std::vector<node_id>(65)); }) ==
        "expression_among: more than 64 voters");
}

}  // namespace
}  // namespace quorum_guards_test
