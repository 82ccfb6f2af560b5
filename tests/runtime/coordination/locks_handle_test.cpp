// SPDX-License-Identifier: BSL-1.0
// The handles of locks, elections, counters and the registry, on a local cluster.
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "synod/balance/smooth_weighted.hpp"
#include "synod/coordination/counter.hpp"
#include "synod/coordination/election.hpp"
#include "synod/coordination/live_balancer.hpp"
#include "synod/coordination/live_ring.hpp"
#include "synod/coordination/mutex.hpp"
#include "synod/coordination/registry.hpp"
#include "synod/coordination/semaphore.hpp"
#include "synod/local_cluster.hpp"
#include "synod/service/leased.hpp"
#include "tests/runtime/coordination/locks_fixture.hpp"
#include "tests/support/named.hpp"

namespace locks_test {
using namespace ::locks_test;  // the linter nests this file in another namespace
namespace {

using test_cluster = synod::local_cluster<test_machine>;
using guard_slot = std::optional<reply<co::lock_guard>>;

void outage(test_cluster& cluster, synod::any_duration length) {
  cluster.kill(1);
  cluster.pass(length);
  cluster.start(1);
  cluster.pass(5s);
}

TEST_CASE("mutex: excludes its own handle, and is free when the guard's scope ends",
          "[lock_handle_is_reentrant][guard_exits_before_release]") {
  test_cluster cluster{1};
  co::mutex const one{cluster, "a"};
  {
    auto const guard = one.lock().value();
    CHECK(synod::test::named(one.try_lock()).status() == call_status::busy);
    CHECK(synod::test::named(one.lock({.timeout = 30s})).status() == call_status::timed_out);
    CHECK(cluster.state(1).leases->live.size() == 1);
    CHECK(synod::test::named(co::mutex{cluster.within(1s), "a"}.lock()).status() ==
          call_status::timed_out);
    CHECK(guard.is_held());
  }
  CHECK(cluster.state(1).locks->claims.empty());
  auto guard = one.try_lock().value();
  guard = co::mutex{cluster, "b"}.lock().value();
  CHECK(synod::test::named(one.try_lock()).done());
  CHECK(guard.unlock());
  CHECK(guard.unlock().status() == call_status::stale_token);
  CHECK(synod::test::named(co::mutex{cluster, "a", {.ttl = 0s}}.lock()).status() ==
        call_status::invalid_ttl);
}

TEST_CASE("mutex: loss is reported and final; only an automatic lease is replaced",
          "[guard_ignores_loss]") {
  test_cluster cluster{1};
  co::mutex const automatic{cluster, "a"};
  co::mutex const given{cluster, "b", {.lease = cluster.lease(10s).value()}};
  auto const lost = automatic.lock().value();
  auto const unlocked = given.lock().value();
  std::string losses;
  auto const first = lost.on_lost([&] { losses += "a"; });
  auto const second = unlocked.on_lost([&] { losses += "b"; });
  REQUIRE(unlocked.unlock());
  guard_slot waiter;
  automatic.lock({}, store_in(waiter));
  outage(cluster, 10s);
  CHECK(losses == "a");
  cluster.pass(5s);
  auto const& next = waiter.value().value();
  CHECK(next.token().value > lost.token().value);
  CHECK(!lost.is_held());
  CHECK(lost.unlock().status() == call_status::lease_expired);
  CHECK(settled(cluster).locks->is_current(next.token()));
  CHECK(synod::test::named(given.lock()).status() == call_status::lease_expired);
  CHECK(synod::test::named(given.try_lock()).status() == call_status::lease_expired);
}

TEST_CASE("mutex: failed calls leave no claim behind",
          "[failed_unlock_is_forgotten][unknown_claim_is_kept]") {
  test_cluster cluster{3};
  co::mutex const one{cluster, "a", {.ttl = 60s}};
  CHECK(synod::test::named(one.lock())->unlock({.timeout = 0s}).status() == call_status::timed_out);
  REQUIRE(settled(cluster).locks->claims.empty());
  synod::cancellation const stop;  // cancelled right after the command is sent
  synod::detail::channel<co::lock_machine>{cluster}.clock().start_timer(
      cluster.now(), [&](bool) { stop.cancel(); });
  CHECK(synod::test::named(one.try_lock({.cancel = stop})).status() == call_status::cancelled);
  CHECK(settled(cluster).locks->last_token == 2);
  CHECK(settled(cluster).locks->claims.empty());
}

TEST_CASE("mutex: a guard may end in a callback, or after its client") {
  guard_slot survivor;
  guard_slot waiter;
  {
    test_cluster cluster{1};
    co::mutex{cluster, "a", {.lock_delay = 60s}}.lock(
        {}, [](auto const& guard) { CHECK(guard.done()); });
    cluster.pass(3s);
    auto const mine = cluster.lease(10s).value();
    survivor = co::mutex{cluster, "a", {.lease = mine, .lock_delay = 2s}}.try_lock();
    auto const dropping = survivor->value().on_lost([&] { survivor.reset(); });
    REQUIRE(mine.revoke());
    CHECK(!survivor.has_value());
    co::mutex const one{cluster, "a"};
    CHECK(synod::test::named(one.lock({.timeout = 1s})).status() == call_status::timed_out);
    survivor = one.lock();
    one.lock({}, store_in(waiter));
    cluster.pass(1s);
  }
  CHECK(waiter.value().status() == call_status::not_running);
  CHECK(!survivor->value().is_held());
  SECTION("unlocked") { CHECK(survivor->value().unlock().status() == call_status::lease_expired); }
  SECTION("destroyed") { survivor.reset(); }
}

TEST_CASE("shared_mutex and semaphore: holders share, and nobody overtakes") {
  guard_slot writer;
  test_cluster cluster{1};
  co::shared_mutex const table{cluster, "table"};
  auto const reader = table.lock_shared().value();
  synod::cancellation const stop;
  table.lock({.cancel = stop}, store_in(writer));
  cluster.pass(1s);
  CHECK(synod::test::named(table.try_lock_shared()).status() == call_status::busy);
  stop.cancel();
  CHECK(synod::test::named(table.lock_shared()).done());
  cluster.pass(1s);
  CHECK(writer.value().status() == call_status::cancelled);

  co::semaphore const pool{cluster, "pool", 3};
  auto const two = pool.acquire(2).value();
  CHECK(synod::test::named(pool.try_acquire(2)).status() == call_status::busy);
  auto const third = pool.lock().value();
  CHECK(synod::test::named(pool.try_lock()).status() == call_status::busy);
}

TEST_CASE("election: observers follow terms and values across a failover") {
  std::optional<reply<co::leadership>> second;
  test_cluster cluster{3};
  co::election const primary{cluster, "primary"};
  CHECK(primary.leader().status() == call_status::not_found);
  std::string seen;
  synod::subscription observing;
  observing = primary.observe([&](auto const& leader) {
    seen += leader ? leader->value : "-";
    if (seen.size() == 5) observing.reset();
  });
  auto const first = primary.campaign("a").value();
  primary.campaign("c", {}, store_in(second));
  cluster.pass(1s);
  cluster.kill(cluster.leader());
  REQUIRE(first.proclaim("b"));
  CHECK(primary.leader().value() == co::leader_info{first.token(), "b"});
  cluster.pass(2s);
  REQUIRE(first.resign());
  CHECK(first.proclaim("x").status() == call_status::stale_token);
  cluster.pass(1s);
  second.reset();
  cluster.pass(1s);
  auto const unobserved = primary.campaign("d").value();
  std::vector<call_status> errors;
  auto const bad = co::election{cluster, ""}.observe(
      [&](auto const& leader) { errors.push_back(leader.status()); });
  cluster.pass(1s);
  CHECK(seen == "-abc-");
  CHECK(errors == std::vector{call_status::invalid_argument});
}

TEST_CASE("counter: overflow, versions and limits",
          "[named_counter_wraps][counter_ignores_version]") {
  test_cluster cluster{1, {.counters = {{.max_names = 1}}}};
  co::counter const one{cluster, "a"};
  auto const first = one.compare_and_add(0, INT64_MAX).value();
  CHECK(one.add().status() == call_status::overflow);
  CHECK(one.get()->version == first.version);
  CHECK(co::counter{cluster, "b"}.add().status() == call_status::too_many_names);
  CHECK(co::counter{cluster, ""}.erase().status() == call_status::invalid_argument);
  REQUIRE(one.erase());
  CHECK(one.add(INT64_MIN)->previous == 0);
  CHECK(one.add(-1).status() == call_status::overflow);
  CHECK(one.compare_and_add(first.version, 1).status() == call_status::conflict);
}

TEST_CASE("mutex and election: accept a connection to another engine") {
  struct connection {
    std::shared_ptr<co::detail::election_backend const> backend;
    operator std::shared_ptr<co::detail::lock_backend const>() const { return backend; }
    operator std::shared_ptr<co::detail::election_backend const>() const { return backend; }
  };
  test_cluster cluster{1};
  connection const engine{co::detail::locks_on_synod::make(cluster)};
  auto const guard = co::mutex{engine, "a"}.lock().value();
  CHECK(co::election{engine, "a"}.leader()->token == guard.token());
}

TEST_CASE("registry: instances end with their lease; automatic ones return",
          "[instance_outlives_lease][lost_instance_stays_away]") {
  auto cluster = std::make_unique<test_cluster>(1);
  co::registry const automatic{*cluster, "s"};
  auto const view = automatic.follow().value();
  auto const a = automatic.add({"a"}).value();
  auto const b =
      co::registry{*cluster, "s", {.lease = cluster->lease(10s).value()}}.add({"b"}).value();
  auto const c = automatic.add({"c"}).value();
  cluster->pass(1s);
  cluster->kill(1);
  cluster->pass(30s);
  CHECK(synod::test::named(view.current())->instances.size() == 3);
  CHECK(!a.is_registered());
  CHECK(c.remove().status() == call_status::lease_expired);
  cluster->start(1);
  cluster->pass(20s);
  CHECK(a.is_registered());
  CHECK(!b.is_registered());
  CHECK(automatic.list().value().instances == std::vector<co::instance>{{"a"}});
  cluster.reset();
  CHECK(synod::test::named(view.current())->instances.size() == 1);
  CHECK(view.status() == call_status::not_running);
}

TEST_CASE("registry: keeps a ring and a balancer current") {
  using tally = std::map<std::string, int>;
  test_cluster cluster{1};
  co::registry const all{cluster, "s"};
  auto const view = all.follow().value();
  co::live_ring const ring{view};
  auto balancer = co::live_balancer<synod::smooth_weighted>::make(view, "here").value();
  synod::splitmix64 random{1};
  auto const picks = [&] {
    cluster.pass(1s);
    tally counts;
    for (int i = 0; i < 12; ++i) {
      if (auto const picked = balancer.pick(cluster.now(), random))
        ++counts[picked->target->address];
    }
    return counts;
  };
  CHECK(picks().empty());
  auto a = all.add({"a", 1, "here"}).value();
  auto b = all.add({"b", 1, "here"}).value();
  CHECK(picks() == tally{{"a", 6}, {"b", 6}});
  auto const heavier = all.add({"b", 3, "here"}).value();
  CHECK(picks() == tally{{"a", 3}, {"b", 9}});
  REQUIRE(b.remove());
  a = all.add({"a", 1, "far"}).value();
  CHECK(picks() == tally{{"b", 12}});
  CHECK((ring.current().value() ==
         synod::hash_ring::make({{"a", 1, "far"}, {"b", 3, "here"}}).value()));
  REQUIRE(heavier.remove());
  CHECK(picks() == tally{{"a", 12}});
  CHECK(ring.owner("key").value() == "a");
  REQUIRE(a.remove());
  CHECK(picks().empty());
  CHECK(ring.owner("key").error().code == synod::errc::empty);
}

}  // namespace
}  // namespace locks_test
