// SPDX-License-Identifier: BSL-1.0
// Calls in order, over TCP.
#include <cstdint>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "synod/client.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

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

TEST_CASE("what is made of an order stays in it", "[service]") {
  struct spy final : detail::call_target {
    void call(detail::untyped_call const& call, detail::call_listener to,
              std::source_location) override {
      submit(call, to);
    }
    void submit(detail::untyped_call const& call, detail::call_listener to) override {
      last = call.order;
      to.tell(call_status::not_running);
    }
    void cancel(detail::cancel_scope&) override {}
    std::uint64_t new_order() noexcept override { return ++orders; }
    std::uint64_t last = 0, orders = 0;
  } target;
  struct face : replicated<first_program> {
    explicit face(spy& of) : replicated(of) {}
  } machine{target};
  auto const order_of = [&](replicated<first_program>&& by) {
    return (void)by.call(sum{}), target.last;
  };

  std::vector<ordered<first_program>> mine;
  for (int i = 0; i < 3; ++i) mine.emplace_back(machine);
  mine.erase(mine.begin());
  replicated<first_program>& second = mine[0];
  CHECK(order_of(ordered{second}) == 2);
  CHECK(order_of(cancellable{second}) == 2);
  CHECK(order_of(second.within(seconds(1))) == 2);
  CHECK(order_of(ordered{mine[1]}) == 3);
  CHECK(order_of(cancellable{machine}) == 0);
}
