// SPDX-License-Identifier: BSL-1.0
// The state check of a sharded service.
#include "tests/runtime/shard/blob_rig.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

struct divergence_rig : blob_rig {
  /// The replicas of shard 1 store these, in the order in which they apply the command.
  void store_names(std::deque<std::string> names) {
    blobs::host_names = std::move(names);
    service.call(key(1), store_host_name{}).value();
    world.pass(seconds(10));
  }
  std::uint64_t verified(std::size_t id, std::string const& shard) {
    return metric(id, "shard_state_verified_index{shard=\"" + shard + "\"}");
  }
};

TEST_CASE_METHOD(divergence_rig, "shard divergence: only changed shards are checked, once") {
  start({1, 2, 3});
  store_names({});
  std::uint64_t const checked = verified(2, "1");
  CHECK(checked != 0);
  CHECK(verified(2, "0") == 0);
  world.pass(minutes(1));
  CHECK(verified(2, "1") == checked);
  CHECK(node(2).groups().is_asleep(1));
  start({2});  // it may run another program now
  world.pass(seconds(5));
  CHECK(verified(2, "1") > checked);
  CHECK(!has_reported("diverged"));
}

TEST_CASE_METHOD(divergence_rig, "shard divergence: the minority stops, and starts only by force",
                 "[diverged_replica_keeps_serving]") {
  start({1, 2, 3});
  store_names(GENERATE(std::deque<std::string>{"leader"}, std::deque<std::string>{"", "follower"}));
  std::vector<std::size_t> stopped;
  for (std::size_t const id : {1U, 2U, 3U}) {
    if (has_failed(id, "shard 1: state diverged at or before index")) stopped.push_back(id);
  }
  REQUIRE(stopped.size() == 1);
  CHECK(size_of(key(1)) == 0);
  start({stopped[0]});
  CHECK(has_failed(stopped[0], "a majority has another state"));
  hosts[stopped[0]].options.state_check_percent = 0;
  start({stopped[0]});
  CHECK(!has_failed(stopped[0]));
  CHECK(has_reported("serving anyway"));
}

TEST_CASE_METHOD(divergence_rig,
                 "shard divergence: a check that a partition interrupts is repeated",
                 "[lost_digests_are_forgotten]") {
  start({1, 2, 3});
  // The leader stays, because an election under the alarm would repeat the check too.
  std::size_t leader = 1;
  while (!node(leader).groups().leads(1)) ++leader;
  cut(leader % 3 + 1, (leader + 1) % 3 + 1);
  hosts[leader % 3 + 1].process->reset_links_to((leader + 1) % 3 + 1);
  store_names({"", "follower"});
  REQUIRE(!(has_failed(1) || has_failed(2) || has_failed(3)));
  net.heal();
  world.pass(seconds(20));
  CHECK(int{has_failed(1)} + int{has_failed(2)} + int{has_failed(3)} == 1);
}

TEST_CASE_METHOD(divergence_rig, "shard divergence: a reconnect repeats no complete check") {
  start({1, 2, 3});
  store_names({});
  std::uint64_t const checked = verified(2, "1");
  hosts[2].process->reset_links_to(3);
  world.pass(seconds(10));
  CHECK(verified(2, "1") == checked);
}

TEST_CASE_METHOD(divergence_rig, "shard divergence: an alarm lasts until a majority agrees") {
  start({1, 2, 3});
  kill(3);
  store_names({"one", "other"});
  for (std::size_t const id : {1U, 2U}) {
    CHECK(metric(id, "groups_diverged") == 1);
    CHECK(node(id).unready().starts_with("shard 1: state diverged"));
  }
  CHECK(put(key(1), 1) == call_status::diverged);
  CHECK(service.call(key(1), blob_size{"host"}).status() == call_status::diverged);
  CHECK(service.transact(on(key(0), put_blob{"a", "x"}), on(key(1), put_blob{"b", "x"})).status() ==
        call_status::diverged);
  CHECK(put(key(0), 1) == call_status::done);
  blobs::host_names = {"one"};
  start({3});
  world.pass(seconds(10));
  CHECK(has_failed(1) != has_failed(2));
  CHECK(has_reported("the alarm is over"));
  CHECK(node(has_failed(1) ? 2 : 1).unready().empty());
  CHECK(put(key(1), 1) == call_status::done);
}

}  // namespace
}  // namespace net_test
// NOLINTEND(bugprone-chained-comparison)
