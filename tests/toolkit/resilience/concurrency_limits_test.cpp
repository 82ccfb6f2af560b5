// SPDX-License-Identifier: BSL-1.0
// Adaptive limits (Netflix, Envoy), the histogram under one of them, and adaptive throttling.
#include <cstdint>
#include <limits>
#include <vector>

#include "synod/resilience/adaptive_throttle.hpp"
#include "synod/resilience/envoy_gradient_limit.hpp"
#include "synod/resilience/gradient2_limit.hpp"
#include "synod/resilience/latency_histogram.hpp"
#include "tests/support/catch.hpp"

using synod::adaptive_throttle;
using synod::call_outcome;
using synod::duration;
using synod::envoy_gradient_limit;
using synod::gradient2_limit;
using synod::instant;
using synod::latency_histogram;
using synod::milliseconds;
using synod::minutes;
using synod::seconds;
using synod::splitmix64;

namespace {

constexpr double not_a_number = std::numeric_limits<double>::quiet_NaN();
instant at_ms(std::uint64_t ms) { return instant{} + milliseconds(ms); }

}  // namespace

TEST_CASE("gradient2 follows Netflix's formula") {
  auto limit = gradient2_limit::make({.initial_limit = 100,
                                      .max_limit = 100,
                                      .queue_size = 0,
                                      .smoothing = 1,
                                      .tolerance = 1,
                                      .long_window = 3})
                   .value();
  auto const usual_us = [&] { return limit.usual_latency().ns / 1000; };
  limit.on_sample(milliseconds(1000), 100);
  limit.on_sample(milliseconds(100), 100);
  CHECK(usual_us() == 522'500);  // 550 ms are more than twice the latest: less 5 %
  limit.on_sample(milliseconds(300), 100);
  CHECK(usual_us() == 411'250);
  limit.on_sample(milliseconds(800), 100);
  CHECK(usual_us() == 605'625);
  CHECK(limit.limit() == 75);
}

TEST_CASE("gradient2 grows by its queue while latencies stay, and falls to half at once") {
  auto limit = gradient2_limit::make({.min_limit = 1, .smoothing = 1}).value();
  for (int i = 0; i < 3; ++i) limit.on_sample(milliseconds(10), limit.limit());
  CHECK(limit.limit() == 32);
  for (int i = 0; i < 50; ++i) limit.on_sample(milliseconds(10), limit.limit());
  CHECK(limit.limit() == 200);
  limit.on_sample(seconds(10), 200);
  CHECK(limit.limit() == 104);  // half, and 4
}

TEST_CASE("a limit does not grow while it is not used", "[limit_grows_unused]") {
  gradient2_limit limit;
  for (int i = 0; i < 100; ++i) limit.on_sample(milliseconds(10), 9);
  CHECK(limit.limit() == 20);
}

TEST_CASE("gradient2 lets its limit pass and samples calls by itself") {
  gradient2_limit limit;
  std::vector<synod::call_permit<gradient2_limit>> calls;
  for (std::uint64_t s = 0; s < 60; ++s) {
    calls.clear();
    while (auto one = limit.admit(at_ms(1000 * s))) calls.push_back(std::move(one));
    CHECK(limit.calls() == limit.limit());
    for (auto& one : calls) one.finish(call_outcome::success, at_ms(1000 * s + 10));
    CHECK(limit.calls() == 0);
  }
  CHECK(limit.limit() > 50);  // from 20, by 0.8 a second
}

TEST_CASE("a server that fails fast does not look like a fast one", "[fast_failures_are_fast]") {
  gradient2_limit limit;
  auto const call = [&](std::uint64_t ms, std::uint64_t takes, call_outcome how) {
    limit.admit(at_ms(ms)).finish(how, at_ms(ms + takes));
  };
  for (std::uint64_t i = 0; i < 100; ++i) call(100 * i, 50, call_outcome::success);
  REQUIRE(limit.usual_latency() == milliseconds(50));
  for (std::uint64_t i = 100; i < 1000; ++i) call(100 * i, 1, call_outcome::failure);
  CHECK(limit.usual_latency() == milliseconds(50));
}

TEST_CASE("latencies of zero change no limit") {
  gradient2_limit limit;
  for (int i = 0; i < 1000; ++i) {
    limit.admit(at_ms(500)).finish(call_outcome::success, at_ms(500));  // stands
    limit.admit(at_ms(500)).finish(call_outcome::success, at_ms(100));  // steps back
    limit.on_sample({}, 20);
  }
  CHECK(limit.limit() == 20);
  CHECK(limit.usual_latency() == duration{});
}

TEST_CASE("gradient2 refuses options that make no sense") {
  CHECK(!gradient2_limit::make({.min_limit = 0}));
  CHECK(!gradient2_limit::make({.initial_limit = 10, .min_limit = 20}));
  CHECK(!gradient2_limit::make({.initial_limit = 300}));
  for (double const bad : {0.0, 1.1, not_a_number})
    CHECK(!gradient2_limit::make({.smoothing = bad}));
  for (double const bad : {0.9, not_a_number, std::numeric_limits<double>::infinity()}) {
    CHECK(!gradient2_limit::make({.tolerance = bad}));
  }
  CHECK(!gradient2_limit::make({.long_window = 0}));
}

namespace {

/// Envoy's limit, and a server of a given latency.
struct envoy_client {
  envoy_gradient_limit limit =
      envoy_gradient_limit::make({.measure_jitter = 0, .measure_calls = 5}, 1).value();
  instant now = at_ms(1);

  void call(duration latency) {
    auto permit = limit.admit(now);
    REQUIRE(permit);
    now = now + latency;
    permit.finish(call_outcome::success, now);
  }
  /// Calls for one update interval; the limit after it.
  std::uint32_t update(duration latency) {
    instant const end = now + milliseconds(100);
    while (now < end) call(latency);
    return limit.limit();
  }
};

}  // namespace

TEST_CASE("Envoy's limit begins with a measurement and follows the gradient") {
  envoy_client client;
  CHECK(client.limit.measuring());
  CHECK(client.limit.limit() == 3);
  for (int i = 0; i < 5; ++i) client.call(milliseconds(5));
  CHECK(!client.limit.measuring());
  CHECK(client.limit.ideal_latency() == milliseconds(5));
  CHECK(client.update(milliseconds(5)) == 5);   // 3 × 1.25 = 3.75, and its root
  CHECK(client.update(milliseconds(5)) == 8);   // 6.25 + 2.5
  CHECK(client.update(milliseconds(5)) == 13);  // 10 + 3.16
  (void)client.update(milliseconds(50));        // still of the latencies before
  CHECK(client.update(milliseconds(50)) < 13);
}

TEST_CASE("Envoy's limit measures anew after its interval, with few calls at a time") {
  envoy_client client;
  for (int i = 0; i < 5; ++i) client.call(milliseconds(5));
  while (client.now < at_ms(59'000)) (void)client.update(milliseconds(5));
  CHECK(client.limit.limit() > 500);
  client.now = at_ms(60'100);
  (void)client.limit.admit(client.now);
  CHECK(client.limit.measuring());
  CHECK(client.limit.limit() == 3);
  for (int i = 0; i < 5; ++i) client.call(milliseconds(20));
  CHECK(client.limit.ideal_latency() == milliseconds(20));
  CHECK(client.limit.limit() > 500);  // as before
}

TEST_CASE("five updates at the least limit are a reason to measure") {
  envoy_client client;
  for (int i = 0; i < 5; ++i) client.call(milliseconds(5));
  int updates = 0;
  while (!client.limit.measuring()) {
    (void)client.update(milliseconds(90));
    REQUIRE(++updates < 20);
  }
  for (int i = 0; i < 5; ++i) client.call(milliseconds(90));
  CHECK(client.limit.ideal_latency() == milliseconds(90));
}

TEST_CASE("Envoy's limit refuses options that make no sense") {
  CHECK(!envoy_gradient_limit::make({.min_limit = 0}, 1));
  CHECK(!envoy_gradient_limit::make({.min_limit = 5, .max_limit = 4}, 1));
  CHECK(!envoy_gradient_limit::make({.update_interval = {}}, 1));
  CHECK(!envoy_gradient_limit::make({.measure_calls = 0}, 1));
  CHECK(!envoy_gradient_limit::make({.quantile = not_a_number}, 1));
  CHECK(!envoy_gradient_limit::make({.buffer = -0.1}, 1));
}

TEST_CASE("quantiles are at most a sixteenth too high") {
  latency_histogram latencies;
  CHECK(latencies.quantile(0.5) == duration{});
  for (std::uint64_t ms = 1; ms <= 1000; ++ms) latencies.record(milliseconds(ms));
  for (double const q : {0.01, 0.1, 0.5, 0.9, 0.95, 0.99}) {
    CAPTURE(q);
    double const exact = q * 1000;
    double const found = static_cast<double>(latencies.quantile(q).ns) / 1e6;
    CHECK(found >= exact);
    CHECK(found <= exact * 17 / 16);
  }
  CHECK(latencies.quantile(1) == milliseconds(1000));
  CHECK(latencies.quantile(7) == milliseconds(1000));
  CHECK(latencies.quantile(not_a_number) <= latencies.quantile(0.01));
  latencies.clear();
  latencies.record({});
  latencies.record(duration{~std::uint64_t{0}});
  CHECK(latencies.quantile(1) == duration{(std::uint64_t{1} << 42) - 1});  // the greatest it knows
}

TEST_CASE("a halved histogram follows new latencies") {
  latency_histogram latencies;
  for (int i = 0; i < 1000; ++i) latencies.record(milliseconds(10));
  for (int i = 0; i < 3; ++i) latencies.halve();
  CHECK(latencies.count() == 125);
  for (int i = 0; i < 1000; ++i) latencies.record(milliseconds(100));
  CHECK(latencies.quantile(0.5) == milliseconds(100));
  for (int i = 0; i < 12; ++i) latencies.halve();
  CHECK(latencies.count() == 0);
}

namespace {

/// The part of requests that reach a server which accepts that part of them.
double part_sent(double accepted, std::uint64_t requests) {
  adaptive_throttle throttle;
  splitmix64 random{11};
  std::uint64_t sent = 0;
  for (std::uint64_t i = 0; i < requests; ++i) {
    instant const now = at_ms(10 * i);
    auto permit = throttle.admit(now, random);
    if (!permit) continue;
    ++sent;
    bool const accepts = static_cast<double>(random.below(1000)) < 1000 * accepted;
    permit.finish(accepts ? call_outcome::success : call_outcome::failure, now);
  }
  return static_cast<double>(sent) / static_cast<double>(requests);
}

}  // namespace

TEST_CASE("a client that is refused sends less: twice of what is accepted") {
  CHECK(part_sent(1, 10'000) == 1);
  CHECK(part_sent(0.6, 10'000) == 1);  // below K there is nothing to refuse
  // A server that accepts a tenth of all: p = 1 − 2 × 0.1 × (1 − p), hence p = 1 without end;
  // what is left are the probes that keep the reckoning alive.
  CHECK(part_sent(0.1, 100'000) < 0.1);
  CHECK(part_sent(0, 100'000) > 0);
}

TEST_CASE("the probability of refusal is Google's, refused requests included",
          "[refused_are_no_requests]") {
  adaptive_throttle throttle;
  splitmix64 random{1};
  for (int i = 0; i < 10; ++i) {
    if (auto permit = throttle.admit({}, random)) permit.finish(call_outcome::failure, {});
  }
  CHECK(throttle.rejection_probability({}) == Catch::Approx(10.0 / 11));
  for (int i = 0; i < 90; ++i) {
    if (auto permit = throttle.admit({}, random)) permit.finish(call_outcome::failure, {});
  }
  CHECK(throttle.rejection_probability({}) == Catch::Approx(100.0 / 101));
  CHECK(throttle.rejection_probability(instant{} + minutes(3)) == 0);  // forgotten
}

TEST_CASE("a cancelled request says nothing to a throttle") {
  adaptive_throttle throttle;
  splitmix64 random{1};
  for (int i = 0; i < 100; ++i) {
    auto const forgotten = throttle.admit(at_ms(1000), random);
    REQUIRE(forgotten);
  }
  CHECK(throttle.rejection_probability(at_ms(1000)) == 0);
  for (double const bad : {0.9, not_a_number, std::numeric_limits<double>::infinity()}) {
    CHECK(!adaptive_throttle::make({.multiplier = bad}));
  }
  CHECK(!adaptive_throttle::make({.window = {}}));
}
