// SPDX-License-Identifier: BSL-1.0
// Options out of range, clocks that step back, and extreme times.
#include <cstdint>
#include <limits>
#include <string_view>
#include <vector>

#include "synod/resilience.hpp"
#include "tests/support/catch.hpp"

using synod::call_outcome;
using synod::duration;
using synod::instant;
using synod::milliseconds;
using synod::seconds;

namespace {

template <class Result>
bool is_bad_option(Result const& made) {
  return !made && made.error().code == synod::errc::bad_option;
}

constexpr instant after(duration span) { return instant{} + span; }

template <class Limit>
void complete_call(Limit& limit, instant began, duration latency,
                   call_outcome how = call_outcome::success) {
  auto permit = limit.admit(began);
  REQUIRE(permit);
  permit.finish(how, began + latency);
}

/// Has measured an ideal latency of 10 ms, from 100 s on.
synod::envoy_gradient_limit measured_limit() {
  auto limit = synod::envoy_gradient_limit::make(
                   {.min_limit = 4, .measure_jitter = 0, .measure_calls = 1}, 1)
                   .value();
  complete_call(limit, after(seconds(100)), milliseconds(10));
  return limit;
}

}  // namespace

TEST_CASE("each bound of an option is checked") {
  using envoy = synod::envoy_gradient_limit;
  using synod::outlier_detector;
  duration const too_long{(std::uint64_t{1} << 60) + 1};
  CHECK(is_bad_option(envoy::make({.measure_interval = {}}, 1)));
  CHECK(is_bad_option(envoy::make({.measure_jitter = 1.1}, 1)));
  CHECK(is_bad_option(envoy::make({.quantile = -0.1}, 1)));
  CHECK(is_bad_option(envoy::make({.buffer = 101}, 1)));
  CHECK(is_bad_option(outlier_detector::make({.max_ejection_time = too_long})));
  CHECK(is_bad_option(outlier_detector::make({.max_ejection_jitter = too_long})));
  CHECK(is_bad_option(outlier_detector::make({.base_ejection_time = {}})));
  CHECK(is_bad_option(outlier_detector::make({.deviations = 2e6})));
  CHECK(is_bad_option(synod::retry_throttle::make({.token_ratio = 1001})));
}

TEST_CASE("an adaptive throttle uses the options that it was made with") {
  auto throttle = synod::adaptive_throttle::make({.multiplier = 1, .window = seconds(1)}).value();
  synod::splitmix64 random{1};
  throttle.admit({}, random).finish(call_outcome::success, {});
  throttle.admit({}, random).finish(call_outcome::failure, {});
  CHECK(throttle.rejection_probability({}) == Catch::Approx(1.0 / 3));
  CHECK(throttle.rejection_probability(after(seconds(2))) == 0);
}

TEST_CASE("a breaker that watches only slow calls judges them on less than its window") {
  auto breaker =
      synod::circuit_breaker::make({.minimum_calls = 2, .failure_percent = 0, .probes = 1}).value();
  complete_call(breaker, {}, seconds(61));
  CHECK(name_of(breaker.state()) == std::string_view{"closed"});
  complete_call(breaker, {}, seconds(61));
  CHECK(name_of(breaker.state()) == std::string_view{"open"});
  complete_call(breaker, after(seconds(200)), seconds(1));
  CHECK(breaker.state() == synod::breaker_state::closed);
}

TEST_CASE(
    "Envoy's limit admits no more than its limit, and ignores calls from before a measurement") {
  auto limit = measured_limit();
  std::vector<synod::call_permit<synod::envoy_gradient_limit>> calls(4);
  for (auto& call : calls) call = limit.admit(after(seconds(101)));
  CHECK_FALSE(limit.admit(after(seconds(101))));
  calls[0].finish(call_outcome::success, after(seconds(200)));
  CHECK(limit.measuring());
  CHECK(limit.ideal_latency() == milliseconds(10));
}

TEST_CASE("Envoy's limit does not take a fast failure for a fast server") {
  auto const limit_after = [](duration latency, call_outcome how) {
    auto limit = measured_limit();
    complete_call(limit, after(milliseconds(100'020)), latency, how);
    complete_call(limit, after(seconds(101)), {}, call_outcome::cancelled);
    return limit.limit();
  };
  CHECK(limit_after(milliseconds(10), call_outcome::success) == 7);  // 4 × 1.25 + √5
  CHECK(limit_after({}, call_outcome::failure) == 7);
  CHECK(limit_after({}, call_outcome::success) == 10);  // the gradient is at most 2
  CHECK(limit_after(milliseconds(50), call_outcome::failure) == 4);
}

TEST_CASE("Envoy's limit starts its intervals again after the clock steps back") {
  auto limit = measured_limit();
  complete_call(limit, after(seconds(200)), milliseconds(10));  // a second measurement
  complete_call(limit, after(seconds(1)), milliseconds(10));
  complete_call(limit, after(seconds(2)), {}, call_outcome::cancelled);
  CHECK(limit.limit() == 7);
  complete_call(limit, after(seconds(61)), {}, call_outcome::cancelled);
  CHECK(limit.measuring());
}

TEST_CASE("Gradient2 ignores cancelled calls, and samples again after the clock steps back") {
  auto limit = synod::gradient2_limit::make({.sample_calls = 1}).value();
  complete_call(limit, after(seconds(100)), milliseconds(10));
  complete_call(limit, after(seconds(100)), seconds(5), call_outcome::cancelled);
  complete_call(limit, after(seconds(105)), {});
  complete_call(limit, after(seconds(1)), milliseconds(10));
  CHECK(limit.usual_latency() == duration{});
  complete_call(limit, after(seconds(3)), milliseconds(10));
  CHECK(limit.usual_latency() == milliseconds(10));
}

TEST_CASE("times beyond what a policy can represent are clamped") {
  duration const day = seconds(86'400);
  synod::latency_histogram latencies;
  latencies.record(day);
  CHECK(latencies.quantile(0.5) == day);

  synod::basic_phi_detector<2> detector =
      synod::basic_phi_detector<2>::make({.pause = seconds(86'400'000)}).value();
  CHECK(detector.mean() == 0);
  CHECK(detector.deviation() == 0);
  for (std::uint64_t i = 0; i < 3; ++i) detector.heartbeat({i * 100 * day.ns});
  CHECK(detector.mean() == 0x1p50);

  constexpr auto most = std::numeric_limits<std::uint64_t>::max();
  auto bucket = synod::token_bucket::make({.tokens = 1, .per = day, .capacity = most}).value();
  REQUIRE(bucket.try_take({}, most));
  CHECK(bucket.ready_at({}, most) == instant{most});
}

TEST_CASE("a timer before the start of a call does nothing") {
  synod::retry_policy const retry;
  auto call = synod::resilient(1, retry);
  CHECK(call.timer({}).empty());
  CHECK(call.start({})[0].what == synod::call_action::send);
}
