// SPDX-License-Identifier: BSL-1.0
// Txns that change a key twice, imported state, and the inspection of leases.
#include "tests/runtime/coordination/store_model.hpp"
#include "tests/support/catch.hpp"

namespace store_test {
using namespace ::store_test;  // the linter nests this file in another namespace
namespace {

TEST_CASE("store: a key that changes twice in a revision has two events",
          "[store_event_shows_last_write][store_strips_boundary_event]") {
  store_cluster cluster{1};
  co::store const db{cluster};
  op::txn const puts{{}, {op::put{"a", "new"}}};
  op::txn const erases{{}, {op::erase{{"a"}}}};
  REQUIRE(db.put("a", "old"));
  CHECK(db.execute(op::txn{{}, {erases, puts}}).status() == call_status::duplicate_key);
  CHECK(db.execute(op::txn{{}, {op::erase{co::prefix("")}, op::put{"a", "", {}, false, true}}})
            .status() == call_status::not_found);
  REQUIRE(db.execute(op::txn{{}, {puts, erases}}));

  auto const events = [&] { return cluster.call(op::watch{{"a"}, {3}, {}, true}).value().events; };
  co::key_value const old{"a", "old", 2, 2, 1};
  std::vector<co::watch_event> wanted{{{"a", "new", 2, 3, 2}, old}, {{"a", "", 0, 3}, old}};
  CHECK(events() == wanted);
  REQUIRE(db.compact(3));
  cluster.pass(synod::seconds(6));
  for (auto& each : wanted) each.previous.reset();
  CHECK(events() == wanted);
}

TEST_CASE("store: a large range delete leaves the same state as small ones") {
  auto const key = [](int number) { return std::to_string(10'000 + number); };
  co::store_machine large;
  for (int i = 0; i < 6'000; ++i)
    REQUIRE(
        large.apply({}, op::put{key(i % 4'000), key(i), synod::lease_id{i % 2 == 0 ? 7U : 0U}}));
  co::store_machine small = large;
  op::txn parts;
  for (int i = 500; i < 3'500; i += 100) parts.then.emplace_back(op::erase{{key(i), key(i + 100)}});
  REQUIRE(small.apply({}, parts));
  CHECK(large.apply({}, op::erase{{key(500), key(3'500)}})->count == 3'000);
  auto const encoding_of = [](co::store_machine const& state) {
    std::vector<std::byte> bytes(synod::encoded_size(state.data));
    synod::encode(state.data, bytes).value();
    return bytes;
  };
  CHECK((encoding_of(large) == encoding_of(small)));
}

TEST_CASE("store: an import is served once it is finished, without history") {
  co::store_machine state{.is_importing = true};
  co::key_value const item{"a", "v", 5, 9, 3};
  state.data.adopt(item);
  CHECK(state.query(op::range{{"a"}}).status() == call_status::busy);
  CHECK(state.apply({}, op::put{"a"}).status() == call_status::busy);
  state.finish_import({}, 9);
  CHECK(state.apply({}, op::put{"a"})->revision == 10);
  CHECK(state.query(op::range{{"a"}, 0, 9}).value().items.at(0) == item);
  CHECK(state.query(op::range{{"a"}, 0, 8}).status() == call_status::compacted);
  CHECK((*state.query(op::watch{{"a"}, {9}}).answer())->compact_revision == 10);
  CHECK((*state.query(op::watch{{"a"}, {10}, {}, true}).answer())->events.at(0).previous == item);
}

TEST_CASE("store: leases can be listed, and report their remaining time") {
  store_cluster cluster{1};
  synod::lease_id const id{UINT64_MAX};
  REQUIRE(cluster.call(synod::grant_lease{synod::seconds(10), id}));
  cluster.pass(synod::milliseconds(3500));
  CHECK(cluster.call(synod::remaining_ttl{id})->ns / synod::seconds(1).ns == 6);
  CHECK(cluster.call(synod::list_leases{}).value().items.at(0).first == id);
  cluster.pass(synod::seconds(7));
  CHECK(cluster.call(synod::remaining_ttl{id}).status() == call_status::lease_expired);
  CHECK(cluster.call(synod::list_leases{}).value().items.empty());
}

}  // namespace
}  // namespace store_test
