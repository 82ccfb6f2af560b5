// SPDX-License-Identifier: BSL-1.0
// Backup and restore of a sharded service.
#include "examples/machines/sharded_accounts.hpp"
#include "synod/adapters/files/sharded_backup.hpp"
#include "tests/runtime/shard/kv_support.hpp"
#include "tests/support/stored_fixture.hpp"

namespace kv_test {
using namespace ::kv_test;  // the linter nests this file in another namespace
namespace {

namespace fs = std::filesystem;

std::string error_of(std::function<void()> const& attempt) {
  try {
    attempt();
  } catch (synod::service_error const& failure) {
    return failure.what();
  }
  return "";
}

struct backed_up : fake_store {
  backed_up() { put_all(saved).value(); }

  std::string restore_error(auto& into) const {
    return error_of([&] { synod::restore(into, file); });
  }

  values saved{{key(0), "a"}, {key(3), "b"}};
  synod::test::scratch_directory directory;
  std::string file = directory / "all.backup";
};

TEST_CASE_METHOD(backed_up, "sharded backup: restores large shards, revisions and leases") {
  for (char const* name : {"x", "y", "z"})
    db.put(key(1, name), std::string(400'000, *name)).value();
  service.world.pass(synod::seconds(1000));
  auto const lease = service.at(key(2)).call(synod::grant_lease{synod::seconds(60)}).value();
  db.at(key(2)).execute(op::put{key(2), "", lease}).value();
  fake_store target;
  target.service.world.pass(synod::seconds(GENERATE(0u, 5000u)));
  auto& new_service = target.service;
  // begin sharded
  synod::sharded_backup_info const taken = synod::backup(service, file);

  synod::restore(new_service, file);  // started with `.shards = taken.shards`
  // end sharded
  CHECK(taken.bytes == fs::file_size(file));
  CHECK(synod::verify_sharded_backup(file).shards == shards);
  CHECK(fs::status(file).permissions() == (fs::perms::owner_read | fs::perms::owner_write));
  new_service.world.pass(synod::seconds(50));
  CHECK(std::ranges::equal(target.db.scan(co::prefix("")), db.scan(co::prefix(""))));
  new_service.world.pass(synod::seconds(20));
  CHECK(!target.db.get(key(2)).value());
}

TEST_CASE("sharded backup: has every acknowledged write, and no half transaction") {
  std::function<void()> write;
  int acknowledged = 0;
  backed_up source;
  write = [&] {
    source.db.transact(
        [&](auto& tx) {
          for (auto const& each : source.saved)
            tx.put(each.first, std::to_string(acknowledged + 1));
        },
        {},
        [&](synod::reply<void> outcome) {
          if (!outcome) return;
          ++acknowledged;
          write();
        });
  };
  write();
  source.service.world.pass(synod::milliseconds(100));
  for (int round = 0; round < 12; ++round) {
    int const before = acknowledged;
    fs::remove(source.file);
    synod::backup(source.service, source.file);
    fake_store target;
    synod::restore(target.service, source.file);
    values const found = target.contents();
    CHECK(found.at(fake_store::key(0)) == found.at(fake_store::key(3)));
    CHECK(std::stoi(found.begin()->second) >= before);
    CHECK(acknowledged > before);
  }
}

TEST_CASE_METHOD(backed_up, "sharded backup: leaves no file if it fails, and replaces none") {
  service.world.down = {2};
  CHECK_THROWS_AS(synod::backup(service, file), synod::service_error);
  CHECK(fs::is_empty(directory / ""));
  service.world.down.clear();
  synod::backup(service, file);
  CHECK(error_of([&] { synod::backup(service, file); }).ends_with("File exists"));
}

TEST_CASE_METHOD(backed_up, "sharded restore: rejects the wrong service") {
  synod::backup(service, file);
  shard_test::fake_sharded<machine> larger{shards + 1};
  CHECK(restore_error(larger).ends_with("4 shards, but the service has 5"));
  shard_test::fake_sharded<banking::sharded_accounts> other{shards};
  CHECK(restore_error(other).find("another state machine, or of a newer version of it: ") !=
        std::string::npos);
  fake_store used;
  used.db.put(key(2), "mine").value();
  CHECK(restore_error(used.service).ends_with("started with awaits_restore"));
  CHECK(used.contents() == values{{key(2), "mine"}});
}

TEST_CASE_METHOD(backed_up, "sharded restore: rejects a damaged file before it sends anything") {
  synod::backup(service, file);
  std::string const intact = synod::test::file_contents(file);
  fake_store target;
  auto const rejects = [&](std::string const& bytes) {
    std::ofstream{file, std::ios::binary} << bytes;
    return !restore_error(target.service).empty();
  };
  for (std::size_t at = 0; at < intact.size(); at += 7) {
    std::string flipped = intact;
    flipped[at] ^= 1;
    REQUIRE((rejects(flipped) && rejects(intact.substr(0, at))));
  }
  CHECK(rejects(intact + "\n"));
  CHECK(rejects(
      synod::test::file_contents(synod::test::stored_fixture{"backup-1"} / "server.backup")));
  CHECK(restore_error(target.service).ends_with("not the backup of a sharded service"));
  CHECK(target.service.world.entries == 0);
  CHECK(!rejects(intact));
}

TEST_CASE_METHOD(backed_up, "sharded restore: all or nothing after a crash, and can be repeated") {
  synod::backup(service, file);
  bool has_finished = false;
  for (std::size_t sends = 0; !has_finished; ++sends) {
    REQUIRE(sends < 60);
    fake_store target;
    shard_test::fake_client<machine> doomed{target.service.world};
    doomed.link.sends_left = sends;
    has_finished = restore_error(doomed).empty();
    bool const is_empty = target.contents().empty();
    CHECK(restore_error(target.service).empty() == is_empty);
    CHECK(target.contents() == saved);
  }
}

struct count_up {};
struct count_twice {};
struct first_counter {
  using calls = synod::calls<count_up>;
  int count = 0;

  int apply(count_up const&) { return ++count; }
};
struct later_counter {
  using calls = synod::calls<count_up, count_twice>;
  int count = 0;
  int step = 10;

  int apply(count_up const&) { return count += step; }
  int apply(count_twice const&) { return count += 2 * step; }
};

TEST_CASE_METHOD(backed_up, "sharded restore: upgrades a state machine, but does not downgrade") {
  shard_test::fake_sharded<first_counter> first{2}, first_again{2};
  shard_test::fake_sharded<later_counter> later{2};
  first.call("a", count_up{}).value();
  synod::backup(first, file);
  synod::restore(later, file);
  CHECK(*later.call("a", count_twice{}) == 21);
  fs::remove(file);
  synod::backup(later, file);
  CHECK(restore_error(first_again).find("a newer version of it: ") != std::string::npos);
}

TEST_CASE_METHOD(backed_up, "sharded backup: a capture in a stored log still saves an image") {
  namespace sharding = synod::runtime::sharding;
  constexpr std::uint64_t image = 7;
  sharding::runner_of(service).run(
      {{0, {{std::nullopt, false}}, sharding::action::capture, sharding::to_bytes(image)}}, {},
      [](auto const&) {});
  service.world.pass(synod::seconds(1));
  sharding::byte_string state;
  service.world.shard(0).user()->save(state);
  CHECK(service.world.shard(0).contents().data().images.at(image).bytes.size() ==
        sharding::to_bytes(sharding::image_header{}).size() + state.size());
}

TEST_CASE("sharded restore: reads format 1") {
  synod::test::stored_fixture const stored{"sharded-backup-1"};
  fake_store target;
  synod::restore(target.service, stored / "store.backup");
  CHECK(target.db.get("ann").value()->value == "70");
  CHECK(target.contents() == values{{"ann", "70"}, {"bob", "30"}});
}

}  // namespace
}  // namespace kv_test
