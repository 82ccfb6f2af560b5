// SPDX-License-Identifier: BSL-1.0
// How calls find their shard's leader, and how they end.
#include "tests/runtime/shard/net_rig.hpp"

namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

using later_status = std::shared_ptr<std::optional<call_status>>;

later_status start_waiting(board& client, std::string const& key,
                           call_options const& options = {.timeout = minutes(10)}) {
  auto status = std::make_shared<std::optional<call_status>>();
  client.call(key, await_flag{key}, options,
              [status](reply<std::string> const& r) { *status = r.status(); });
  return status;
}

TEST_CASE("router: one reachable node is enough, and direct connections are preferred") {
  net_rig rig;
  rig.cut(net_rig::client_host, 2);
  rig.start({1, 2, 3});
  board& client = rig.client();
  CHECK(write_to(client, rig.key_led_by(3)) == call_status::done);
  std::uint64_t const before = rig.network(1).metrics().relayed;
  CHECK(write_to(client, rig.key_led_by(3)) == call_status::done);
  CHECK(rig.network(1).metrics().relayed == before);
  CHECK(write_to(client, rig.key_led_by(2)) == call_status::done);
  CHECK(rig.network(1).metrics().relayed > before);
}

TEST_CASE("router: a call follows a failover within 250 ms of virtual time") {
  net_rig rig;
  rig.start({1, 2, 3});
  board& client = rig.client();
  std::string const key = rig.key_led_by(1);
  CHECK(write_to(client, key) == call_status::done);
  rig.world.pass(seconds(GENERATE(0U, 40U)));
  rig.kill(1);
  CHECK(client.call(key, raise_flag{key}, {.timeout = milliseconds(250)}).status() ==
        call_status::done);
}

TEST_CASE("router: a stale route is followed to a node that the client has never heard of") {
  net_rig rig{1};
  rig.start({1, 2, 3, 4});
  board& client = rig.client();
  std::string const key = rig.key_led_by(2);
  CHECK(write_to(client, key) == call_status::done);
  board& admin = rig.client();
  REQUIRE(admin.replace_node(2, "4=h:14").status() == call_status::done);
  REQUIRE(admin.wait_until_balanced({.timeout = seconds(60)}).status() == call_status::done);
  CHECK(client.call(key, await_flag{key}).status() == call_status::done);
}

TEST_CASE("router: a shard without a quorum holds up no other", "[stuck_shard_takes_all_calls]") {
  std::map<call_status, int> ended;
  net_rig rig{1};
  rig.start({1, 2, 3});
  board& client = rig.client({.servers = "h:21", .max_calls = 8});
  std::string const lost = rig.key_led_by(2);
  rig.kill(2);
  rig.world.pass(seconds(1));
  for (int i = 0; i < 10; ++i)
    client.call(lost, raise_flag{lost}, [&](reply<void> const& r) { ++ended[r.status()]; });
  CHECK(write_to(client, rig.key_led_by(3)) == call_status::done);
  rig.world.pass(seconds(11));
  CHECK(ended[call_status::overloaded] == 2);
  CHECK(ended[call_status::shard_unavailable] == 8);
}

TEST_CASE("router: a command whose response is lost is unknown",
          "[lost_request_counts_as_refused]") {
  net_rig rig;
  rig.start({1, 2, 3});
  board& client = rig.client();
  CHECK(write_to(client) == call_status::done);
  for (std::size_t id = 1; id <= 3; ++id)
    rig.net.between(id, net_rig::client_host).cut_until = {UINT64_MAX};
  CHECK(client.call("k", raise_flag{"lost"}).status() == call_status::unknown);
  rig.net.heal();
  CHECK(client.call("k", await_flag{"lost"}).status() == call_status::done);
}

TEST_CASE("router: a held query costs nothing, and is released by cancellation or disconnection") {
  net_rig rig;
  if (GENERATE(false, true)) rig.cut(net_rig::client_host, 2);
  rig.start({1, 2, 3});
  board& client = rig.client();
  std::string const key = rig.key_led_by(2);
  CHECK(client.call(key, await_flag{key}).status() == call_status::timed_out);
  cancellation const stop;
  later_status const status = start_waiting(client, key, {.timeout = minutes(10), .cancel = stop});
  start_waiting(client, key);
  rig.world.pass(seconds(5));
  std::uint64_t const runs = flag_board::runs;
  rig.world.pass(seconds(40));
  CHECK(flag_board::runs == runs);
  CHECK(rig.network(2).metrics().requests == 2);
  stop.cancel();
  rig.world.pass(seconds(5));
  CHECK((*status == call_status::cancelled));
  CHECK(rig.network(2).metrics().requests == 1);
  rig.kill_newest();
  rig.world.pass(seconds(5));
  CHECK(rig.network(2).metrics().requests == 0);
}

TEST_CASE("router: a held query leaves a leader that is cut off from its followers") {
  net_rig rig;
  rig.start({1, 2, 3});
  std::string const key = rig.key_led_by(1);
  later_status const status = start_waiting(rig.client(), key);
  rig.world.pass(seconds(10));
  rig.cut(1, 2);
  rig.cut(1, 3);
  CHECK(write_to(rig.client(), key) == call_status::done);
  rig.world.pass(seconds(10));
  CHECK((*status == call_status::done));
}

TEST_CASE("router: before the first map, calls time out, are cancelled or wait") {
  net_rig rig;
  board& client = rig.client();
  cancellation const stop;
  later_status const cancelled =
      start_waiting(client, "k", {.timeout = minutes(10), .cancel = stop});
  later_status const patient = start_waiting(client, "k");
  CHECK(write_to(client) == call_status::timed_out);
  stop.cancel();
  rig.world.pass(milliseconds(1));
  CHECK((*cancelled == call_status::cancelled));
  rig.start({1, 2, 3});
  CHECK(write_to(client) == call_status::done);
  CHECK(client.call("k", raise_flag{std::string(std::size_t{2} << 20, 'x')}).status() ==
        call_status::too_large);
  rig.world.pass(seconds(1));
  CHECK((*patient == call_status::done));
}

}  // namespace
}  // namespace net_test
