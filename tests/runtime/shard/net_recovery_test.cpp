// SPDX-License-Identifier: BSL-1.0
// Forced recovery of sharded nodes, and changes of their addresses.
#include "synod/runtime/shard/recovery/begin_recovery.hpp"
#include "tests/runtime/shard/blob_rig.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

struct recovery_rig : blob_rig {
  recovery_rig() {
    start({1, 2, 3});
    for (std::uint32_t shard = 0; shard < shards; ++shard)
      REQUIRE(put(key(shard), 10 + shard) == call_status::done);
    world.pass(seconds(1));
  }

  recovery_directory directory(std::size_t id) { return {*hosts[id].disk, "c", {id}}; }
  /// Stops the survivors.
  recovery_plan plan_for(std::vector<std::size_t> const& ids, std::set<node_id> const& lost) {
    std::vector<node_report> reports;
    for (std::size_t const id : ids) {
      kill(id);
      reports.push_back(collect_report(*hosts[id].disk, "c", {id}).value());
    }
    recovery_plan plan;
    REQUIRE_FALSE(plan_recovery(reports, {lost, highest_number(reports) + 1'000'000}, plan));
    return plan;
  }
  /// Stops the survivors, and applies one plan to them.
  recovery_plan recover(std::vector<std::size_t> const& ids, std::set<node_id> const& lost) {
    recovery_plan plan = plan_for(ids, lost);
    for (std::size_t const id : ids) REQUIRE_FALSE(directory(id).apply(plan));
    return plan;
  }
  void add_fourth_node() {
    start({4});
    REQUIRE(admin().add_node("4=h:14").done());
    REQUIRE(admin().wait_until_balanced({seconds(60)}).done());
    world.pass(seconds(2));
  }
  void replace(std::size_t lost, std::size_t id) {
    std::string const entry = std::to_string(id) + "=h:1" + std::to_string(id);
    hosts[id].options = hosts[4].options;
    hosts[id].options.id = id;
    hosts[id].options.peers = "1=h:11," + entry;
    hosts[id].options.clients = "h:2" + std::to_string(id);
    hosts[id].make_state = shard_factory<blobs>();
    wipe(id);
    start({id});
    REQUIRE(admin().replace_node(lost, entry).done());
  }
  /// Node 1 misses that node 4 is added. Both survive, and each gets a plan without the other.
  void recover_with_stale_map() {
    kill(1);
    hosts[4].options.peers = "2=h:12,4=h:14";
    start({4});
    REQUIRE(admin().add_node("4=h:14").done());
    world.pass(seconds(10));
    wipe(2);
    wipe(3);
    recover({1}, {{2}, {3}});
    recover({4}, {{1}, {2}, {3}});
  }
  void check_data() {
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      CHECK(size_of(key(shard)) == 10 + shard);
      CHECK(put(key(shard, "new"), 1) == call_status::done);
    }
  }
};

TEST_CASE_METHOD(recovery_rig, "shard recovery: a fenced node does not rejoin a living shard") {
  wipe(1);
  start({1});
  REQUIRE(has_failed(1, "another disk"));
  kill(1);
  CHECK(directory(1).apply(plan_for({2, 3}, {node_id{1}})));
  start({1});
  CHECK(has_failed(1, "the directory is fenced"));
}

TEST_CASE_METHOD(recovery_rig, "shard recovery: a mistaken one can be cancelled until it runs") {
  recover({1}, {{2}, {3}});
  REQUIRE_FALSE(directory(1).cancel());
  start({1});
  world.pass(seconds(3));
  CHECK(node(1).unready() == "");

  recover({1, 3}, {node_id{2}});
  CHECK_FALSE(directory(3).cancel());
  start({1});
  kill(1);
  CHECK(directory(1).cancel());
}

TEST_CASE_METHOD(recovery_rig, "shard IDs: a second disk that no peer recognizes gets no replica",
                 "[unclaimed_id_gets_replicas]") {
  cut(3, 4);
  start({4});
  REQUIRE(admin().add_node("4=h:14").done());
  world.pass(seconds(10));
  REQUIRE_FALSE(node(4).groups().groups().empty());
  REQUIRE(admin().status().done());
  net.heal();
  cut(1, 4);
  cut(2, 4);
  wipe(4);
  world.pass(seconds(5));
  // Node 3 leads the shards, but not the metadata group, which would reject the disk at once.
  node(3).groups().transfer_leadership(metadata_group, node(1).groups().replica_of(metadata_group));
  world.pass(seconds(1));
  start({4});
  for (std::uint32_t round = 0; round < 5 * shards; ++round) {
    for (std::size_t const id : {1U, 2U}) {
      for (group_id const group : node(id).groups().groups()) {
        if (group != metadata_group)
          node(id).groups().transfer_leadership(group, node(3).groups().replica_of(group));
      }
    }
    world.pass(milliseconds(50));
    REQUIRE(put(key(round % shards), 1) == call_status::done);
    REQUIRE(hosts[4].disk->groups().empty());
  }
  CHECK(network(3).is_up({4}));
}

TEST_CASE_METHOD(recovery_rig, "shard IDs: a node stops if the log has its ID for another disk") {
  REQUIRE(admin().add_node("4=h:14").done());
  network(1).calls().send(metadata_group, delivery::exactly_once,
                          metadata::command_bytes(metadata::claim_id{{4}, 999}), {},
                          [](call_status, byte_view) {});
  world.pass(seconds(1));
  start({4});
  world.pass(seconds(5));
  CHECK(has_failed(4, "another disk than the one known"));

  std::vector<std::byte> saved;
  group_state const& state = node(1).groups().state(metadata_group);
  state.save(saved);
  std::vector<std::byte> const prefix =
      mesh_bytes(UINT32_MAX, std::uint32_t{1}, std::uint64_t{4}, std::uint64_t{999});
  CHECK(std::ranges::equal(std::span{saved}.first(prefix.size()), prefix));
  std::vector<std::byte> again;
  state.restored(saved).value()->save(again);
  CHECK((again == saved));
}

TEST_CASE("shard IDs: a cluster that has replaced an absent initial node outlasts a stray") {
  blob_rig rig;
  rig.start({1, 2, 4});
  REQUIRE(rig.admin().replace_node(3, "4=h:14").done());
  REQUIRE(rig.admin().wait_until_balanced({seconds(60)}).done());
  rig.world.pass(seconds(2));
  std::uint64_t const id = rig.network(1).cluster_id();
  CHECK(id != 0);
  CHECK(rig.network(4).cluster_id() == id);
  rig.wipe(2);
  for (std::size_t const stray : {2U, 3U}) rig.cut(1, stray), rig.cut(4, stray);
  rig.start({2, 3});
  rig.net.heal();
  rig.world.pass(seconds(10));
  CHECK(rig.has_failed(2, "bootstrapped twice"));
  CHECK(!rig.has_failed(1));
  CHECK(!rig.has_failed(4));
}

TEST_CASE_METHOD(recovery_rig, "shard recovery: one survivor serves, and the cluster grows again",
                 "[shard_recovery_begins_no_era]") {
  wipe(2);
  wipe(3);
  recovery_plan const plan = recover({1}, {{2}, {3}});
  REQUIRE_FALSE(directory(1).apply(plan));
  start({1});
  CHECK(node(1).unready() == "");
  check_data();
  CHECK(service.call(key(0), get_era{}).value() == plan.history.era_floor);

  replace(2, 5);
  replace(3, 6);
  REQUIRE(admin().wait_until_balanced({seconds(60)}).done());
  CHECK(admin().status()->nodes.size() == 3);
  kill(1);
  check_data();
  CHECK(!has_reported("diverged"));
}

TEST_CASE_METHOD(recovery_rig, "shard recovery: lost nodes that return stop",
                 "[mesh_admits_lost_node]") {
  kill(2);
  kill(3);
  recover({1}, {{2}, {3}});
  start({1, 2, 3});
  CHECK(has_failed(2, "a forced recovery has given up node 2"));
  CHECK(has_failed(3, "a forced recovery has given up node 3"));
  CHECK(!has_failed(1));
  check_data();
}

TEST_CASE_METHOD(recovery_rig, "shard recovery: forces only the shards without a majority") {
  add_fourth_node();
  shard_map const map = *network(1).map();
  wipe(2);
  wipe(3);
  recover({1, 4}, {{2}, {3}});
  start({1});
  CHECK(node(1).unready().starts_with("the forced recovery waits for node 4"));
  start({4});
  std::uint32_t forced = 0;
  for (std::uint32_t shard = 0; shard < shards; ++shard) {
    bool const had_both =
        map.replica_on(shard, {2}) != node_id{} && map.replica_on(shard, {3}) != node_id{};
    CHECK((service.call(key(shard), get_era{}).value() != 0) == had_both);
    forced += had_both ? 1 : 0;
  }
  CHECK(forced != 0);
  check_data();
  for (std::size_t const id : {1U, 4U}) CHECK(metric(id, "shards_without_majority") == 0);

  replace(2, 5);
  REQUIRE(admin().drain_node(3).done());
  REQUIRE(admin().wait_until_balanced({seconds(60)}).done());
  kill(4);
  check_data();
}

TEST_CASE_METHOD(recovery_rig, "shard recovery: a node stops if it has overlooked a survivor",
                 "[recovery_overlooks_survivors]") {
  recover_with_stale_map();
  start({4});
  REQUIRE(node(4).unready() == "");
  start({1});
  world.pass(seconds(5));
  CHECK(has_failed(1, "did not know of the survivor node 4"));
  CHECK(!has_failed(4));
  start({1});
  CHECK(has_failed(1, "the directory is fenced"));
}

TEST_CASE_METHOD(recovery_rig, "shard recovery: a plan replaces a request of `synod-log alone`") {
  for (std::size_t const id : {1U, 2U, 3U}) kill(id);
  auto const leave_request = [this] {
    memory_storage& disk = *hosts[1].disk;
    recovery_request const request{
        {{{2}, {3}}, 1000}, true, collect_report(disk, "c", {1}).value()};
    recovery_state{disk}.set_pending({{.request = to_bytes(request)}});
    REQUIRE(disk.sync().code == errc::ok);
  };
  leave_request();
  REQUIRE_FALSE(directory(1).cancel());
  leave_request();
  start({1});
  world.pass(seconds(10));
  CHECK(node(1).unready().ends_with("`synodctl recover collect`, `plan` and `apply`"));
  recover({1}, {{2}, {3}});
  start({1});
  check_data();
}

TEST_CASE_METHOD(recovery_rig, "shard recovery: a plan that not all survivors have changes no log",
                 "[recovery_needs_no_agreement][recovery_applies_outdated_plans]") {
  add_fourth_node();
  kill(2);
  kill(3);
  recovery_plan const first = plan_for({1, 4}, {{2}, {3}});
  REQUIRE_FALSE(directory(1).apply(first));
  start({1, 4});
  REQUIRE(node(1).groups().groups().empty());
  kill(4);
  REQUIRE(directory(4).apply(first));

  recovery_plan const second = plan_for({1, 2, 3, 4}, {});
  CHECK(second.repairs.size() == 1);
  for (std::size_t const id : {1U, 2U, 3U, 4U}) REQUIRE_FALSE(directory(id).apply(second));
  start({1, 2, 3, 4});
  check_data();
}

TEST_CASE_METHOD(recovery_rig, "shard recovery: a survivor that is reverted to before it stops",
                 "[recovery_admits_old_history]") {
  kill(3);
  recovery_plan const plan = plan_for({1, 2}, {node_id{3}});
  auto copy = hosts[2].disk->copy();
  for (std::size_t const id : {1U, 2U}) REQUIRE_FALSE(directory(id).apply(plan));
  start({1, 2});
  check_data();
  kill(2);
  hosts[2].disk = std::move(copy);
  start({2});
  CHECK(has_failed(2, "from before the forced recovery"));
}

TEST_CASE_METHOD(recovery_rig, "set_address: two moved nodes find each other through the map") {
  CHECK(admin().set_address(7, "h:32").status() == call_status::not_found);
  CHECK(admin().set_address(2, "h:13").status() == call_status::already_exists);
  for (char const* const bad : {"", "h", "h:0", "h:32/zone=a", "h:32,4=h:14"})
    CHECK(admin().set_address(2, bad).status() == call_status::invalid_argument);

  hosts[2].options.peers = "1=h:11,2=h:32,3=h:13";
  hosts[3].options.peers = "1=h:11,2=h:12,3=h:33";
  kill(3);
  start({2, 3});
  CHECK(!network(2).is_up({3}));
  REQUIRE(admin().set_address(2, "h:32").done());
  REQUIRE(admin().set_address(3, "h:33").done());
  CHECK(admin().status()->nodes[2].address == "h:33");
  world.pass(seconds(5));
  kill(1);
  check_data();
}

}  // namespace
}  // namespace net_test
// NOLINTEND(bugprone-chained-comparison)
