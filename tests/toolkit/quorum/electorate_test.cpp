// SPDX-License-Identifier: BSL-1.0
// Electorates: their keys, thresholds and errors.
#include "synod/quorum/electorate.hpp"

#include <array>
#include <csignal>
#include <cstdint>
#include <list>
#include <map>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "synod/quorum/expression.hpp"
#include "synod/quorum/quorum_expression.hpp"
#include "synod/quorum/typed_tally.hpp"
#include "synod/quorum/value_tally.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

namespace electorate_test {
namespace {

using synod::at_least;
using synod::electorate;
using synod::errc;
using synod::more_than;
using synod::to_text;

constexpr std::uint64_t most = ~std::uint64_t{0};

template <class Weight>
struct holder {
  std::string key;
  Weight stake;
};
template <class Weight = std::uint64_t>
using holders = electorate<holder<Weight>, &holder<Weight>::key, &holder<Weight>::stake>;

// 0 for an error.
std::uint64_t needed(std::uint64_t total, synod::weight_threshold rule) {
  auto const made = holders<>::make({{"a", total}, {"b", 0}}, rule);
  return made ? made->weight_needed().value() : 0;
}

TEST_CASE("a fraction needs the least weight that meets it", "[quorum]") {
  for (std::uint64_t total = 0; total <= 12; ++total) {
    for (std::uint64_t below = 1; below <= 5; ++below) {
      for (std::uint64_t above = 0; above <= 6; ++above) {
        std::uint64_t weight = 0;
        while (weight * below < total * above) ++weight;
        REQUIRE(needed(total, at_least(above, below)) == (weight <= total ? weight : 0));
        while (weight * below <= total * above) ++weight;
        REQUIRE(needed(total, more_than(above, below)) == (weight <= total ? weight : 0));
      }
    }
  }
  CHECK(needed(most, at_least(2, 3)) == most / 3 * 2);
  CHECK(needed(most, more_than(2, 3)) == most / 3 * 2 + 1);
  CHECK(needed(most, more_than(most - 1, most)) == most);
  CHECK(needed(most - 1, at_least(most - 1, most)) == most - 1);
  CHECK(needed(most, at_least(most)) == most);
  CHECK(needed(most, more_than(1, 1)) == 0);
  CHECK(needed(most, more_than(most, 1)) == 0);
}

TEST_CASE("an impossible threshold is an error that names it", "[quorum]") {
  auto const rejected = [](synod::weight_threshold rule) {
    return holders<>::make({{"a", most}}, rule).error();
  };
  CHECK(rejected(at_least(0)).name == "at least 0");
  CHECK(rejected(at_least(-1)).name == "at least -1");
  CHECK(rejected(more_than(1, -2)).name == "more than -1/2");
  CHECK(rejected(at_least(1, 0)).name == "at least 1/0");
  CHECK(to_text(electorate<int>::make({1, 2, 3}, at_least(4)).error()) ==
        "electorate: the threshold must be from 1 to the total weight (3): 'at least 4'");
}

struct account {
  int number;
  auto operator<=>(account const&) const = default;
  friend std::ostream& operator<<(std::ostream& out, account one) {
    return out << '#' << one.number;
  }
};
struct anonymous {
  bool operator==(anonymous const&) const = default;
};
enum class seat : std::uint8_t { third = 3 };

template <class Key>
std::string name_of_duplicate(Key const& key) {
  auto const failure = electorate<Key>::make(std::vector<Key>(2, key)).error();
  CHECK(failure == synod::error{errc::duplicate, "", 1});
  return to_text(failure.name);
}

TEST_CASE("an error about a voter names its key", "[quorum]") {
  CHECK(to_text(holders<>::make({{"a", 1}, {"b", 0}, {"b", 2}}).error()) ==
        "electorate: duplicate voter (2): 'b'");
  CHECK(to_text(holders<>::make({{"a", most}, {"b", 0}, {"c", 1}}).error()) ==
        "electorate: the total weight overflows (2): 'c'");
  CHECK(to_text(holders<int>::make({{"a", 1}, {"b", -1}}).error()) ==
        "electorate: negative weight (1): 'b'");
  CHECK(holders<>::make({}).error().code == errc::empty);
  CHECK(name_of_duplicate(INT64_MIN) == "-9223372036854775808");
  CHECK(name_of_duplicate(7) == "7");
  CHECK(name_of_duplicate(synod::node_id{9}) == "9");
  CHECK(name_of_duplicate(std::array<std::uint8_t, 2>{0x0a, 0xf1}) == "0af1");
  CHECK(name_of_duplicate(account{5}) == "#5");
  CHECK(name_of_duplicate(seat::third) == "3");
  CHECK(name_of_duplicate(anonymous{}).empty());
  CHECK(synod::typed_tally<std::string>::make({"a", "b", "a"}).error().name == "a");
  CHECK(synod::typed_tally<anonymous>::make({anonymous{}, anonymous{}}).error().name.empty());
  CHECK(synod::typed_tally<synod::node_id>::make({4, 4}).error().name == "4");
  CHECK(synod::test::printed_by([] {
          static_cast<void>(std::signal(SIGABRT, SIG_DFL));  // or Catch2 reports the abort
          static_cast<void>(holders<>::make({{"oslo", 1}, {"oslo", 1}}).value());
        }).find("duplicate voter (1): 'oslo'") != std::string::npos);
}

struct fixed_name {
  char name[4];
  char after = 'x';
};

TEST_CASE("an electorate takes any range, and finds exactly the given key", "[quorum]") {
  using entry = std::pair<std::uint32_t const, int>;
  std::map<std::uint32_t, int> const stakes{{1, 5}, {~0U, 6}};
  auto const numbers = electorate<entry, &entry::first, &entry::second>::make(stakes).value();
  CHECK(numbers.weight_of(1) == 5);
  CHECK(numbers.weight_of(-1) == 0);
  CHECK_FALSE(numbers.contains(std::uint64_t{1} << 32U | 1U));

  fixed_name const oslo{{'o', 's', 'l', 'o'}};
  auto const cities = electorate<fixed_name, &fixed_name::name>::make(std::list{oslo}).value();
  CHECK(cities.contains("oslo"));
  CHECK(cities.contains(oslo));
  CHECK_FALSE(cities.contains(static_cast<char const*>(nullptr)));

  std::vector<account> accounts(20);
  for (std::size_t i = 0; i < accounts.size(); ++i) accounts[i] = {static_cast<int>(2 * i)};
  auto const by_order = electorate<account>::make(accounts).value();
  CHECK(by_order.contains({38}));
  CHECK_FALSE(by_order.contains({37}));
}

TEST_CASE("voters are matched with the names of a system, in any order", "[quorum]") {
  auto const rule = synod::quorum_expression::parse("a and (b or c)").value();
  auto const verdict_of = [](auto const& system, auto const& voters) {
    auto votes = synod::tally_of(voters, system).value();
    votes.vote(voters[0], true);
    votes.vote(voters[1], true);
    return votes.now();
  };
  CHECK(verdict_of(rule, std::array{"c", "b", "a"}) == synod::verdict::pending);
  CHECK(verdict_of(rule, std::array{"c", "a", "b"}) == synod::verdict::won);
  CHECK(verdict_of(rule, std::array{7, 8, 9}) == synod::verdict::won);
  CHECK(to_text(electorate<std::string>::make({"C", "B", "A"}, rule).error()) ==
        "electorate: the system has no member of this name: 'C'");
  using synod::quorum_node;
  constexpr auto by_id = quorum_node<"1"> & (quorum_node<"2"> | quorum_node<"3">);
  CHECK(verdict_of(by_id, std::array{3, 2, 1}) == synod::verdict::pending);
  CHECK(to_text(electorate<std::string>::make({"a", "bb", "c"}, rule).error()) ==
        "electorate: the system has no member of this name (1): 'bb'");
}

struct never {
  std::size_t members = 0;
  [[nodiscard]] std::size_t size() const noexcept { return members; }
  static bool is_quorum(synod::voter_set /*who*/) noexcept { return false; }
  bool operator==(never const&) const = default;
};

TEST_CASE("a system must fit its voters, and decides whatever they weigh", "[quorum]") {
  CHECK(to_text(electorate<int>::make({1, 2}, synod::majority{3}).error()) ==
        "electorate: the system's size is not the number of voters (2): '3 members'");
  CHECK(electorate<int>::make({1, 2}, never{2}).error().code == errc::bad_option);
  std::vector<int> many(65);
  for (std::size_t i = 0; i < many.size(); ++i) many[i] = static_cast<int>(i);
  CHECK(electorate<int>::make(many, never{65}).error() == synod::error{errc::too_large, "", 65});

  auto const heads = holders<>::make({{"a", 9}, {"b", 1}, {"c", 0}}, synod::majority{3}).value();
  CHECK_FALSE(heads.weight_needed().has_value());
  auto votes = synod::tally_of(heads);
  votes.vote("b", true);
  votes.vote("c", true);
  CHECK(to_text(votes) == "won: 1 yes, 0 no of 10");

  auto const by_system = electorate<int>::make({1, 2}, *synod::weighted::make({5, 2})).value();
  CHECK(by_system.total_weight() == 7);
  CHECK(by_system.weight_needed() == 4U);
}

}  // namespace
}  // namespace electorate_test
