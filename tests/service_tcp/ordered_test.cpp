// SPDX-License-Identifier: BSL-1.0
// Calls in order, over TCP.
#include <cstdint>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "synod/client.hpp"
#include "synod/service.hpp"
#include "tests/machine/two_programs.hpp"
#include "tests/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using namespace synod::test::upgrade;

TEST_CASE("ordered calls keep their order while leaders stop", "[service]") {
  test::three_nodes const net;
  std::vector<std::unique_ptr<service<first_program>>> nodes;
  for (std::size_t id = 1; id <= 3; ++id) {
    nodes.push_back(std::make_unique<service<first_program>>(net.options(id)));
  }
  client<first_program> outside{{.servers = net.clients, .events = {}}};
  ordered mine{outside.within(seconds(60))};
  std::vector<decltype(mine.submit(add{1}))> added;
  std::vector<decltype(mine.submit(sum{}))> seen;
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < 1000; ++i) {
      added.push_back(mine.submit(add{1}));
      if (added.size() % 250 == 0) seen.push_back(mine.submit(sum{}));
    }
    added[added.size() - 900].wait();
    for (std::size_t i = 0; i < 3; ++i) {
      if (!nodes[i]->metrics().who_leads.leads) continue;
      nodes[i].reset();
      nodes[i] = std::make_unique<service<first_program>>(net.options(i + 1));
    }
  }
  for (std::size_t i = 0; i < added.size(); ++i) {
    if (std::cmp_not_equal(added[i].get().value(), i + 1)) FAIL("call " << i << " is out of order");
  }
  for (std::size_t i = 0; i < seen.size(); ++i) {
    CHECK(std::cmp_equal(seen[i].get().value(), 250 * (i + 1)));
  }
}
