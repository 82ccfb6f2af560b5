// SPDX-License-Identifier: BSL-1.0
// Stale reads and lease reads.
#include <cstdint>
#include <memory>
#include <vector>

#include "synod/client.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;

namespace {

using test::eventually;
using test::upgrade::add;
using test::upgrade::sum;
using counter = test::upgrade::first_program;

}  // namespace

TEST_CASE("stale reads see the writes up to their index, and need no leader") {
  test::three_nodes const addresses;
  std::vector<std::unique_ptr<service<counter>>> nodes;
  for (std::size_t id = 1; id <= 3; ++id)
    nodes.push_back(std::make_unique<service<counter>>(addresses.options(id)));
  client<counter> remote{
      {.servers = addresses.options(1).clients, .call_timeout = test::hang_guard(), .events = {}}};
  for (std::int64_t total = 1; total <= 30; ++total) {
    replicated<counter>& writer = total % 4 == 3 ? static_cast<replicated<counter>&>(remote)
                                                 : *nodes[static_cast<std::size_t>(total % 4)];
    REQUIRE(writer.call(add{1}));
    for (auto const& reader : nodes)
      CHECK(reader->stale(writer.last_index()).call(sum{}).value() == total);
    CHECK(remote.stale(writer.last_index()).call(sum{}).value() == total);
  }
  REQUIRE(eventually([&] { return nodes[0]->stale().call(sum{}).value() == 30; }));
  nodes.resize(1);
  CHECK_FALSE(nodes[0]->within(milliseconds(300)).call(add{1}).done());
  CHECK(nodes[0]->stale().call(sum{}).value() == 30);
  CHECK(remote.stale().call(sum{}).value() == 30);
  CHECK(nodes[0]->stale({1'000'000}).within(milliseconds(100)).call(sum{}).status() ==
        call_status::timed_out);
}

TEST_CASE("a leader with a lease answers alone, and its successor has every write") {
  test::three_nodes const addresses;
  std::vector<std::unique_ptr<service<counter>>> nodes;
  for (std::size_t id = 1; id <= 3; ++id) {
    service_options chosen = addresses.options(id);
    chosen.read_lease = milliseconds(500);
    nodes.push_back(std::make_unique<service<counter>>(chosen));
  }
  for (std::int64_t total = 1; total <= 2; ++total) {
    REQUIRE(nodes[0]->call(add{1}));
    auto const has_leased = [&](auto const& node) {
      CHECK(node->call(sum{}).value() == total);
      return node->metrics().who_leads.leads && node->metrics().counters.leased_rounds != 0;
    };
    auto leader = nodes.end();
    auto const finds_leader = [&] {
      for (auto each = nodes.begin(); each != nodes.end(); ++each) {
        if (has_leased(*each)) leader = each;
      }
      return leader != nodes.end();
    };
    REQUIRE(eventually(finds_leader));
    nodes.erase(leader);
  }
  service_options wrong = addresses.options(1);
  wrong.read_lease = seconds(11);
  CHECK_THROWS_AS(service<counter>{wrong}, service_error);
}
