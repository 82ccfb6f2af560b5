// SPDX-License-Identifier: BSL-1.0
// The directories of a typed service, as earlier releases wrote them.
#include <cstdint>
#include <list>
#include <string>
#include <vector>

#include "synod/adapters/files/data_log.hpp"
#include "synod/service.hpp"
#include "tests/compatibility/fixtures/inventory.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one

TEST_CASE("a typed service restores the snapshot and the log of an earlier release") {
  using ::fixture::delivery;
  synod::test::stored_fixture const here(
      GENERATE(as<char const*>{}, "service-1", "1a226ec5-service", "32f306fa-service"));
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

TEST_CASE("a typed service that has agreed on no protocol continues, and gets its last node") {
  using ::fixture::delivery;
  synod::test::stored_fixture const here("32f306fa-protocol-0-handshakes");
  std::string peers;
  for (std::string const id : {"1", "2", "3"})
    peers += (id == "1" ? "" : ",") + id + "=127.0.0.1:" + std::to_string(synod::test::free_port());
  std::vector<delivery> expected(2, {"bolt", 100, 0.25});
  for (std::uint64_t const count : {2U, 3U}) {
    std::list<synod::service<::fixture::inventory>> nodes;
    for (std::uint64_t id = 1; id <= count; ++id) {
      nodes.emplace_back(synod::service_options{.id = id,
                                                .peers = peers,
                                                .data = here / ("pair-" + std::to_string(id)),
                                                .cluster = "fixture",
                                                .call_timeout = synod::test::hang_guard(),
                                                .events = {}});
    }
    REQUIRE(nodes.back().call(expected.emplace_back(delivery{"bolt", 1, {}})));
    for (auto& node : nodes) CHECK(node.call(::fixture::deliveries_of{"bolt"}).value() == expected);
    if (count == 3)
      CHECK(synod::test::eventually([&] { return nodes.back().metrics().cluster_id != 0; }));
  }
}
// NOLINTEND(bugprone-chained-comparison)
