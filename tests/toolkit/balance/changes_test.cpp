// SPDX-License-Identifier: BSL-1.0
// Backends that come and go under requests, permits, health, panic, zones, and bad input.
#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"
#include "tests/toolkit/balance/picking.hpp"

using namespace synod::test;
using synod::backend_health;
using synod::call_outcome;
using synod::earliest_deadline;
using synod::errc;
using synod::instant;
using synod::least_request;
using synod::load_balancer;
using synod::no_backend;
using synod::peak_ewma;
using synod::power_of_two;
using synod::round_robin;
using synod::seconds;
using synod::slow_start;
using synod::smooth_weighted;
using synod::static_stride;
using synod::uniform_random;
using synod::weighted_random;
using synod::zone_backends;
using synod::zone_load;

namespace {

static_assert(!std::is_copy_constructible_v<load_balancer<round_robin>::permit>);
static_assert(!std::is_copy_constructible_v<load_balancer<round_robin>>);
static_assert(std::is_nothrow_move_constructible_v<load_balancer<round_robin>::permit>);
static_assert(sizeof(load_balancer<round_robin>::permit) == 32);

using call_list = std::vector<load_balancer<round_robin>::permit>;

std::vector<zone_load> shares(std::vector<zone_backends> const& zones, synod::zone_rules rules) {
  std::vector<zone_load> made(zones.size());
  synod::share_zones(zones, rules, made);
  return made;
}
std::vector<zone_load> shares(std::vector<zone_backends> const& zones) { return shares(zones, {}); }

}  // namespace

TEST_CASE("a permit counts until it is given back, once", "[balance][dropped_permits_leak]") {
  auto pool = balancer_of<round_robin>(equal_backends(1));
  synod::splitmix64 random{1};
  {
    auto call = pool.pick({100}, random);
    CHECK(pool.state_of(0).active == 1);
    auto moved = std::move(call);
    CHECK(pool.state_of(0).active == 1);
    CHECK(
        moved.finish(call_outcome::success, {50}));  // a clock that went back is no reason to fail
    CHECK(pool.state_of(0).active == 0);
    CHECK_FALSE(moved.finish(call_outcome::success, {200}));
    CHECK_FALSE(moved);
    CHECK(violation_of([&] { (void)moved.backend(); }) == "load balancer: no backend was picked");
    CHECK(pool.state_of(0).active == 0);
  }
  CHECK(pool.state_of(0).active == 0);
  {
    auto cancelled = pool.pick({}, random);
    cancelled = pool.pick({}, random);  // the first one is given back by that
    CHECK(pool.state_of(0).active == 1);
  }
  CHECK(pool.state_of(0).active == 0);
}

TEST_CASE("requests of a backend that left do not count for its successor",
          "[balance][lb_left_still_count]") {
  auto pool = balancer_of<round_robin>(equal_backends(2));
  synod::splitmix64 random{1};
  call_list calls;
  for (int i = 0; i < 6; ++i) calls.push_back(pool.pick({}, random));
  CHECK(pool.remove(0).code == synod::errc::ok);
  CHECK(pool.remove(0).code == errc::unknown);
  CHECK(pool.add({}, {}).value() == 0);
  CHECK(pool.state_of(0).active == 0);
  int counted = 0;
  for (auto& call : calls) counted += call.finish(call_outcome::success, {}) ? 1 : 0;
  CHECK(counted == 3);
  CHECK(pool.state_of(0).active == 0);
  CHECK(pool.state_of(1).active == 0);
}

TEST_CASE("permits outlive their load balancer", "[balance]") {
  call_list calls;
  {
    auto pool = balancer_of<round_robin>(equal_backends(3));
    synod::splitmix64 random{1};
    for (int i = 0; i < 10; ++i) calls.push_back(pool.pick({}, random));
    REQUIRE(pool.remove(1).code == synod::errc::ok);
    auto moved = std::move(pool);
    CHECK(picked(pool, instant{}, random) ==
          no_backend);  // NOLINT: stated answers of what was moved from
    CHECK(pool.size() == 0);
    CHECK(pool.reserve(5).code == errc::exhausted);
    CHECK(pool.add({}, {}).error().code == errc::exhausted);
    CHECK(moved.size() == 2);
  }
  CHECK(calls[0].finish(call_outcome::success, {}));
  CHECK_FALSE(calls[1].finish(call_outcome::success, {}));
  calls.clear();  // the last one frees what they shared
}

TEMPLATE_TEST_CASE("thousands leave at once, others come, and nobody is picked who is not there",
                   "[balance]", round_robin, uniform_random, weighted_random, smooth_weighted,
                   earliest_deadline, static_stride, power_of_two, least_request, peak_ewma) {
  constexpr std::uint32_t many = 2000;
  backend_list given(many);
  for (std::uint32_t i = 0; i < many; ++i) given[i] = {1.0 + i % 3, i % 2};
  auto pool = balancer_of<TestType>(given);
  synod::splitmix64 random{1};
  synod::splitmix64 draw{2};
  std::vector<typename load_balancer<TestType>::permit> calls(100);
  instant now{1};
  std::vector<bool> there(many, true);
  for (int round = 0; round < 12; ++round) {
    for (std::uint32_t i = 0; i < many; ++i) {
      if (draw.below(3) != 0) continue;
      if (there[i]) {
        REQUIRE(pool.remove(i).code == synod::errc::ok);
        there[i] = false;
      } else if (round < 10) {
        std::uint32_t const added = pool.add({2.0, i % 2}, now).value();
        there[added] = true;
      }
    }
    for (auto& call : calls) {
      now = now + synod::microseconds(draw.below(1000));
      call.finish(draw.below(4) == 0 ? call_outcome::failure : call_outcome::success, now);
      call = pool.pick(now, random);
      REQUIRE(call.backend() < many);
      REQUIRE(there[call.backend()]);
    }
  }
  for (std::uint32_t i = 0; i < many; ++i) {
    if (there[i]) REQUIRE(pool.remove(i).code == synod::errc::ok);
  }
  CHECK(picked(pool, now, random) == no_backend);
  CHECK(pool.size() == 0);
}

TEMPLATE_TEST_CASE("no policy picks the unhealthy but in a panic, and none the drained",
                   "[balance]", round_robin, uniform_random, weighted_random, smooth_weighted,
                   earliest_deadline, static_stride, power_of_two, least_request, peak_ewma) {
  auto pool = balancer_of<TestType>({{1}, {2}, {3}, {1}, {5}});
  synod::splitmix64 random{1};
  int in_panic = 0;
  for (int i = 0; i < 500; ++i) {
    auto const changed = static_cast<std::uint32_t>(random.below(5));
    REQUIRE(pool.set_health(changed, static_cast<backend_health>(random.below(3)), {}).code ==
            synod::errc::ok);
    std::vector<backend_health> all;
    for (std::uint32_t n = 0; n < 5; ++n) all.push_back(pool.state_of(n).health);
    auto const count = [&](backend_health of) { return std::count(all.begin(), all.end(), of); };
    std::uint32_t const next = picked(pool, instant{}, random);
    REQUIRE((next == no_backend) == (count(backend_health::drained) == 5));
    if (next == no_backend || all[next] == backend_health::healthy) continue;
    REQUIRE(all[next] == backend_health::unhealthy);
    REQUIRE(count(backend_health::healthy) < count(backend_health::unhealthy));
    ++in_panic;
  }
  CHECK(in_panic > 0);
}

TEST_CASE("without backends there is an answer", "[balance]") {
  auto none = load_balancer<peak_ewma>::make({}).value();
  CHECK(picks(none, 2) == "--");
  CHECK(none.add({}, {}).error().code == errc::exhausted);
  CHECK(none.reserve(1).code == synod::errc::ok);
  CHECK(none.add({}, {}).value() == 0);
  CHECK(picks(none, 2) == "aa");
  CHECK(none.remove(0).code == synod::errc::ok);
  CHECK(picks(none, 1) == "-");
  CHECK(none.remove(7).code == errc::unknown);
  CHECK(none.remove(7).place == 7);
  CHECK(none.set_health(no_backend, backend_health::healthy, {}).code == errc::unknown);
  CHECK(none.reserve(synod::max_backends + 1).code == errc::too_large);
}

TEST_CASE("weights of zero, infinity and no number are refused", "[balance]") {
  using limits = std::numeric_limits<double>;
  auto pool = balancer_of<earliest_deadline>(equal_backends(2));
  for (double const bad : {0.0, -0.0, -1.0, limits::infinity(), -limits::infinity(),
                           limits::quiet_NaN(), -limits::quiet_NaN(), 1e-10, 1.1e9, 5e-324}) {
    CAPTURE(bad);
    auto const made = load_balancer<earliest_deadline>::make({{1}, {bad}});
    CHECK(made.error().code == errc::bad_input);
    CHECK(made.error().place == 1);
    CHECK(pool.set_weight(0, bad).code == errc::bad_input);
    CHECK(pool.add({bad}, {}).error().code == errc::bad_input);
  }
  CHECK(pool.state_of(0).weight == 1);
  CHECK(load_balancer<round_robin>::make({{1, 16}}).error().code == errc::bad_input);
  CHECK(load_balancer<static_stride>::make({{0}}));  // where it means "not known yet"
}

TEST_CASE("options that make no sense are refused", "[balance]") {
  double const none = std::numeric_limits<double>::quiet_NaN();
  using least = load_balancer<least_request>;
  CHECK(least::make({{}}, {.bias = -1}).error().code == errc::bad_option);
  CHECK(least::make({{}}, {.bias = none}).error().code == errc::bad_option);
  CHECK(least::make({{}}, {.slow_start = {.aggression = 0}}).error().code == errc::bad_option);
  CHECK(least::make({{}}, {.slow_start = {.min_weight = none}}).error().code == errc::bad_option);
  CHECK(least::make({{}}, {.slow_start = {.min_weight = 0}}).error().code == errc::bad_option);
  CHECK(load_balancer<peak_ewma>::make({{}}, {.decay = {}}).error().code == errc::bad_option);
}

TEST_CASE("the unhealthy get nothing until there are too few others",
          "[balance][lb_panic_at_threshold]") {
  auto pool = balancer_of<round_robin>(equal_backends(4));
  REQUIRE(pool.set_health(1, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(pool, 6) == "acdacd");
  REQUIRE(pool.set_health(2, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(pool, 4) == "adad");  // 50 % is not below 50 %
  CHECK_FALSE(pool.load_of_zone(0, {}).panic);
  REQUIRE(pool.set_health(3, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(pool, 4) == "abcd");
  CHECK(pool.load_of_zone(0, {}).panic);
  REQUIRE(pool.set_health(0, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(pool, 4) == "abcd");

  auto calm = balancer_of<round_robin>(equal_backends(2), {}, {.zones = {.panic_percent = 0}});
  REQUIRE(calm.set_health(0, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(calm, 2) == "bb");
  REQUIRE(calm.set_health(1, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(calm, 2) == "--");
}

TEST_CASE("without a panic, the last healthy one of a thousand is picked", "[balance]") {
  auto pool = balancer_of<round_robin>(equal_backends(1000), {}, {.zones = {.panic_percent = 0}});
  for (std::uint32_t i = 1; i < 1000; ++i)
    REQUIRE(pool.set_health(i, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(pool, 3) == "aaa");
}

TEST_CASE("the drained get nothing, in a panic neither", "[balance][lb_panic_wakes_drained]") {
  auto pool = balancer_of<round_robin>(equal_backends(4));
  REQUIRE(pool.set_health(0, backend_health::drained, {}).code == synod::errc::ok);
  CHECK(picks(pool, 3) == "bcd");  // they do not count as sick: no panic
  for (std::uint32_t i = 1; i < 4; ++i)
    REQUIRE(pool.set_health(i, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(pool, 3) == "bcd");
  for (std::uint32_t i = 1; i < 4; ++i)
    REQUIRE(pool.set_health(i, backend_health::drained, {}).code == synod::errc::ok);
  CHECK(picks(pool, 1) == "-");
}

TEST_CASE("load overflows to the next zone as in Envoy", "[balance][lb_panic_despite_others]") {
  auto const loads = [](std::uint32_t near, std::uint32_t far) {
    return shares({{100, near}, {100, far}});
  };
  using both = std::vector<zone_load>;
  CHECK(loads(100, 100) == both{{100, false}, {0, false}});
  CHECK(loads(72, 100) == both{{100, false}, {0, false}});
  CHECK(loads(71, 100) == both{{99, false}, {1, false}});
  CHECK(loads(50, 100) == both{{70, false}, {30, false}});
  CHECK(loads(25, 100) == both{{35, false}, {65, false}});
  CHECK(loads(0, 100) == both{{0, false}, {100, false}});
  // 35 + 35 is less than 100: it is scaled up, and both panic. Then it goes by backends.
  CHECK(loads(25, 25) == both{{50, true}, {50, true}});
  // 28 + 70 is less than 100: only the first panics; what rounding leaves goes to it.
  CHECK(loads(20, 50) == both{{29, true}, {71, false}});
  CHECK(loads(0, 0) == both{{50, true}, {50, true}});
  CHECK(shares({{0, 0}, {0, 0}}) == both{{0, false}, {0, false}});
  CHECK(shares({{3, 0}, {0, 0}}, {.panic_percent = 0}) == both{{0, false}, {0, false}});
  CHECK(shares({{0, 0}, {3, 0}}) == both{{0, false}, {100, true}});
}

TEST_CASE("each zone has its own order, and gets its part", "[balance]") {
  auto pool = balancer_of<round_robin>({{1, 0}, {1, 2}, {1, 0}, {1, 2}});
  CHECK(picks(pool, 4) == "acac");
  REQUIRE(pool.set_health(0, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(pool.load_of_zone(0, {}).percent == 70);
  CHECK(pool.load_of_zone(2, {}).percent == 30);
  auto const all = counts(pool, 4, 10'000);
  CHECK(all[0] == 0);
  CHECK(std::abs(all[2] - 7000) < 150);
  CHECK(std::abs(all[1] - all[3]) <= 1);
}

TEMPLATE_TEST_CASE("a retry goes to a backend that was not tried, the nearest first",
                   "[balance][lb_retries_at_the_same]", least_request, peak_ewma,
                   earliest_deadline) {
  auto pool =
      balancer_of<TestType>({{.weight = 1000}, {}, {.zone = 2}, {.zone = 1}, {.zone = 1}, {}});
  REQUIRE(pool.set_health(4, backend_health::unhealthy, {}).code == synod::errc::ok);
  REQUIRE(pool.set_health(5, backend_health::drained, {}).code == synod::errc::ok);
  synod::splitmix64 random{1};
  std::vector<typename load_balancer<TestType>::permit> calls;  // so that 0 looks ever better
  std::vector<std::uint32_t> tried{0};
  for (std::uint32_t const next : {1u, 3u, 2u}) {
    for (int i = 0; i < 20; ++i) {
      calls.push_back(pool.pick({}, random, tried));
      REQUIRE(calls.back().backend() == next);
    }
    tried.push_back(next);
  }
  CHECK(pool.state_of(0).active == 0);
  CHECK(picked(pool, instant{}, random, tried) <= 1);  // all were tried: as if none were
  // Earlier lists are forgotten, and a number that no backend has is ignored.
  CHECK(picked(pool, instant{}, random, std::vector<std::uint32_t>{no_backend, 1, 0}) > 1);
  for (std::uint32_t i = 0; i < 6; ++i) REQUIRE(pool.remove(i).code == synod::errc::ok);
  CHECK(picked(pool, instant{}, random, tried) == no_backend);
}

TEST_CASE("slow start has Envoy's formula", "[balance][lb_new_ones_starve]") {
  slow_start const linear{.window = seconds(60)};
  CHECK(linear.part(seconds(0)) == Catch::Approx(0.1));
  CHECK(linear.part(seconds(6)) == Catch::Approx(0.1));
  CHECK(linear.part(seconds(30)) == Catch::Approx(0.5));
  CHECK(linear.part(seconds(60)) == 1);
  CHECK(linear.part(seconds(6000)) == 1);
  slow_start const fast{.window = seconds(60), .aggression = 2};
  CHECK(fast.part(seconds(0)) == Catch::Approx(std::sqrt(1.0 / 60)));
  CHECK(fast.part(seconds(15)) == Catch::Approx(0.5));
  CHECK(slow_start{}.part({}) == 1);
}

TEST_CASE("a backend that turns healthy starts slowly again", "[balance][lb_slow_start_once]") {
  auto pool =
      balancer_of<earliest_deadline>(equal_backends(2), {.slow_start = {.window = seconds(100)}});
  // Those that are there from the start are not new, also where the clock begins at 0.
  CHECK(counts(pool, 2, 1000) == std::vector<int>{500, 500});
  instant now{seconds(1000).ns};
  REQUIRE(pool.set_health(0, backend_health::unhealthy, now).code == synod::errc::ok);
  now = now + seconds(1000);
  REQUIRE(pool.set_health(0, backend_health::healthy, now).code == synod::errc::ok);
  now = now + seconds(25);
  REQUIRE(pool.set_health(0, backend_health::healthy, now).code ==
          synod::errc::ok);  // told again: nothing new
  auto const all = counts(pool, 2, 1000, now);
  CHECK(std::abs(all[0] - 200) <= 2);  // 0.25 : 1
  CHECK(counts(pool, 2, 1000, now + seconds(75)) == std::vector<int>{500, 500});

  auto least = balancer_of<least_request>(
      equal_backends(1), {.slow_start = {.window = seconds(100)}}, {.capacity = 2});
  REQUIRE(least.add({}, now).value() == 1);
  CHECK(std::abs(counts(least, 2, 1100, now)[1] - 100) <= 2);
}

TEST_CASE("where all backends are new, a slow start changes no share", "[balance]") {
  auto pool =
      balancer_of<earliest_deadline>({}, {.slow_start = {.window = seconds(100)}}, {.capacity = 2});
  for (double const weight : {1.0, 3.0}) REQUIRE(pool.add({weight}, {1}));
  CHECK(counts(pool, 2, 400, {1}) == std::vector<int>{100, 300});
}

TEST_CASE("least request is two choices again when the last slow start is over", "[balance]") {
  auto pool =
      balancer_of<least_request>({{}}, {.slow_start = {.window = seconds(30)}}, {.capacity = 2});
  instant const came = instant{} + seconds(100);
  REQUIRE(pool.add({}, came).value() == 1);
  CHECK(counts(pool, 2, 110, came)[1] <= 11);
  auto two = balancer_of<power_of_two>(equal_backends(2));
  CHECK(picks(pool, 40, came + seconds(30)) == picks(two, 40));
}

TEST_CASE("load balancers print themselves", "[balance]") {
  auto pool = balancer_of<round_robin>(equal_backends(3));
  synod::splitmix64 random{1};
  auto const call = pool.pick({}, random);
  REQUIRE(pool.set_health(2, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(synod::to_text(pool) == "3 backends, 2 of them healthy, 1 requests");
  CHECK(synod::to_text(pool.state_of(0)) == "healthy, 1 requests");
  CHECK(synod::to_text(pool.state_of(3)) == "not there");
  CHECK(synod::to_text(pool.load_of_zone(0, {})) == "100 %");
  CHECK(synod::to_text(call_outcome::cancelled) == "cancelled");
}
