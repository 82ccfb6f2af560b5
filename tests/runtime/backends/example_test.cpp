// SPDX-License-Identifier: BSL-1.0
// The code of docs/backends.md.
#include "synod/etcd.hpp"
#include "synod/redis.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/support/catch.hpp"

namespace {

// begin connect
std::int64_t next_report(auto& cluster) {
  auto guard = synod::coordination::mutex{cluster, "nightly"}.lock().value();
  return synod::coordination::counter{cluster, "reports"}.add()->value;
}
std::int64_t on_etcd(std::string const& members) {  // "a:2379,b:2379"
  synod::etcd_client cluster{{.endpoints = members}};
  return next_report(cluster);
}
std::int64_t on_redis(std::string const& primary) {  // "a:6379"
  synod::redis_client cluster{{.endpoint = primary}};
  return next_report(cluster);
}
// end connect

}  // namespace

TEST_CASE("the example of the backends page runs", "[example]") {
  synod::test::etcd_cluster const etcd;
  synod::test::redis_server const redis;
  for (int run = 1; run <= 2; ++run) {
    CHECK(on_etcd(etcd.endpoints()) == run);
    CHECK(on_redis(redis.endpoint()) == run);
  }
}
