// SPDX-License-Identifier: BSL-1.0
// The conformance suite on etcd and Redis, with only the rights that the manual lists.
#include "synod/etcd.hpp"
#include "synod/redis.hpp"
#include "tests/runtime/backends/full_suite.hpp"

using namespace synod::test;

namespace {

void check_etcd(std::size_t passes, synod::backends::check_options const& chosen) {
  etcd_cluster servers{1, {"--bcrypt-cost=4"}};
  arguments const grant{"role", "grant-permission", "app", "readwrite", "t", "--prefix"};
  arguments const revoke{"role", "revoke-permission", "app", "t", "--prefix"};
  for (arguments const& each : std::vector<arguments>{{"user", "add", "root:root"},
                                                      {"user", "add", "app:secret"},
                                                      {"role", "add", "app"},
                                                      grant,
                                                      {"user", "grant-role", "app", "app"},
                                                      {"auth", "enable"}})
    servers.etcdctl(each);
  check_conformance<synod::etcd_client>(
      synod::etcd_options{.user = "app", .password = "secret", .events = {}},
      {.port = servers[0].port(),
       .restart = [&] { servers[0].restart(); },
       .set_denied =
           [&](bool is_denied) {
             servers.etcdctl(joined({"--user=root:root"}, is_denied ? revoke : grant));
           }},
      passes, chosen);
}

void check_redis(std::size_t passes, synod::backends::check_options const& chosen) {
  redis_server server{{"--user", "app", "on", ">secret", "~synod:*", "&synod:*", "+@read",
                       "+@write", "+@scripting", "+info", "+time", "+publish", "+subscribe",
                       "+select"}};
  check_conformance<synod::redis_client>(
      synod::redis_options{.user = "app",
                           .password = "secret",
                           .recovery_delay = synod::seconds(1),
                           .events = {},
                           .max_ttl = synod::seconds(60)},
      {.port = server.port(),
       .restart = [&] { server.restart(); },
       .set_denied =
           [&](bool is_denied) {
             server.run({"ACL", "SETUSER", "app", is_denied ? "-evalsha" : "+evalsha"});
           }},
      passes, chosen);
}

}  // namespace

TEST_CASE("etcd and Redis: waits, observers and views outlast a denial") {
  synod::backends::check_options const chosen{
      .only = {"operations_outlast_denial", "handles_leave_nothing"}, .handles = 100};
  check_etcd(2, chosen);
  check_redis(2, chosen);
}

TEST_CASE("etcd: the whole suite", "[.long]") { check_etcd(23, {}); }
TEST_CASE("redis: the whole suite", "[.long]") { check_redis(18, {}); }
