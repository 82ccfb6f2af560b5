// SPDX-License-Identifier: BSL-1.0
// Readiness of sharded nodes, and what status and metrics show of failures.
#include <set>

#include "tests/runtime/shard/blob_rig.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

TEST_CASE_METHOD(blob_rig, "shard readiness: needs a majority, also while the shards sleep",
                 "[ready_without_majority]") {
  start({1, 2, 3});
  world.pass(seconds(10));
  kill(3);
  for (int i = 0; i < 50; ++i) {  // a failover is no reason
    REQUIRE(node(1).unready() == "");
    world.pass(milliseconds(100));
  }
  kill(2);
  world.pass(milliseconds(10));
  CHECK(node(1).unready().starts_with("not connected to a majority for 4 of 4 shards"));
  CHECK(metric(1, "shards_without_majority") == 4);
  CHECK(metric(1, "node_down{node=\"2\"}") == 1);
  CHECK(service.call(key(2), blob_size{}).status() == call_status::shard_unavailable);
  CHECK(has_reported("shard 2 is unavailable"));
  start({2});
  CHECK(node(1).unready() == "");
  CHECK(node(2).unready() == "");
}

TEST_CASE_METHOD(blob_rig, "shard readiness: fails while the disk hangs") {
  start({1, 2, 3});
  hosts[3].disk->set_sync_delay(seconds(20));
  REQUIRE(put(key_led_by(1), 10) == call_status::done);
  world.pass(seconds(5));
  hosts[3].disk->set_sync_delay({});
  CHECK(node(3).unready().starts_with("the disk has completed no write"));
  CHECK(node(1).unready() == "");
  world.pass(seconds(25));
  CHECK(node(3).unready() == "");
}

TEST_CASE_METHOD(blob_rig, "shard readiness: fails if only this node cannot reach a leader") {
  start({1, 2, 3});
  world.pass(seconds(10));
  std::string const name = key_led_by(3);
  cut(1, 3);
  world.pass(seconds(3));  // before the leadership moves
  caller const own{network(1).calls()};
  REQUIRE(own.call(name, blob_size{}, {milliseconds(100)}).not_done());
  CHECK(node(1).unready().ends_with("no leader"));
  CHECK(node(2).unready() == "");
  world.pass(seconds(5));  // node 2 takes over
  CHECK(own.call(name, blob_size{}).done());
  CHECK(node(1).unready() == "");
}

TEST_CASE_METHOD(blob_rig, "shard readiness: a node without the replica relies on its own calls") {
  start({1, 2, 3, 4});
  service.add_node("4=h:14").value();
  service.wait_until_balanced().value();
  world.pass(seconds(20));
  std::size_t outsider = 1;
  std::size_t leader = 1;
  while (node(outsider).groups().replica_of(0) != node_id{}) ++outsider;
  while (!node(leader).groups().leads(0)) ++leader;
  cut(outsider, leader);
  std::set<std::size_t> followers{1, 2, 3, 4};
  followers.erase(outsider);
  followers.erase(leader);
  cut(*followers.begin(), *followers.rbegin());  // so that neither would be a better leader
  caller const own{network(outsider).calls()};
  CHECK(own.call(key(0), blob_size{}).not_done());
  CHECK(network(outsider).cut_off_groups(seconds(3)) == std::vector<group_id>{0});
  CHECK(node(outsider).unready() != "");
}

TEST_CASE("shard status: shows dead nodes and their shards, which leave the others ready") {
  blob_rig rig{1};
  rig.start({1, 2, 3});
  shard_map const map = *rig.network(1).map();
  std::size_t dead = 0;
  for (group_id shard = 0; shard < blob_rig::shards; ++shard) {
    node_id const holder = map.nodes_of(shard)[0];
    if (holder != map.nodes_of(metadata_group)[0]) dead = static_cast<std::size_t>(holder.value);
  }
  rig.kill(dead);
  rig.world.pass(seconds(5));
  cluster_status const status = rig.service.status().value();
  for (shard_node_status const& each : status.nodes) {
    CHECK(each.is_connected == (each.id != dead));
    if (each.is_connected) CHECK(rig.node(static_cast<std::size_t>(each.id)).unready() == "");
  }
  for (shard_placement const& each : status.shards)
    CHECK(each.has_majority == (each.nodes[0] != dead));
  CHECK(status.obstacle == "");
}

TEST_CASE_METHOD(blob_rig, "shard status: names what the moves wait for") {
  start({1, 2, 3});
  service.replace_node(3, "4=h:14").value();
  world.pass(seconds(5));
  CHECK(service.status()->obstacle == "node 4 is down");
  hosts[4].disk->set_capacity(1000);
  start({4});
  world.pass(seconds(10));
  CHECK(service.status()->obstacle == "shard 0 moves to node 4, whose disk is full");
  CHECK(metric(1, "moves_blocked") == 4);
  hosts[4].disk->set_capacity(1U << 30);
  CHECK(service.wait_until_balanced({.timeout = seconds(60)}).done());
  CHECK(service.status()->obstacle == "");
}

}  // namespace
}  // namespace net_test
// NOLINTEND(bugprone-chained-comparison)
