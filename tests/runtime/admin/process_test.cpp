// SPDX-License-Identifier: BSL-1.0
// Coordination clients at a full quota, at their exit, and after a fork.
// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
#include <boost/asio/io_context.hpp>
#include <optional>
#include <string>

#include "tests/runtime/admin/rig.hpp"
#include "tests/support/forked.hpp"
#include "tests/support/named.hpp"

namespace admin_test {
using namespace ::admin_test;  // the linter nests this file in another namespace

TEST_CASE("a full quota blocks neither draining nor locks, elections and registrations",
          "[quota_blocks_draining]") {
  rig<plain> nodes{1};
  nodes.options(1).quota_bytes = 1U << 20;
  nodes.start_all();
  synod::client<co::machine> cluster{nodes.client_of(1)};
  co::queue const jobs{cluster};
  REQUIRE(co::counter{cluster, "c"}.add(1));
  REQUIRE(eventually([&] {
    (void)jobs.produce({"in", "", std::string(100'000, 'x')});
    return nodes.nodes[1]->metrics().limits.state_bytes > (1U << 20);
  }));
  CHECK(jobs.produce({"in"}).status() == call_status::over_quota);
  CHECK(synod::test::named(co::election{cluster, "e"}.campaign("me").value()).proclaim("still me"));
  CHECK(co::registry{cluster, "s"}.add({.address = "a"}));
  auto const worker = jobs.consumer("in", "g");
  auto const first = worker.receive().value();
  auto const second = worker.receive().value();
  CHECK(worker.settle(first, {{"out", "", std::string(200'000, 'y')}}).status() ==
        call_status::over_quota);
  CHECK(co::counter{cluster, "c"}.add(1));
  CHECK(jobs.configure("in", {.max_age = 1h}));
  REQUIRE(worker.settle(first, {{"out", "", "result"}}));
  CHECK(cluster.call(
      co::atomic{.acknowledge = {second.receipt}, .writes = {co::store_calls::put{"k", "v"}}}));
}

TEST_CASE("a client that exits leaves no lease behind", "[exit_keeps_leases]") {
  rig<plain> nodes{1};
  nodes.start_all();
  plain& service = *nodes.nodes[1];
  REQUIRE(co::queue{service}.produce({"t"}));
  std::optional<co::lock_guard> outlives;
  std::optional<call_status> waited;
  {
    synod::client<co::machine> cluster{nodes.client_of(1)};
    co::mutex const lock{cluster, "m", {.ttl = 60s}};
    outlives = lock.lock().value();
    lock.lock({}, [&](synod::reply<co::lock_guard> const& got) { waited = got.status(); });
    REQUIRE(co::queue{cluster, {.ttl = 1h}}.consumer("t", "g").receive());
    auto const own = cluster.lease(1h).value();
    REQUIRE(co::store{cluster}.execute(co::store_calls::put{"ephemeral", "", own.id()}));
  }
  CHECK(!outlives->is_held());
  CHECK(waited == call_status::not_running);
  CHECK(service.call(synod::list_leases{}).value().items.empty());
}

TEST_CASE("a client in the user's loop sends its revocations when it stops") {
  rig<plain> nodes{1};
  nodes.start_all();
  boost::asio::io_context loop;
  std::optional<synod::reply<co::lock_guard>> guard;
  synod::client<co::machine> cluster{loop, nodes.client_of(1)};
  co::mutex{cluster, "m", {.ttl = 60s}}.lock(
      {}, [&](synod::reply<co::lock_guard> got) { guard.emplace(std::move(got)); });
  while (!guard) loop.run_one();
  cluster.stop();
  CHECK(
      eventually([&] { return nodes.nodes[1]->call(synod::list_leases{}).value().items.empty(); }));
}

TEST_CASE("after a fork, calls fail at once and the parent keeps its lock") {
  rig<plain> nodes{1};
  rig<sharded> shards{1};
  nodes.start_all();
  shards.start_all();
  std::optional<synod::client<co::machine>> cluster{nodes.client_of(1)};
  std::optional guard = co::mutex{*cluster, "m"}.lock().value();
  auto const in_child = [&] {
    bool const fails =
        !guard->is_held() &&
        synod::test::named(co::mutex{*cluster, "n"}.lock()).status() == call_status::not_running &&
        co::queue{*cluster}.consumer("t", "g").receive().status() == call_status::not_running &&
        co::store{*cluster}.watch({"k"}).status() == call_status::not_running &&
        cluster->call(co::counter_calls::get{"c"}).status() == call_status::not_running &&
        shards.nodes[1]->call("key", synod::list_leases{}).status() == call_status::not_running;
    guard.reset();
    cluster.reset();
    nodes.nodes.clear();
    shards.nodes.clear();
    return fails;
  };
  CHECK(synod::test::holds_after_fork(in_child));
  CHECK(cluster->call(co::lock_calls::check_token{guard->token()}));
}

TEST_CASE("a sharded service knows the signatures that cf587d5 gave to the coordination machines") {
  using synod::runtime::sharding::program_of;
  CHECK(program_of<co::machine>().released.signature == 5758805436868198804U);
  CHECK(program_of<synod::with_leases<co::queue_machine>>().released.signature ==
        13712767041961291292U);
}

}  // namespace admin_test
// NOLINTEND(bugprone-chained-comparison)
