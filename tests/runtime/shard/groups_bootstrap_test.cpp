// SPDX-License-Identifier: BSL-1.0
#include "synod/runtime/shard/base/node_list.hpp"
#include "synod/runtime/shard/base/placement.hpp"
#include "synod/runtime/shard/log/bootstrap_replicas.hpp"
#include "tests/runtime/shard/groups_fixture.hpp"
#include "tests/support/catch.hpp"

namespace groups_test {
using namespace ::groups_test;  // a unity build nests this file in another namespace

TEST_CASE("node: an interrupted bootstrap is completed, but restores no deleted replica") {
  std::vector<map_node> listed;
  shard_map first;
  REQUIRE(!parse_nodes("1=a:1,2=b:1,3=c:1", listed));
  REQUIRE(!initial_map(listed, 4, 3, first));
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    memory_storage disk;
    REQUIRE(bootstrap_replicas(disk, first, {2}).code == errc::ok);
    disk.crash(seed);
    REQUIRE(bootstrap_replicas(disk, first, {2}).code == errc::ok);
    CHECK(disk.groups().size() == 5);
    for (group_id const group : disk.groups()) CHECK(disk.open(group, {2}).last() == log_index{1});

    disk.erase(0);
    disk.open(1, replica_id({2}, 1));
    REQUIRE(bootstrap_replicas(disk, first, {2}).code == errc::ok);
    CHECK(disk.groups().size() == 4);
    CHECK(disk.replica_of(1) == replica_id({2}, 1));
  }
}

}  // namespace groups_test
