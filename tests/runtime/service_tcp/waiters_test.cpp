// SPDX-License-Identifier: BSL-1.0
// Queries that wait at a follower, over TCP.
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "synod/client.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/flag_board.hpp"

using namespace synod;
using namespace synod::test;

namespace {

TEST_CASE("a follower holds a client's waiters until they are woken, cancelled or orphaned") {
  three_nodes setup;
  setup.election_timeout = milliseconds(500);
  std::vector<std::unique_ptr<service<flag_board>>> nodes;
  for (std::size_t id = 1; id <= 3; ++id) {
    nodes.push_back(std::make_unique<service<flag_board>>(setup.options(id)));
  }
  REQUIRE(eventually([&] { return nodes[0]->metrics().protocol == protocol_version; }));
  std::size_t const follower = nodes[0]->metrics().who_leads.leads ? 1 : 0;
  auto const holds = [&](std::uint64_t count) {
    return eventually([&] { return nodes[follower]->metrics().counters.keyed_queries == count; });
  };
  std::atomic<int> woken{0};
  auto const count = [&](reply<std::string> const& got) { woken += got ? 1 : 0; };
  {
    synod::client<flag_board> remote{
        {.servers = setup.options(follower + 1).clients, .call_timeout = minutes(5), .events = {}}};
    cancellable<flag_board> some{remote};
    for (int i = 0; i < 100; ++i) {
      remote.submit(await_flag{std::to_string(i)}, count);
      some.submit(await_flag{"never"}, count);
    }
    CHECK(holds(200));
    some.cancel();
    CHECK(holds(100));
    REQUIRE(nodes[2]->call(raise_flag{"7"}));
    CHECK(eventually([&] { return woken == 1; }));
    CHECK(holds(99));
  }
  CHECK(holds(0));
}

}  // namespace
