// SPDX-License-Identifier: BSL-1.0
// The store against its model, with pages so small that most results need several; and simulated.
#include "tests/runtime/coordination/store_model.hpp"

#include <set>

#include "synod/simulate.hpp"
#include "tests/support/catch.hpp"

namespace store_test {
using namespace ::store_test;  // the linter nests this file in another namespace
namespace {

void check_watch(co::store const& db, model const& expected, generator any) {
  auto const keys = any.keys();
  co::watch_options const what{any.revision(), any.one_in(2), any.one_in(4), any.one_in(4)};
  auto const changes = db.watch(keys, what);
  REQUIRE(changes.done() == selects(keys, keys.key));
  if (!changes) return;
  changes->request_progress();
  if (what.start_revision < expected.compacted) {
    REQUIRE(changes->next().status() == call_status::compacted);
    REQUIRE(changes->compact_revision() == expected.compacted);
    return;
  }
  std::vector<co::watch_event> wanted, received;
  for (auto event : expected.events) {
    if (!what.prev_kv || event.item.mod_revision == expected.compacted) event.previous.reset();
    if (event.item.mod_revision >= what.start_revision && selects(keys, event.item.key) &&
        !(event.is_delete() ? what.no_delete : what.no_put))
      wanted.push_back(event);
  }
  for (co::watch_batch batch; batch.revision < expected.revision();) {
    batch = changes->next({synod::seconds(5)}).value();
    received.insert(received.end(), batch.events.begin(), batch.events.end());
  }
  REQUIRE(received == wanted);
}

call_status check_operation(co::store const& db, model& expected, op::operation const& request) {
  auto const wanted = expected.execute(request);
  auto const actual = db.execute(request);
  REQUIRE(actual.status() == wanted.status());
  if (!wanted) return wanted.status();
  REQUIRE(synod::equal(*actual, *wanted));
  if (auto const* range = std::get_if<op::range>(&request))
    REQUIRE(std::ranges::equal(db.scan(*range), wanted->items));
  return call_status::done;
}

void check_against_model(std::uint64_t seed) {
  store_cluster cluster{1, with_limits({.max_result_bytes = 50 + seed % 4 * 60,
                                        .compaction_grace = synod::milliseconds(20)})};
  co::store const db{cluster};
  synod::splitmix64 random{seed};
  model expected;
  std::set<call_status> seen;
  for (std::uint64_t const id : {1u, 2u})
    REQUIRE(cluster.call(synod::grant_lease{synod::hours(1), {id}}));
  for (int step = 0; step < 700; ++step) {
    CAPTURE(seed, step);
    generator any{random, expected.revision()};
    seen.insert(check_operation(db, expected, any.operation()));
    if (any.one_in(6)) check_watch(db, expected, any);
    if (any.one_in(20)) {
      std::int64_t const upto = any.revision();
      bool const is_valid = upto > expected.compacted && upto <= expected.revision();
      REQUIRE(db.compact(upto).done() == is_valid);
      if (is_valid) expected.compacted = upto;
      if (is_valid && step % 2 == 0) {
        REQUIRE(cluster.call(op::compact{.revision = upto, .inclusive = true}));
        expected.compacted = upto + 1;
        if (upto == expected.revision()) expected.past.push_back(expected.now);
      }
      if (any.one_in(2)) cluster.pass(synod::milliseconds(100));
    }
    if (any.one_in(40)) {
      REQUIRE(cluster.call(synod::revoke_lease{{1}}));
      REQUIRE(cluster.call(synod::grant_lease{synod::hours(1), {1}}));
      expected.revoke({1});
    }
  }
  CHECK(seen.size() == 6);  // success, and each rejection that the model knows
}

std::variant<op::range, op::next_page, op::put, op::erase, op::txn, op::read_txn, op::erase_txn,
             op::compact, op::status, op::lease_keys, op::watch, synod::grant_lease,
             synod::revoke_lease, synod::renew_lease, synod::describe_lease>
any_call(synod::splitmix64& random) {
  generator any{random, 20};
  synod::lease_id const lease{1 + random.below(3)};
  switch (random.below(20)) {
    case 0: return any.range();
    case 1: return op::next_page{any.range(), {any.revision()}, any.key()};
    case 2: return any.erase();
    case 3: return any.txn(1);
    case 4: return op::read_txn{any.txn(2)};
    case 5: return op::erase_txn{any.txn(2)};
    case 6: return op::compact{any.revision(), any.one_in(2)};
    case 7: return op::status{};
    case 8: return op::lease_keys{lease};
    case 9:
      return op::watch{
          any.keys(), {any.revision()}, static_cast<op::watch_mode>(any.below(3)), true};
    case 10: return synod::grant_lease{synod::milliseconds(300), lease};
    case 11: return synod::revoke_lease{lease};
    case 12: return synod::renew_lease{lease};
    case 13: return synod::describe_lease{lease};
    default: return any.put();
  }
}
char const* inconsistency(leased_store const& state) {
  auto const& data = state.machine->data;
  std::size_t attached = 0;
  for (auto const& [key, item] : data.live) {
    if (item.mod_revision > data.revision()) return "a key is from the future";
    if (item.lease == synod::lease_id{}) continue;
    if (!state.leases->contains(item.lease)) return "a key outlives its lease";
    if (!data.leased.contains({item.lease, key})) return "a lease does not know its key";
    ++attached;
  }
  if (attached != data.leased.size()) return "a lease has a detached key";
  return data.log.size() == data.undo.size() ? "" : "the history's indexes differ";
}
void check_simulation(std::uint64_t seeds) {
  auto const outcome = synod::simulate<leased_store>(seeds, any_call, inconsistency);
  INFO(outcome);
  CHECK(outcome);
}

TEST_CASE("store: responses and events are those of the model",
          "[store_put_keeps_lease][store_put_recreates][store_count_obeys_limit]"
          "[store_allows_duplicates][store_reads_compacted][store_missing_value_is_empty]"
          "[store_progress_skips_events][store_pages_read_latest][store_watch_skips_compacted]"
          "[store_no_op_takes_revision]") {
  check_against_model(32);
}
TEST_CASE("store: an inclusive compaction frees the latest revision, and ends no current watch") {
  store_cluster cluster{1, with_limits({})};
  co::store const db{cluster};
  std::int64_t const written = db.put("a", "1")->revision;
  auto changes = db.watch({"a"}, {.start_revision = written + 1});
  REQUIRE(db.compact(written));
  cluster.pass(synod::seconds(10));
  CHECK(db.status()->history_events == 1);
  op::compact const all{.revision = written, .inclusive = true};
  REQUIRE(cluster.call(all));
  cluster.pass(synod::seconds(10));
  CHECK(db.status()->history_events == 0);
  CHECK(cluster.call(all).status() == call_status::compacted);
  CHECK(db.put("a", "2")->revision == written + 2);
  CHECK(changes->next().value().events.at(0).item.value == "2");
}
TEST_CASE("store: passes the simulator") { check_simulation(3); }
TEST_CASE("store: model and simulator, many seeds", "[.search]") {
  for (std::uint64_t seed = 0; seed < 32; ++seed) check_against_model(seed);
  check_simulation(100);
}

}  // namespace
}  // namespace store_test
