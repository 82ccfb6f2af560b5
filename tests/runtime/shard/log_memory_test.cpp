// SPDX-License-Identifier: BSL-1.0
// The shared log in memory.
#include "synod/runtime/shard/log/memory_storage.hpp"
#include "tests/runtime/shard/log_support.hpp"

using namespace synod;
using namespace synod::test;
using namespace synod::test::shared_log;

TEST_CASE("a group of memory_storage conforms") {
  std::map<std::uint64_t, std::shared_ptr<sharding::memory_storage>> disks;
  std::uint64_t seed = 0;
  auto const open = [&](std::uint64_t disk) {
    auto& storage = disks[disk];
    if (!storage) storage = std::make_shared<sharding::memory_storage>(1, milliseconds(1));
    (void)storage->sync();
    storage->crash(0);
    return one_group(storage);
  };
  auto const crash = [&](one_group&, std::uint64_t disk) { disks[disk]->crash(++seed); };
  CHECK(check_storage(open, crash));
}

TEST_CASE("one sync completes the writes of all groups, but not those of a replaced replica",
          "[shared_log_completes_old_life]") {
  sharding::memory_storage storage(1, milliseconds(5));
  for (group_id id = 0; id < 3; ++id) {
    appender group(storage, id);
    group.append(10);
    group.append(10);
  }
  group_log& replaced = storage.open(1, {2});
  REQUIRE(replaced.recover());
  storage.flush({});
  std::vector<group_id> progressed;
  storage.poll(instant{} + milliseconds(4), progressed);
  CHECK(progressed.empty());
  CHECK(storage.next_completion() == instant{} + milliseconds(5));
  storage.poll(instant{} + milliseconds(5), progressed);
  CHECK(progressed == std::vector<group_id>{0, 2});
  CHECK(!replaced.poll({}));
  CHECK(!storage.next_completion());
}

TEST_CASE("a crash of memory_storage loses any suffix of the unsynced writes") {
  std::set<std::uint64_t> ends;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    sharding::memory_storage storage;
    appender group(storage, 0);
    REQUIRE(storage.sync().code == errc::ok);
    for (int i = 0; i < 3; ++i) group.append(10);
    storage.crash(seed);
    CHECK(storage.boot_count() == life{2});
    ends.insert(storage.open(0, {1}).last().value);
  }
  CHECK(ends == std::set<std::uint64_t>{1, 2, 3, 4});
}

TEST_CASE("a group's memory follows its entries") {
  sharding::memory_storage storage;
  appender group(storage, 0);
  CHECK(sizeof(group_log) + group.log.memory_bytes() < 2048);
  for (int i = 0; i < 500; ++i) group.append(100);
  CHECK(group.log.fits({2}, group.log.last(), UINT64_MAX) == group.log.last());
  group.log.compact(previous(group.log.last()));
  CHECK(sizeof(group_log) + group.log.memory_bytes() < 2048);
}
