// SPDX-License-Identifier: BSL-1.0
// Which nodes and clients a sharded node admits.
#include "tests/runtime/shard/net_rig.hpp"

namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

/// The node-wide records of a disk in its first boot, reopened.
std::unique_ptr<memory_storage> copy_of(memory_storage const& disk) {
  auto copy = std::make_unique<memory_storage>(disk.disk_id());
  for (char const* const name : {"identity", "mark", "map", "first-map"})
    copy->put_record(name, disk.record(name));
  REQUIRE(copy->sync().code == errc::ok);
  copy->crash(1);
  return copy;
}

TEST_CASE("mesh: a node with other settings is rejected with the reason") {
  auto const rejects = [](std::string const& reason, void (*change)(net_rig::host&)) {
    net_rig rig;
    change(rig.hosts[3]);
    rig.start({1, 2, 3});
    INFO(rig.events);
    CHECK(rig.hosts[3].process->node->unready().find(reason) != std::string::npos);
    CHECK(!rig.network(1).is_up({3}));
    CHECK(write_to(rig.client()) == call_status::done);
  };
  rejects("another cluster", [](net_rig::host& h) { h.options.cluster = "other"; });
  rejects("another shard count", [](net_rig::host& h) { h.options.shards = 5; });
  rejects("another replica count", [](net_rig::host& h) { h.options.replicas = 1; });
  rejects("other limits", [](net_rig::host& h) { h.options.transactions.max_operations = 1; });
  rejects("another list of initial nodes",
          [](net_rig::host& h) { h.options.peers += "/weight=2"; });
  rejects("another machine", [](net_rig::host& h) { h.machine = machine_program{2}; });
}

TEST_CASE("mesh: nodes that were added without `joins` stop", "[stray_shards_keep_serving]") {
  net_rig rig;
  rig.start({1, 2, 3});
  for (std::size_t const id : {4U, 5U}) {
    rig.hosts[id].options = rig.hosts[1].options;
    rig.hosts[id].options.id = id;
    rig.hosts[id].options.peers = "1=h:11,4=h:14,5=h:15";
    rig.hosts[id].options.clients = "h:2" + std::to_string(id);
    rig.wipe(id);
  }
  if (GENERATE(false, true)) rig.kill(1);  // they form a cluster before they meet it
  rig.start({4, 5});
  rig.start({1});
  CHECK(rig.has_failed(4, "node 1 serves another cluster"));
  CHECK(rig.has_failed(5, "set `joins`"));
  CHECK(!rig.has_failed(1));
  CHECK(write_to(rig.client({.servers = "h:24,h:25"})) == call_status::timed_out);
  CHECK(write_to(rig.client()) == call_status::done);
}

TEST_CASE("mesh: a single group, an older and a newer protocol are rejected") {
  mesh_hello ours;
  ours.peer.from.agrees_by = mesh_protocol;
  adapters::peer_hello single;
  single.from.agrees_by = "raft";
  auto const sent = check_hello(read_mesh_hello(mesh_bytes(single)).value(), ours);
  CHECK(adapters::to_text(sent.value()).find("a single group instead of sharded raft") !=
        std::string::npos);
  auto const received = adapters::judge(
      adapters::read_hello(mesh_bytes(ours.peer, ours.shard)).value(), single.from, {}, {});
  CHECK(refusal_text(received.value()) == "it runs a single group, not a sharded service");

  mesh_hello older = ours;
  older.peer.protocol = oldest_protocol_version;
  CHECK(!check_hello(older, ours));
  --older.peer.protocol;
  CHECK(refusal_text(check_hello(older, ours).value()).ends_with("upgrade that side"));

  mesh_hello newer = ours;
  ++newer.shard.version;
  CHECK(!check_hello(newer, ours));
  ++newer.shard.oldest;
  CHECK(refusal_text(check_hello(newer, ours).value()).starts_with("another sharding protocol"));
}

TEST_CASE("mesh: a wiped node stops and stays fenced", "[wiped_disk_is_admitted]") {
  std::size_t const id = GENERATE(1U, 3U);
  net_rig rig;
  rig.start({1, 2, 3});
  rig.wipe(id);
  rig.hosts[id].options.joins = GENERATE(false, true);
  rig.start({2, 4 - id, id});  // the others remember across a restart
  REQUIRE(rig.has_failed(id, "another disk"));
  CHECK(write_to(rig.client({.servers = "h:22"})) == call_status::done);
  rig.start({id});
  CHECK(rig.has_failed(id, "fenced"));
}

TEST_CASE("mesh: a reverted disk stops its node", "[reverted_disk_votes]") {
  net_rig rig;
  rig.start({1, 2, 3});
  auto older = copy_of(*rig.hosts[2].disk);
  bool const restarts_in_between = GENERATE(false, true);
  if (restarts_in_between) rig.start({2});
  CHECK(write_to(rig.client()) == call_status::done);
  rig.world.pass(seconds(2));
  rig.kill(2);
  rig.hosts[2].disk = std::move(older);
  rig.start({2});
  CHECK(rig.has_failed(2, restarts_in_between ? "another copy" : "state was lost"));
  CHECK(!rig.has_failed(1));
}

TEST_CASE("mesh: a revert that no mark reveals is repaired", "[leader_trusts_lost_entries]") {
  net_rig rig;
  rig.start({1, 2, 3});
  auto& client = rig.client();
  CHECK(write_to(client) == call_status::done);
  rig.world.pass(seconds(30));
  std::size_t const victim = GENERATE(1U, 2U, 3U);
  auto older = copy_of(*rig.hosts[victim].disk);
  CHECK(write_to(client) == call_status::done);
  rig.world.pass(milliseconds(50));
  rig.kill(victim);
  rig.hosts[victim].disk = std::move(older);
  rig.start({victim});
  rig.world.pass(seconds(30));
  REQUIRE(!rig.has_failed(victim));
  auto const& repaired = rig.hosts[victim].process->node->groups();
  auto const& other = rig.hosts[victim % 3 + 1].process->node->groups();
  for (group_id const group : other.groups())
    CHECK(repaired.applied(group) == other.applied(group));
}

TEST_CASE("mesh: a leader repairs a revert while no other replica can take over") {
  net_rig rig;
  rig.start({1, 2, 3});
  auto& client = rig.client();
  CHECK(write_to(client) == call_status::done);
  std::size_t const victim = GENERATE(1U, 2U, 3U);
  rig.kill(victim % 3 + 1);
  rig.world.pass(seconds(30));
  auto older = copy_of(*rig.hosts[victim].disk);
  CHECK(write_to(client) == call_status::done);
  rig.kill(victim);
  rig.hosts[victim].disk = std::move(older);
  rig.start({victim});
  CHECK(write_to(client) == call_status::done);
  CHECK(!rig.has_failed(victim));
}

TEST_CASE("mesh: two members stop if each has met another disk of the third") {
  net_rig rig;
  rig.start({1, 2});
  rig.cut(1, 2);
  rig.cut(2, 3);
  rig.start({3});
  rig.wipe(3);
  rig.net.heal();
  rig.cut(1, 2);
  rig.cut(1, 3);
  rig.start({3});
  rig.world.pass(seconds(5));
  rig.kill(3);
  rig.net.heal();
  rig.world.pass(seconds(5));
  CHECK(rig.has_failed(1, "bootstrapped twice"));
  CHECK(rig.has_failed(2, "bootstrapped twice"));
}

TEST_CASE("mesh: hearsay of a later boot does not erase a witness's mark") {
  disk_ledger witness;
  disk_ledger misled;
  witness.disks[{2}] = {.disk = 7, .boot = 1, .process = 10, .mark = 5};
  misled.disks[{2}] = {.disk = 7, .boot = 2, .process = 11, .mark = 3};
  witness.merge(misled);
  CHECK(witness.disks[{2}].mark == 5);
}

TEST_CASE("mesh: a second bootstrap stops when it meets the first",
          "[shards_bootstrap_with_a_majority]") {
  net_rig rig;
  rig.start({1, 2, 3});
  rig.kill(3);
  bool const waits_for_all = GENERATE(false, true);
  for (std::size_t const id : {1U, 2U}) {
    rig.wipe(id);
    if (waits_for_all) rig.hosts[id].options.bootstrap = sharded_options{}.bootstrap;
  }
  rig.start({1, 2});
  board local{rig.network(1).calls()};
  CHECK(write_to(local) == (waits_for_all ? call_status::shard_unavailable : call_status::done));
  CHECK(rig.has_reported("bootstrap waits for node 3,") == waits_for_all);
  rig.start({3});
  for (std::size_t const id : {1U, 2U})
    CHECK(rig.has_failed(id, waits_for_all ? "another disk" : "bootstrapped twice"));
  CHECK(!rig.has_failed(3));
}

TEST_CASE("mesh: a cluster that a majority has bootstrapped continues under the default") {
  net_rig rig;
  for (std::size_t const id : {1U, 2U, 3U, 4U}) {
    rig.hosts[id].options.peers = "1=h:11,2=h:12,3=h:13,4=h:14,5=h:15";
    rig.hosts[id].options.joins = false;
  }
  rig.start({1, 2, 3});
  bool const is_of_older_release = GENERATE(false, true);
  for (std::size_t const id : {1U, 2U, 3U, 4U}) {
    rig.kill(id);
    if (is_of_older_release) rig.hosts[id].disk->put_record("served", {});
    rig.hosts[id].options.bootstrap = sharded_options{}.bootstrap;
  }
  rig.start({1});
  CHECK(rig.network(1).unready() == "");
  rig.start({2, 3, 4});
  CHECK(write_to(rig.client({.servers = "h:24"})) == call_status::done);
}

TEST_CASE("bootstrap: the memory must suffice for the node's own replicas") {
  net_rig rig{1};
  rig.hosts[1].options.peers = "1=h:11";
  rig.hosts[1].options.memory_bytes = 128 << 20;
  rig.hosts[1].options.shards = 16'384;
  rig.start({1}, {});
  CHECK(rig.hosts[1].failure == "memory_bytes: 128 MiB is too small: `shards` needs 428 MiB");
  rig.hosts[1].options.shards = 4;
  rig.start({1}, {});
  CHECK(rig.hosts[1].failure == "");
}

TEST_CASE("mesh: a restart does not end the wait for an initial node") {
  net_rig rig;
  for (std::size_t const id : {1U, 2U}) rig.hosts[id].options.bootstrap = bootstrap_policy::all;
  rig.start({1, 2});
  rig.hosts[2].options.bootstrap = bootstrap_policy::never;
  rig.start({1, 2});
  for (std::size_t const id : {1U, 2U})
    CHECK(rig.network(id).unready().starts_with("bootstrap waits for node 3,"));
}

TEST_CASE("mesh: a member that a new cluster omits stops it, but only at first",
          "[new_cluster_ignores_survivors]") {
  net_rig rig{1};
  rig.start({1, 2, 3});
  for (std::size_t const id : {2U, 3U}) rig.kill(id);
  bool const is_alone = GENERATE(false, true);
  for (std::size_t id = 1; id <= (is_alone ? 1U : 2U); ++id) {
    rig.wipe(id);
    rig.hosts[id].options.peers = is_alone ? "1=h:11" : "1=h:11,2=h:12";
    rig.start({id});
  }
  rig.start({1});  // a restart does not end the probation
  bool const is_late = GENERATE(false, true);
  if (is_late) rig.world.pass(runtime::bootstrap_probation);
  rig.start({3});
  CHECK(rig.has_failed(1, "the data of an earlier cluster") == (is_alone || !is_late));
  CHECK(!rig.has_failed(3));
}

TEST_CASE("mesh: a new initial node listens for an earlier cluster before it serves",
          "[cluster_of_one_serves_at_once]") {
  net_rig rig{1};
  rig.hosts[1].options.peers = "1=h:11";
  rig.hosts[1].options.data = "data";
  rig.hosts[1].options.bootstrap = bootstrap_policy::all;
  for (int start = 0; start < 2; ++start) {
    rig.start({1}, seconds(1));
    CHECK(rig.network(1).unready() == runtime::listening_text);
  }
  rig.world.pass(seconds(1));
  CHECK(rig.network(1).unready().empty());
  rig.start({1}, seconds(1));
  CHECK(rig.network(1).unready().empty());
}

TEST_CASE(
    "mesh: a joining node gets the map once added, and an absent node learns of its removal") {
  net_rig rig;
  rig.start({1, 2, 3, 4});
  CHECK(rig.network(4).map() == nullptr);
  CHECK(rig.has_reported("node 4 is not a member yet"));
  board& client = rig.client();
  rig.kill(2);
  REQUIRE(client.replace_node(2, "4=h:14").status() == call_status::done);
  REQUIRE(client.wait_until_balanced({.timeout = seconds(60)}).status() == call_status::done);
  rig.start({2});
  CHECK(rig.has_failed(2, "was removed"));
  CHECK((*rig.network(4).map() == *rig.network(1).map()));
  CHECK(rig.network(4).initial_map() == nullptr);
}

TEST_CASE("mesh: a silent peer counts as down, and a map goes around the broken link") {
  net_rig rig;
  rig.start({1, 2, 3});
  rig.cut(1, 3);
  rig.world.pass(milliseconds(1500));
  CHECK(!rig.network(1).is_up({3}));
  shard_map newer = *rig.network(1).map();
  newer.version = 50;
  rig.network(1).offer_map(newer);
  rig.world.pass(seconds(1));
  CHECK(rig.network(3).map()->version == 50);
  rig.net.heal();
  rig.world.pass(seconds(3));
  CHECK(rig.network(1).is_up({3}));
}

TEST_CASE("mesh: rejected clients learn why") {
  net_rig rig;
  rig.hosts[1].options.max_clients = 1;
  rig.start({1, 2, 3});
  CHECK(write_to(rig.client({.servers = "h:21"}, machine_program{2})) ==
        call_status::not_understood);
  CHECK(write_to(rig.client({.servers = "h:21", .cluster = "other"})) ==
        call_status::permission_denied);
  CHECK(write_to(rig.client({.servers = "h:11"})) == call_status::timed_out);
  CHECK(rig.has_reported("this is a peer port"));
  CHECK(write_to(rig.client()) == call_status::done);
  CHECK(write_to(rig.client()) == call_status::too_many_clients);
  CHECK(rig.has_reported("raise max_clients"));
}

TEST_CASE("mesh: the identity record keeps its format") {
  stored_identity const record{
      1, {2, 3, 4, 5, 6}, {{{7}}, {{8, 9, 10}}, {{{7}, {11, 8, 9, 12}}}}, "x"};
  std::string hex;
  for (std::byte const each : mesh_bytes(record)) {
    for (int const shift : {4, 0})
      hex += "0123456789abcdef"[std::to_integer<int>(each >> shift) & 15];
  }
  CHECK(hex ==
        "01000000"
        "0200000000000000030000000400000005000000000000000600000000000000"
        "010000000700000000000000"
        "01000000080000000000000009000000000000000a00000000000000"
        "0100000007000000000000000b00000000000000080000000000000009000000000000000c00000000000000"
        "0100000078");
}

}  // namespace
}  // namespace net_test
