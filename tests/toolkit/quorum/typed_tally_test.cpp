// SPDX-License-Identifier: BSL-1.0
// Tallies over the user's voters, against the tally of slots.
#include "synod/quorum/typed_tally.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/quorum/weighted.hpp"
#include "tests/support/catch.hpp"

namespace typed_tally_test {
namespace {

using synod::errc;
constexpr std::size_t dynamic = std::dynamic_extent;

struct site {  // has no order
  std::string name;
  bool operator==(site const&) const = default;
};

template <class Voter>
std::vector<Voter> voters(std::size_t count) {
  std::vector<Voter> all;
  all.reserve(count);
  for (std::size_t i = 0; i < count; ++i) all.push_back({std::to_string(i * 7919 % 100'003)});
  return all;
}

template <class Voter, std::size_t Capacity, class System>
void check_against_slots(System const& system) {
  synod::splitmix64 random{5};
  auto const all = voters<Voter>(system.size());
  auto typed = synod::typed_tally<Voter, Capacity, System>::make(system, all).value();
  for (int ballot = 0; ballot < 20; ++ballot, typed.reset()) {
    synod::tally<System, synod::voter_set_for<100>> slots{system};
    for (std::size_t i = 0; i < 3 * all.size(); ++i) {
      std::size_t const slot = random.below(all.size());
      bool const yes = random.below(4) < (ballot % 2 == 0 ? 1U : 3U);
      REQUIRE(typed.vote(all[slot], yes).value() == slots.vote(slot, yes));
      REQUIRE(typed.vote({"stranger"}, true).error().code == errc::unknown);
    }
  }
}

TEST_CASE("a typed tally has the verdicts of the tally of slots") {
  auto const weighted = synod::weighted::make({5, 1, 1, 2, 3}).value();
  check_against_slots<site, 100>(synod::majority{100});
  check_against_slots<site, dynamic>(synod::majority{4});
  check_against_slots<std::string, dynamic>(synod::majority{100});
  check_against_slots<site, 8>(weighted);
  check_against_slots<std::string, dynamic>(weighted);
}

TEST_CASE("a typed tally rejects wrong lists, and names the wider form") {
  using wide = synod::typed_tally<std::string, dynamic>;
  auto const many = voters<std::string>(65);
  std::string_view const message = synod::typed_tally<std::string>::make(many).error().what;
  CHECK(message.ends_with("typed_tally<Voter, std::dynamic_extent>"));
  CHECK(wide::make(many));
  CHECK(wide::make(synod::majority{3}, many).error().code == errc::bad_option);
  CHECK(wide::make(voters<std::string>(0)).error().code == errc::empty);
  CHECK(wide::make(voters<std::string>(65'536)));
  CHECK(wide::make(std::vector<std::string>{"b", "a", "c", "a", "b"}).error().place == 3);
}

}  // namespace
}  // namespace typed_tally_test
