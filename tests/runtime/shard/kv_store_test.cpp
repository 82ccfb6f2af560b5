// SPDX-License-Identifier: BSL-1.0
// The store across shards. Some functions write outside their transaction, to force a race.
#include <stdexcept>

#include "tests/runtime/shard/kv_support.hpp"

namespace kv_test {
using namespace ::kv_test;  // the linter nests this file in another namespace
namespace {

values numbered(int count) {
  values all;
  for (int i = 0; i < count; ++i) all[std::to_string(1000 + i)] = "0";
  return all;
}

TEST_CASE_METHOD(fake_store, "sharded store: the example in the manual") {
  // begin sharded
  co::sharded_store accounts{service};  // any synod::sharded<synod::with_leases<co::store_machine>>
  accounts.put("ann", "100").value();
  auto const renamed = accounts.transact([](auto& tx) {
    tx.put("bob", tx.get("ann").value_or("0"));
    tx.erase("ann");
  });
  // end sharded
  CHECK(renamed.done());
  CHECK(contents() == values{{"bob", "100"}});
  CHECK(db.get("bob").value()->value == "100");
  CHECK(values_of(db.scan({"bob"})).size() == 1);
  CHECK(db.erase_range({"bob"})->count == 1);
}

TEST_CASE("sharded store: ranges are ordered, and keep their state across pages") {
  fake_store kv{{.max_result_bytes = 150}};
  values const all = numbered(60);
  kv.put_all(all).value();
  auto const some = kv.db.transact([](auto& tx) {
    tx.erase_range({"1001", "1030"});
    values found = values_of(tx.scan(co::prefix("1"), 3));
    tx.rollback();
    return found;
  });
  CHECK(*some == values{{"1000", "0"}, {"1030", "0"}, {"1031", "0"}});
  auto wanted = all.begin();
  for (auto const& item : kv.db.scan(co::prefix("1"))) {
    if (wanted == all.begin()) CHECK(kv.db.erase_range({"1010", "2"})->count == 50);
    REQUIRE(wanted != all.end());
    CHECK(item.key == wanted++->first);
  }
  CHECK(wanted == all.end());
  CHECK(kv.contents() == numbered(10));
}

TEST_CASE_METHOD(fake_store, "sharded store: the function never sees half a transaction",
                 "[sharded_store_skips_recheck][sharded_store_ignores_cut]") {
  std::string const a = key(0), b = key(GENERATE(0u, 1u), "b");
  co::key_range const first{a, GENERATE("", "z")};
  if (GENERATE(false, true)) put_all({{a, "old"}, {b, "old"}}).value();
  int runs = 0;
  CHECK(db.transact([&](auto& tx) {
    std::string const seen = values_of(tx.scan(first))[a];
    if (++runs == 1) put_all({{a, "new"}, {b, "new"}}).value();
    if (tx.get(b).value_or("") != seen) throw std::logic_error{"inconsistent"};
  }));
}

TEST_CASE_METHOD(fake_store, "sharded store: a phantom in any shard is a conflict") {
  std::string const phantom = key(GENERATE(0u, 3u));
  int runs = 0;
  CHECK(db.transact([&](auto& tx) {
    tx.put("count", std::to_string(tx.scan(co::prefix("k")).size()));
    if (++runs == 1) db.put(phantom, "").value();
  }));
  CHECK(contents()["count"] == "1");
}

TEST_CASE("sharded store: writers do not starve a long transaction",
          "[sharded_store_never_locks]") {
  std::function<void()> write;
  int written = 0;
  fake_store kv;
  write = [&] {
    kv.db.put("hot", std::to_string(++written), {}, [&](auto const& outcome) {
      if (outcome) write();
    });
  };
  write();
  bool const writes = GENERATE(false, true);
  CHECK(co::sharded_store{kv.service, {.max_attempts = 10}}.transact([&](auto& tx) {
    std::string const hot = tx.get("hot").value_or("");
    kv.service.world.pass(synod::milliseconds(30));
    for (int i = 0; i < 12; ++i) tx.get(hot + "/" + std::to_string(i));  // NOLINT(*-inc-dec-*)
    if (writes) tx.put("copy", hot);
  }));
  int const before = written;
  kv.service.world.pass(synod::milliseconds(100));
  CHECK(written > before);
}

TEST_CASE_METHOD(fake_store, "sharded store: an exception commits nothing and releases the locks") {
  int runs = 0;
  auto const function = [&](auto& tx) {
    tx.put(key(1), tx.get(key(0)).value_or(""));
    if (++runs == 3) throw std::range_error{"mine"};
    db.put(key(0), "x").value();
  };
  CHECK_THROWS_AS(db.transact(function), std::range_error);
  CHECK(!db.get(key(1), {synod::milliseconds(100)}).value());
}

TEST_CASE_METHOD(fake_store, "sharded store: many reads continue in a cut") {
  int runs = 0;
  CHECK(db.transact([&](auto& tx) {
    ++runs;
    for (char c = 'a'; c < 'k'; ++c) tx.get(std::string(10'000, c));  // NOLINT(*-inc-dec-*)
    tx.put("done", "");
  }));
  CHECK(runs == 2);
  CHECK(contents().size() == 1);
}

TEST_CASE("sharded store: a bad transaction is rejected whole") {
  fake_store kv{{.max_operations = 8}};
  std::string const a = fake_store::key(0), b = fake_store::key(3), big(500'000, 'x');
  CHECK(kv.put_all({{a, ""}, {b, big + big}}).status() == call_status::value_too_large);
  CHECK(kv.put_all({{a, ""}, {"", ""}}).status() == call_status::invalid_argument);
  CHECK(kv.put_all(numbered(33)).status() == call_status::too_many_operations);
  CHECK(kv.db.scan({"", "z"}).for_each([](auto const&) {}).status() ==
        call_status::invalid_argument);
  CHECK(co::sharded_store{kv.service, {.max_operations = 1}}
            .transact([&](auto& tx) { return tx.get(a) == tx.get(b); })
            .status() == call_status::too_many_operations);
  CHECK(kv.contents().empty());
}

TEST_CASE_METHOD(fake_store, "sharded store: only the shards of its keys must be up") {
  service.world.down = {0};
  CHECK(db.transact([](auto& tx) { tx.put(key(1), tx.get(key(2)).value_or("1")); }));
  CHECK(db.transact([](auto& tx) { tx.scan(co::prefix("")); }).not_done());
  CHECK(!put_all({{key(0), "2"}, {key(1), "2"}}).done());
  service.world.down.clear();
  CHECK(contents() == values{{key(1), "1"}});
}

TEST_CASE_METHOD(fake_store, "sharded store: one entry within a shard, and none to read keys") {
  auto const before = service.world.entries;
  CHECK(db.transact([](auto& tx) { tx.put(key(1), tx.get(key(1, "other")).value_or("")); }));
  CHECK(*db.transact([](auto& tx) { return tx.get(key(1)) != tx.get(key(2)); }));
  service.world.pass(synod::seconds(10));
  CHECK(service.world.entries == before + 1);
}

TEST_CASE_METHOD(fake_store, "sharded store: watches and leases belong to one shard") {
  auto const changes = db.watch({key(1)}).value();
  auto const lease = service.at(key(1)).call(synod::grant_lease{synod::seconds(2)}).value();
  auto const attach = [&](std::string const& name) {
    return db.transact([&](auto& tx) {
      tx.put(key(0), name);
      tx.put(name, "leased", lease);
    });
  };
  CHECK(attach(key(1)));
  CHECK(attach(key(2)).status() == call_status::lease_expired);
  CHECK(changes.next().value().events.at(0).item.value == "leased");
  CHECK(changes.next().value().events.at(0).is_delete());
  CHECK(contents() == values{{key(0), key(1)}});

  CHECK(db.watch(co::prefix("k")).status() == call_status::not_supported);
  CHECK(db.shard(1).status()->revision == 3);
  CHECK(db.shard(1).compact(3)->compact_revision == 3);
  CHECK(db.shard(shards).status().status() == call_status::wrong_shard);
  CHECK(db.at(key(1)).get(key(0)).status() == call_status::wrong_shard);
  CHECK(db.shard(1).execute(op::txn{.otherwise = {op::put{key(0)}}}).status() ==
        call_status::wrong_shard);
}

TEST_CASE("sharded store: a prepared write commits although its lease has ended") {
  machine state;
  co::store_machine& store = state.machine.state;
  op::txn const request{.then = {op::put{"a", "", synod::lease_id{7}}, op::put{"b"}}};
  REQUIRE(store.prepare({}, 1, request));
  CHECK(store.prepare({}, 1, op::txn{.then = {request}}).status() == call_status::not_supported);
  synod::detail::lease_scope const no_leases{state};
  store.commit({}, 1, request);
  CHECK(values_of(store.query(op::range{co::prefix("")}).value().items) == values{{"b", ""}});
  CHECK(store.query(op::changed_since{{"a"}, 1}));  // although it is missing, as it was then
  CHECK(!store.query(op::changed_since{{"b", "c"}, 2}));
}

}  // namespace
}  // namespace kv_test
