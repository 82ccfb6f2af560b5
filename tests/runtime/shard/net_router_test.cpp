// SPDX-License-Identifier: BSL-1.0
// How calls find their shard's leader, and how they end.
#include <stdexcept>
#include <vector>

#include "synod/runtime/shard/calls/gather.hpp"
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

std::string broken_invariant_of(board const& client) {
  char const* const name = runner_of(client).calls().broken_invariant();
  return name != nullptr ? name : "";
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

TEST_CASE("router: a keyed head is the beginning of the plain call with that key") {
  bool const is_exclusive = GENERATE(false, true);
  byte_string const call = to_bytes(std::string{"call"});
  byte_string const request = request_bytes(plain_call{7, {{lock_key("k"), is_exclusive}}, call});
  keyed_head const head = read_keyed_head(request).value();
  CHECK(head.shards == 7);
  CHECK(head.key == lock_key("k"));
  CHECK(head.is_exclusive == is_exclusive);
  byte_string written(keyed_head_bytes);
  write_keyed_head(head, written.data());
  written.insert(written.end(), call.begin(), call.end());
  CHECK(written == request);
  for (std::size_t size = 0; size < request.size(); ++size)
    CHECK_FALSE(read_keyed_head(byte_view{request}.first(size)));
  CHECK_FALSE(read_keyed_head(request_bytes(plain_call{7, {{{}, is_exclusive}}, request})));
  CHECK_FALSE(read_keyed_head(request_bytes(plain_call{7, {{1, true}, {2, true}}, call})));
}

TEST_CASE("router: calls whose key is locked queue for it, with their timeout and cancellation") {
  net_rig rig;
  rig.start({1, 2, 3});
  board& client = rig.client();
  REQUIRE(write_to(client, "other") == call_status::done);
  transaction_runner const holder = runner_of(rig.client());
  held_locks const held = *wait_for_step<held_locks>(holder, {}, [&](auto const& then) {
    holder.lock({{shard_of("k", net_rig::shards), {{lock_key("k"), true}}}}, {}, then);
  });
  // Too large for the buffers that are kept, and for encoding outside the lock.
  std::string const flag(GENERATE(1U, 100'000U), 'f');
  std::optional<call_status> written;
  std::string seen;
  cancellation const stop;
  client.call("k", await_flag{flag}, [&](reply<std::string> const& r) { seen = r ? *r : "no"; });
  client.call("k", raise_flag{flag}, [&](reply<void> const& r) { written = r.status(); });
  later_status const cancelled = start_waiting(client, "k", {.cancel = stop});
  instant const began = rig.world.now();
  CHECK(client.call("k", raise_flag{"late"}, {.timeout = milliseconds(300)}).status() ==
        call_status::timed_out);
  CHECK(rig.world.now() - began < milliseconds(400));
  stop.cancel();
  rig.world.pass(milliseconds(100));
  CHECK((*cancelled == call_status::cancelled));
  CHECK_FALSE(written);
  CHECK(broken_invariant_of(client) == "");
  held.release();
  rig.world.pass(seconds(1));
  CHECK((written == call_status::done));
  CHECK(seen == flag);
  CHECK(broken_invariant_of(client) == "");
}

TEST_CASE("router: keyed calls and posted tasks start in the order of calling") {
  net_rig rig;
  rig.start({1, 2, 3});
  board& client = rig.client();
  REQUIRE(write_to(client) == call_status::done);
  std::vector<int> ended;
  for (int i = 0; i < 6; ++i) {
    auto note = [&ended, own = std::make_unique<int>(i)](reply<void> const&) {
      ended.push_back(*own);
    };
    i % 2 == 0 ? client.call("k", raise_flag{"f"}, std::move(note))
               : client.at("k").submit(raise_flag{"f"}, std::move(note));
  }
  CHECK(broken_invariant_of(client) == "");
  rig.world.pass(seconds(1));
  CHECK(ended == std::vector{0, 1, 2, 3, 4, 5});
}

TEST_CASE("router: a posted task that throws or stops the client loses no keyed call") {
  net_rig rig;
  rig.start({1, 2, 3});
  board& client = rig.client();
  REQUIRE(write_to(client) == call_status::done);
  bool const stops = GENERATE(false, true);
  runner_of(client).calls().post({}, [&](call_status) {
    if (!stops) throw std::runtime_error{"task"};
    rig.kill_newest();
  });
  later_status const status = start_waiting(client, "k");
  if (!stops) CHECK_THROWS_AS(rig.world.pass(seconds(1)), std::runtime_error);
  CHECK(broken_invariant_of(client) == "");
  rig.world.pass(seconds(1));
  CHECK((*status == (stops ? call_status::not_running : call_status::done)));
  CHECK(broken_invariant_of(client) == "");
}

TEST_CASE("router: a keyed call without time, after a cancellation or at a stop is not sent") {
  net_rig rig;
  rig.start({1, 2, 3});
  board& client = rig.client();
  REQUIRE(write_to(client) == call_status::done);
  cancellation const stop;
  stop.cancel();
  CHECK(client.call("k", raise_flag{}, {.timeout = duration{}}).status() == call_status::timed_out);
  CHECK(client.call("k", raise_flag{}, {.cancel = stop}).status() == call_status::cancelled);
  later_status const in_inbox = start_waiting(client, "k");
  rig.kill_newest();
  CHECK((*in_inbox == call_status::not_running));
  CHECK((*start_waiting(client, "k") == call_status::not_running));
  CHECK(broken_invariant_of(client) == "");
}

}  // namespace
}  // namespace net_test
