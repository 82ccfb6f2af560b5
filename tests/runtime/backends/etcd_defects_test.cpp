// SPDX-License-Identifier: BSL-1.0
// `etcd_client` with a full etcd, a defective one, and at the end of its process.
#include <optional>
#include <string>

#include "synod/etcd.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/forked.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using namespace synod::test;
namespace co = synod::coordination;
using synod::call_status;

synod::etcd_options quiet(std::string const& endpoints) {
  return {.endpoints = endpoints, .events = {}};
}

}  // namespace

TEST_CASE("etcd_client rejects locks on a full etcd, and leaves no key") {
  if (etcd_cluster::is_synod()) return;  // it has other flags
  etcd_cluster const servers{1, {"--quota-backend-bytes=2000000"}};
  synod::etcd_client const client{quiet(servers.endpoints())};
  co::store const store{client};
  REQUIRE(store.put("first", "", {hang_guard()}).done());
  auto const lease = client.lease(60s).value();
  auto const held = co::mutex{client, "held", {.lease = lease}}.lock().value();
  REQUIRE(eventually([&] { return !store.put("big", std::string(500'000, 'v')).done(); }));
  CHECK(synod::test::named(co::mutex{client, "job", {.lease = lease}}.lock({hang_guard()}))
            .status() == call_status::over_quota);
  CHECK(synod::test::named(co::registry{client, "job", {.lease = lease}}.add({"a:1"})).status() ==
        call_status::over_quota);
  CHECK(store.execute(co::store_calls::range{co::prefix("job")})->count == 0);
  CHECK(held.is_held());
  CHECK(held.unlock().done());
}

TEST_CASE("etcd_client loses no deletion at the revision of a compaction") {
  etcd_cluster servers;
  tcp_relay relay{servers[0].port()};
  synod::etcd_client const writer{quiet(servers.endpoints())}, reader{quiet(relay.endpoint())};
  co::store const store{writer};
  REQUIRE(store.put("w/old", "", {hang_guard()}).done());
  auto const changes = co::store{reader}.watch(co::prefix("w/")).value();
  relay.set_partitioned(true);
  std::int64_t const revision = store.erase("w/old")->revision;
  servers.etcdctl({"compact", "--physical", std::to_string(revision)});
  REQUIRE(store.put("w/new", "").done());
  relay.set_partitioned(false);
  auto const batch = changes.next({hang_guard()});
  if (batch) {
    CHECK(batch->events.at(0).item.key == "w/old");
  } else {
    CHECK(batch.status() == call_status::compacted);
    auto const again =
        store.watch(co::prefix("w/"), {.start_revision = changes.compact_revision()}).value();
    CHECK(again.next({hang_guard()}).value().events.at(0).item.key == "w/new");
  }
}

TEST_CASE("etcd_client holds nothing in a forked child, or after it has stopped") {
  etcd_cluster const servers;
  std::optional<synod::etcd_client> client{quiet(servers.endpoints())};
  synod::etcd_client const other{quiet(servers.endpoints())};
  co::mutex const lock{*client, "job", {.ttl = 600s}};
  auto const held = lock.lock({hang_guard()}).value();
  auto const in_child = [&] {
    bool const is_inert = !held.is_held() && synod::test::named(lock.try_lock()).not_done();
    client.reset();
    return is_inert;
  };
  CHECK(synod::test::holds_after_fork(in_child));
  CHECK(synod::test::named(co::mutex{other, "job"}.try_lock()).status() == call_status::busy);
  client.reset();
  CHECK(synod::test::named(co::mutex{other, "job"}.lock({hang_guard()})).done());
}
