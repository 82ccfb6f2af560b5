// SPDX-License-Identifier: BSL-1.0
// Leases and waiting commands, on a user's machine.
#include <chrono>
#include <optional>

#include "examples/machines/rooms.hpp"
#include "synod/local_cluster.hpp"
#include "synod/service/leased.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using synod::call_status;
using room_cluster = synod::local_cluster<synod::with_leases<rooms::room>>;

std::size_t line_length(room_cluster& cluster) {
  cluster.pass(200ms);
  return cluster.state(cluster.leader()).machine->line.size();
}
auto record_in(std::optional<call_status>& status) {
  return [&status](auto const& response) { status = response.status(); };
}

TEST_CASE("lease: is renewed across leader changes, and revoked by its last copy") {
  room_cluster cluster{3};
  {
    auto const mine = cluster.lease(10s).value();
    REQUIRE(mine.call(rooms::enter{}));
    for (int i = 0; i < 6; ++i) {
      std::size_t const leader = cluster.leader();
      cluster.kill(leader);
      cluster.pass(5s);
      cluster.start(leader);
    }
    CHECK(mine.is_held());
    CHECK(line_length(cluster) == 1);
  }
  CHECK(line_length(cluster) == 0);
}

TEST_CASE("lease: dead waiters cost one TTL in all, and stay dead",
          "[renewals_accumulate][ended_lease_is_accepted]") {
  room_cluster cluster{3};
  synod::lease_id dead;
  for (int i = 0; i < 5; ++i) {
    dead = cluster.call(synod::grant_lease{synod::seconds(3)}).value();
    REQUIRE(cluster.call(synod::renew_lease{dead}));
    REQUIRE(cluster.call(rooms::enter{dead, 1}).done());
  }
  synod::instant const start = cluster.now();
  REQUIRE(synod::test::named(cluster.lease(1s))->call(rooms::enter{}));
  CHECK(cluster.now() - start > synod::milliseconds(2900));
  CHECK(cluster.now() - start < synod::milliseconds(3200));
  CHECK(cluster.call(synod::renew_lease{dead}).status() == call_status::lease_expired);
  CHECK(cluster.call(rooms::enter{dead, 2}).status() == call_status::lease_expired);
  CHECK(cluster.call(rooms::enter{}).status() == call_status::lease_expired);
}

TEST_CASE("lease: a waiter that gives up leaves the line", "[waiter_never_withdraws]") {
  std::optional<call_status> status;
  room_cluster cluster{3};
  auto const first = cluster.lease(30s).value();
  auto const second = cluster.lease(30s).value();
  rooms::leave const way_out = first.call(rooms::enter{}).value();
  synod::cancellation const stop;
  second.call(rooms::enter{}, {.timeout = 2s, .cancel = stop}, record_in(status));
  REQUIRE(line_length(cluster) == 2);

  SECTION("timeout, while there is no quorum") {
    cluster.kill(1);
    cluster.kill(2);
    cluster.pass(4s);
    CHECK(status == call_status::timed_out);
    cluster.start(1);
    cluster.pass(5s);
    CHECK(second.is_held());
    CHECK(line_length(cluster) == 1);
  }
  SECTION("cancellation that races with its turn") {
    first.call(way_out, {}, [](auto const&) {});
    stop.cancel();
    CHECK(line_length(cluster) == 0);
    CHECK(status == call_status::cancelled);
  }
  SECTION("revocation by someone else") {
    REQUIRE(cluster.call(synod::revoke_lease{second.id()}));
    CHECK(line_length(cluster) == 1);
    CHECK(status == call_status::lease_expired);
    CHECK(!second.is_held());
  }
}

TEST_CASE("lease: a slow renewal counts from its request; loss is reported and final",
          "[lease_counts_from_response]") {
  room_cluster cluster{1};
  cluster.leader();
  auto const mine = cluster.lease(30s).value();
  int losses = 0;
  auto const watching = mine.on_lost([&] { ++losses; });
  cluster.kill(1);
  cluster.pass(20s);
  cluster.start(1);
  while (mine.is_held() && mine.remaining() < synod::seconds(8)) cluster.pass(1ms);
  CHECK(losses == 0);
  cluster.kill(1);
  cluster.pass(28s);
  CHECK(losses == 1);
  cluster.start(1);
  cluster.pass(5s);
  CHECK(!mine.is_held());
  CHECK(cluster.call(synod::describe_lease{mine.id()}).status() == call_status::lease_expired);

  auto const other = cluster.lease(30s).value();
  cluster.kill(1);
  cluster.pass(15s);
  cluster.start(1);
  cluster.pass(3s);
  CHECK(other.remaining() > synod::seconds(18));
  CHECK(other.remaining() <= synod::seconds(19));  // sent at 10 s, valid until 37 s
}

TEST_CASE("lease: limits, and a client that stops first") {
  std::optional<synod::lease> survivor;
  {
    room_cluster cluster{1, {.leases = {{.max_leases = 1, .max_ttl = synod::seconds(60)}}}};
    CHECK(synod::test::named(cluster.lease(0s)).status() == call_status::invalid_ttl);
    CHECK(synod::test::named(cluster.lease(61s)).status() == call_status::invalid_ttl);
    survivor = cluster.lease(60s).value();
    CHECK(synod::test::named(cluster.lease(1s)).status() == call_status::too_many_leases);
    CHECK(cluster.call(synod::grant_lease{synod::seconds(1), survivor->id()}).status() ==
          call_status::already_exists);
  }
  CHECK(!survivor->is_held());
}

}  // namespace

TEST_CASE("a lease of an earlier era lasts one more TTL", "[leases_outlive_their_era]") {
  synod::lease_table table;
  synod::grant_lease const grant{synod::seconds(10)};
  auto const old = table.apply({}, grant).value();
  synod::context const later{{5000}, synod::instant{} + synod::seconds(9), {}};
  table.era_began(later, {5000});
  CHECK_FALSE(table.apply(later, synod::renew_lease{old}));
  CHECK((*table.apply(later, synod::remaining_ttl{old}) == grant.ttl));
  CHECK(table.apply(later, synod::renew_lease{*table.apply(later, grant)}));
}
