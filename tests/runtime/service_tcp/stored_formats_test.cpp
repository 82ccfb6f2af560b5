// SPDX-License-Identifier: BSL-1.0
// The directories of a typed service, as earlier releases wrote them.
#include <atomic>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "synod/adapters/files/detail/data_log.hpp"
#include "synod/admin.hpp"
#include "synod/service.hpp"
#include "synod/service/detail/forced_entries.hpp"
#include "tests/packaging/compatibility/fixtures/inventory.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/stored_fixture.hpp"
#include "tests/toolkit/machine/earlier_entries.hpp"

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

TEST_CASE("on a log without a schema, commands wait until every member has started") {
  using ::fixture::delivery;
  using typed = synod::typed_machine<::fixture::inventory>;
  synod::test::stored_fixture const here("1a226ec5-service");  // for its directory
  synod::membership three;
  std::string peers;
  for (std::uint64_t const id : {1U, 2U, 3U}) {
    three.add_voter({id});
    peers += (id == 1 ? "" : ",") + std::to_string(id) +
             "=127.0.0.1:" + std::to_string(synod::test::free_port());
  }
  auto const announcement = synod::test::without_schemas(typed::announcement({1}, {{1}, {2}, {3}}));
  std::string const reason = "commands wait for node 3";
  std::string const clients = "127.0.0.1:" + std::to_string(synod::test::free_port());
  std::atomic<int> reports = 0;
  auto const count_reports = [&](std::string_view line) {
    if (line.find(reason) != std::string_view::npos) ++reports;
  };
  std::list<synod::service<::fixture::inventory>> nodes;
  auto const start = [&](std::uint64_t id) {
    std::string const data = here / ("node-" + std::to_string(id));
    {
      std::string why;
      auto log = synod::adapters::open_data(data, {"synod", {id}, id, {}}, why);
      REQUIRE(log.bootstrap(three));
      auto const held = log.wide().recover().value();
      synod::detail::forced_entries entries{
          log, held, synod::raft::core<synod::raft_on_any_log>::next_ballot(held.hard)};
      entries.add_command(synod::machine::session_direct{announcement});
      REQUIRE(log.sync().code == synod::errc::ok);
    }
    nodes.emplace_back(synod::service_options{.id = id,
                                              .peers = peers,
                                              .data = data,
                                              .clients = id == 1 ? clients : "",
                                              .call_timeout = synod::test::hang_guard(),
                                              .events = count_reports});
  };
  start(1);
  start(2);
  CHECK(nodes.front().call(::fixture::deliveries_of{"bolt"}).value().empty());
  CHECK(nodes.front().within(synod::milliseconds(500)).call(delivery{"bolt", 1, {}}).status() ==
        synod::call_status::timed_out);
  CHECK(synod::test::eventually([&] { return reports == 2; }));
  synod::admin first{{.servers = clients, .events = {}}};
  auto const status = first.status().value();
  CHECK(status.problem.starts_with(reason));
  CHECK_FALSE(status.is_stale);
  start(3);
  CHECK(nodes.front().call(delivery{"bolt", 2, {}}).value() == 2);
}
// NOLINTEND(bugprone-chained-comparison)
