// SPDX-License-Identifier: BSL-1.0
#include "tests/runtime/shard/groups_fixture.hpp"
#include "tests/support/catch.hpp"

namespace groups_test {
using namespace ::groups_test;  // a unity build nests this file in another namespace

TEST_CASE("groups: preferred leaders are elected at once, in batches, and then sleep") {
  world w{100};
  CHECK(w.metric(1, "groups_led") == 100);
  CHECK(w.batches < 30);
  CHECK(w.falls_silent());
  REQUIRE(w.at(1).events.size() == 1);
  CHECK(w.at(1).events[0].starts_with("leads shards 0, 1, 2"));
  CHECK(w.at(1).events[0].ends_with("15 and 84 more"));

  CHECK(w.write(1, 7, "a"));
  CHECK(w.metric(2, "groups_asleep") == 99);
  CHECK(w.metric(2, "shard_asleep{shard=\"7\"}") == 0);
  CHECK_FALSE(w.write(2, 8, "at a follower"));
  CHECK_FALSE(w.write(1, 100, "no such shard"));
  CHECK(w.answers == std::vector{outcome::refused});
  CHECK(w.falls_silent());
  CHECK(w.state(3, 7).text() == "a");
  CHECK(w.elections == 100);
}

TEST_CASE("groups: sleepers fail over, and sleep while a member is down",
          "[sleeper_ignores_lost_leader]") {
  world w{20};
  REQUIRE(w.falls_silent());
  w.latency = milliseconds(GENERATE(1u, 5u, 15u));  // with the longer ones, pre-votes cross
  w.kill(1);
  w.pass(milliseconds(120));
  REQUIRE(w.metric(2, "groups_led") + w.metric(3, "groups_led") == 20);
  CHECK(w.write(w[2].leader_of(0)->value, 0, "a"));
  CHECK(w.falls_silent());
  w.start(1);
  CHECK(w.falls_silent());
  CHECK(w.state(1).text() == "a");
  CHECK(w.elections == 40);
}

TEST_CASE("groups: without a quorum they sleep, and resume when it returns") {
  world w{3};
  REQUIRE(w.falls_silent());
  w.kill(2);
  w.kill(3);
  CHECK(w.falls_silent());
  CHECK(w.metric(1, "groups_leaderless") == 3);
  w.kill(1);
  w.start(1);
  w.start(3);
  w.pass(milliseconds(50));
  CHECK(w.write(1, 0, "a"));
}

TEST_CASE("groups: one broken link does not depose a sleeping leader") {
  world w{3};
  REQUIRE(w.falls_silent());
  w.link(1, 3, false);
  w.pass(seconds(20));
  CHECK(w.write(1, 0, "a"));
  w.link(1, 3, true);
  CHECK(w.falls_silent());
  CHECK(w.state(3).text() == "a");
  CHECK(w.elections == 3);
}

TEST_CASE("groups: a leader whose disk hangs during sleep is replaced") {
  world w{1};
  REQUIRE(w.falls_silent());
  w.at(1).disk.set_sync_delay(hours(1));
  CHECK(w.write(1, 0, "a"));
  w.pass(seconds(6));
  CHECK((w[2].leads(0) || w[3].leads(0)));
}

TEST_CASE("groups: replicated time runs during sleep", "[sleep_stops_replicated_time]") {
  world w{1};
  REQUIRE(w.falls_silent());
  instant const sent = w.now();
  REQUIRE(w.write(1, 0, "lease"));
  CHECK(w.state(1).applied_at <= sent);
  CHECK(sent - w.state(1).applied_at < milliseconds(50));
  w.pass(milliseconds(59'900));
  CHECK(w.state(1).deadline);
  w.pass(milliseconds(100));
  CHECK_FALSE(w.state(1).deadline);
  CHECK(w.falls_silent());
}

TEST_CASE("groups: a leader creates a replica, unless a tombstone covers it",
          "[tombstone_is_ignored]") {
  world w{1};
  auto const change = [&](std::uint32_t generation, role_change role) {
    membership_change const one{replica_id({4}, generation), role};
    REQUIRE_FALSE(w[1].change_members(0, {&one, 1}));
    w.pass(seconds(1));
  };
  change(0, role_change::learner);
  CHECK(w[4].groups().empty());
  change(0, role_change::removed);
  change(1, role_change::learner);
  CHECK(w.falls_silent());
  CHECK(w[1].has_caught_up(0, replica_id({4}, 1)));
  w[4].remove(0);
  CHECK(w.write(1, 0, "a"));
  CHECK(w[4].groups().empty());
  change(1, role_change::removed);
  change(2, role_change::voter);
  CHECK(w.falls_silent());
  CHECK(w.state(4).text() == "a");
  CHECK(w[4].committed_members(0)->all_vote());
}

TEST_CASE("groups: the logs of a node are bounded, and so are its snapshot transfers") {
  sharded_options options;
  options.max_log_bytes = 4000;
  options.max_snapshot_transfers = 2;
  world w{10, options};
  w.kill(3);
  std::string const value(500, 'x');
  for (group_id i = 0; i < 50; ++i) {
    REQUIRE(w.write(1, i % 10, value));
    CHECK(w.metric(1, "log_bytes") < 5000);
    CHECK(w.metric(2, "log_bytes") < 5000);
  }
  w.start(3);
  std::uint64_t most = 0;
  for (int i = 0; i < 200; ++i) {
    w.pass(milliseconds(1));
    most = std::max(most, w.metric(1, "snapshot_transfers"));
  }
  CHECK(most == 2);
  for (group_id group = 0; group < 10; ++group) CHECK(w.state(3, group).text() == value);
  CHECK(w.falls_silent());
}

TEST_CASE("groups: a stuck receiver does not keep all snapshot slots") {
  snapshot_transfers transfers{2};
  auto const chunk = [](group_id group, node_id to) {
    return group_message{group, {1}, to, {}, {}, {}};
  };
  for (group_id group = 0; group < 10; ++group) transfers.admit(chunk(group, {2}));
  CHECK(transfers.start_next()->group == 0);
  CHECK(transfers.start_next()->group == 1);
  transfers.admit(chunk(20, {3}));
  CHECK_FALSE(transfers.start_next());
  CHECK_FALSE(transfers.admit(chunk(0, {2})));
  CHECK(transfers.start_next()->group == 20);
}

TEST_CASE("groups: after random faults, any quorum has a leader and sleeps") {
  splitmix64 random{GENERATE(range<std::uint64_t>(0, 20))};
  sharded_options options;
  options.snapshot_entries = 4;
  options.sleep_after = milliseconds(random.below(300));
  world w{2, options};
  auto const any_node = [&] { return 1 + random.below(3); };
  for (int step = 0; step < 40; ++step) {
    std::uint64_t const node = any_node();
    std::uint64_t const other = any_node();
    if (!w.at(node).host) w.start(node);
    switch (random.below(5)) {
      case 0: w.kill(node); break;
      case 1: w.link(node, other, !w.at(node).is_up({other})); break;
      case 2: w[node].transfer_leadership(0, {other}); break;
      default: w.write(node, 0, std::to_string(step));
    }
    w.pass(microseconds(std::uint64_t{1} << (8 + random.below(14))));
  }
  std::uint64_t const a = any_node();
  std::uint64_t const b = a % 3 + 1;
  w.kill(b % 3 + 1);
  for (std::uint64_t const node : {a, b}) {
    if (!w.at(node).host) w.start(node);
  }
  if (!w.at(a).is_up({b})) w.link(a, b, true);
  CHECK(w.falls_silent());
  CHECK(w.metric(a, "groups_led") + w.metric(b, "groups_led") == 2);
  CHECK(w.state(a).text() == w.state(b).text());
}

TEST_CASE("groups: a large state is saved and restored in the background") {
  sharded_options options;
  options.max_log_bytes = options.snapshot_in_place_bytes = 1000;
  world w{1, options};
  w.kill(3);
  std::string const value(std::size_t{1} << 20, 'x');
  REQUIRE(w.write(1, 0, value));
  CHECK(w.response_bytes > value.size());
  CHECK(w.falls_silent());
  CHECK(std::exchange(w.background_jobs, 0) != 0);
  w.start(3);
  if (GENERATE(false, true)) {
    for (int i = 0; i < 1000 && w.background_jobs == 0; ++i) w.pass(microseconds(500));
    w.kill(3);
    w.start(3);
  }
  CHECK(w.falls_silent());
  CHECK(w.background_jobs != 0);
  CHECK((w.state(3).text() == value));
}

TEST_CASE("groups: a slow save that brings the log below its limit is not repeated") {
  sharded_options options;
  options.max_log_bytes = options.snapshot_in_place_bytes = 1000;
  world w{1, options};
  w.holds_jobs = true;
  REQUIRE(w.write(1, 0, std::string(2000, 'x')));
  w.pass(milliseconds(500));
  REQUIRE(w.background_jobs == 3);
  REQUIRE(w.write(1, 0, "applied during the save"));
  w.pass(milliseconds(500));
  w.holds_jobs = false;
  CHECK(w.falls_silent());
  CHECK(w.background_jobs == 3);
}

TEST_CASE("groups: a failed disk or a halted machine stops the host with the reason") {
  world w{3};
  bool const halts = GENERATE(false, true);
  if (!halts) w.at(1).disk.fail();
  w.write(1, 2, "halt");
  CHECK(w.answers == std::vector{outcome::unknown});
  CHECK(w.at(1).failure.ends_with(halts ? "shard 2: halted" : "simulated disk failure"));
  w.write(1, 0, "a");
  CHECK(w.answers == std::vector{outcome::refused});
}

TEST_CASE("groups: a malformed batch is an error") {
  world w{1};
  std::vector<std::byte> batch;
  append_message(batch, {});
  CHECK(w[1].receive({2}, batch).code == errc::ok);
  for (batch.pop_back(); !batch.empty(); batch.pop_back())
    CHECK(w[1].receive({2}, batch).code != errc::ok);
  group_message lacks_entries;
  lacks_entries.attached.entries = 1;
  append_message(batch, lacks_entries);
  CHECK(w[1].receive({2}, batch).code == errc::bad_input);
  CHECK(w.write(1, 0, "a"));
}

}  // namespace groups_test
