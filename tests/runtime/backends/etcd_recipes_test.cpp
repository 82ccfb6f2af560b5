// SPDX-License-Identifier: BSL-1.0
// The keys that the handles keep in etcd, and what happens when others use them.
#include <list>

#include "synod/coordination/detail/store_claim.hpp"
#include "synod/coordination/semaphore.hpp"
#include "tests/runtime/backends/engine.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;
using namespace synod::test;
namespace co = synod::coordination;
using synod::call_status;

struct on_etcd {
  etcd_cluster servers;
  engine_client client = connect_to_etcd(servers.endpoints());
  co::store store = *client.store;

  /// Waits until there are so many keys. The oldest comes first.
  std::vector<co::key_value> keys(std::string const& start, std::int64_t count) const {
    co::store_calls::range const all{.keys = co::prefix(start),
                                     .sort_by = co::store_calls::sort_target::create_revision};
    REQUIRE(eventually([&] { return store.execute(all)->count == count; }));
    return store.execute(all).value().items;
  }
};

}  // namespace

TEST_CASE("recipes: a mutex and etcdctl lock share one queue", "[recipes]") {
  on_etcd const at;
  co::mutex const lock{at.client.locks, "job"};
  auto const held = lock.lock().value();
  child_process const tool{at.servers.etcdctl_command({"lock", "job"})};
  auto const queue = at.keys("job/", 2);
  for (auto const& each : queue) CHECK(each.key == "job/" + co::detail::lease_in_hex(each.lease));
  pending<co::lock_guard> third;
  lock.lock({}, third.callback());
  CHECK(third.is_waiting());
  CHECK(!tool.has_printed(queue[1].key));
  CHECK(held.unlock().done());
  CHECK(eventually([&] { return tool.has_printed(queue[1].key); }));
  CHECK(third.is_waiting());
  tool.interrupt();
  CHECK(synod::test::named(third.get()).done());
}

TEST_CASE("recipes: an election and etcdctl elect see each other's leaders", "[recipes]") {
  on_etcd const at;
  co::election const primary{*at.client.elections, "primary"};
  child_process const first{at.servers.etcdctl_command({"elect", "primary", "first-tool"})};
  REQUIRE(eventually([&] { return first.has_printed("first-tool"); }));
  CHECK(primary.leader()->value == "first-tool");
  CHECK(synod::test::named(primary.campaign("early", {.timeout = 100ms})).status() ==
        call_status::timed_out);
  first.interrupt();
  auto const term = primary.campaign("campaigned", {.timeout = 20s}).value();
  child_process const second{at.servers.etcdctl_command({"elect", "primary", "second-tool"})};
  child_process const observer{at.servers.etcdctl_command({"elect", "--listen", "primary"})};
  at.keys("primary/", 2);
  CHECK(eventually([&] { return observer.has_printed("campaigned"); }));
  CHECK(term.proclaim("proclaimed").done());
  CHECK(eventually([&] { return observer.has_printed("proclaimed"); }));
  CHECK(!second.has_printed("second-tool"));
  CHECK(term.resign().done());
  CHECK(eventually([&] { return second.has_printed("second-tool"); }));
}

TEST_CASE("recipes: an operator deletes keys and revokes leases",
          "[recipes][deleted_waiter_gets_lock]") {
  on_etcd const at;
  co::mutex const lock{at.client.locks, "job", {.ttl = 60s}};
  CHECK(at.store.put("job/settings", "not a request").done());
  auto const first = lock.try_lock().value();
  pending<co::lock_guard> deleted, next;
  lock.lock({}, deleted.callback());
  at.keys("job/", 3);
  lock.lock({}, next.callback());
  auto const queue = at.keys("job/", 4);
  CHECK(at.store.erase(queue[2].key).done());
  CHECK(at.store.erase(queue[1].key).done());
  auto const second = next.get().value();
  CHECK(first.unlock().status() == call_status::stale_token);
  REQUIRE(deleted.is_waiting(300ms));
  CHECK(second.unlock().done());
  auto const third = deleted.get().value();
  CHECK(third.token().value > second.token().value);
  at.servers.etcdctl({"lease", "revoke", co::detail::lease_in_hex(queue[1].lease)});
  CHECK(third.unlock().status() == call_status::lease_expired);
  CHECK(synod::test::named(lock.try_lock()).done());
}

TEST_CASE("recipes: a holder learns that its key is gone",
          "[recipes][etcd_holder_misses_deletion]") {
  on_etcd const at;
  auto const guard = co::mutex{at.client.locks, "job", {.ttl = 3s}}.lock().value();
  auto const term =
      co::election{*at.client.elections, "primary", {.ttl = 3s}}.campaign("me").value();
  auto const listed = co::registry{*at.client.services, "cache", {.ttl = 3s}}.add({"a:1"}).value();
  std::string const instances = "cache.synod/instances/";
  CHECK(at.store.erase(at.keys("job/", 1)[0].key).done());
  CHECK(at.store.put(at.keys("primary/", 1)[0].key, "without a lease").done());
  CHECK(at.store.erase(at.keys(instances, 1)[0].key).done());
  CHECK(eventually([&] { return !guard.is_held(); }));
  CHECK(eventually([&] { return !term.is_held(); }));
  at.keys(instances, 1);
}

TEST_CASE("recipes: stored formats, foreign values and unsupported settings", "[recipes]") {
  on_etcd const at;
  co::counter const hits{at.client.counters, "hits"};
  CHECK(at.store.put("hits.synod/counter", "-41 12345").done());
  CHECK(hits.add()->value == -40);
  CHECK(at.keys("hits", 1)[0].value.starts_with("-40 "));
  for (std::string const text : {"12x", "x", "9223372036854775808"}) {
    CHECK(at.store.put("hits.synod/counter", text).done());
    CHECK(hits.add().status() == call_status::invalid_argument);
    CHECK(at.keys("hits", 1)[0].value == text);
  }

  co::registry const caches{*at.client.services, "cache"};
  auto const listed = caches.add({"a:1", 2, "z", "m"}).value();
  CHECK(at.keys("cache.synod/instances/", 1)[0].value ==
        "\1\3\0\0\0a:1\0\0\0\0\0\0\0@\1\0\0\0z\1\0\0\0m"s);
  CHECK(at.store.put("cache.synod/instances/1", "garbage").done());
  CHECK(caches.list().value().instances.size() == 1);

  CHECK(synod::test::named(co::shared_mutex{at.client.locks, "x"}.lock_shared()).status() ==
        call_status::not_supported);
  CHECK(synod::test::named(co::semaphore{at.client.locks, "x", 3}.acquire(3)).status() ==
        call_status::not_supported);
  CHECK(synod::test::named(co::mutex{at.client.locks, "x", {.lock_delay = 1s}}.lock()).status() ==
        call_status::not_supported);
}

TEST_CASE("recipes: queued additions can time out or be cancelled", "[recipes]") {
  on_etcd at;
  co::counter const hits{at.client.counters, "hits"};
  CHECK(hits.get().done());
  at.servers[0].freeze();
  synod::cancellation const stop;
  pending<co::counter_change> first, cancelled, last;
  hits.add(1, {}, first.callback());
  hits.add(10, {.cancel = stop}, cancelled.callback());
  hits.add(100, {}, last.callback());
  CHECK(hits.add(1000, {.timeout = 50ms}).status() == call_status::timed_out);
  stop.cancel();
  CHECK(cancelled.get().status() == call_status::cancelled);
  at.servers[0].thaw();
  CHECK(last.get()->value == 101);
}

TEST_CASE("recipes: a lock and contended additions outlast the loss of members", "[recipes]") {
  on_etcd at{etcd_cluster{3}};
  auto const held = co::mutex{at.client.locks, "job", {.ttl = 60s}}.lock().value();
  std::list<engine_client> clients;
  for (int i = 0; i < 5; ++i) clients.push_back(connect_to_etcd(at.servers.endpoints()));
  for (std::size_t member = 0; member < 3; ++member) {
    std::list<pending<co::counter_change>> additions;
    for (engine_client const& each : clients) {
      for (int i = 0; i < 6; ++i)
        co::counter{each.counters, "hits"}.add(1, {.timeout = 30s},
                                               additions.emplace_back().callback());
    }
    CHECK(!additions.front().is_waiting(30s));
    at.servers[member].kill();
    for (auto& each : additions) CHECK(each.get().status() == call_status::done);
    at.servers[member].restart();
  }
  CHECK(co::counter{at.client.counters, "hits"}.get()->value == 90);
  CHECK(held.unlock().done());
}
