// SPDX-License-Identifier: BSL-1.0
// The value tally against a model that recounts everything after each vote, for each kind of
// system.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/quorum/quorum_expression.hpp"
#include "synod/quorum/value_tally.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/quorum/systems.hpp"

namespace value_tally_model_test {
namespace {

using synod::verdict;
using synod::vote_status;

struct member {
  std::size_t slot;
  std::uint64_t stake;
};
using members = synod::electorate<member, &member::slot, &member::stake>;
using slots = std::vector<std::size_t>;
using quorum_test = std::function<bool(slots const&)>;

constexpr int not_voted = -1;
constexpr int abstained = -2;
constexpr int values = 10;

std::uint64_t stake_of(std::size_t slot) { return slot * 5 % 4; }
std::uint64_t stake_of(slots const& who) {
  std::uint64_t sum = 0;
  for (std::size_t const slot : who) sum += stake_of(slot);
  return sum;
}
std::vector<member> list_of(std::size_t size) {
  std::vector<member> all(size);
  for (std::size_t slot = 0; slot < size; ++slot) all[slot] = {slot, stake_of(slot)};
  return all;
}
slots slots_of(synod::voter_list<members> const& list) {
  slots all;
  for (member const& each : list) all.push_back(each.slot);
  return all;
}

struct model {
  quorum_test is_quorum;
  std::vector<int> choices;
  std::optional<int> winner{};

  [[nodiscard]] slots who(std::function<bool(int)> const& matches) const {
    slots all;
    for (std::size_t slot = 0; slot < choices.size(); ++slot) {
      if (matches(choices[slot])) all.push_back(slot);
    }
    return all;
  }
  [[nodiscard]] slots who_chose(int value) const {
    return who([&](int choice) { return choice == value; });
  }
  vote_status vote(std::size_t slot, int choice) {
    if (slot >= choices.size()) return vote_status::not_a_member;
    if (choices[slot] == choice) return vote_status::duplicate;
    if (choices[slot] != not_voted) return vote_status::conflicting;
    choices[slot] = choice;
    if (!winner && choice != abstained && is_quorum(who_chose(choice))) winner = choice;
    return vote_status::counted;
  }
  // Tries every value on all who have not voted.
  [[nodiscard]] verdict now() const {
    if (winner) return verdict::won;
    for (int value = 0; value < values; ++value) {
      if (is_quorum(who([&](int choice) { return choice == value || choice == not_voted; }))) {
        return verdict::pending;
      }
    }
    return verdict::lost;
  }
};

void check_against_model(members const& voters, quorum_test const& is_quorum, int ballots) {
  synod::splitmix64 random{voters.size()};
  auto round = synod::tally_of<int>(voters);
  bool has_won = false;
  bool has_lost = false;
  for (int ballot = 0; ballot < ballots; ++ballot, round.reset()) {
    model expected{is_quorum, std::vector<int>(voters.size(), not_voted)};
    auto const agreement = static_cast<std::uint64_t>(ballot % 5);  // in quarters
    for (std::size_t step = 0; step < 5 * voters.size(); ++step) {
      std::size_t const slot = random.below(voters.size() + 1);
      int choice = random.below(4) < agreement ? 0 : static_cast<int>(random.below(values));
      if (agreement == 0 && random.below(ballot % 2 == 0 ? 1 : 3) == 0) choice = abstained;
      auto const status = choice == abstained ? round.abstain(slot) : round.vote(slot, choice);
      REQUIRE(status == expected.vote(slot, choice));
      if (status != vote_status::counted) continue;
      REQUIRE(round.now() == expected.now());
      REQUIRE(round.winner() == expected.winner);
    }
    for (int value = 0; value < values; ++value) {
      REQUIRE(slots_of(round.supporters(value)) == expected.who_chose(value));
      REQUIRE(round.weight_for(value) == stake_of(expected.who_chose(value)));
    }
    REQUIRE(slots_of(round.dissenters()) == expected.who([&](int choice) {
      return expected.winner && choice >= 0 && choice != *expected.winner;
    }));
    REQUIRE(slots_of(round.abstainers()) == expected.who_chose(abstained));
    REQUIRE(round.pending_weight() == stake_of(expected.who_chose(not_voted)));
    has_won = has_won || round.now() == verdict::won;
    has_lost = has_lost || round.now() == verdict::lost;
  }
  CHECK(has_won);
  CHECK(has_lost);
}

template <class Set = synod::voter_set, class System>
void check_system(System const& system, int ballots = 40) {
  auto const is_quorum = [&](slots const& who) {
    Set set;
    for (std::size_t const slot : who) set.insert(slot);
    return system.is_quorum(set);
  };
  check_against_model(members::make(list_of(system.size()), system).value(), is_quorum, ballots);
}

TEST_CASE("a value tally follows its model under thresholds of stake", "[quorum]") {
  auto const list = list_of(12);  // a stake of 18
  check_against_model(
      members::make(list, synod::more_than(2, 3)).value(),
      [](slots const& who) { return stake_of(who) > 12; }, 100);
  check_against_model(
      members::make(list, synod::at_least(5)).value(),
      [](slots const& who) { return stake_of(who) >= 5; }, 100);
}

TEST_CASE("a value tally follows its model under each kind of system", "[quorum]") {
  using synod::majority;
  check_system(majority{6});
  check_system(synod::threshold{2, 7});
  check_system(*synod::weighted::make({5, 0, 1, 2, 3}));
  check_system(synod::weighted_pair::make({2, 1, 1}, 4, 1)->writes());
  check_system(synod::flexible::make(5, 4, 2)->reads());
  check_system(synod::fast_quorums::make(5)->fast());
  check_system(*synod::masking::make(9, 2));
  check_system(*synod::grid::make(3, 4));
  check_system(synod::grid::make(3, 2)->reads());
  check_system(*synod::hierarchy::make(3, 3));
  check_system(*synod::joint<majority, majority>::make(majority{3}, majority{4}, 1));
  check_system(*synod::witnessed<majority>::make(majority{5}, synod::voter_set::of_mask(0b111)));
  check_system(*synod::quorum_expression::parse("2 of (a, b:2, c) and d or majority(e, f, g)"));
}

TEST_CASE("a value tally follows its model beyond 64 voters", "[quorum]") {
  using synod::majority;
  using wide = synod::voter_set_for<300>;
  check_system<wide>(*synod::grid::make(17, 16), 5);
  check_system<wide>(*synod::basic_hierarchy<90>::make(3, 30), 5);
  check_system<wide>(*synod::joint<majority, majority, wide>::make(majority{50}, majority{60}, 9),
                     5);
}

TEST_CASE("a value tally follows its model under every custom system of four", "[quorum]") {
  for (synod::test::table const& system : synod::test::all_systems(4)) {
    if (system.truth != 0) check_system(system, 15);
  }
}

}  // namespace
}  // namespace value_tally_model_test
