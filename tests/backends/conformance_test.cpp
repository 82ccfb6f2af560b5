// SPDX-License-Identifier: BSL-1.0
// What the handles do on every backend. Redis has only mutexes and counters.
#include <atomic>
#include <list>
#include <mutex>
#include <vector>

#include "tests/backends/engine.hpp"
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

  bool is_free(std::string const& name) const {
    return co::mutex{other.locks, name}.try_lock().done();
  }
};
using law = void (*)(setup&);

void check_on(arguments const& engines, std::initializer_list<law> laws) {
  for (std::string const& backend : engines) {
    CAPTURE(backend);
    setup at{start_engine(backend)};
    for (law const each : laws) each(at);
  }
}
arguments const all_engines{"etcd", "redis", "synod"};
arguments const full_engines{"etcd", "synod"};

/// Runs `work` in four threads, two for each client. Catch2's macros are not thread-safe.
void in_parallel(
    setup& at, std::function<void(engine_client const&)> const& work,
    std::function<void()> const& meanwhile = [] {}) {
  std::list<std::future<void>> workers;
  for (engine_client const* each : {&at.mine, &at.other, &at.mine, &at.other})
    workers.push_back(std::async(std::launch::async, [&work, each] { work(*each); }));
  meanwhile();
  for (auto& each : workers) each.get();
}

/// Runs `scenario` twice for each request that it sends about a name: once the response is lost,
/// and once the request arrives only after the scenario. Then `verify` runs.
void with_each_fault(setup& at, std::string const& stem,
                     std::function<void(std::string const&)> const& scenario,
                     std::function<void(std::string const&)> const& verify) {
  for (bool const delays : {true, false}) {
    for (int request = 0;; ++request) {
      std::string const name = stem + (delays ? "-delayed-" : "-lost-") + std::to_string(request);
      CAPTURE(name);
      int const before = at.relay.faults();
      delays ? at.relay.delay_request(name, request) : at.relay.drop_response_to(name, request);
      scenario(name);
      at.relay.disarm();
      at.relay.deliver_delayed();
      verify(name);
      if (at.relay.faults() != before) continue;
      REQUIRE(request > 0);
      break;
    }
  }
}

class last_report {
 public:
  void set(std::string text) {
    std::lock_guard const lock(mutex_);
    text_ = std::move(text);
  }
  bool becomes(std::string const& expected) {
    return eventually([&] {
      std::lock_guard const lock(mutex_);
      return text_ == expected;
    });
  }

 private:
  std::mutex mutex_;
  std::string text_ = "no report";
};

void mutex_excludes(setup& at) {
  co::mutex const lock{at.mine.locks, "excludes"};
  auto const first = lock.lock().value();
  REQUIRE(lock.try_lock().status() == call_status::busy);
  REQUIRE(!at.is_free("excludes"));
  pending<co::lock_guard> waiter;
  lock.lock({}, waiter.callback());
  CHECK(waiter.is_waiting());
  CHECK(first.unlock().done());
  auto const second = waiter.get().value();
  CHECK(second.token().value > first.token().value);
  CHECK(first.unlock().status() == call_status::stale_token);
  CHECK(!at.is_free("excludes"));
}

void names_are_independent(setup& at) {
  std::list<co::lock_guard> held;
  arguments const names{"a/b/c", "a/b", "a/", "a", "ab", "a/d", std::string("a\0\xff", 3)};
  for (auto const& name : names) held.push_back(co::mutex{at.mine.locks, name}.try_lock().value());
  for (auto const& name : names) CHECK(!at.is_free(name));
  CHECK(co::counter{at.mine.counters, "a"}.add()->value == 1);
  CHECK(co::mutex{at.mine.locks, ""}.lock().status() == call_status::invalid_argument);
  CHECK(co::mutex{at.mine.locks, std::string(1025, 'n')}.lock().status() ==
        call_status::name_too_long);
}

void waiters_withdraw(setup& at) {
  auto const held = co::mutex{at.other.locks, "withdraw"}.lock().value();
  co::mutex const lock{at.mine.locks, "withdraw"};
  CHECK(lock.lock({.timeout = 100ms}).status() == call_status::timed_out);
  synod::cancellation const stop;
  auto const lease = at.mine.grant(30s);
  pending<co::lock_guard> cancelled, revoked, last;
  lock.lock({.cancel = stop}, cancelled.callback());
  co::mutex{at.mine.locks, "withdraw", {.lease = lease}}.lock({}, revoked.callback());
  CHECK(revoked.is_waiting());
  lock.lock({}, last.callback());
  stop.cancel();
  CHECK(cancelled.get().status() == call_status::cancelled);
  CHECK(lease.revoke().done());
  CHECK(revoked.get().status() == call_status::lease_expired);
  CHECK(last.is_waiting());
  CHECK(held.unlock().done());
  CHECK(last.get().done());
}

void stopping_ends_operations(setup& at) {
  auto const held = co::mutex{at.other.locks, "stop"}.lock().value();
  pending<co::lock_guard> waiter;
  std::array<pending<co::counter_change>, 20> additions;
  {
    engine_client const brief = at.server.connect();
    co::mutex{brief.locks, "stop"}.lock({}, waiter.callback());
    CHECK(waiter.is_waiting());
    for (auto& each : additions) co::counter{brief.counters, "stop"}.add(1, {}, each.callback());
  }
  CHECK(waiter.get().not_done());
  int possible = 0;
  for (auto& each : additions) possible += each.get().not_done() ? 0 : 1;
  CHECK(co::counter{at.other.counters, "stop"}.get()->value <= possible);
}

void isolated_holder_loses(setup& at) {
  auto const old = co::mutex{at.mine.locks, "isolated", {.ttl = 2s}}.lock().value();
  at.relay.set_partitioned(true);
  auto const next = co::mutex{at.other.locks, "isolated"}.lock({.timeout = 30s}).value();
  CHECK(!old.is_held());
  CHECK(next.token().value > old.token().value);
  at.relay.set_partitioned(false);
  CHECK(old.unlock().status() == call_status::lease_expired);
  CHECK(!at.is_free("isolated"));
}

void counter_counts(setup& at) {
  co::counter const seats{at.mine.counters, "seats"};
  CHECK(seats.get()->version == 0);
  CHECK(seats.compare_and_add(7, 1).status() == call_status::conflict);
  auto const first = seats.compare_and_add(0, INT64_MAX).value();
  CHECK(seats.add(1).status() == call_status::overflow);
  CHECK(seats.get()->version == first.version);
  auto const second = seats.compare_and_add(first.version, INT64_MIN).value();
  CHECK(second.previous == INT64_MAX);
  CHECK(co::counter{at.other.counters, "seats"}.get()->value == -1);
  CHECK(seats.compare_and_add(first.version, 1).status() == call_status::conflict);
  CHECK(seats.erase().done());
  CHECK(seats.get()->value == 0);
  CHECK(seats.add()->version > second.version);
  CHECK(co::counter{at.mine.counters, ""}.add().status() == call_status::invalid_argument);
}

void mutex_survives_faults(setup& at) {
  co::lock_options const options{.lease = at.mine.grant(60s)};
  with_each_fault(
      at, "mutex",
      [&](std::string const& name) {
        auto const held = co::mutex{at.mine.locks, name, options}.lock({.timeout = 20s}).value();
        CHECK(!at.is_free(name));
        CHECK(held.unlock().done());
      },
      [&](std::string const& name) { REQUIRE(at.is_free(name)); });
}

void late_request_takes_no_lock(setup& at) {
  co::mutex const lock{at.mine.locks, "late-request", {.lease = at.mine.grant(60s)}};
  synod::cancellation const stop;
  pending<co::lock_guard> request;
  int const before = at.relay.faults();
  at.relay.delay_request("late-request");
  lock.lock({.cancel = stop}, request.callback());
  REQUIRE(eventually([&] { return at.relay.faults() != before; }));
  stop.cancel();
  CHECK(!request.get().unknown());
  at.relay.deliver_delayed();
  CHECK(eventually([&] { return at.is_free("late-request"); }));
  CHECK(lock.lock({.timeout = 20s}).done());
}

/// The other client adds the same amount during the fault, so the value does not show who wrote it.
void addition_survives_faults(setup& at) {
  with_each_fault(
      at, "counter",
      [&](std::string const& name) {
        int const before = at.relay.faults();
        pending<co::counter_change> mine;
        co::counter{at.mine.counters, name}.add(1, {}, mine.callback());
        while (at.relay.faults() == before && mine.is_waiting(1ms)) {
        }
        (void)mine.is_waiting(10ms);
        std::int64_t const theirs = co::counter{at.other.counters, name}.add()->value;
        REQUIRE(mine.get()->value + theirs == 3);
      },
      [&](std::string const& name) {
        CHECK(co::counter{at.other.counters, name}.get()->value == 2);
      });
}

void contention_survives_restart(setup& at) {
  auto const kept = co::mutex{at.mine.locks, "kept", {.ttl = 60s}}.lock().value();
  pending<co::lock_guard> waiter;
  co::mutex{at.other.locks, "kept", {.ttl = 60s}}.lock({}, waiter.callback());
  std::atomic<int> holders{0}, violations{0};
  std::atomic<std::uint64_t> token{0};
  std::atomic<std::int64_t> sum{0}, done{0}, unknown{0};
  in_parallel(
      at,
      [&](engine_client const& client) {
        co::mutex const lock{client.locks, "contended", {.lease = client.grant(60s)}};
        for (int i = 0; i < 10; ++i) {
          auto const added = co::counter{client.counters, "contended"}.add(1, {.timeout = 40s});
          ++(added.unknown() ? unknown : done);
          if (!added.unknown()) sum += added->value;
          auto const held = lock.lock({.timeout = 40s}).value();
          if (++holders != 1 || token.exchange(held.token().value) >= held.token().value)
            ++violations;
          std::this_thread::sleep_for(2ms);
          --holders;
        }
      },
      [&] {
        CHECK(eventually([&] { return done >= 12; }));
        at.server.restart();
      });
  CHECK(violations.load() == 0);
  std::int64_t const total = co::counter{at.other.counters, "contended"}.get()->value;
  CHECK((done <= total && total <= done + unknown && unknown <= 4));
  if (unknown == 0) CHECK(sum.load() == 40 * 41 / 2);
  CHECK(kept.is_held());
  CHECK(waiter.is_waiting(0ms));
  CHECK(kept.unlock().done());
  CHECK(waiter.get()->token().value > kept.token().value);
}

void election_hands_over(setup& at) {
  co::election const mine{*at.mine.elections, "primary", {.ttl = 60s}};
  co::election const other{*at.other.elections, "primary", {.ttl = 60s}};
  last_report seen;
  auto const observing = other.observe(
      [&](synod::reply<co::leader_info> const& now) { seen.set(now ? now->value : ""); });
  CHECK(seen.becomes(""));
  CHECK(other.leader().status() == call_status::not_found);
  auto const term = mine.campaign("one").value();
  CHECK(seen.becomes("one"));
  pending<co::leadership> successor;
  other.campaign("three", {}, successor.callback());
  CHECK(successor.is_waiting());
  at.server.restart();
  CHECK(term.proclaim("two").done());
  CHECK(term.proclaim(std::string(4097, 'v')).status() == call_status::value_too_large);
  CHECK(seen.becomes("two"));
  CHECK((other.leader()->token == term.token()));
  CHECK(term.resign().done());
  CHECK(seen.becomes("three"));
  CHECK(term.proclaim("late").status() == call_status::stale_token);
  CHECK(successor.get()->resign().done());
  CHECK(seen.becomes(""));
}

void late_proclaim_changes_nothing(setup& at) {
  auto const term = co::election{*at.mine.elections, "proclaim"}.campaign("").value();
  with_each_fault(
      at, "value",
      [&](std::string const& value) {
        CHECK(term.proclaim(value).done());
        CHECK(term.proclaim("last").done());
      },
      [&](std::string const&) {
        CHECK(co::election{*at.other.elections, "proclaim"}.leader()->value == "last");
      });
}

void registry_lists(setup& at) {
  auto const lease = at.mine.grant(60s);
  co::registry const mine{*at.mine.services, "cache", {.lease = lease}};
  co::registry const other{*at.other.services, "cache"};
  auto const view = other.follow().value();
  auto const lists = [&](std::vector<co::instance> const& expected) {
    return other.list()->instances == expected &&
           eventually([&] { return view.current()->instances == expected; });
  };
  co::instance const a{"a:1", 2.5, "east", std::string("\0\xff", 2)}, b{"b:1"}, new_b{"b:1", 3};
  auto const unrelated = co::registry{*at.mine.services, "cache/x"}.add({"c:1"}).value();
  auto const first = mine.add(b).value();
  auto const second = mine.add(a).value();
  CHECK(lists({a, b}));
  at.server.restart();
  CHECK(lists({a, b}));
  auto const third = mine.add(new_b).value();
  CHECK(lists({a, new_b}));
  CHECK(third.remove().done());
  CHECK(lists({a, b}));
  CHECK(mine.add({"d:1", -1}).status() == call_status::invalid_argument);
  CHECK(lease.revoke().done());
  CHECK(lists({}));
}

void registry_survives_faults(setup& at) {
  co::registry_options const options{.lease = at.mine.grant(60s)};
  auto const size = [&](std::string const& name) {
    return co::registry{*at.other.services, name}.list()->instances.size();
  };
  with_each_fault(
      at, "service",
      [&](std::string const& name) {
        auto const listed = co::registry{*at.mine.services, name, options}.add({"a:1"}).value();
        CHECK(size(name) == 1);
        CHECK(listed.remove().done());
      },
      [&](std::string const& name) { CHECK(size(name) == 0); });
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
  CHECK(store.execute(past)->items.at(0).value == "old");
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
  with_each_fault(
      at, "put",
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

TEST_CASE("conformance: exclusion and names",
          "[conformance][claims_share_a_key][nested_names_share_a_lock]") {
  check_on(all_engines, {mutex_excludes, names_are_independent});
}
TEST_CASE("conformance: withdrawal, counting and stopping", "[conformance]") {
  check_on(all_engines, {waiters_withdraw, counter_counts, stopping_ends_operations});
}
TEST_CASE("conformance: mutexes with lost and late messages",
          "[conformance][late_claim_is_accepted]") {
  check_on(all_engines, {mutex_survives_faults, late_request_takes_no_lock});
}
TEST_CASE("conformance: counters with lost and late messages",
          "[conformance][lost_addition_is_repeated]") {
  check_on(all_engines, {addition_survives_faults});
}
TEST_CASE("conformance: restarts and partitions", "[conformance]") {
  check_on(all_engines, {contention_survives_restart, isolated_holder_loses});
}
TEST_CASE("conformance: elections and the registry", "[conformance]") {
  check_on(full_engines, {election_hands_over, late_proclaim_changes_nothing, registry_lists,
                          registry_survives_faults});
}
TEST_CASE("conformance: the store", "[conformance]") {
  check_on(full_engines, {store_keeps_revisions, watcher_sees_each_transaction, put_executes_once});
}
