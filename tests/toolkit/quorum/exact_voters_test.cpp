// SPDX-License-Identifier: BSL-1.0
// A vote counts only for the voter that it names.
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "synod/quorum/membership.hpp"
#include "synod/quorum/plurality.hpp"
#include "synod/quorum/quorum_expression.hpp"
#include "synod/quorum/typed_tally.hpp"
#include "tests/support/catch.hpp"

namespace {

template <class Votes, class Voter, class Vote>
concept takes_vote = requires(Votes votes, Voter voter, Vote vote) { votes.vote(voter, vote); };

static_assert(synod::quorum_system<synod::majority> && synod::counting_system<synod::majority>);
static_assert(takes_vote<synod::typed_tally<int>, long, std::vector<bool>::reference>);
static_assert(!takes_vote<synod::typed_tally<int>, bool, bool>);
static_assert(!takes_vote<synod::typed_tally<int, std::dynamic_extent>, int, int>);
static_assert(!takes_vote<synod::plurality<>, int, bool>);
static_assert(std::is_same_v<decltype(synod::membership{}.voters()[0]), synod::node_id>);

// What follows the name is not a terminator.
struct full_name {
  char name[4] = {'o', 's', 'l', 'o'};
  char after[2] = "x";
};

template <std::size_t Capacity>
void check_exact_voters() {
  auto cities = synod::typed_tally<std::string, Capacity>::make({"oslo"}).value();
  CHECK(cities.vote(full_name{}.name, true).value() == synod::verdict::won);

  auto numbers = synod::typed_tally<std::uint32_t, Capacity>::make({1u, ~0u}).value();
  CHECK(numbers.vote(std::uint64_t{1} << 32 | 1, false).error().code == synod::errc::unknown);
  CHECK(numbers.vote(-1, false).error().code == synod::errc::unknown);
  CHECK(numbers.vote(1, false).value() == synod::verdict::lost);
}

}  // namespace

TEST_CASE("a voter's name ends with its array, and its number is not truncated", "[quorum]") {
  check_exact_voters<4>();
  check_exact_voters<std::dynamic_extent>();
}

TEST_CASE("an expression reads no further than the end of an array", "[quorum]") {
  full_name const city;
  auto const rule = synod::quorum_expression::parse(city.name).value();
  CHECK(rule.text() == "oslo");
  CHECK(rule.find(city.name) == std::size_t{0});
  CHECK(rule.slot_of(city.name) == 0);
}

TEST_CASE("a tally's members are in the order of the names of its system", "[quorum]") {
  using votes = synod::typed_tally<std::string_view, 3, synod::quorum_expression>;
  auto const rule = synod::quorum_expression::parse("a and (b or c)").value();
  CHECK(votes::make(rule, {"a", "b", "c"}).has_value());
  CHECK(votes::make(rule, {"x", "y", "z"}).has_value());
  CHECK(votes::make(rule, {"a", "c", "b"}).error() == synod::error{synod::errc::bad_option, "", 1});
}
