// SPDX-License-Identifier: BSL-1.0
// `redis_client` with replicas, Sentinels, restricted users and TLS.
#include <deque>
#include <fstream>
#include <string>

#include "synod/redis.hpp"
#include "synod/redis_tls.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using namespace synod::test;
namespace co = synod::coordination;
using synod::call_status;
using synod::redis_client;

bool has(std::string const& text, std::string const& part) {
  return text.find(part) != std::string::npos;
}
call_status status_with(synod::redis_options options) {
  options.events = {};
  redis_client const client{options};
  return co::counter{client, "n"}.add(1, {hang_guard()}).status();
}

struct replicated_redis {
  arguments flags{"--appendonly", "no", "--repl-diskless-sync-delay", "0"};
  redis_server a{flags};
  redis_server b{flags};

  replicated_redis() { follow(b, a); }
  static void follow(redis_server const& replica, redis_server const& primary) {
    replica.run({"REPLICAOF", "127.0.0.1", std::to_string(primary.port())});
    REQUIRE(eventually(
        [&] { return has(replica.run({"INFO", "replication"}), "master_link_status:up"); }));
  }
};

}  // namespace

TEST_CASE("redis: a failback within one process begins a recovery") {
  replicated_redis const servers;
  tcp_relay relay{servers.a.port()};
  redis_client const holder{{.endpoint = relay.endpoint(), .recovery_delay = 600s, .events = {}}};
  redis_client const other{{.endpoint = servers.a.endpoint(),
                            .recovery_delay = 600s,
                            .events = {},
                            .accepts_counter_loss = true}};
  REQUIRE(co::counter{other, "n"}.add().done());
  servers.a.run({"HSET", "synod:state", "recovery", "0"});
  REQUIRE(eventually([&] { return servers.b.run({"HGET", "synod:state", "recovery"}) == "0\n"; }));
  servers.b.run({"REPLICAOF", "NO", "ONE"});
  auto const held = co::mutex{holder, "job", {.ttl = 600s}}.lock({hang_guard()}).value();
  relay.set_partitioned(true);
  replicated_redis::follow(servers.a, servers.b);
  servers.a.run({"REPLICAOF", "NO", "ONE"});
  CHECK(synod::test::named(co::mutex{other, "job"}.try_lock({hang_guard()})).status() ==
        call_status::busy);
  relay.set_partitioned(false);
  CHECK(held.unlock({hang_guard()}).done());
}

TEST_CASE("redis: counters reject a server that can lose them") {
  redis_server const server{{"--repl-diskless-sync-delay", "0"}}, replica;
  redis_client const client{{.endpoint = server.endpoint(), .recovery_delay = 0s, .events = {}}};
  co::counter const invoices{client, "invoices"};
  REQUIRE(invoices.add().done());
  bool const replicates = GENERATE(false, true);
  replicates ? replicated_redis::follow(replica, server)
             : (void)server.run({"CONFIG", "SET", "appendonly", "no"});
  CHECK(invoices.add().status() == call_status::not_supported);
  CHECK(has(client.last_error(), replicates ? "has replicas" : "no append-only file"));
  CHECK(invoices.get().status() == call_status::not_supported);
  CHECK(invoices.erase().status() == call_status::not_supported);
  CHECK(synod::test::named(co::mutex{client, "job"}.lock({hang_guard()})).done());
  redis_client const lenient{
      {.endpoint = server.endpoint(), .events = {}, .accepts_counter_loss = true}};
  CHECK(co::counter{lenient, "invoices"}.add()->value == 2);
}

TEST_CASE("redis: the client follows the Sentinels' primary") {
  replicated_redis servers;
  temporary_directory const home;
  std::deque<server_process> sentinels;
  synod::redis_sentinel settings{.primary_name = "main"};
  for (int i = 0; i < 3; ++i) {
    std::uint16_t const port = free_port();
    std::string const file = home.path() + "/" + std::to_string(i) + ".conf";
    std::ofstream(file) << "bind 127.0.0.1\nport " << port << "\nsentinel monitor main 127.0.0.1 "
                        << servers.a.port() << " 2\n";
    sentinels
        .emplace_back(port, arguments{from_environment("SYNOD_TEST_REDIS", "redis-server"), file,
                                      "--sentinel"})
        .await_listening();
    settings.endpoints += (i == 0 ? "" : ",") + loopback(port);
  }
  redis_client const client{
      {.recovery_delay = 0s, .events = {}, .sentinel = settings, .accepts_counter_loss = true}};
  co::counter const count{client, "n"};
  CHECK(count.add(1, {hang_guard()}).done());
  CHECK(status_with({.sentinel = synod::redis_sentinel{settings.endpoints, "other"}}) ==
        call_status::not_found);

  // The old primary keeps accepting writes.
  servers.b.run({"REPLICAOF", "NO", "ONE"});
  servers.b.run({"HSET", "synod:counters", "vn", "100"});
  for (int i : {0, 1}) {
    arguments const tool{"redis-cli", "-p",
                         std::to_string(sentinels[static_cast<std::size_t>(i)].port()), "SENTINEL"};
    output_of(joined(tool, {"REMOVE", "main"}));
    output_of(
        joined(tool, {"MONITOR", "main", "127.0.0.1", std::to_string(servers.b.port()), "2"}));
  }
  CHECK(eventually([&] { return count.get({hang_guard()})->value == 100; }));
  sentinels[0].kill();
  CHECK(eventually([&] { return count.get({200ms}).status() == call_status::timed_out; }));
}

TEST_CASE("redis: a missing permission is named, and nothing is half done") {
  redis_server const server;
  auto const create = [&](arguments const& rights) {
    server.run(joined({"ACL", "SETUSER", "app", "reset", "on", ">secret", "~synod:*", "&synod:*"},
                      rights));
  };
  synod::redis_options const options{.endpoint = server.endpoint(),
                                     .user = "app",
                                     .password = "secret",
                                     .recovery_delay = 0s,
                                     .events = {}};
  for (char const* command : {"time", "info", "hset", "zadd"}) {
    create({"+@all", std::string("-") + command});
    redis_client const client{options};
    CHECK(co::counter{client, "n"}.add().status() == call_status::permission_denied);
    CHECK(has(client.last_error(), "may not run"));
  }
  create(
      {"+@read", "+@write", "+@scripting", "+info", "+time", "+publish", "+subscribe", "+select"});
  redis_client const client{options};
  CHECK(co::counter{client, "n"}.add()->value == 1);
  CHECK(synod::test::named(co::mutex{client, "m"}.lock({hang_guard()})).done());
}

TEST_CASE("redis: no error repeats the password") {
  redis_server const server{{"--rename-command", "AUTH", "LOGIN"}};
  redis_client const client{{.endpoint = server.endpoint(), .password = "hunter2", .events = {}}};
  CHECK(co::counter{client, "n"}.add().status() == call_status::not_supported);
  CHECK(has(client.last_error(), "AUTH"));
  CHECK(!has(client.last_error(), "hunter2"));
}

TEST_CASE("redis: TLS verifies the server and presents a certificate") {
  scratch const files;
  authority const ours{files, "ours"}, foreign{files, "foreign"};
  auto const theirs = ours.sign("localhost", {.names = nullptr});
  auto const mine = ours.sign("client");
  std::uint16_t const port = free_port();
  redis_server const server{{"--tls-port", std::to_string(port), "--tls-cert-file",
                             theirs.certificate, "--tls-key-file", theirs.key, "--tls-ca-cert-file",
                             ours.file()}};
  auto const with = [&](synod::backend_tls const& tls) {
    return synod::redis_options{.endpoint = loopback(port),
                                .recovery_delay = 0s,
                                .events = {},
                                .tls = synod::redis_tls(tls)};
  };
  redis_client const client{with({mine.certificate, mine.key, ours.file(), "localhost"})};
  CHECK(synod::test::named(co::mutex{client, std::string(1000, 'm')}.lock({hang_guard()})).done());
  CHECK(status_with(with({mine.certificate, mine.key, foreign.file(), "localhost"})) ==
        call_status::permission_denied);
  CHECK(status_with(with({mine.certificate, mine.key, ours.file()})) ==
        call_status::permission_denied);
  CHECK(status_with(with({"", "", ours.file(), "localhost"})) == call_status::permission_denied);
  CHECK_THROWS_AS(synod::redis_tls({.authorities = files / "missing.pem"}), synod::service_error);
}
