// SPDX-License-Identifier: BSL-1.0
// Follower reads in a sharded service.
#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/runtime/shard/blob_rig.hpp"

namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

struct reads_rig : blob_rig {
  reads_rig() {
    start({1, 2, 3});
    REQUIRE(put(name, 1) == call_status::done);
    world.pass(seconds(30));
    while (!node(leader).groups().leads(0)) ++leader;
    follower = leader % 3 + 1;
  }
  auto read_at_follower() { return caller{node(follower).calls()}.call(name, blob_size{name}); }

  std::string const name = key(0);
  std::size_t leader = 1;
  std::size_t follower = 0;
};

TEST_CASE_METHOD(reads_rig, "shard reads: a follower answers with the latest write, also asleep") {
  REQUIRE(node(follower).groups().is_asleep(0));
  CHECK(read_at_follower().value() == 1);
  for (std::uint64_t size = 2; size < 20; ++size) {
    REQUIRE(put(name, size) == call_status::done);
    CHECK(read_at_follower().value() == size);
  }
  CHECK(metric(follower, "follower_reads_total") == 19);
  world.pass(seconds(30));
  CHECK(node(follower).groups().is_asleep(0));
  CHECK(node(leader).groups().is_asleep(0));
}

TEST_CASE_METHOD(reads_rig, "shard reads: a follower that is cut off returns nothing stale") {
  cut(follower, leader);
  cut(follower, follower % 3 + 1);
  REQUIRE(caller{node(leader).calls()}.call(name, put_blob{name, "new"}).done());
  CHECK_FALSE(read_at_follower().done());
  net.heal();
  CHECK(read_at_follower().value() == 3);
}

TEST_CASE_METHOD(reads_rig, "shard reads: a follower's queries survive the loss of the leader") {
  CHECK(read_at_follower().value() == 1);
  kill(leader);
  CHECK(read_at_follower().value() == 1);
}

}  // namespace
}  // namespace net_test
