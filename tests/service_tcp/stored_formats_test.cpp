// SPDX-License-Identifier: BSL-1.0
// The directories of a typed service, as earlier releases wrote them.
#include <cstdint>
#include <string>
#include <vector>

#include "synod/adapters/files/data_log.hpp"
#include "synod/service.hpp"
#include "tests/compatibility/fixtures/inventory.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one

TEST_CASE("a typed service restores the snapshot and the log of an earlier release") {
  using ::fixture::delivery;
  synod::test::stored_fixture const here(
      GENERATE(as<char const*>{}, "service-1", "1a226ec5-service"));
  {
    std::string why;
    auto const log = synod::adapters::open_data(here.log(), {"synod", {1}, 0, {}}, why);
    REQUIRE(why.empty());
    REQUIRE(log.run_at(next(log.snapshot().value().at.index)));
  }
  for (std::int64_t const total : {118, 119}) {
    synod::service<::fixture::inventory> node{
        {.id = 1, .peers = "1=127.0.0.1:0", .data = here.log(), .events = [](auto) {}}};
    auto const bolts = node.call(::fixture::deliveries_of{"bolt"});
    REQUIRE(bolts);
    CHECK(*bolts == std::vector<delivery>{{"bolt", 100, 0.25}, {"bolt", -3, {}}});
    auto const added = node.call(delivery{"nut", 1, {}});
    REQUIRE(added);
    CHECK(*added == total);
  }
}
// NOLINTEND(bugprone-chained-comparison)
