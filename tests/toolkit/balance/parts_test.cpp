// SPDX-License-Identifier: BSL-1.0
// Apertures, reported weights, and the same key to the same backend.
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "synod/balance/hash_balancer.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/rendezvous.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/balance/picking.hpp"

using synod::aperture;
using synod::call_outcome;
using synod::errc;
using synod::instant;
using synod::no_backend;
using synod::reported_weight;
using synod::seconds;
using synod::test::picked;

namespace {

// What each backend has of all clients together.
std::vector<double> totals(std::uint32_t clients, std::uint32_t backends, std::uint32_t size) {
  std::vector<double> all(backends);
  for (std::uint32_t client = 0; client < clients; ++client) {
    auto const mine = aperture::make(client, clients, backends, size).value();
    for (std::uint32_t i = 0; i < mine.size(); ++i) all[mine[i].backend] += mine[i].weight;
  }
  return all;
}

using hashed = synod::hash_balancer<synod::rendezvous>;
synod::rendezvous nodes_of(std::uint32_t count) {
  std::vector<std::string> names;
  for (std::uint32_t i = 0; i < count; ++i) names.push_back("node " + std::to_string(i));
  return synod::rendezvous::make(names).value();
}

/// A request for each of 200 keys at that second; backends below `failing` fail. How many each got.
std::vector<int> hashed_round(hashed& pool, std::uint32_t second, std::uint32_t failing) {
  std::vector<int> got(pool.placement().size());
  for (int key = 0; key < 200; ++key) {
    auto call = pool.pick(key);
    REQUIRE(static_cast<bool>(call));
    ++got[call.backend()];
    call.finish(call.backend() < failing ? call_outcome::failure : call_outcome::success,
                synod::instant{} + synod::seconds(second));
  }
  return got;
}

}  // namespace

TEST_CASE("an aperture is a client's part of the ring", "[balance]") {
  auto const whole = aperture::make(1, 2, 4, 2).value();
  REQUIRE(whole.size() == 2);
  CHECK(whole[0] == synod::aperture_part{2, 1.0});
  CHECK(whole[1] == synod::aperture_part{3, 1.0});
  // Three clients that go round twice: two backends and two thirds for each.
  auto const last = aperture::make(2, 3, 4, 2).value();
  REQUIRE(last.size() == 4);
  CHECK(last[0].backend == 2);
  CHECK(last[0].weight == Catch::Approx(1 / 3.0));
  CHECK(last[1] == synod::aperture_part{3, 1.0});
  CHECK(last[2] == synod::aperture_part{0, 1.0});
  CHECK(last[3].backend == 1);
  CHECK(last[3].weight == Catch::Approx(1 / 3.0));
}

TEST_CASE("apertures reach every backend equally", "[balance]") {
  for (std::uint32_t const clients : {1u, 2u, 3u, 7u, 12u, 100u, 1000u}) {
    for (std::uint32_t const backends : {1u, 2u, 5u, 12u, 13u, 97u, 1000u}) {
      CAPTURE(clients, backends);
      auto const all = totals(clients, backends, 12);
      double const rounds = std::round(all[0]);
      REQUIRE(rounds >= 1);
      bool even = true;
      for (double const one : all) even = even && std::abs(one - rounds) < 1e-9;
      REQUIRE(even);
      auto const mine = aperture::make(clients - 1, clients, backends).value();
      REQUIRE(mine.size() >= std::min(12u, backends));
      if (clients >= 100) REQUIRE(mine.size() <= 12 + backends / clients + 2);
    }
  }
}

TEST_CASE("an aperture of nobody is an error", "[balance]") {
  CHECK(aperture::make(0, 0, 5).error().code == errc::empty);
  CHECK(aperture::make(0, 5, 0).error().code == errc::empty);
  CHECK(aperture::make(5, 5, 5).error().code == errc::bad_input);
  CHECK(aperture::make(0, 5, 5, 0).error().code == errc::bad_input);
  CHECK(aperture::make(0, ~0u, 5).error().code == errc::too_large);
}

TEST_CASE("a reported weight is gRPC's", "[balance][lb_no_blackout]") {
  reported_weight weight;
  instant const first{seconds(50).ns};
  CHECK(weight.at(first) == 0);
  weight.update({100, 10, 0.4}, first);
  CHECK(weight.at(first + seconds(9)) == 0);  // the blackout
  CHECK(weight.at(first + seconds(10)) == Catch::Approx(100 / (0.4 + 0.1)));
  weight.update({100, 0, 0.5}, first + seconds(10));
  CHECK(weight.at(first + seconds(10)) == Catch::Approx(200));
  CHECK(weight.at(first + seconds(189)) == Catch::Approx(200));
  CHECK(weight.at(first + seconds(190)) == 0);  // three minutes without a report
  weight.update({100, 0, 0.5}, first + seconds(200));
  CHECK(weight.at(first + seconds(209)) == 0);  // and a blackout again
  CHECK(weight.at(first + seconds(210)) == Catch::Approx(200));
  weight.restart();
  weight.update({100, 0, 0.5}, first + seconds(211));
  CHECK(weight.at(first + seconds(212)) == 0);
  reported_weight at_once{{.blackout = {}, .error_penalty = 0}};
  at_once.update({100, 50, 0.5}, first);
  CHECK(at_once.at(first) == Catch::Approx(200));
}

TEST_CASE("reports that say nothing are ignored", "[balance]") {
  double const none = std::numeric_limits<double>::quiet_NaN();
  double const endless = std::numeric_limits<double>::infinity();
  reported_weight weight{{.blackout = {}}};
  weight.update({10, 0, 1}, {1});
  for (synod::load_report const report : {synod::load_report{0, 0, 1},
                                          {10, 0, 0},
                                          {-5, 0, 1},
                                          {10, 0, -1},
                                          {none, 0, 1},
                                          {10, 0, none},
                                          {endless, 0, 1},
                                          {10, 0, endless},
                                          {10, endless, 1}}) {
    weight.update(report, {2});
    CHECK(weight.at({3}) == 10);
  }
}

TEST_CASE("a key stays with its backend while that has room", "[balance]") {
  static_assert(synod::balancer<hashed>);
  auto pool = hashed::make(nodes_of(5), synod::load_factor::of(1.25).value()).value();
  for (int key = 0; key < 100; ++key) {
    auto const call = pool.pick(key);
    REQUIRE(call.backend() == pool.placement().owner_index(key));
  }
  std::vector<hashed::permit> calls;
  for (int i = 0; i < 100; ++i) calls.push_back(pool.pick("hot"));
  for (std::uint32_t i = 0; i < 5; ++i) CHECK(pool.active(i) <= 25);
  CHECK(pool.active(pool.placement().owner_index("hot")) == 25);
  CHECK(calls[0].finish(call_outcome::success, {}));
  CHECK_FALSE(calls[0].finish(call_outcome::success, {}));
  calls.clear();
  for (std::uint32_t i = 0; i < 5; ++i) CHECK(pool.active(i) == 0);
}

TEST_CASE("an unhealthy backend's keys go elsewhere and come back", "[balance]") {
  auto pool = hashed::make(nodes_of(4)).value();
  std::uint32_t const owner = pool.placement().owner_index("key");
  std::vector<hashed::permit> calls;
  for (int i = 0; i < 10; ++i) calls.push_back(pool.pick("key"));
  REQUIRE(pool.set_healthy(owner, false).code == synod::errc::ok);
  std::uint64_t const left = pool.active(owner);
  for (int i = 0; i < 200; ++i) {
    calls.push_back(pool.pick(i));
    REQUIRE(calls.back().backend() != owner);
  }
  CHECK(pool.active(owner) == left);
  for (std::uint32_t i = 0; i < 4; ++i) REQUIRE(pool.set_healthy(i, false).code == synod::errc::ok);
  CHECK(picked(pool, "key") == no_backend);
  CHECK(pool.set_healthy(4, true).code == errc::unknown);
  calls.clear();
  REQUIRE(pool.change(nodes_of(6)).code == synod::errc::ok);  // the two new ones are healthy
  for (int i = 0; i < 100; ++i) REQUIRE(picked(pool, i) >= 4);
  REQUIRE(pool.set_healthy(owner, true).code == synod::errc::ok);
  CHECK(picked(pool, "key") != no_backend);
}

TEST_CASE("the keys of a backend that fails go elsewhere for a while, and no others", "[balance]") {
  auto pool = hashed::make(nodes_of(4)).value();
  auto const usual = hashed_round(pool, 100, 0);
  CHECK(hashed_round(pool, 100, 1)[0] == 5);
  for (int key = 0; key < 200; ++key) {  // dropped permits, which tell no time
    std::uint32_t const owner = pool.placement().owner_index(key);
    REQUIRE((picked(pool, key) == owner) == (owner != 0));
  }
  CHECK(hashed_round(pool, 120, 0)[0] == 0);
  hashed_round(pool, 130, 0);
  CHECK(hashed_round(pool, 130, 0) == usual);
  CHECK(hashed::make(nodes_of(4), {}, {.base_ejection_time = {}}).error().code == errc::bad_option);
}

TEST_CASE("where most hashed backends are ejected, all that are healthy are used", "[balance]") {
  auto pool = hashed::make(nodes_of(5)).value();
  REQUIRE(pool.set_healthy(4, false).code == synod::errc::ok);
  auto const usual = hashed_round(pool, 100, 0);
  CHECK(hashed_round(pool, 100, 2)[0] == 5);  // half of them are no panic
  hashed_round(pool, 100, 3);
  CHECK(hashed_round(pool, 100, 4) == usual);
}

TEST_CASE("an ejection stays with the name of a hashed backend", "[balance]") {
  auto pool = hashed::make(nodes_of(3)).value();
  hashed_round(pool, 100, 1);
  REQUIRE(pool.change(synod::rendezvous::make({{"new"}, {"node 0"}, {"node 1"}}).value()).code ==
          errc::ok);
  CHECK_FALSE(pool.is_ejected(0));
  CHECK(pool.is_ejected(1));
  CHECK(hashed_round(pool, 100, 0)[1] == 0);
}

TEST_CASE("hashed requests outlive backends and balancer", "[balance][dropped_permits_leak]") {
  std::vector<hashed::permit> calls;
  {
    auto pool = hashed::make(nodes_of(3)).value();
    for (int i = 0; i < 30; ++i) calls.push_back(pool.pick(i));
    std::uint64_t const gone = pool.active(2);
    REQUIRE(gone > 0);
    REQUIRE(pool.change(nodes_of(2)).code == synod::errc::ok);
    CHECK(pool.active(0) + pool.active(1) == 30 - gone);
    {
      auto const cancelled = pool.pick("k");
      CHECK(pool.active(0) + pool.active(1) == 31 - gone);
    }
    CHECK(pool.active(0) + pool.active(1) == 30 - gone);
    auto moved = std::move(pool);
    CHECK(picked(pool, "k") == no_backend);  // NOLINT: the stated answer of what was moved from
  }
  calls.clear();  // the last one frees what they shared
}

TEST_CASE("each change of health opens the nodes that the rule of panic names", "[balance]") {
  auto pool = hashed::make(nodes_of(6)).value();
  hashed_round(pool, 1, 2);
  REQUIRE((pool.is_ejected(0) && pool.is_ejected(1) && !pool.is_ejected(2)));
  std::vector<bool> healthy(6, true);
  synod::splitmix64 random{3};
  for (int step = 0; step < 200; ++step) {
    auto const node = static_cast<std::uint32_t>(random.below(6));
    healthy[node] = random.below(2) == 0;
    REQUIRE(pool.set_healthy(node, healthy[node]).code == errc::ok);
    int lead_of_ejected = 0;
    for (std::uint32_t i = 0; i < 6; ++i) lead_of_ejected += !healthy[i] ? 0 : i < 2 ? 1 : -1;
    std::vector<bool> expected = healthy;
    if (lead_of_ejected <= 0) expected[0] = expected[1] = false;
    std::vector<bool> used(6);
    for (int key = 0; key < 60; ++key) {
      if (std::uint32_t const got = picked(pool, key); got != no_backend) used[got] = true;
    }
    if (used != expected) FAIL("step " << step);
  }
}
