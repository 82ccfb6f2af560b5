// SPDX-License-Identifier: BSL-1.0
// What the store does on synod and on etcd.
#include <list>
#include <vector>

#include "synod/check_backend.hpp"
#include "tests/runtime/backends/engine.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"

namespace {

using namespace std::chrono_literals;
using namespace synod::test;
namespace co = synod::coordination;
namespace calls = co::store_calls;
using synod::call_status;

/// `mine` connects through the relay, and `other` directly.
struct setup {
  engine server;
  tcp_relay relay{server.port};
  engine_client mine = server.connect_to(relay.endpoint());
  engine_client other = server.connect();
};

/// Runs `work` in four threads, two for each client. Catch2's macros are not thread-safe.
void in_parallel(setup& at, std::function<void(engine_client const&)> const& work) {
  std::list<std::future<void>> workers;
  for (engine_client const* each : {&at.mine, &at.other, &at.mine, &at.other})
    workers.push_back(std::async(std::launch::async, [&work, each] { work(*each); }));
  for (auto& each : workers) each.get();
}

void store_keeps_revisions(setup& at) {
  co::store const& store = *at.mine.store;
  std::int64_t const first = store.put("k/1", "old")->revision;
  calls::txn const swap{{calls::has_value("k/1", "old")},
                        {calls::put{"k/1", "new"}, calls::put{"k/2", "two"}}};
  CHECK(store.execute(swap)->succeeded);
  CHECK(!store.execute(swap)->succeeded);
  CHECK((store.get("k/1").value() == co::key_value{"k/1", "new", first, first + 1, 2}));
  calls::range const past{.keys = co::prefix("k/"), .revision = first};
  CHECK(store.execute(past).value().items.at(0).value == "old");
  std::string values;
  for (co::key_value const& each : store.scan(co::prefix("k/"))) values += each.value;
  CHECK(values == "newtwo");
  CHECK(store.compact(first + 1).done());
  CHECK(store.execute(past).status() == call_status::compacted);
  CHECK(store.watch({"k/1"}, {.start_revision = first})->next({20s}).status() ==
        call_status::compacted);
  CHECK(store.erase_range(co::prefix("k/"))->count == 2);
  CHECK(store.put("", "v").status() == call_status::invalid_argument);

  auto const lease = at.mine.grant(60s);
  calls::put const leased{"leased", "v", lease.id()};
  CHECK(store.execute(leased).done());
  CHECK(lease.revoke().done());
  CHECK(!store.get("leased")->has_value());
  CHECK(store.execute(leased).status() == call_status::lease_expired);
}

void watcher_sees_each_transaction(setup& at) {
  auto const watcher = at.mine.store->watch({"total"}).value();
  auto const increment = [](engine_client const& client) {
    client.store
        ->transact([](co::transaction& t) { t.put("total", t.get("total").value_or("") + "x"); })
        .value();
  };
  in_parallel(at, increment);
  at.server.restart();
  in_parallel(at, increment);
  for (std::size_t seen = 0; seen < 8;) {
    auto const batch = watcher.next({20s}).value();
    for (co::watch_event const& each : batch.events) CHECK(each.item.value.size() == ++seen);
  }
}

void put_executes_once(setup& at) {
  synod::adapters::detail::conformance::with_each_fault(
      at.relay, "put",
      [&](std::string const& key) {
        CHECK(at.mine.store->get("reconnect").done());
        CHECK(!at.mine.store->put(key, "v").not_done());
      },
      [&](std::string const& key) {
        CHECK(eventually([&] { return at.other.store->get(key)->has_value(); }));
        CHECK(at.other.store->get(key)->value().version == 1);
      });
}

}  // namespace

TEST_CASE("conformance: the store", "[conformance]") {
  for (char const* backend : {"etcd", "synod"}) {
    CAPTURE(backend);
    setup at{start_engine(backend)};
    store_keeps_revisions(at);
    watcher_sees_each_transaction(at);
    put_executes_once(at);
  }
}
