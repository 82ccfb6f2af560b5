// SPDX-License-Identifier: BSL-1.0
// The sharded store and its backups on replicated nodes.
#include "synod/adapters/files/sharded_backup.hpp"
#include "synod/sharded_cluster.hpp"
#include "tests/runtime/shard/kv_support.hpp"
#include "tests/support/log_script.hpp"

namespace kv_test {
using namespace ::kv_test;  // the linter nests this file in another namespace
namespace {

struct store_on_nodes {
  int moved = 0;
  synod::sharded_cluster<machine> cluster{{.nodes = 3, .shards = fake_store::shards}};
  co::sharded_store db{cluster};
  std::string a = fake_store::key(0);
  std::string b = fake_store::key(1);
};

TEST_CASE_METHOD(store_on_nodes, "sharded store: a request is rejected under another key") {
  // The keys share their shard's revision, which is no alarm.
  std::string const next_to_a = fake_store::key(0, "next");
  std::int64_t const first = cluster.call(a, op::put{a, "1"}).value().revision;
  CHECK(cluster.call(next_to_a, op::put{next_to_a, "2"}).value().revision == first + 1);

  CHECK(cluster.call(a, op::put{next_to_a, "lost"}).status() == call_status::wrong_shard);
  op::txn const nested{.otherwise = {op::txn{.then = {op::erase{{b}}}}}};
  CHECK(cluster.transact(synod::on(a, nested)).status() == call_status::wrong_shard);
  co::store const one_shard{cluster.at(a)};
  CHECK(one_shard.put(b, "lost").status() == call_status::wrong_shard);
  CHECK(one_shard.get(b).status() == call_status::wrong_shard);
  CHECK(one_shard.put(next_to_a, "3").done());
  CHECK((values_of(one_shard.scan(co::prefix(""))) == values{{a, "1"}, {next_to_a, "3"}}));
  CHECK(values_of(db.scan(co::prefix(""))).size() == 2);
}

TEST_CASE_METHOD(store_on_nodes, "sharded store: a crash, a backup and a restore to other nodes") {
  auto const lease = cluster.at(a).call(synod::grant_lease{synod::seconds(30)}).value();
  std::string const leased = fake_store::key(0, "leased"), large(300'000, 'x');
  db.at(leased).execute(op::put{leased, large, lease}).value();
  auto const changes = db.watch({b}).value();
  auto const move_one = [&](co::transaction& tx) {
    tx.put(a, std::to_string(std::stoi(tx.get(a).value_or("0")) - 1));
    tx.put(b, std::to_string(std::stoi(tx.get(b).value_or("0")) + 1));
  };
  db.transact(move_one).value();
  for (int i = 0; i < 8; ++i)
    db.transact(move_one, {}, [&](synod::reply<void> outcome) { moved += outcome ? 1 : 0; });
  cluster.pass(synod::milliseconds(5));
  cluster.kill(cluster.leader(0).value());
  synod::test::scratch_directory const directory;
  synod::backup(cluster, directory / "backup");
  cluster.pass(synod::seconds(10));
  CHECK(moved == 8);
  CHECK(db.get(b).value()->value == "9");
  CHECK(changes.next().value().events.at(0).item.value == "1");

  synod::sharded_cluster<machine> target{{.nodes = 4, .shards = fake_store::shards}};
  target.pass(synod::seconds(40));
  synod::restore(target, directory / "backup");
  for (std::uint64_t id = 1; id <= 4; ++id) target.kill(id);
  for (std::uint64_t id = 1; id <= 4; ++id) target.start(id);
  target.pass(synod::seconds(15));
  values found = values_of(co::sharded_store{target}.scan(co::prefix("")));
  CHECK(found[a] == "-" + found[b]);
  CHECK((found[leased] == large));
  target.pass(synod::seconds(25));
  CHECK(!co::sharded_store{target}.get(leased).value());
}

TEST_CASE_METHOD(store_on_nodes, "sharded store: a transaction larger than an entry is rejected") {
  auto const outcome = db.transact([&](co::transaction& tx) {
    tx.put(a, "small");
    for (char const* name : {"v", "w", "x", "y", "z"})
      tx.put(fake_store::key(1, name), std::string(500'000, 'x'));
  });
  CHECK(outcome.status() == call_status::too_large);
  CHECK(values_of(db.scan(co::prefix(""))).empty());
}

TEST_CASE_METHOD(store_on_nodes, "sharded store: shards do not grant the same lease ID") {
  std::set<std::uint64_t> ids;
  for (std::uint32_t shard = 0; shard < fake_store::shards; ++shard) {
    cluster.at(fake_store::key(shard))
        .submit(synod::grant_lease{synod::seconds(30)},
                [&](synod::reply<synod::lease_id> const& id) { ids.insert(id->value); });
  }
  cluster.pass(synod::seconds(11));
  CHECK(ids.size() == fake_store::shards);
}

}  // namespace
}  // namespace kv_test
