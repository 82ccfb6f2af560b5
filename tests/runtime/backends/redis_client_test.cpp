// SPDX-License-Identifier: BSL-1.0
// What is specific to Redis: its errors, its ways of losing data, and the stored format.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "synod/redis.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace {

using synod::call_status;
using synod::milliseconds;
using synod::redis_client;
using synod::seconds;
using synod::coordination::counter;
using synod::coordination::mutex;
using synod::test::arguments;
using synod::test::eventually;
using synod::test::tcp_relay;

struct volatile_redis : synod::test::redis_server {
  volatile_redis() : redis_server({"--appendonly", "no", "--key-load-delay", "20000"}) {}

  /// The same as waiting for `recovery_delay`.
  void end_recovery() const { run({"HSET", "synod:state", "recovery", "0"}); }
};

synod::redis_options quick(std::string const& endpoint, synod::duration recovery = {}) {
  return {.endpoint = endpoint,
          .recovery_delay = recovery,
          .events = {},
          .max_ttl = seconds(600),
          .accepts_counter_loss = true};
}
bool reports(redis_client const& client, char const* text) {
  return eventually([&] { return client.last_error().find(text) != std::string::npos; });
}
void round_trip(redis_client const& client) { REQUIRE(counter{client, "any"}.get()); }

struct pending_status {
  auto callback() const {
    return [to = promise](auto const& outcome) { to->set_value(outcome.status()); };
  }
  call_status get() const { return promise->get_future().get(); }
  std::shared_ptr<std::promise<call_status>> promise =
      std::make_shared<std::promise<call_status>>();
};

}  // namespace

TEST_CASE("redis: counters are exact over the whole range") {
  volatile_redis const server;
  redis_client const client{quick(server.endpoint())};
  counter const number{client, std::string("a\0\r\n\xff", 5)};
  CHECK(number.add(INT64_MAX - 1)->value == INT64_MAX - 1);
  CHECK(number.add()->previous == INT64_MAX - 1);
  auto const version = number.get()->version;
  CHECK(number.add().status() == call_status::overflow);
  CHECK(number.compare_and_add(version + 1, -1).status() == call_status::conflict);
  CHECK(number.compare_and_add(version, INT64_MIN)->value == -1);
  CHECK(number.add(INT64_MIN).status() == call_status::overflow);
  CHECK(number.add(-INT64_MAX)->value == INT64_MIN);
  server.run({"FLUSHALL"});
  CHECK(number.compare_and_add(0, 1)->version > version);
}

TEST_CASE("redis: invalid options and unsupported locks") {
  for (char const* endpoint : {"", "127.0.0.1", "127.0.0.1:0", "redis://127.0.0.1:1"})
    CHECK_THROWS_AS(redis_client{quick(endpoint)}, synod::service_error);
  volatile_redis const server;
  redis_client const client{quick(server.endpoint())}, other{quick(server.endpoint())};
  CHECK(synod::test::named(synod::coordination::shared_mutex{client, "m"}.lock_shared()).status() ==
        call_status::not_supported);
  CHECK(synod::test::named(mutex{client, "m", {.lock_delay = seconds(1)}}.lock()).status() ==
        call_status::not_supported);
  CHECK(synod::test::named(mutex{client, "m", {.lease = *other.lease(seconds(10))}}.lock())
            .status() == call_status::invalid_argument);
}

TEST_CASE("redis: users, databases and prefixes") {
  volatile_redis const server;
  server.run({"ACL", "SETUSER", "ann", "on", ">secret", "~app:*", "resetchannels", "+@all"});
  auto options = quick(server.endpoint());
  options.user = "ann";
  options.password = "secret";
  options.database = 3;
  options.key_prefix = "app:";
  auto const is_rejected = [&](char const* text, call_status as = call_status::permission_denied) {
    redis_client const client{options};
    return counter{client, "n"}.add().status() == as && reports(client, text);
  };
  {
    redis_client const client{options};
    mutex const lock{client, "m"};
    auto const held = lock.lock();
    pending_status const next;  // is woken without the right to publish
    lock.lock({synod::test::hang_guard()}, next.callback());
    CHECK(held->unlock().done());
    CHECK(next.get() == call_status::done);
    CHECK(server.run({"-n", "3", "EXISTS", "app:state"}) == "1\n");
  }
  options.key_prefix = "other:";
  CHECK(is_rejected("NOPERM"));
  options.key_prefix = "app:";
  options.database = 99;
  CHECK(is_rejected("DB index", call_status::invalid_argument));
  options.password = "wrong";
  CHECK(is_rejected("WRONGPASS"));
  CHECK(server.run({"DBSIZE"}) == "0\n");
}

TEST_CASE("redis: eviction and foreign keys are rejected") {
  volatile_redis const server;
  server.run(GENERATE(
      arguments{"CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru"},
      arguments{"SET", "synod:state", "mine"}, arguments{"ZADD", "synod:index", "1", "mine"},
      arguments{"HSET", "synod:state", "format", "2"}));
  std::string const before = server.run({"KEYS", "*"});
  redis_client const client{quick(server.endpoint())};
  CHECK(synod::test::named(mutex{client, "m"}.lock()).status() == call_status::not_supported);
  CHECK(server.run({"KEYS", "*"}) == before);
}

TEST_CASE("redis: stored format 1") {
  volatile_redis const server;
  server.run({"EVAL", R"(
    local lease = '00000000000000aa'
    local claim = lease .. '0000000000000001'
    local position = 'q0001m00000000000000005' .. claim
    redis.call('HSET', 'synod:state', 'format', '1', 'last', '8000000000000000', 'c' .. claim,
      cmsgpack.pack{client = '00000000000000bb', queue = 'q0001m', position = position, token = '6'})
    redis.call('ZADD', 'synod:index', 0, '', 0, position, 0, 'c' .. claim)
    redis.call('ZADD', 'synod:deadlines', -1, '', '8000000000000000', 'l' .. lease)
    redis.call('HSET', 'synod:counters', 'vhits', '-41', 'nhits', '7'))",
              "0"});
  redis_client const client{quick(server.endpoint())};
  CHECK(synod::test::named(mutex{client, "m"}.try_lock()).status() == call_status::busy);
  auto const added = counter{client, "hits"}.compare_and_add(7, 1);
  CHECK(added->value == -40);
  CHECK(added->version > 8'000'000'000'000'000U);
  server.run({"FLUSHALL"});  // the clock is now far behind the numbers issued
  CHECK(synod::test::named(mutex{client, "m"}.try_lock())->token().value > added->version);
}

TEST_CASE("redis: rejected requests are not done") {
  volatile_redis server;
  redis_client const client{quick(server.endpoint())};
  counter const hits{client, "hits"};
  REQUIRE(hits.add());
  SECTION("NOSCRIPT") { server.run({"SCRIPT", "FLUSH"}); }
  SECTION("OOM") {
    auto const held = mutex{client, "m"}.lock();
    server.run({"CONFIG", "SET", "maxmemory", "1"});
    CHECK(hits.add().status() == call_status::over_quota);
    CHECK(hits.get()->value == 1);
    CHECK(held->unlock().done());
    server.run({"CONFIG", "SET", "maxmemory", "0"});
  }
  SECTION("READONLY") {
    tcp_relay primary{server.port()};
    primary.set_partitioned(true);
    server.run({"REPLICAOF", "127.0.0.1", primary.endpoint().substr(10)});
    CHECK(hits.get({milliseconds(50)}).status() == call_status::timed_out);
    CHECK(reports(client, "READONLY"));
    CHECK(hits.add(1, {milliseconds(50)}).status() == call_status::timed_out);
    server.run({"REPLICAOF", "NO", "ONE"});
  }
  SECTION("LOADING") {  // Redis responds after each 2 MiB that it loads
    server.run({"CONFIG", "SET", "rdbcompression", "no"});
    server.run({"EVAL", "for i = 1, 20 do redis.call('SETRANGE', i, 1100000, 'x') end", "0"});
    server.run({"SAVE"});
    server.restart();
  }
  CHECK(hits.add()->value == 2);
}

TEST_CASE("redis: a lost response is resolved, or unknown once the record is lost",
          "[redis_resends_as_new][redis_resends_without_session]") {
  volatile_redis const server;
  tcp_relay relay{server.port()};
  std::promise<void> resume;
  auto options = quick(relay.endpoint());
  options.events = [&relay, resumed = resume.get_future().share()](std::string_view) {
    if (relay.faults() == 3) resumed.wait_for(synod::test::hang_guard());
  };
  redis_client const client{options};
  counter const hits{client, "hits"};
  relay.drop_response_to("hits");
  REQUIRE(hits.add()->value == 1);
  relay.delay_request("hits");
  CHECK(hits.add()->value == 2);
  round_trip(client);  // deletes the record
  relay.deliver_delayed();
  CHECK(hits.get()->value == 2);

  relay.drop_response_to("hits");
  pending_status const added;
  hits.add(1, {}, added.callback());
  CHECK(eventually([&] { return server.run({"HGET", "synod:counters", "vhits"}) == "3\n"; }));
  server.run({"DEL", "synod:index"});
  resume.set_value();
  CHECK(added.get() == call_status::unknown);
  CHECK(hits.get()->value == 3);
}

TEST_CASE("redis: a holder keeps its lock when data is lost", "[redis_never_reclaims]") {
  volatile_redis server;
  auto const options = quick(server.endpoint(), seconds(600));
  redis_client const holder{options}, rival{options};
  round_trip(holder);
  server.end_recovery();
  mutex const mine{holder, "m"}, theirs{rival, "m"};
  auto const earlier = theirs.lock();
  std::string const loss = GENERATE("restart", "snapshot", "flush", "state", "index", "deadlines");
  CAPTURE(loss);
  if (loss == "snapshot") server.run({"SAVE"});
  REQUIRE(earlier->unlock().done());
  auto const held = mine.lock();
  if (loss == "restart" || loss == "snapshot") {
    server.restart();
  } else {
    server.run(loss == "flush" ? arguments{"FLUSHALL"} : arguments{"DEL", "synod:" + loss});
  }
  REQUIRE(synod::test::named(theirs.try_lock()).status() == call_status::busy);
  round_trip(holder);
  server.end_recovery();
  CHECK(synod::test::named(theirs.try_lock()).status() == call_status::busy);
  CHECK(held->unlock().done());
  CHECK(synod::test::named(theirs.try_lock())->token().value > held->token().value);
}

TEST_CASE("redis: a holder that misses the recovery learns of its loss") {
  volatile_redis server;
  tcp_relay relay{server.port()};
  redis_client const holder{quick(relay.endpoint())};
  mutex const mine{holder, "m", {.ttl = seconds(600)}};
  auto const held = mine.lock();
  relay.set_partitioned(true);
  server.restart();
  redis_client const rival{quick(server.endpoint(), milliseconds(100))};
  auto const taken = mutex{rival, "m"}.try_lock();
  CHECK(taken->token().value > held->token().value);
  relay.set_partitioned(false);
  CHECK(eventually([&] { return !held->is_held(); }));
  CHECK(synod::test::named(mine.try_lock()).status() == call_status::busy);
}

TEST_CASE("redis: a holder that is cut off outlasts no recovery", "[redis_ttl_is_unlimited]") {
  volatile_redis server;
  tcp_relay relay{server.port()};
  auto const client_of = [](std::string const& endpoint) {
    return redis_client{{.endpoint = endpoint, .events = {}, .max_ttl = seconds(3)}};
  };
  redis_client const holder = client_of(relay.endpoint());
  CHECK(synod::test::named(mutex{holder, "m", {.ttl = seconds(4)}}.try_lock()).status() ==
        call_status::invalid_ttl);
  CHECK(reports(holder, "raise max_ttl"));
  auto const held = mutex{holder, "m", {.ttl = seconds(3)}}.lock().value();
  relay.set_partitioned(true);
  GENERATE(false, true) ? server.restart() : (void)server.run({"FLUSHALL"});
  redis_client const rival = client_of(server.endpoint());
  auto const taken = mutex{rival, "m", {.ttl = seconds(3)}}.lock().value();
  CHECK(!held.is_held());
}

TEST_CASE("redis: the first use waits only for what a restart may have lost") {
  volatile_redis const server;
  auto const pause_of = [&](std::string const& prefix) {
    redis_client const client{{.endpoint = server.endpoint(), .key_prefix = prefix, .events = {}}};
    REQUIRE(synod::test::named(client.lease(seconds(10))).done());
    auto const field = [&](char const* name) {
      return std::stoull(server.run({"HGET", prefix + "state", name}));
    };
    return (field("recovery") - field("epoch") + 1000) / 1'000'000;
  };
  REQUIRE(eventually([&] {
    std::string const info = server.run({"INFO", "server"});
    return std::stoi(info.substr(info.find("uptime_in_seconds:") + 18)) >= 2;
  }));
  CHECK(pause_of("first:") < 10);
  server.run({"FLUSHALL"});
  CHECK(pause_of("first:") == 10);
}

TEST_CASE("redis: a holder learns that its lock was removed by hand") {
  volatile_redis const server;
  redis_client const client{quick(server.endpoint())};
  auto const held = mutex{client, "m", {.ttl = seconds(2)}}.lock().value();
  server.run({"ZREMRANGEBYLEX", "synod:index", "[q", "(r"});
  CHECK(eventually([&] { return !held.is_held(); }));
}

TEST_CASE("redis: a waiter that gives up leaves the queue", "[redis_waiter_never_withdraws]") {
  volatile_redis const server;
  redis_client const client{quick(server.endpoint())};
  mutex const lock{client, "m"};
  auto const held = lock.lock();
  CHECK(synod::test::named(lock.lock({milliseconds(30)})).status() == call_status::timed_out);
  CHECK(held->unlock().done());
  CHECK(lock.try_lock());
  round_trip(client);
  CHECK(server.run({"ZCARD", "synod:index"}) == "1\n");
}

TEST_CASE("redis: calls end while the server is frozen") {
  volatile_redis const server;
  auto options = quick(server.endpoint());
  options.response_timeout = milliseconds(500);
  options.max_calls = 2;
  std::atomic<bool> has_given_up{false};  // unlike `last_error`, a reconnection resets it
  options.events = [&](std::string_view event) {
    has_given_up = event.find("response_timeout") != std::string_view::npos;
  };
  std::optional<redis_client> client{options};
  counter const hits{*client, "hits"};
  REQUIRE(hits.add());
  server.freeze();
  CHECK(hits.add(1, {milliseconds(400)}).unknown());
  REQUIRE(eventually([&] { return has_given_up.load(); }));
  CHECK(reports(*client, "response_timeout"));
  synod::cancellation const cancel;
  pending_status const cancelled, stopped;
  hits.add(1, {.cancel = cancel}, cancelled.callback());
  hits.add(1, {}, stopped.callback());
  CHECK(hits.add().status() == call_status::overloaded);
  cancel.cancel();
  CHECK(cancelled.get() == call_status::cancelled);
  client.reset();
  CHECK(stopped.get() == call_status::not_running);
  CHECK(hits.get().status() == call_status::not_running);
}

TEST_CASE("redis: guards and waiters outlive the client") {
  volatile_redis const server;
  std::optional<redis_client> client{quick(server.endpoint())};
  mutex const lock{*client, "m"};
  auto const held = lock.lock();
  pending_status const waiter;
  lock.lock({}, waiter.callback());
  round_trip(*client);
  client.reset();
  CHECK(waiter.get() == call_status::not_running);
  CHECK_FALSE(held->is_held());
  CHECK(synod::test::named(lock.lock()).status() == call_status::not_running);
}
