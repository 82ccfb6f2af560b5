// SPDX-License-Identifier: BSL-1.0
// The conformance suite on synod, etcd and Redis. Redis has only mutexes and counters.
#include "synod/check_backend.hpp"
#include "tests/runtime/backends/engine.hpp"
#include "tests/runtime/backends/staleness.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace synod::test;

synod::backends::connection as_connection(engine_client const& client) {
  return {client.locks.backend, client.elections ? client.elections->backend : nullptr,
          client.counters.backend, client.services ? client.services->backend : nullptr,
          client.owned};
}

void check_on(arguments const& engines, arguments const& checks) {
  for (std::string const& backend : engines) {
    engine const server = start_engine(backend);
    auto const connect = [&](std::uint16_t port) {
      return as_connection(server.connect_to(loopback(port)));
    };
    auto const report = synod::backends::check_backend({connect, server.port, server.restart},
                                                       {checks, hang_guard()});
    CAPTURE(backend, report.text());
    CHECK(report.passed.size() == checks.size());
  }
}
arguments const all_engines{"etcd", "redis", "synod"};

}  // namespace

TEST_CASE("conformance: exclusion and names",
          "[conformance][claims_share_a_key][nested_names_share_a_lock]") {
  check_on(all_engines, {"mutex_excludes", "names_are_independent"});
}
TEST_CASE("conformance: withdrawal, counting and stopping", "[conformance]") {
  check_on(all_engines,
           {"waiters_withdraw", "counter_counts", "stopping_ends_operations", "leases_end_locks"});
}
TEST_CASE("conformance: mutexes with lost and late messages",
          "[conformance][late_claim_is_accepted]") {
  check_on(all_engines, {"mutex_survives_faults", "late_request_takes_no_lock"});
}
TEST_CASE("conformance: counters with lost and late messages",
          "[conformance][lost_addition_is_repeated]") {
  check_on(all_engines, {"addition_survives_faults"});
}
TEST_CASE("conformance: restarts and partitions", "[conformance]") {
  check_on(all_engines,
           {"contention_survives_restart", "counter_survives_restart", "isolated_holder_loses"});
}
TEST_CASE("conformance: elections and the registry", "[conformance]") {
  check_on({"etcd", "synod"},
           {"election_hands_over", "late_proclaim_changes_nothing", "registry_lists",
            "registry_survives_faults", "late_request_lists_nothing"});
}
TEST_CASE("conformance: order and renewal", "[conformance]") {
  check_on(all_engines, {"waiters_keep_order", "holder_outlasts_ttl"});
}
TEST_CASE("synod: views and observers are stale while the server is out of reach") {
  engine const server = start_engine("synod");
  check_staleness(
      {[&](std::uint16_t port) { return as_connection(server.connect_to(loopback(port))); },
       server.port});
}
TEST_CASE("synod, etcd and Redis store any name", "[conformance]") {
  for (std::string const& backend : all_engines) {
    CAPTURE(backend);
    engine const server = start_engine(backend);
    engine_client const client = server.connect();
    for (std::string const& name : arguments{"a/", std::string("a\0\xff", 3)})
      CHECK(synod::test::named(
                synod::coordination::mutex{client.locks, name}.try_lock({hang_guard()}))
                .done());
  }
}
