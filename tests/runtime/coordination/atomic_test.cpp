// SPDX-License-Identifier: BSL-1.0
// The command across locks, the store and queues, in one log with a user's machine.
#include <chrono>

#include "examples/machines/rooms.hpp"
#include "synod/coordination.hpp"
#include "synod/local_cluster.hpp"
#include "tests/support/catch.hpp"

TEST_CASE("atomic: any rejection leaves all parts unchanged",
          "[atomic_ignores_tokens][atomic_ignores_compares]") {
  namespace co = synod::coordination;
  using co::store_calls::put;
  using synod::call_status;
  synod::local_cluster<co::machine_with<rooms::room>> cluster{3};
  auto const owner = cluster.lease(std::chrono::minutes(1)).value();
  REQUIRE(owner.call(rooms::enter{}));
  co::queue const queues{cluster, {.lease = owner}};
  REQUIRE(queues.configure("out", {.max_messages = 1}));
  REQUIRE(queues.produce({"in", "", "job"}));
  auto const guard = co::mutex{cluster, "lock", {.lease = owner}}.lock().value();
  co::atomic const valid{{guard.token()},
                         {co::store_calls::is_missing("key")},
                         {queues.consumer("in", "workers").receive()->receipt},
                         {put{"key", "value", owner.id()}},
                         {{"out", "", "result"}}};
  auto const outcome = [&](auto spoil) {
    co::atomic command = valid;
    spoil(command);
    auto const before = synod::fingerprint(cluster.state(cluster.leader()));
    call_status const status = cluster.call(command).status();
    CHECK(synod::fingerprint(cluster.state(cluster.leader())) == before);
    return status;
  };
  CHECK(outcome([](auto& c) { ++c.holding[0].value; }) == call_status::stale_token);
  CHECK(outcome([](auto& c) { c.holding.resize(2000); }) == call_status::too_many_operations);
  CHECK(outcome([](auto& c) { ++c.compares[0].number; }) == call_status::conflict);
  CHECK(outcome([](auto& c) { ++c.acknowledge[0].ticket; }) == call_status::stale_receipt);
  CHECK(outcome([](auto& c) { c.writes.push_back(put{"key"}); }) == call_status::duplicate_key);
  CHECK(outcome([](auto& c) { c.produce.push_back({"out"}); }) == call_status::queue_full);

  REQUIRE(cluster.call(valid));
  CHECK(co::store{cluster}.get("key")->value().value == "value");
  CHECK(queues.statistics("in")->messages == 0);
  CHECK(queues.statistics("out")->messages == 1);
  CHECK(outcome([](auto&) {}) == call_status::stale_receipt);

  REQUIRE(owner.revoke());
  CHECK(outcome([](auto&) {}) == call_status::stale_token);
  CHECK(!co::store{cluster}.get("key")->has_value());
  CHECK(cluster.state(cluster.leader()).own->line.empty());
}
