// SPDX-License-Identifier: BSL-1.0
// Unknown backends, values out of range, and balancers that were moved from.
// tests/toolkit/no_exceptions/balance_allocations.cpp fails each allocation.
#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "synod/balance/hash_balancer.hpp"
#include "synod/ring/jump.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"
#include "tests/toolkit/balance/picking.hpp"

using namespace synod::test;
using synod::backend_health;
using synod::errc;

TEST_CASE("every change of an unknown backend is an error with its number", "[balance]") {
  auto pool = balancer_of<synod::round_robin>(equal_backends(2));
  REQUIRE(pool.remove(1).code == errc::ok);
  for (std::uint32_t const number : {1U, 2U, synod::no_backend}) {
    for (synod::error const wrong :
         {pool.uneject(number, {}), pool.set_weight(number, 2), pool.remove(number),
          pool.set_health(number, backend_health::drained, {})}) {
      CHECK(wrong.code == errc::unknown);
      CHECK(wrong.place == number);
    }
  }
  CHECK(pool.load_of_zone(synod::max_backend_zones, {}) == synod::zone_load{});
  CHECK(picks(pool, 2) == "aa");
}

// NOLINTBEGIN(bugprone-use-after-move, clang-analyzer-cplusplus.Move): that is what is tested
TEST_CASE("a load balancer that was moved from has no backends", "[balance]") {
  auto pool = balancer_of<synod::round_robin>(equal_backends(2));
  auto const moved = std::move(pool);
  synod::splitmix64 random{1};
  CHECK_FALSE(pool.pick({}, random, std::array{0U}));
  CHECK(pool.remove(0).code == errc::unknown);
  CHECK(pool.set_health(0, backend_health::drained, {}).code == errc::unknown);
  CHECK(pool.uneject(0, {}).code == errc::unknown);
  CHECK(pool.set_weight(0, 2).code == errc::unknown);
  CHECK(pool.capacity() == 0);
  CHECK(pool.state_of(0).life == 0);
  CHECK(pool.load_of_zone(0, {}).percent == 0);
  CHECK(moved.size() == 2);
}

TEST_CASE("a hash balancer that was moved from has no backends", "[balance]") {
  auto const nodes = synod::jump::make({{"a"}, {"b"}}).value();
  auto pool = synod::hash_balancer<synod::jump>::make(nodes).value();
  auto const moved = std::move(pool);
  CHECK(pool.set_healthy(0, false).code == errc::unknown);
  CHECK(pool.change(nodes).code == errc::exhausted);
  CHECK_FALSE(pool.is_ejected(0));
  CHECK_FALSE(moved.is_ejected(2));
}
// NOLINTEND(bugprone-use-after-move, clang-analyzer-cplusplus.Move)

TEST_CASE("values just beyond their range are rejected", "[balance]") {
  using least = synod::load_balancer<synod::least_request>;
  CHECK(least::make({{}}, {.bias = 10, .slow_start = {.min_weight = 1}}));
  CHECK(least::make({{}}, {.bias = 10.1}).error().code == errc::bad_option);
  for (double const bad : {0.009, 1.1}) {
    CHECK(least::make({{}}, {.slow_start = {.min_weight = bad}}).error().code == errc::bad_option);
  }
  CHECK(least::make({{}}, {}, {.capacity = synod::max_backends + 1}).error().code ==
        errc::too_large);
  CHECK(synod::load_balancer<synod::static_stride>::make({{-1}}).error().code == errc::bad_input);
  CHECK(synod::aperture::make(0, synod::max_backends + 1, 1).error().code == errc::too_large);
  CHECK(synod::aperture::make(0, 1, synod::max_backends + 1).error().code == errc::too_large);
  auto const nodes = synod::jump::make({{"a"}}).value();
  CHECK(synod::hash_balancer<synod::jump>::make(nodes, {}, {.deviations = -1}).error().code ==
        errc::bad_option);
}

TEST_CASE("share_zones needs one output per zone", "[balance]") {
  std::array<synod::zone_backends, 2> const zones{};
  std::array<synod::zone_load, 1> loads{};
  CHECK(violation_of([&] { synod::share_zones(zones, {}, loads); }) ==
        "share_zones: the output needs one element per zone");
}

TEST_CASE("a slow start whose step exceeds its window gives the full weight", "[balance]") {
  CHECK(synod::slow_start{.window = synod::milliseconds(500)}.part({}) == 1);
}

TEST_CASE("a failure costs a part of a weight that is not whole", "[balance]") {
  auto pool = balancer_of<synod::smooth_weighted>({{99.5}, {60}}, {.max_fails = 2});
  synod::splitmix64 random{1};
  auto call = pool.pick({}, random);
  REQUIRE(call.backend() == 0);
  call.finish(synod::call_outcome::failure, {});
  CHECK(counts(pool, 2, 20)[0] <= 10);                   // from 49.75 up to 69.75
  CHECK(std::abs(counts(pool, 2, 1595)[0] - 995) <= 3);  // recovered
}

TEST_CASE("more room keeps what peak EWMA has measured", "[balance]") {
  auto pool = balancer_of<synod::peak_ewma>(equal_backends(2));
  synod::splitmix64 random{1};
  std::array calls{pool.pick({}, random), pool.pick({}, random)};
  for (auto& call : calls) {
    auto const latency = synod::milliseconds(call.backend() == 0 ? 100 : 1);
    call.finish(synod::call_outcome::success, synod::instant{} + latency);
  }
  REQUIRE(pool.reserve(10).code == errc::ok);
  CHECK(picks(pool, 8) == "bbbbbbbb");
}

TEST_CASE("the last resort of a retry is the least busy backend that is well", "[balance]") {
  auto pool = balancer_of<synod::earliest_deadline>({{1e9}, {}, {}, {}, {}, {}, {}});
  for (std::uint32_t i = 3; i < 7; ++i) {
    REQUIRE(pool.set_health(i, backend_health::unhealthy, {}).code == errc::ok);
  }
  REQUIRE(synod::to_text(pool.load_of_zone(0, {})) == "100 %, in a panic");
  synod::splitmix64 random{1};
  std::vector<synod::load_balancer<synod::earliest_deadline>::permit> calls(20);
  for (auto& call : calls) call = pool.pick({}, random, std::array{0U});
  CHECK(pool.state_of(1).active == 10);
  CHECK(pool.state_of(2).active == 10);
  CHECK(synod::to_text(pool.state_of(3)) == "unhealthy, 0 requests");
  REQUIRE(pool.set_health(3, backend_health::drained, {}).code == errc::ok);
  CHECK(synod::to_text(pool.state_of(3)) == "drained, 0 requests");
}
