// SPDX-License-Identifier: BSL-1.0
// A service on another protocol than Raft: a fixed leader with a quorum.
#include <memory>

#include "synod/adapters/asio/service_host.hpp"
#include "synod/machine/kv.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/two_programs.hpp"
#include "tests/toolkit/primary/primary.hpp"

using namespace synod;
using namespace synod::test::upgrade;

namespace {

using node = service<first_program, test::primary::core<any_log>>;

template <class Service>
concept changes_nodes = requires(Service& one) { one.change_nodes(""); };
static_assert(changes_nodes<service<first_program>> && changes_nodes<service<machine::kv>>);
static_assert(!changes_nodes<node>, "the call would return as if it had worked");
static_assert(!changes_nodes<service<machine::kv, test::primary::core<any_log>>>);

}  // namespace

TEST_CASE("a service runs on any log protocol", "[service]") {
  test::three_nodes const net;
  auto first = std::make_unique<node>(net.options(1));
  auto second = std::make_unique<node>(net.options(2));
  auto third = std::make_unique<node>(net.options(3));
  CHECK(first->call(add{1}).value() == 1);
  CHECK(second->call(add{1}).value() == 2);
  second.reset();
  CHECK(third->call(add{1}).value() == 3);  // two of three

  first.reset();  // who leads: nothing is done until it is back
  first = std::make_unique<node>(net.options(1));
  second = std::make_unique<node>(net.options(2));
  CHECK(second->call(add{1}).value() == 4);
  CHECK(third->call(sum{}).value() == 4);
}
