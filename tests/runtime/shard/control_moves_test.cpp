// SPDX-License-Identifier: BSL-1.0
#include "tests/runtime/shard/control_fakes.hpp"

namespace control_test {
using namespace ::control_test;  // a unity build nests this file in another namespace

TEST_CASE("control: adding and draining move only that node's replicas",
          "[move_promotes_before_catch_up][move_reuses_generation]") {
  for (unsigned const replicas : {1U, 3U, 6U}) {
    fake_cluster c{map_of(6, 20, 0, replicas)};
    REQUIRE(c.admin.add_node(entry_of(7)).done());
    std::uint64_t const planned = c.admin.status()->moves_pending;
    CHECK(c.admin.wait_until_balanced({.timeout = seconds(1)}).status() == call_status::timed_out);
    c.start({7});
    c.settle();
    CHECK(c.published.groups_on({7}).size() == planned);
    REQUIRE(c.admin.drain_node(7).done());
    c.settle();
    CHECK(c.admin.status()->moves_done == 2 * planned);
    CHECK(c.published.is_removed({7}));
    CHECK(c.most_moves <= fake_cluster::max_moves);
  }
}

TEST_CASE("control: a replacement gets exactly the dead node's replicas") {
  fake_cluster c{map_of(6, 20, 3)};
  node_id const dead = c.groups[metadata_group].leader;
  auto const lost = c.published.groups_on(dead);
  std::string const entry = "9=" + c.published.find(dead)->address;
  c.kill(dead);
  c.start({9});
  REQUIRE(c.admin.replace_node(dead.value, entry).done());
  CHECK(c.admin.replace_node(dead.value, entry).done());
  CHECK(c.admin.replace_node(dead.value, entry_of(10)).status() == call_status::already_exists);
  c.settle();
  CHECK(c.published.groups_on({9}) == lost);
  CHECK(c.published.moves_done == lost.size());
  CHECK(c.admin.replace_node(dead.value, entry).done());
  CHECK(c.admin.drain_node(dead.value).done());
  CHECK(c.admin.replace_node(dead.value, entry_of(10)).status() == call_status::not_found);
  CHECK(c.admin.add_node(std::to_string(dead.value) + "=x:1").status() ==
        call_status::already_exists);
}

TEST_CASE("control: a rejected or repeated change leaves the map as it was") {
  fake_cluster c{map_of(4, 8, 3)};
  CHECK(c.admin.add_node(entry_of(4, 3)).done());
  CHECK(c.admin.drain_node(2).status() == call_status::too_few_zones);
  CHECK(c.admin.replace_node(2, "5=h:5/zone=z1").status() == call_status::too_few_zones);
  CHECK(c.admin.drain_node(0).status() == call_status::not_found);
  CHECK(c.admin.replace_node(0, "5=h:5").status() == call_status::not_found);
  CHECK(c.admin.replace_node(2, entry_of(2)).status() == call_status::already_exists);
  for (char const* const taken : {"4=h:5", "5=h:4"})
    CHECK(c.admin.add_node(taken).status() == call_status::already_exists);
  for (char const* const bad : {"", "5=h:0", "5=h:5/zone=a,6=h:6"})
    CHECK(c.admin.add_node(bad).status() == call_status::invalid_argument);
  c.calls.is_down = true;
  CHECK(c.admin.drain_node(4).status() == call_status::timed_out);
  CHECK((c.calls.state.editor()->map() == map_of(4, 8, 3)));
  CHECK(fake_cluster{map_of(3, 8)}.admin.drain_node(1).status() == call_status::too_few_nodes);
}

TEST_CASE("control: a node keeps replicas that are newer than its map",
          "[follower_deletes_unknown_replica]") {
  fake_cluster c{map_of(3, 8)};
  c.start({4});
  c.at({4}).gets_maps = false;
  REQUIRE(c.admin.add_node(entry_of(4)).done());
  c.calls.pass(seconds(2));
  CHECK_FALSE(c.at({4}).held.empty());
  c.settle();
}

// Returns a shard that is moving to node 4, and a follower of it that stays.
inline std::pair<group_id, node_id> start_move(fake_cluster& c) {
  c.start({4});
  REQUIRE(c.admin.add_node(entry_of(4)).done());
  while (c.published.moves.empty()) c.calls.pass(milliseconds(1));
  auto const [g, moving] = *c.published.moves.begin();
  return {g, c.published.row(g)[c.published.row(g)[1] == moving.from ? 2 : 1]};
}

TEST_CASE("control: a leader with a stale map does not revive a cancelled move",
          "[move_trusts_stale_map]") {
  fake_cluster c{map_of(3, 8)};
  c.copy_time = seconds(1);
  auto const [g, follower] = start_move(c);
  c.at(follower).gets_maps = false;
  REQUIRE(c.admin.drain_node(4).done());
  c.calls.pass(milliseconds(500));
  REQUIRE(c.published.move_of(g) == nullptr);
  c.elect(g, follower);
  c.calls.pass(seconds(3));
  c.settle();
}

TEST_CASE("control: a deposed leader cannot report a move as undone",
          "[move_undone_without_commit]") {
  fake_cluster c{map_of(3, 8)};
  c.copy_time = seconds(1);
  auto const [g, follower] = start_move(c);
  auto& old_leader = c.at(c.groups[g].leader);
  old_leader.deposed[g] = c.groups[g].members;
  c.elect(g, follower);
  c.at(follower).gets_maps = false;
  c.calls.pass(milliseconds(100));
  REQUIRE(c.admin.drain_node(4).done());
  c.calls.pass(seconds(3));
  old_leader.deposed.clear();
  c.settle();
}

TEST_CASE("control: the dead target of a move can be drained or replaced") {
  for (bool const drains : {false, true}) {
    fake_cluster c{map_of(3, 8)};
    start_move(c);
    c.kill({4});
    c.start({5});
    c.calls.pass(seconds(1));
    CHECK(c.admin.status()->moves_active == fake_cluster::max_moves);
    REQUIRE((drains ? c.admin.drain_node(4) : c.admin.replace_node(4, entry_of(5))).done());
    c.settle();
    CHECK(c.published.is_removed({4}));
  }
}

TEST_CASE("control: a cancelled move keeps its source if the target votes but is lost",
          "[move_waits_for_a_lost_voter]") {
  fake_cluster c{map_of(3, 8)};
  c.copy_time = seconds(60);
  group_id const g = start_move(c).first;
  auto const moving = *c.published.move_of(g);
  c.calls.pass(milliseconds(500));
  c.elect(g, moving.from);
  c.transfers_fail = true;
  c.calls.pass(seconds(61));
  REQUIRE(c.groups[g].members.voters().size() == 4);
  c.kill({4});
  REQUIRE(c.admin.drain_node(4).done());
  c.calls.pass(seconds(5));
  CHECK(c.published.move_of(g) == nullptr);
  CHECK(c.groups[g].members.find(moving.from) != nullptr);
}

TEST_CASE("control: a leaving leader serves between failed transfers, and tries every successor",
          "[move_forgets_failed_transfers]") {
  for (std::size_t const electable : {0U, 1U, 2U}) {
    fake_cluster c{map_of(3, 8)};
    c.copy_time = seconds(1);
    group_id const g = start_move(c).first;
    auto const moving = *c.published.move_of(g);
    c.without_quorum = {{1}, {2}, {3}, {4}};
    c.elect(g, moving.from);
    int with_leader = 0;
    for (int i = 0; i < 100; ++i) {
      c.calls.pass(seconds(1));
      if (c.groups[g].leader == node_of(moving.from)) ++with_leader;
    }
    CHECK(with_leader >= 30);  // each election takes 10 s
    node_id const replica = c.published.row(g)[electable];
    c.without_quorum.erase(node_of(replica == moving.from ? moving.to : replica));
    c.calls.pass(seconds(60));
    CHECK(c.groups[g].members.find(moving.from) == nullptr);
  }
}

TEST_CASE("control: leaders return once, and only to a stable node") {
  fake_cluster c{map_of(3, 12)};
  c.settle();
  c.kill({1});
  c.calls.pass(seconds(5));
  CHECK(c.calls.is_idle());
  for (int i = 0; i < 5; ++i) {
    c.start({1});
    c.calls.pass(seconds(2));
    c.kill({1});
  }
  CHECK(c.transfers == 0);
  c.start({1});
  c.settle();
  std::size_t const led = c.groups[metadata_group].leader == node_id{1} ? 5 : 4;
  CHECK(c.transfers == led);
  c.transfers_fail = true;
  c.elect(0, c.published.row(0)[1]);
  c.calls.pass(minutes(1));
  CHECK(c.transfers == led + 5);
}

TEST_CASE("control: a half-connected leader hands over although the best replica lags") {
  fake_cluster c{map_of(3, 12)};
  c.settle();
  c.half_connected = {{1}};
  c.lagging = {{2}};
  c.at({1}).plane->on_reach();
  c.calls.pass(seconds(10));
  for (group_id g = 0; g < 12; ++g) CHECK(c.groups[g].leader != node_id{1});
}

TEST_CASE("control: overlapping changes converge despite crashes and stale maps") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    auto draw = [count = seed << 32](std::uint64_t bound) mutable {
      return mix64(++count) % bound;
    };
    fake_cluster c{map_of(4, 8, 4)};
    for (std::uint64_t fresh = 5; fresh < 14; ++fresh) {
      auto const any_node = [&] {
        return c.published.nodes[static_cast<std::size_t>(draw(c.published.nodes.size()))].id;
      };
      c.start({fresh});
      auto const ignore = [](reply<void>) {};
      switch (draw(3)) {
        case 0: c.admin.add_node(entry_of(fresh, 4), ignore); break;
        case 1: c.admin.drain_node(any_node().value, ignore); break;
        default: c.admin.replace_node(any_node().value, entry_of(fresh, 4), ignore);
      }
      node_id const victim = any_node();
      c.at(victim).gets_maps = draw(3) != 0;
      c.kill(victim);
      c.calls.pass(milliseconds(30 + draw(500)));
      c.start(victim);
      std::vector<std::byte> saved;
      c.calls.state.save(saved);
      c.calls.state = static_cast<metadata_state&>(**c.calls.state.restored(saved));
    }
    c.settle();
  }
}

}  // namespace control_test
