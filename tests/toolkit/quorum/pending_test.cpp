// SPDX-License-Identifier: BSL-1.0
#include <span>
#include <string>

#include "synod/quorum/typed_tally.hpp"
#include "tests/support/catch.hpp"

static_assert(!synod::detail::names_voter<std::string, std::string_view>);

// NOLINTBEGIN(bugprone-chained-comparison)
TEST_CASE("a tally is made of a braced list, and tells who has not voted", "[quorum]") {
  auto const pending_after_bob = [](auto made) {
    REQUIRE(made->vote("bob", false));
    std::string all;
    made->for_each_pending([&](std::string const& voter) { all += voter + ' '; });
    return all;
  };
  using fixed = synod::typed_tally<std::string>;
  using dynamic = synod::typed_tally<std::string, std::dynamic_extent>;
  CHECK(pending_after_bob(fixed::make({"carol", "bob", "al"})) == "carol al ");
  CHECK(pending_after_bob(dynamic::make({"carol", "bob", "al"})) == "carol al ");
  CHECK(pending_after_bob(fixed::make({{"al", "bob"}})) == "al ");
  CHECK(fixed::make({"al", "al"}).error().code == synod::errc::duplicate);
  auto const& of_a_temporary =
      synod::typed_tally<synod::node_id>::make({4, 5}).value().by_slot().system();
  CHECK(of_a_temporary.size() == 2);
}
// NOLINTEND(bugprone-chained-comparison)
