// SPDX-License-Identifier: BSL-1.0
// The store's limits, compaction, paging, watchers and transactions, case by case.
#include <chrono>
#include <range/v3/view/take.hpp>

#include "synod/service/pages_range_v3.hpp"
#include "tests/runtime/coordination/store_model.hpp"
#include "tests/support/catch.hpp"

namespace store_test {
using namespace ::store_test;  // the linter nests this file in another namespace
namespace {

using namespace std::chrono_literals;

static_assert(std::ranges::view<synod::paged_view<int>> && ranges::view_<synod::paged_view<int>>);

std::string keys_of(auto&& items) {
  std::string all;
  for (co::key_value const& item : items) all += item.key;
  return all;
}
void put_each(co::store const& db, std::string const& keys, std::string const& value = "1") {
  for (char const key : keys) REQUIRE(db.put({key}, value));
}

TEST_CASE("store: a request beyond a limit changes nothing") {
  store_cluster cluster{1, with_limits({.max_value_bytes = 8,
                                        .max_operations = 4,
                                        .max_depth = 2,
                                        .max_keys_per_command = 2,
                                        .max_result_bytes = 1})};
  co::store const db{cluster};
  auto const lease = cluster.call(synod::grant_lease{synod::seconds(2)}).value();
  REQUIRE(
      db.execute(op::txn{{}, {op::put{"b", "", lease}, op::put{"a", "", lease}, op::put{"c"}}}));
  auto const after_a_put = [&](op::operation const& bad) {
    return db.execute(op::txn{{}, {op::put{"z"}, bad}}).status();
  };
  CHECK(after_a_put(op::put{}) == call_status::invalid_argument);
  CHECK(after_a_put(op::erase{}) == call_status::invalid_argument);
  CHECK(after_a_put(op::put{"a", "v", {}, false, true}) == call_status::invalid_argument);
  CHECK(after_a_put(op::put{"a", "", lease, false, false, true}) == call_status::invalid_argument);
  CHECK(after_a_put(op::put{"a", "12345678"}) == call_status::value_too_large);
  CHECK(after_a_put(op::txn{{}, {op::txn{}}}) == call_status::too_many_operations);
  CHECK(after_a_put(op::txn{std::vector(3, op::is_missing("a"))}) ==
        call_status::too_many_operations);
  CHECK(after_a_put(op::erase{{"a", "d"}}) == call_status::too_many_keys);
  CHECK(after_a_put(op::put{"c", "", lease}) == call_status::too_many_keys);
  CHECK(cluster.call(op::read_txn{{{}, {op::erase{{"a"}}}}}).status() ==
        call_status::invalid_argument);
  CHECK(cluster.call(op::erase_txn{{{}, {op::put{"a"}}}}).status() ==
        call_status::invalid_argument);
  CHECK(db.status()->revision == 2);

  std::vector<std::string> const attached{"a", "b"};
  CHECK(std::ranges::equal(db.lease_keys(lease), attached));
  CHECK(std::ranges::equal(synod::pages(cluster, op::lease_keys{lease}), attached));
  auto const expiry = db.watch(co::prefix(""))->next({5s}).value();
  CHECK((expiry.revision == 3 && expiry.events.size() == 2));
  CHECK_THROWS_AS(db.lease_keys(lease).begin(), synod::call_failed);
}

TEST_CASE("store: results and revisions may exceed a response") {
  store_cluster cluster{1};
  co::store const db{cluster};
  auto const changes = db.watch(co::prefix(""), {.start_revision = 5, .prev_kv = true}).value();
  std::string const largest(static_cast<std::size_t>(co::store_machine{}.max_value_bytes - 1), 'v');
  put_each(db, "abca", largest);
  CHECK(changes.next({5s}).value().events.size() == 1);
  CHECK(keys_of(db.execute(op::erase{co::prefix(""), true}).value().items) == "abc");
  CHECK(changes.next({5s}).value().events.size() == 3);
}

TEST_CASE("store: a scan shows one revision, and reports a failed page") {
  store_cluster cluster{1, with_limits({.max_result_bytes = 1})};
  co::store const db{cluster};
  put_each(db, "abcd");
  CHECK(keys_of(db.scan({"b", "z"}) | ranges::views::take(2)) == "bc");
  auto at = db.scan(co::prefix("")).begin();
  REQUIRE(db.compact(db.erase("b")->revision));
  CHECK((++at)->key == "b");
  cluster.pass(6s);
  CHECK_THROWS_AS(++at, synod::call_failed);
  CHECK(db.scan(co::prefix(""), {1s}).for_each([&](auto const&) { cluster.kill(1); }).status() ==
        call_status::timed_out);
}

TEST_CASE("page_of: continues at its cursor") {
  std::map<int, int> const all{{-1, 0}, {2, 0}, {3, 0}};
  CHECK(synod::page_of(all, {}, 1).next == 2);
  CHECK(synod::page_of(all, 2, 16).items.size() == 2);
  CHECK(!synod::page_of(all, 2, 16).next);
}

TEST_CASE("store: retention ends a slow watcher, but not an idle one",
          "[store_idle_watch_falls_behind]") {
  store_cluster cluster{
      1, with_limits(GENERATE(true, false) ? co::store_machine{.retained_revisions = 3}
                                           : co::store_machine{.retained_bytes = 480})};
  co::store const db{cluster};
  auto const idle = db.watch({"i"}).value();
  auto const slow = db.watch({"s"}, {.max_buffer_bytes = 1}).value();
  put_each(db, std::string(20, 's'));
  cluster.pass(6s);
  CHECK(db.status()->history_events <= 6);
  put_each(db, "i");
  CHECK(idle.next({1s}).value().events.at(0).item.key == "i");
  CHECK(slow.next({1s}).value().events.at(0).item.version == 1);
  CHECK(slow.next({1s}).status() == call_status::compacted);
}

TEST_CASE("store: a woken watch skips the writes that did not wake it", "[woken_watch_rescans]") {
  store_cluster cluster{1, with_limits({.max_operations = 5000})};
  co::store const db{cluster};
  auto const put_all = [&](std::string const& prefix) {
    op::txn all;
    for (int i = 0; i < 5000; ++i) all.then.emplace_back(op::put{prefix + std::to_string(i)});
    return db.execute(all).value().revision;
  };
  op::watch quiet{co::prefix("quiet/"), {put_all("quiet/") + 1}};
  quiet.mode = op::watch_mode::wait;
  std::optional<std::size_t> events;
  cluster.submit(quiet, [&](auto const& page) { events = page.value().events.size(); });
  cluster.pass(10ms);
  for (int i = 0; i < 14; ++i) put_all("other/");  // more than one page examines
  REQUIRE(db.put("quiet/1", "changed"));
  cluster.pass(10ms);
  CHECK(events == std::size_t{1});
}

TEST_CASE("store: mass expiry takes bounded steps, once all nodes agree on that") {
  int const keys_each = GENERATE(0, 99);
  bool const is_agreed = GENERATE(false, true);
  leased_store machine;
  for (int i = 0; i < 5000 / (1 + keys_each); ++i) {
    auto const lease =
        *synod::detail::run_command(machine, {}, synod::grant_lease{synod::seconds(3)});
    for (int key = 0; key < keys_each; ++key)
      (void)synod::detail::run_command(machine, {},
                                       op::put{std::to_string(i * 100 + key), "", lease});
  }
  REQUIRE(machine.machine->data.live.size() == (keys_each == 0 ? 0 : 50 * 99));
  synod::detail::has_history_rules = is_agreed;
  int steps = 0;
  for (; machine.leases->next_deadline(); ++steps)
    synod::detail::run_expiry(machine, {{}, *machine.leases->next_deadline(), {}});
  synod::detail::has_history_rules = false;
  CHECK(steps == (is_agreed ? 3 : 1));
  CHECK(machine.machine->data.live.empty());
}

TEST_CASE("store: compaction takes bounded steps, and keeps a delete at its revision",
          "[store_compacts_boundary]") {
  co::store_machine machine;
  for (int i = 0; i < 3000; ++i)
    (void)machine.apply({}, op::put{std::to_string(i * 7919 % 3000), "v"});
  CHECK(machine.query(op::range{co::prefix("1"), 1})->count == 1111);
  std::int64_t const deleted = machine.apply({}, op::erase{co::prefix("")})->revision;
  CHECK(machine.query(op::range{co::prefix(""), 1, 1001})->count == 1000);
  REQUIRE(machine.apply({}, op::compact{deleted}));
  int steps = 0;
  for (; machine.next_deadline(); ++steps) machine.expire({{}, *machine.next_deadline(), {}});
  CHECK(steps == 2);
  CHECK((*machine.query(op::watch{co::prefix(""), {deleted}}).answer())->events.size() == 3000);
  CHECK(std::ranges::all_of(machine.data.undo,
                            [](auto const& old) { return old.second.value.view().empty(); }));
}

TEST_CASE("store: a watcher's progress, timeouts and end") {
  std::optional<call_status> pending;
  std::optional<co::watcher> changes;
  std::optional<store_cluster> cluster{std::in_place, 1u};
  co::store const db{*cluster};
  auto const record = [&](auto const& batch) { pending = batch.status(); };
  changes = db.watch({"a"}, {.progress_interval = 3s}).value();
  put_each(db, "xy");
  CHECK(changes->next({1s}).status() == call_status::timed_out);
  CHECK(changes->next({3s})->revision == 3);

  synod::cancellation const stop;
  changes->next({.cancel = stop}, record);
  CHECK(changes->next().status() == call_status::busy);
  SECTION("cancellation loses nothing") {
    stop.cancel();
    put_each(db, "a");
    CHECK(pending == call_status::cancelled);
    CHECK(changes->next({1s}).value().events.size() == 1);
  }
  SECTION("the watcher is destroyed") {
    changes.reset();
    cluster->pass(100ms);
    CHECK(pending == call_status::cancelled);
  }
  SECTION("the client stops") {
    cluster.reset();
    CHECK(pending == call_status::not_running);
  }
}

TEST_CASE("transact: reads its own writes, and commits nothing after a failure") {
  store_cluster cluster{1};
  co::store const db{cluster};
  put_each(db, "abcdeg");
  REQUIRE(db.transact([](co::transaction& tx) {
    tx.put("b", "lost");
    tx.erase_range({"a", "e"});
    tx.erase("f");
    for (char const* key : {"a", "c", "f"}) tx.put(key, "new");
    CHECK((!tx.get("b") && tx.get("c") == "new" && tx.get("e") == "1"));
    CHECK(keys_of(tx.scan({"b", "z"}, 2)) == "ce");
    CHECK(keys_of(tx.scan(co::prefix(""))) == "acefg");
  }));
  CHECK(db.transact([](auto& tx) { return tx.erase("a"), tx.get("").value(); }).status() ==
        call_status::invalid_argument);
  CHECK_THROWS_AS(db.transact([](auto& tx) { return tx.erase("a"), tx.get("b").value(); }),
                  std::bad_optional_access);
  CHECK(db.transact([](auto& tx) { tx.erase("a"), tx.rollback(); }));
  CHECK(keys_of(db.scan(co::prefix(""))) == "acefg");
}

TEST_CASE("transact: reads one snapshot, and retries only when it must",
          "[transact_reads_latest]") {
  store_cluster cluster{1};
  co::store const db{cluster, {.max_attempts = 3}};
  put_each(db, "ab");
  int runs = 0;
  auto const disturbed_by = [&](std::string const& keys) {
    runs = 0;
    return db.transact([&](co::transaction& tx) {
      ++runs;
      tx.put("first", keys_of(tx.scan({"a", "c"}, 1)));
      put_each(db, keys);
    });
  };
  CHECK(disturbed_by("b"));
  CHECK(disturbed_by("a").status() == call_status::conflict);
  CHECK(runs == 3);
  auto const is_consistent = db.transact([&](co::transaction& tx) {
    auto const a = tx.get("a");
    put_each(db, "ab", std::to_string(++runs));
    if (runs == 4) REQUIRE(db.compact(db.status()->revision));
    return a == tx.get("b");
  });
  CHECK(*is_consistent);
  CHECK(runs == 5);
}

}  // namespace
}  // namespace store_test
