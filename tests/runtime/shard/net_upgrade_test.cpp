// SPDX-License-Identifier: BSL-1.0
// Rolling upgrades of the state machine of a sharded service.
#include <set>
#include <vector>

#include "synod/adapters/files/sharded_backup.hpp"
#include "tests/runtime/shard/net_rig.hpp"
#include "tests/runtime/shard/upgrade_machines.hpp"
#include "tests/support/log_script.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

namespace v1 = upgrade_test::v1;
namespace v2 = upgrade_test::v2;
using upgrade_test::add_bonus, upgrade_test::balance_of, upgrade_test::bank_without_bonus,
    upgrade_test::count_visit;
using ids = std::initializer_list<std::size_t>;

struct upgrade_rig : net_rig {
  template <class Machine>
  struct caller final : sharded<Machine> {
    explicit caller(net_rig& in, local_program const& program = program_of<Machine>())
        : sharded<Machine>(runner_of(in.client({.servers = "h:21,h:22,h:23"}, program)).calls()) {}
  };

  using net_rig::net_rig;
  upgrade_rig(upgrade_rig const&) = delete;
  upgrade_rig& operator=(upgrade_rig const&) = delete;
  ~upgrade_rig() {
    kill_all();
    CHECK(!has_reported("diverged"));
  }

  template <class Machine>
  void install(std::size_t id) {
    hosts[id].machine = program_of<Machine>();
    hosts[id].make_state = shard_factory<Machine>();
  }
  /// One node after the other.
  template <class Machine>
  void roll(ids nodes) {
    for (std::size_t const id : nodes) {
      install<Machine>(id);
      start({id});
    }
  }
  template <class Machine>
  void bootstrap() {
    for (std::size_t const id : {1U, 2U, 3U}) {
      wipe(id);
      install<Machine>(id);
    }
    reset_clients();
    start({1, 2, 3});
  }
  /// Leaves the nodes stopped, with directories that have only the signature of `v1::bank`.
  void store_under_protocol_8() {
    bootstrap<v1::bank>();
    for (std::size_t const id : {1U, 2U, 3U}) {
      kill(id);
      hosts[id].disk->put_record("machine", {});
      REQUIRE(hosts[id].disk->sync().code == errc::ok);
    }
  }

  static std::string key(std::uint32_t shard) {
    std::string name = "k";
    while (shard_of(name, shards) != shard) name += '+';
    return name;
  }
  std::int64_t balance(std::string const& who) const {
    return new_client.call(who, balance_of{who}).value();
  }
  /// No node has stopped, and all replicas of a shard save the same bytes.
  void check_replicas(ids nodes = {1, 2, 3}) {
    world.pass(seconds(2));
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      std::set<byte_string> states;
      for (std::size_t const id : nodes) {
        REQUIRE(hosts[id].failure == "");
        hosted_groups const& groups = hosts[id].process->node->groups();
        if (groups.replica_of(shard) == node_id{}) continue;
        byte_string saved;
        groups.state(shard).save(saved);
        states.insert(saved);
      }
      CHECK(states.size() == 1);
    }
  }
  void check_new_calls(call_status expected) const {
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      std::string const who = key(shard);
      std::string const other = key((shard + 1) % shards);
      CHECK(new_client.call(who, v2::close_account{"x"}).status() == expected);
      CHECK(new_client.call(who, v2::deposit{"x", 5, "rent"}).status() == expected);
      CHECK(new_client.call(who, v2::reset_visits{}).status() == expected);
      auto const old_part = on(other, v2::deposit{"x", 5});
      CHECK(new_client.transact(on(who, v2::close_account{"x"}), old_part).status() == expected);
      CHECK(new_client.transact(on(who, v2::deposit{"x", 5, "a"}), old_part).status() == expected);
      CHECK(new_client.transact(on(who, v2::note_of{"x"}), old_part).status() == expected);
    }
  }

  std::string const ann = key(0);
  std::string const bob = key(1);
  caller<v1::bank> old_client{*this};
  caller<v2::bank> new_client{*this};
};

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: nothing new runs until the last node has it",
                 "[machine_upgrades_early][shard_acts_by_own_version][txn_runs_before_all_know]") {
  std::uint64_t const snapshot_entries = GENERATE(3U, 100'000U);
  for (auto& [id, each] : hosts) each.options.snapshot_entries = snapshot_entries;
  bootstrap<v1::bank>();
  std::int64_t expected = 0;
  auto const deposit_from_both = [&](std::int64_t fee) {
    old_client.call(ann, v1::deposit{ann, 10}).value();
    old_client.call(ann, count_visit{}).value();
    new_client.transact(on(ann, v2::deposit{ann, 10}), on(bob, v2::deposit{bob, 10})).value();
    expected += 2 * (10 - fee);
    CHECK(balance(ann) == expected);
    CHECK(old_client.call(ann, balance_of{ann}).value() == expected);
    check_replicas();
  };
  for (std::size_t const id : {1U, 2U, 3U}) {
    deposit_from_both(0);
    check_new_calls(call_status::not_understood);
    roll<v2::bank>({id});
  }
  check_new_calls(call_status::done);
  deposit_from_both(1);
  CHECK(has_reported("all nodes have the new state machine"));
  start({1, 2, 3});
  deposit_from_both(1);
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: loses no transaction under load") {
  bootstrap<v1::bank>();
  std::int64_t done = 0;
  std::int64_t unknown = 0;
  bool is_running = true;
  std::function<void()> next = [&] {
    old_client.transact(on(ann, v1::deposit{ann, 1000'000}), on(bob, v1::deposit{bob, 1000'000}),
                        [&](auto const& outcome) {
                          done += outcome.done() ? 1 : 0;
                          unknown += outcome.status() == call_status::unknown ? 1 : 0;
                          if (is_running) world.after(milliseconds(20), next);
                        });
  };
  next();
  roll<v2::bank>({1, 2, 3});
  is_running = false;
  world.pass(seconds(30));
  CHECK(done > 50);
  CHECK(unknown == 0);
  for (std::string const& who : {ann, bob}) {
    CHECK(balance(who) < done * 1000'000);  // the fee
    CHECK(balance(who) >= done * 999'999);
  }
  check_replicas();
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: waits for a prepared call that lacks a new member",
                 "[version_overtakes_prepared_calls]") {
  for (auto& [id, each] : hosts) each.options.abandon_after = hours(1);
  bootstrap<v1::bank>();
  REQUIRE(balance(ann) == 0);
  auto const send = [&](data_request const& request) {
    runner_of(old_client)
        .calls()
        .send(0, delivery::exactly_once, request_bytes(request), {}, [](call_status, byte_view) {});
    world.pass(seconds(5));
  };
  send(transaction_step{{1, 2},
                        shards,
                        step_kind::prepare,
                        false,
                        {lock_request{7, true}},
                        {{action::prepare, call_bytes<v1::bank>(v1::deposit{ann, 10})}},
                        decider_ref{0, 0}});
  roll<v2::bank>({1, 2, 3});
  CHECK(new_client.call(bob, v2::close_account{"x"}).done());
  send(decide_commit{{1, 2}});
  CHECK(balance(ann) == 10);  // without the new fee
  check_new_calls(call_status::done);
  check_replicas();
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: can be rolled back until it is in force",
                 "[mesh_admits_older_machine]") {
  bootstrap<v1::bank>();
  roll<v2::bank>({1, 2});
  old_client.call(ann, v1::deposit{ann, 10}).value();
  roll<v1::bank>({1, 2});
  check_replicas();

  roll<v2::bank>({1, 2, 3});
  roll<v1::bank>({3});
  CHECK(has_failed(3, "data: this program has an older state machine than the cluster"));
  roll<v2::bank>({3});
  CHECK(balance(ann) == 10);

  install<v1::bank>(4);
  start({4});
  new_client.add_node("4=h:14").value();
  world.pass(seconds(10));
  CHECK(has_failed(4, "node 4 has an older state machine than the cluster"));
  CHECK(hosts[4].disk->groups().empty());
  roll<v2::bank>({4});
  new_client.wait_until_balanced({.timeout = minutes(5)}).value();
  CHECK(!hosts[4].disk->groups().empty());
  check_new_calls(call_status::done);
  check_replicas({1, 2, 3, 4});
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: waits for a node that is down, and wakes shards") {
  bootstrap<v1::bank>();
  old_client.call(ann, v1::deposit{ann, 10}).value();
  roll<v2::bank>({4});  // it joins with the new program, and replays the log by the old rules
  old_client.add_node("4=h:14").value();
  old_client.wait_until_balanced({.timeout = minutes(5)}).value();
  check_replicas({1, 2, 3, 4});
  kill(4);
  roll<v2::bank>({1, 2, 3});
  check_new_calls(call_status::not_understood);
  world.pass(seconds(60));
  start({4});
  check_replicas({1, 2, 3, 4});
  world.pass(seconds(60));
  hosted_groups const& groups = hosts[1].process->node->groups();
  for (group_id const shard : groups.groups()) {
    CHECK(groups.is_asleep(shard));
    CHECK(!groups.state(shard).is_upgrading());
  }
  check_new_calls(call_status::done);
  CHECK(balance(ann) == 10);
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: an incompatible program changes nothing") {
  bootstrap<v1::bank>();
  old_client.call(ann, v1::deposit{ann, 10}).value();
  machine_program without_hooks = program_of<v2::bank>();
  without_hooks.transactional.clear();
  for (machine_program const& wrong : {machine_program{program_of<flag_board>()}, without_hooks}) {
    hosts[1].machine = wrong;
    start({1});
    CHECK(has_failed(1, "data: this program has another machine than the cluster"));
  }
  CHECK(write_to(client({.servers = "h:22"}, program_of<flag_board>())) ==
        call_status::not_understood);
  roll<v1::bank>({1});
  CHECK(balance(ann) == 10);
  check_replicas();
}

// As when one of synod's own state machines has grown since protocol 8.
TEST_CASE_METHOD(upgrade_rig, "machine upgrade: from the first form of the same source") {
  store_under_protocol_8();
  for (std::size_t const id : {1U, 2U, 3U}) {
    install<v2::bank>(id);
    hosts[id].machine.released = program_of<v1::bank>();
  }
  start({1, 2, 3});
  check_new_calls(call_status::done);
  check_replicas();
}

TEST_CASE_METHOD(upgrade_rig,
                 "machine upgrade: a directory without schemas needs the same machine") {
  store_under_protocol_8();
  roll<v2::bank>({1});
  CHECK(has_failed(1, "first run this version of synod with the previous one"));
  roll<v1::bank>({1, 2, 3});
  roll<v2::bank>({1, 2, 3});
  check_new_calls(call_status::done);
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: commands wait until a schema is in force",
                 "[shard_fails_calls_without_schema]") {
  store_under_protocol_8();
  start({1, 2});
  CHECK(has_reported("commands wait for node 3"));
  CHECK(balance(ann) == 0);
  CHECK(old_client.call(ann, v1::deposit{ann, 1}).status() == call_status::shard_unavailable);

  std::vector<call_status> outcomes;
  auto const note = [&](auto const& outcome) { outcomes.push_back(outcome.status()); };
  call_options const patient{.timeout = minutes(10)};
  old_client.call(ann, v1::deposit{ann, 10}, patient, note);
  old_client.transact(on(ann, v1::deposit{ann, 10}), on(bob, v1::deposit{bob, 10}), patient, note);
  world.pass(seconds(30));
  CHECK(outcomes.empty());

  bool const is_replaced = GENERATE(false, true);
  if (is_replaced) {
    roll<v1::bank>({4});
    old_client.replace_node(3, "4=h:14").value();
  } else {
    start({3});
  }
  world.pass(seconds(60));
  CHECK(outcomes == std::vector{call_status::done, call_status::done});
  CHECK(balance(ann) == 20);
  check_replicas({1, 2, is_replaced ? 4U : 3U});
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: a late initial node of a cluster without schemas") {
  for (std::size_t const id : {1U, 2U, 3U, 4U}) install<v1::bank>(id);
  start({1, 2});
  for (std::size_t const id : {1U, 2U}) {
    kill(id);
    hosts[id].disk->put_record("machine", {});
    REQUIRE(hosts[id].disk->sync().code == errc::ok);
  }
  start({1, 2, 3, 4});
  CHECK(has_reported("node 3 has not taken part in the bootstrap"));
  old_client.replace_node(3, "4=h:14").value();
  CHECK(old_client.call(ann, v1::deposit{ann, 10}, {.timeout = minutes(2)}).done());
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: a node added without `joins` still stops") {
  bootstrap<v1::bank>();
  roll<v2::bank>({1, 2, 3});
  hosts[4].options.joins = false;
  hosts[4].options.peers = "1=h:11,2=h:12,4=h:14";
  roll<v2::bank>({4});
  CHECK(has_failed(4, "serves another cluster"));
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: a restore keeps the version of the service") {
  test::scratch_directory const directory;
  std::string const before = directory / "before";
  std::string const after = directory / "after";
  bootstrap<v1::bank>();
  old_client.call(ann, v1::deposit{ann, 10}).value();
  roll<v2::bank>({1, 2});
  backup(old_client, before);
  roll<v2::bank>({3});
  backup(old_client, after);

  bootstrap<v1::bank>();
  CHECK_THROWS_AS(restore(old_client, after), service_error);
  restore(old_client, before);
  CHECK(balance(ann) == 10);

  for (std::string const& file : {before, after}) {
    for (bool const is_upgraded : {false, true}) {
      is_upgraded ? bootstrap<v1::bank>() : bootstrap<v2::bank>();
      roll<v2::bank>({1, 2, 3});
      restore(new_client, file);
      new_client.call(ann, v2::deposit{ann, 10, "rent"}).value();
      CHECK(balance(ann) == 19);
      start({1, 2, 3});
      check_new_calls(call_status::done);
      check_replicas();
    }
  }
}

TEST_CASE_METHOD(upgrade_rig, "machine upgrade: retires a call after a higher version") {
  bootstrap<v1::bank>();
  old_client.call(ann, add_bonus{ann}).value();
  roll<bank_without_bonus>({1});
  CHECK(has_failed(1, "and upgrade to a higher `version` first"));
  roll<v2::bank>({1, 2, 3});  // the snapshots now cover the command

  roll<bank_without_bonus>({1});
  CHECK(old_client.call(ann, add_bonus{ann}).status() == call_status::not_understood);
  check_replicas();
  roll<bank_without_bonus>({2, 3});
  CHECK(old_client.call(bob, add_bonus{bob}).status() == call_status::not_understood);
  check_new_calls(call_status::done);
  check_replicas();

  roll<v2::bank>({1, 2, 3});
  old_client.call(ann, add_bonus{ann}).value();
  CHECK(balance(ann) == 2000);
  check_replicas();
}

}  // namespace
}  // namespace net_test
// NOLINTEND(bugprone-chained-comparison)
