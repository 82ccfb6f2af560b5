// SPDX-License-Identifier: BSL-1.0
// The saved rings of compatibility/fixtures/write_rings.cpp.
#include "tests/packaging/compatibility/fixtures/stored_rings.hpp"

#include <algorithm>
#include <span>
#include <string>

#include "tests/support/catch.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
TEST_CASE("a ring that a release saved places keys as it did there", "[ring][golden]") {
  synod::test::stored_fixture const stored{"32f306fa-rings"};
  ::fixture::for_each_placement([&]<class Placement>(std::string const& name) {
    INFO(name);
    std::string const saved = synod::test::file_contents(stored / (name + ".ring"));
    auto const bytes = std::as_bytes(std::span{saved});
    auto const ring = synod::load_ring<Placement>(bytes);
    REQUIRE(ring);
    CHECK(::fixture::placement_of(*ring) == synod::test::file_contents(stored / (name + ".txt")));
    CHECK(std::ranges::equal(synod::save_ring(*ring), bytes));  // so its checksum is the same
  });
}
// NOLINTEND(bugprone-chained-comparison)
