// SPDX-License-Identifier: BSL-1.0
// What people read of a vote.
#include <array>
#include <ostream>
#include <sstream>
#include <string>

#include "synod/quorum.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/quorum/quorum_expression.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

template <class T>
std::string printed(T const& value) {
  std::ostringstream out;
  out << value;
  return out.str();
}

// Test frameworks ask this, and fall back to a placeholder.
template <class T>
concept is_printable = requires(std::ostream& out, T const& value) { out << value; };
static_assert(is_printable<joint<majority, majority>> && !is_printable<truth_table>);
static_assert(!is_printable<joint<majority, truth_table>> && !is_printable<witnessed<truth_table>>);

}  // namespace

TEST_CASE("votes print themselves", "[quorum][print]") {
  tally votes{majority{5}};
  CHECK(printed(votes) == "pending: 0 yes, 0 no of 5, not heard: {0, 1, 2, 3, 4}");
  for (std::size_t slot : {0u, 2u, 4u}) votes.vote(slot, true);
  votes.vote(1, false);
  CHECK(printed(votes) == "won: 3 yes, 1 no of 5");
  CHECK(printed(votes.now()) == "won");
  CHECK(printed(votes.yes()) == "{0, 2, 4}");
  CHECK(printed(voter_set{}) == "{}");
  std::array const names{node_id{7}};
  CHECK(printed(named_tally<majority>::make(majority{1}, names).value()) ==
        "pending: 0 yes, 0 no of 1, not heard: {0}");
  auto election = plurality<>::make(3, 4).value();
  election.vote(0, 2);
  CHECK(printed(election) == "open, by votes 0 0 1, 3 still out");
  election.vote(1, 2);
  election.vote(2, 2);
  CHECK(printed(election.now()) == "elected: 2");
}

TEST_CASE("systems print themselves", "[quorum][print]") {
  CHECK(printed(majority{5}) == "majority of 5");
  CHECK(printed(threshold{3, 5}) == "3 of 5");
  CHECK(printed(weighted::make({2, 1, 1, 1}).value()) == "3 of 5 votes: 2 1 1 1");
  CHECK(printed(weighted_pair::make({1, 1, 1}, 2, 2).value()) ==
        "reads 2 of 3 votes: 1 1 1, writes 2 of 3 votes: 1 1 1");
  CHECK(printed(flexible::make(5, 4, 2).value()) == "reads 4 of 5, writes 2 of 5");
  CHECK(printed(fast_quorums::make(5).value()) == "classic 3 of 5, fast 4 of 5");
  CHECK(printed(grid::make(3, 4).value()) == "a row and a column of 3 x 4");
  CHECK(printed(hierarchy::make(3, 3).value()) == "majorities in most of 3 groups of 9");
  CHECK(printed(dissemination::make(4, 1).value()) == "3 of 4, 1 may lie");
  CHECK(printed(joint<majority, majority>::make(majority{3}, majority{4}, 3).value()) ==
        "majority of 3 and majority of 4, 4 members in all");
  CHECK(printed(witnessed<majority>::make(majority{3}, voter_set::of_mask(0b100)).value()) ==
        "majority of 3, stored by {0, 1}");
  CHECK(printed(quorum_expression::parse("(a) & b").value()) == "a and b");
}

TEST_CASE("memberships print themselves", "[quorum][print]") {
  std::array const founders{node_id{1}, node_id{2}, node_id{3}};
  auto const group = membership::make(founders).value();
  CHECK(printed(group) == "voters 1 2 3");
  CHECK(printed(membership{}) == "nobody");
  std::array const changes{membership_change{{1}, role_change::removed},
                           membership_change{{5}, role_change::witness},
                           membership_change{{6}, role_change::learner}};
  auto const between = group.entered(changes, true).value();
  CHECK(printed(between) == "joint, from voters 1 2 3 to 2 3 5, witnesses 5, learners 6");
  CHECK(printed(between.left().value()) == "voters 2 3 5, witnesses 5, learners 6");
}
