// SPDX-License-Identifier: BSL-1.0
// The disk reserve and the quota of a sharded service.
#include "tests/runtime/shard/blob_rig.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

constexpr std::uint64_t mib = std::uint64_t{1} << 20;

TEST_CASE_METHOD(blob_rig, "shard quota: a full shard accepts deletes, and limits no other",
                 "[proposals_ignore_space]") {
  hosts[GENERATE(1U, 2U)].options.quota_bytes = 2 * mib;
  start({1, 2, 3});
  std::vector<std::string> stored;
  call_status outcome = call_status::done;
  while (outcome == call_status::done && stored.size() < 20) {
    stored.push_back(key(0, std::to_string(stored.size())));
    outcome = put(stored.back(), 400'000);
  }
  REQUIRE(outcome == call_status::over_quota);
  CHECK(stored.size() >= 6);
  CHECK(stored.size() <= 10);
  CHECK(size_of(stored.back()) == 0);
  world.pass(seconds(2));
  CHECK(has_reported("shard 0: the state has reached 2097152 bytes"));
  CHECK(metric(3, "over_quota") == 1);
  CHECK(service.transact(on(key(0), put_blob{key(0), "a"}), on(key(1), put_blob{key(1), "b"}))
            .status() == call_status::over_quota);
  CHECK(size_of(key(1)) == 0);
  CHECK(put(key(1), 400'000) == call_status::done);
  CHECK(set_limit(service, "transactions.max_images", 3).done());

  for (std::string const& each : stored) CHECK(service.call(each, erase_blob{each}).done());
  world.pass(seconds(2));
  CHECK(put(key(0), 400'000) == call_status::done);
  CHECK(has_reported("accepts writes again"));
  world.pass(seconds(60));
  CHECK(node(1).groups().is_asleep(0));
}

TEST_CASE_METHOD(blob_rig, "shard quota: notices small commands that add much") {
  for (auto& [id, each] : hosts) each.options.quota_bytes = 2 * mib;
  start({1, 2, 3});
  std::uint32_t accepted = 0;
  for (; accepted < 100; ++accepted) {
    std::string const name = key(0, std::to_string(accepted));
    if (service.call(name, fill_blob{name, 200'000}).status() == call_status::over_quota) break;
    world.pass(milliseconds(10));
  }
  CHECK(accepted >= 10);
  CHECK(accepted <= 30);
}

TEST_CASE_METHOD(blob_rig,
                 "shard reserve: any member's full disk rejects growth, until it has room") {
  start({1, 2, 3});
  std::string const name = key_led_by(1);
  REQUIRE(put(name, 1000) == call_status::done);
  std::size_t const full = GENERATE(1U, 2U);
  hosts[full].disk->set_capacity(16 * mib);
  world.pass(seconds(1));
  CHECK(put(name, 2000) == call_status::disk_full);
  CHECK(size_of(name) == 1000);
  CHECK(service.call(name, erase_blob{name}).done());
  CHECK(metric(3, "disk_full") == 1);
  CHECK(has_reported("the disk of node " + std::to_string(full) + " is nearly full"));
  CHECK(node(full).unready().empty());
  if (GENERATE(false, true)) {
    hosts[full].disk->set_capacity(1024 * mib);
  } else {
    kill(full);
  }
  world.pass(seconds(1));
  CHECK(put(name, 2000) == call_status::done);
}

TEST_CASE_METHOD(blob_rig, "shard reserve: overwrites never fill a small disk",
                 "[log_outgrows_the_disk]") {
  for (auto& [id, each] : hosts) {
    each.options.disk_reserve_bytes = mib;
    each.disk->set_capacity(32 * mib);
  }
  start({1, 2, 3});
  for (std::uint32_t i = 0; i < 100; ++i) {
    REQUIRE(put(key(i % shards), 400'000) == call_status::done);
    REQUIRE(hosts[1].disk->available_bytes().value_or(0) > 8 * mib);
    world.pass(milliseconds(20));
  }
}

}  // namespace
}  // namespace net_test
// NOLINTEND(bugprone-chained-comparison)
