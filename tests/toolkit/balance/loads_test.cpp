// SPDX-License-Identifier: BSL-1.0
// Policies that draw and policies that look at what is under way: shares, distinct choices,
// formulas.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/support/catch.hpp"
#include "tests/toolkit/balance/picking.hpp"

using namespace synod::test;
using synod::call_outcome;
using synod::instant;
using synod::least_request;
using synod::load_balancer;
using synod::milliseconds;
using synod::peak_ewma;
using synod::power_of_two;
using synod::seconds;
using synod::uniform_random;
using synod::weighted_random;

namespace {

constexpr instant start{1'000'000'000'000};

template <class Policy>
int fullest(std::uint32_t backends) {
  auto pool = balancer_of<Policy>(equal_backends(backends));
  std::vector<typename load_balancer<Policy>::permit> calls;
  synod::splitmix64 random{1};
  for (std::uint32_t i = 0; i < backends; ++i) calls.push_back(pool.pick({}, random));
  std::uint32_t most = 0;
  for (std::uint32_t i = 0; i < backends; ++i) most = std::max(most, pool.state_of(i).active);
  return static_cast<int>(most);
}

// A request that takes so long and ends so; who got it.
template <class Pool>
std::uint32_t serve(Pool& pool, synod::splitmix64& random, instant at, synod::duration latency,
                    call_outcome how = call_outcome::success) {
  auto call = pool.pick(at, random);
  std::uint32_t const backend = call.backend();
  call.finish(how, at + latency);
  return backend;
}

// Two backends that have answered in these times, both at `start`. Nobody is ejected.
load_balancer<peak_ewma> two_known(synod::duration a, synod::duration b) {
  auto pool = balancer_of<peak_ewma>(equal_backends(2), {},
                                     {.outliers = {.consecutive_failures = 0, .minimum_hosts = 0}});
  synod::splitmix64 random{1};
  auto first = pool.pick({0}, random);
  auto second = pool.pick({0}, random);  // the other one, since the first has not answered
  REQUIRE(first.backend() + second.backend() == 1);
  if (first.backend() == 1) std::swap(first, second);
  first.finish(call_outcome::success, {a.ns});
  second.finish(call_outcome::success, {b.ns});
  return pool;
}

}  // namespace

TEST_CASE("random picks are uniform, without the bias of a remainder",
          "[balance][lb_random_by_remainder]") {
  auto pool = balancer_of<uniform_random>(equal_backends(7));
  synod::splitmix64 random{1};
  synod::splitmix64 same = random;
  for (int i = 0; i < 100; ++i) REQUIRE(picked(pool, instant{}, random) == same.below(7));
  CHECK(chi_squared(counts(pool, 7, 70'000), std::vector<double>(7, 1)) < 22.5);  // p = 0.001
}

TEST_CASE("weighted random picks are in proportion", "[balance]") {
  std::vector<double> const weights{5, 1, 0.25, 3, 3, 1e-9, 7.75};
  backend_list given;
  for (double const weight : weights) given.push_back({weight});
  auto pool = balancer_of<weighted_random>(given);
  auto all = counts(pool, 7, 200'000);
  CHECK(all[5] == 0);
  all.erase(all.begin() + 5);
  CHECK(chi_squared(all, {5, 1, 0.25, 3, 3, 7.75}) < 20.5);  // p = 0.001, 5 degrees of freedom

  REQUIRE(pool.set_weight(0, 100).code == synod::errc::ok);
  all = counts(pool, 7, 115'000);
  CHECK(std::abs(all[0] - 100'000) < 500);
}

TEST_CASE("weighted random is in proportion within each zone", "[balance]") {
  auto pool = balancer_of<weighted_random>({{1}, {2}, {4}, {1, 1}, {2, 1}, {}, {}, {}});
  for (std::uint32_t i = 5; i < 8; ++i)
    REQUIRE(pool.set_health(i, synod::backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(chi_squared(counts(pool, 5, 20'000), {10, 20, 40, 10, 20}) < 18.5);  // p = 0.001
}

TEST_CASE("weighted random serves thousands of backends evenly", "[balance]") {
  auto pool = balancer_of<weighted_random>(equal_backends(1000));
  CHECK(chi_squared(counts(pool, 1000, 100'000), std::vector<double>(1000, 1)) < 1143);
}

TEST_CASE("the two choices are two", "[balance][lb_two_may_be_one]") {
  auto pool = balancer_of<power_of_two>(equal_backends(2));
  synod::splitmix64 random{1};
  std::vector<load_balancer<power_of_two>::permit> calls;
  for (int i = 0; i < 200; ++i) {
    calls.push_back(pool.pick({}, random));
    std::uint32_t const a = pool.state_of(0).active;
    std::uint32_t const b = pool.state_of(1).active;
    REQUIRE(std::max(a, b) - std::min(a, b) <= 1);
  }
  auto alone = balancer_of<power_of_two>(equal_backends(1));
  CHECK(picks(alone, 3) == "aaa");
}

TEST_CASE("two choices favour nobody while all are idle", "[balance]") {
  auto pool = balancer_of<power_of_two>(equal_backends(10));
  CHECK(chi_squared(counts(pool, 10, 100'000), std::vector<double>(10, 1)) < 27.9);  // p = 0.001
}

TEST_CASE("two choices keep the fullest backend low", "[balance]") {
  CHECK(fullest<uniform_random>(10'000) >= 6);  // ln n / ln ln n = 4.1, plus a constant
  CHECK(fullest<power_of_two>(10'000) <= 4);    // ln ln n / ln 2 = 3.2
  CHECK(fullest<least_request>(10'000) <= 4);
}

TEST_CASE("in a panic the healthier of two is picked", "[balance]") {
  auto pool = balancer_of<power_of_two>(equal_backends(3));
  REQUIRE(pool.set_health(0, synod::backend_health::unhealthy, {}).code == synod::errc::ok);
  REQUIRE(pool.set_health(1, synod::backend_health::unhealthy, {}).code == synod::errc::ok);
  auto const all = counts(pool, 3, 3000);
  CHECK(std::abs(all[2] - 2000) < 150);  // whenever it is one of the two
  CHECK(all[0] > 400);
}

TEST_CASE("least request has Envoy's formula and order in each zone, ties included", "[balance]") {
  double const bias = GENERATE(0.0, 0.5, 1.0, 2.0);
  std::uint32_t const size = GENERATE(2u, 3u, 10u);  // of the healthy half of each zone
  CAPTURE(bias, size);
  backend_list given;
  for (std::uint32_t i = 0; i < 4 * size; ++i) given.push_back({1.0 + i % 3, i % 2});
  auto pool = balancer_of<least_request>(given, {.bias = bias});
  std::multimap<double, std::uint32_t> due[2];  // equal deadlines stay in the order they were set
  for (std::uint32_t i = 0; i < 2 * size; ++i) {
    due[i % 2].emplace(1 / given[i].weight, i);
    REQUIRE(pool.set_health(2 * size + i, synod::backend_health::unhealthy, {}).code ==
            synod::errc::ok);
  }
  std::vector<load_balancer<least_request>::permit> calls(3 * size);
  synod::splitmix64 random{1};
  for (int i = 0; i < 500; ++i) {
    auto call = pool.pick({}, random);
    auto& zone = due[call.backend() % 2];
    auto const [deadline, expected] = *zone.begin();
    REQUIRE(call.backend() == expected);
    zone.erase(zone.begin());
    double const requests = pool.state_of(expected).active;  // those before this one, plus 1
    zone.emplace(deadline + 1 / (given[expected].weight / std::pow(requests, bias)), expected);
    calls[random.below(calls.size())] = std::move(call);
  }
}

TEST_CASE("least request prefers who answers faster", "[balance]") {
  auto pool = balancer_of<least_request>({{1}, {1.000001}});
  std::vector<load_balancer<least_request>::permit> slow;  // backend 0 never answers
  synod::splitmix64 random{1};
  for (int i = 0; i < 1000; ++i) {
    auto call = pool.pick({}, random);
    if (call.backend() == 0) slow.push_back(std::move(call));
  }
  CHECK(slow.size() < 60);  // the sum of 1 .. k is about 1000
}

TEST_CASE("peak EWMA multiplies the cost with the requests under way", "[balance]") {
  auto pool = two_known(milliseconds(95), milliseconds(10));
  synod::splitmix64 random{1};
  std::vector<load_balancer<peak_ewma>::permit> calls;
  for (int i = 0; i < 9; ++i) {  // 10 (i + 1) < 95
    calls.push_back(pool.pick({95'000'000}, random));
    REQUIRE(calls.back().backend() == 1);
  }
  CHECK(picked(pool, instant{95'000'000}, random) == 0);  // 95 < 100
}

TEST_CASE("peak EWMA follows a peak at once and forgets it by time",
          "[balance][lb_decay_by_sample]") {
  auto pool = two_known(milliseconds(100), milliseconds(10));
  synod::splitmix64 random{1};
  instant now = start;
  // While the clock stands, no number of fast answers makes the slow one better.
  for (int i = 0; i < 1000; ++i) REQUIRE(serve(pool, random, now, {}) == 1);
  {
    std::vector<load_balancer<peak_ewma>::permit> busy;
    while (busy.size() < 10) busy.push_back(pool.pick(now, random));
    for (int i = 0; i < 1000; ++i) REQUIRE(serve(pool, random, now, {}) == 0);
  }
  CHECK(picked(pool, now, random) == 1);
  // The fast one answers in 50 ms once and costs as much at once. Of the slow one 100 e^(-t/10 s)
  // is left, which is 50 after 6.9 s.
  pool = two_known(milliseconds(100), milliseconds(10));
  now = {100'000'000};
  auto const left_after = [&](synod::duration pause) {
    auto copy = two_known(milliseconds(100), milliseconds(10));
    instant const then = now + pause;
    REQUIRE(serve(copy, random, then, milliseconds(50)) == 1);
    return picked(copy, then + milliseconds(50), random);
  };
  CHECK(left_after(milliseconds(6500)) == 1);
  CHECK(left_after(milliseconds(7300)) == 0);
}

TEST_CASE("peak EWMA picks by Finagle's formula", "[balance]") {
  struct known {
    double cost = 0;
    instant at;
    std::uint32_t active = 0;

    void observe(double x, instant now) {
      double const left = std::exp(-static_cast<double>((now - at).ns) / 1e6);
      cost = x > cost ? x : cost * left + x * (1 - left);
      at = now;
    }
    double load() const { return cost == 0 && active != 0 ? 1e15 + active : cost * (active + 1); }
  };
  std::vector<known> all(5);
  auto pool = balancer_of<peak_ewma>(equal_backends(5), {.decay = milliseconds(1)});
  std::vector<load_balancer<peak_ewma>::permit> calls(8);
  std::vector<instant> began(8);
  synod::splitmix64 random{1};
  synod::splitmix64 draw{2};
  instant now = start;
  for (std::size_t i = 0; i < 50'000; ++i) {
    now = now + synod::microseconds(draw.below(i % 10'000 == 0 ? 400'000 : 100));  // or a pause
    auto& call = calls[i % 8];
    if (call) {
      known& one = all[call.backend()];
      --one.active;
      one.observe(static_cast<double>((now - began[i % 8]).ns), now);
      call.finish(call_outcome::success, now);
    }
    synod::splitmix64 same = random;
    std::uint64_t const a = same.below(5);
    std::uint64_t b = same.below(4);
    b += b >= a ? 1 : 0;
    all[a].observe(0, now);
    all[b].observe(0, now);
    double const more = all[b].load() - all[a].load();
    call = pool.pick(now, random);
    began[i % 8] = now;
    if (std::abs(more) > 1e-9 * all[a].load()) REQUIRE(call.backend() == (more < 0 ? b : a));
    ++all[call.backend()].active;
  }
}

TEST_CASE("an unknown backend gets one request and is waited for", "[balance]") {
  auto pool = two_known(milliseconds(1), milliseconds(1));
  REQUIRE(pool.remove(0).code == synod::errc::ok);
  REQUIRE(pool.add({}, {1'000'000}).value() == 0);  // nothing is left of what its predecessor cost
  synod::splitmix64 random{1};
  auto first = pool.pick({2'000'000}, random);
  CHECK(first.backend() == 0);
  for (int i = 0; i < 100; ++i) REQUIRE(serve(pool, random, {2'000'000}, {}) == 1);
  first.finish(call_outcome::success, {2'100'000});
  CHECK(picked(pool, instant{2'100'000}, random) == 0);
}

TEST_CASE("to fail fast is not to be fast", "[balance][lb_failures_look_fast]") {
  auto pool = two_known(milliseconds(10), milliseconds(10));
  synod::splitmix64 random{1};
  instant now = start;
  int failed = 0;
  for (int i = 0; i < 5000; ++i) {
    now = now + milliseconds(20);
    auto call = pool.pick(now, random);
    bool const fails = call.backend() == 1;
    failed += fails ? 1 : 0;
    if (fails) {
      call.finish(call_outcome::failure, now);
    } else {
      call.finish(call_outcome::success, now + milliseconds(10));
    }
  }
  CHECK(failed < 3000);
}

TEST_CASE("a backend that never worked is not tried over and over", "[balance]") {
  auto pool = two_known(milliseconds(10), milliseconds(10));
  REQUIRE(pool.remove(1).code == synod::errc::ok);
  REQUIRE(pool.add({}, start).value() == 1);
  synod::splitmix64 random{1};
  instant now = start;
  int failed = 0;
  for (int i = 0; i < 1000; ++i) {  // 10 s
    now = now + milliseconds(10);
    auto call = pool.pick(now, random);
    failed += call.backend() == 1 ? 1 : 0;
    call.finish(call.backend() == 1 ? call_outcome::failure : call_outcome::success,
                now + milliseconds(call.backend() == 1 ? 0 : 10));
  }
  CHECK(failed == 1);
}

TEST_CASE("a cancelled request only tells of slowness", "[balance]") {
  auto pool = two_known(milliseconds(10), milliseconds(11));
  synod::splitmix64 random{1};
  instant const now{11'000'000};
  for (int i = 0; i < 10; ++i) {
    REQUIRE(serve(pool, random, now, {}, call_outcome::cancelled) == 0);
  }
  REQUIRE(serve(pool, random, now, milliseconds(30), call_outcome::cancelled) == 0);
  CHECK(picked(pool, now + milliseconds(30), random) == 1);
}

TEST_CASE("a request that ends before it began took no time", "[balance]") {
  auto pool = two_known(milliseconds(10), milliseconds(11));
  synod::splitmix64 random{1};
  instant const now{11'000'000};
  auto call = pool.pick(now, random);
  REQUIRE(call.backend() == 0);
  call.finish(call_outcome::success, {1});
  CHECK(picked(pool, now, random) == 0);
}
