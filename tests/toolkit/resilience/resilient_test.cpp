// SPDX-License-Identifier: BSL-1.0
// The pipeline: traces of what it says to do, and what must hold whatever happens.
#include <array>
#include <cstdint>
#include <set>
#include <sstream>
#include <string>

#include "synod/resilience.hpp"
#include "tests/support/catch.hpp"

using synod::backoff_jitter;
using synod::bulkhead;
using synod::call_action;
using synod::call_failure;
using synod::call_outcome;
using synod::call_steps;
using synod::circuit_breaker;
using synod::hedging_policy;
using synod::instant;
using synod::milliseconds;
using synod::resilient;
using synod::retry_budget;
using synod::retry_policy;
using synod::retry_throttle;
using synod::seconds;
using synod::splitmix64;

namespace {

instant at_ms(std::uint64_t ms) { return instant{} + milliseconds(ms); }

std::string text(call_steps const& steps) {
  std::ostringstream out;
  for (auto const& step : steps) out << (&step == steps.begin() ? "" : "; ") << step;
  return out.str();
}

retry_policy three_attempts(synod::duration timeout = {}) {
  return retry_policy::make(
             {.max_attempts = 3,
              .attempt_timeout = timeout,
              .backoff = {.base = milliseconds(100), .jitter = backoff_jitter::none}})
      .value();
}
hedging_policy copies(std::uint32_t n, std::uint64_t delay_ms) {
  return hedging_policy::make({.max_attempts = n, .delay = milliseconds(delay_ms)}).value();
}

}  // namespace

TEST_CASE("a call without policies is one attempt") {
  auto call = resilient(1);
  CHECK(text(call.start(at_ms(0), at_ms(1000))) == "send 1 until 1 s; wait until 1 s");
  CHECK(text(call.answered(1, at_ms(10))) == "succeed 1");
  CHECK(call.ended());
  auto other = resilient(1);
  (void)other.start(at_ms(0));
  CHECK(text(other.failed(1, at_ms(10))) == "fail 1");
}

TEST_CASE("a call is retried after pauses, so often") {
  auto const retry = three_attempts();
  auto call = resilient(1, retry);
  CHECK(text(call.start(at_ms(0))) == "send 1 until never; wait until never");
  CHECK(text(call.failed(1, at_ms(50))) == "wait until 150 ms");
  CHECK(text(call.timer(at_ms(149))) == "wait until 150 ms");  // too early: no harm
  CHECK(text(call.timer(at_ms(150))) == "send 2 until never; wait until never");
  CHECK(text(call.failed(2, at_ms(160))) == "wait until 360 ms");
  CHECK(text(call.timer(at_ms(360))) == "send 3 until never; wait until never");
  CHECK(text(call.failed(3, at_ms(400))) == "fail 3");
}

TEST_CASE("what the server says of the next attempt overrides the pause") {
  auto const retry = three_attempts();
  auto call = resilient(1, retry);
  (void)call.start(at_ms(0));
  CHECK(text(call.pushed_back(1, seconds(2), at_ms(50))) == "wait until 2.05 s");
  auto other = resilient(1, retry);
  (void)other.start(at_ms(0));
  CHECK(text(other.failed(1, at_ms(50), call_failure::fatal)) == "fail 1");
}

TEST_CASE("the deadline ends a call, its attempts and its pauses") {
  auto const retry = three_attempts(milliseconds(100));
  auto call = resilient(1, retry);
  CHECK(text(call.start(at_ms(0), at_ms(250))) == "send 1 until 100 ms; wait until 100 ms");
  CHECK(text(call.timer(at_ms(100))) == "cancel 1; wait until 200 ms");
  CHECK(text(call.answered(1, at_ms(120))) == "");  // too late: another is waited for
  CHECK(text(call.timer(at_ms(200))) == "send 2 until 250 ms; wait until 250 ms");
  CHECK(text(call.timer(at_ms(250))) == "cancel 2; expire");
  CHECK(text(call.timer(at_ms(300))) == "");
  auto late = resilient(1, retry);
  CHECK(text(late.start(at_ms(250), at_ms(250))) == "expire");
  CHECK(late.attempts() == 0);
}

TEST_CASE("an attempt that is silent until the deadline counts as a failure") {
  auto breaker = circuit_breaker::make({.consecutive_failures = 1}).value();
  auto call = resilient(1, breaker);
  (void)call.start(at_ms(0), at_ms(250));
  CHECK(text(call.timer(at_ms(250))) == "cancel 1; expire");
  CHECK(breaker.state() == synod::breaker_state::open);
}

TEST_CASE("copies follow by the rules of gRPC, the first answer cancels the others",
          "[losers_run_on]") {
  auto const hedge = copies(4, 500);
  auto call = resilient(1, hedge);
  CHECK(text(call.start(at_ms(1))) == "send 1 until never; wait until 501 ms");
  CHECK(text(call.timer(at_ms(501))) == "send 2 until never; wait until 1.001 s");
  CHECK(text(call.timer(at_ms(1001))) == "send 3 until never; wait until 1.501 s");
  CHECK(text(call.timer(at_ms(1501))) == "send 4 until never; wait until never");
  CHECK(text(call.answered(3, at_ms(1600))) == "cancel 1; cancel 2; cancel 4; succeed 3");
}

TEST_CASE("a hedged call has one to five attempts") {
  CHECK(!hedging_policy::make({.max_attempts = 0}));
  CHECK(hedging_policy::make({.max_attempts = 5}));
  CHECK(!hedging_policy::make({.max_attempts = 6}));
}

TEST_CASE("a failed copy calls for the next one at once", "[hedges_wait_after_a_failure]") {
  auto const hedge = copies(3, 500);
  auto call = resilient(1, hedge);
  (void)call.start(at_ms(0));
  CHECK(text(call.failed(1, at_ms(100))) == "send 2 until never; wait until 600 ms");
  CHECK(text(call.pushed_back(2, milliseconds(300), at_ms(200))) == "wait until 500 ms");
  CHECK(text(call.timer(at_ms(500))) == "send 3 until never; wait until never");
  CHECK(text(call.failed(3, at_ms(600))) == "fail 3");
}

TEST_CASE("a fatal failure cancels the other copies") {
  auto const hedge = copies(4, 0);
  auto call = resilient(1, hedge);
  CHECK(text(call.start(at_ms(0))) ==
        "send 1 until never; send 2 until never; send 3 until never; send 4 until never; "
        "wait until never");
  CHECK(text(call.failed(2, at_ms(9), call_failure::fatal)) ==
        "cancel 1; cancel 3; cancel 4; fail 2");
}

TEST_CASE("retries and copies share attempts") {
  auto const retry = three_attempts();
  auto const hedge = copies(2, 50);
  auto call = resilient(1, hedge, retry);
  CHECK(text(call.start(at_ms(0))) == "send 1 until never; wait until 50 ms");
  CHECK(text(call.timer(at_ms(50))) == "send 2 until never; wait until never");
  CHECK(text(call.failed(1, at_ms(60))) == "wait until never");
  CHECK(text(call.failed(2, at_ms(70))) == "wait until 170 ms");  // none is under way: a pause
  CHECK(text(call.timer(at_ms(170))) == "send 3 until never; wait until 220 ms");
  CHECK(text(call.timer(at_ms(220))) == "wait until never");  // there is no fourth
  CHECK(text(call.answered(3, at_ms(230))) == "succeed 3");
}

TEST_CASE("retries and copies need the budget and the throttle", "[copies_are_free]") {
  auto const retry = three_attempts();
  auto const hedge = copies(2, 50);
  auto budget = retry_budget::make({.retry_ratio = 0.5, .min_retries_per_second = 0}).value();
  auto first = resilient(1, retry, budget);
  (void)first.start(at_ms(0));
  CHECK(text(first.failed(1, at_ms(1))) == "fail 1");  // one request deposits half a retry
  auto second = resilient(1, hedge, budget);
  (void)second.start(at_ms(2));
  CHECK(text(second.timer(at_ms(52))) == "send 2 until never; wait until never");
  auto third = resilient(1, hedge, budget);
  (void)third.start(at_ms(60));
  CHECK(text(third.timer(at_ms(110))) == "wait until never");

  retry_throttle throttle;
  for (int i = 0; i < 4; ++i) throttle.failed();
  auto fourth = resilient(1, retry, throttle);
  (void)fourth.start(at_ms(0));
  CHECK(text(fourth.failed(1, at_ms(1))) == "fail 1");  // the fifth failure: half is left
}

TEST_CASE("requests that never left this machine blame no server") {
  auto const retry = three_attempts();
  retry_throttle throttle;
  auto breaker = circuit_breaker::make({.consecutive_failures = 1}).value();
  auto call = resilient(1, retry, throttle, breaker);
  (void)call.start(at_ms(0));
  CHECK(text(call.failed(1, at_ms(0), call_failure::unsent)) == "wait until 100 ms");
  CHECK(throttle == retry_throttle{});
  CHECK(breaker.state() == synod::breaker_state::closed);
}

TEST_CASE("a breaker refuses calls, and retries of calls") {
  auto const retry = three_attempts(milliseconds(10));
  auto breaker = circuit_breaker::make({.consecutive_failures = 2}).value();
  auto call = resilient(1, retry, breaker);
  (void)call.start(at_ms(0));
  (void)call.timer(at_ms(10));  // silence is a failure
  (void)call.timer(at_ms(110));
  CHECK(text(call.failed(2, at_ms(111))) == "wait until 311 ms");
  CHECK(breaker.state() == synod::breaker_state::open);
  CHECK(text(call.timer(at_ms(311))) == "fail 2");
  auto next = resilient(1, retry, breaker);
  CHECK(text(next.start(at_ms(400))) == "refuse");
}

TEST_CASE("a policy that refuses gives back what others have admitted") {
  bulkhead wide{5};
  bulkhead full{0};
  auto call = resilient(1, wide, full);
  CHECK(text(call.start(at_ms(0))) == "refuse");
  CHECK(wide.calls() == 0);
}

TEST_CASE("a caller may give up") {
  bulkhead calls{5};
  auto const hedge = copies(2, 0);
  auto call = resilient(1, calls, hedge);
  (void)call.start(at_ms(0));
  CHECK(calls.calls() == 2);
  CHECK(text(call.cancel(at_ms(1))) == "cancel 1; cancel 2");
  CHECK(calls.calls() == 0);
  CHECK(text(call.answered(1, at_ms(2))) == "");
  {
    auto forgotten = resilient(1, calls);
    (void)forgotten.start(at_ms(0));
    CHECK(calls.calls() == 1);
  }
  CHECK(calls.calls() == 0);
}

TEST_CASE("whatever happens, a call ends once, in time, and keeps no permit") {
  splitmix64 random{2026};
  auto const draw = [&](std::uint64_t n) { return random.below(n); };
  std::array<int, 7> ends{};
  for (int run = 0; run < 20'000; ++run) {
    auto const max_attempts = static_cast<std::uint32_t>(1 + draw(6));
    auto const retry = retry_policy::make({.max_attempts = max_attempts,
                                           .attempt_timeout = milliseconds(draw(40)),
                                           .backoff = {.base = milliseconds(1 + draw(20))}})
                           .value();
    auto const hedge = copies(static_cast<std::uint32_t>(1 + draw(5)), draw(20));
    bulkhead calls{4};
    auto breaker = circuit_breaker::make({.consecutive_failures = 5}).value();
    auto call = resilient(random(), calls, retry, breaker, hedge);
    instant now = at_ms(draw(5));
    instant const deadline = now + milliseconds(draw(100));
    instant timer{};
    std::set<std::uint32_t> under_way;
    int finals = 0;
    auto const take = [&](call_steps const& steps) {
      for (auto const& step : steps) {
        REQUIRE(finals == 0);
        if (step.what == call_action::send) {
          REQUIRE(under_way.insert(step.attempt).second);
          REQUIRE(step.at <= deadline);
        } else if (step.what == call_action::cancel) {
          REQUIRE(under_way.erase(step.attempt) == 1);
        } else if (step.what == call_action::wait) {
          REQUIRE(&step + 1 == steps.end());
          REQUIRE(step.at > now);
          timer = step.at;
        } else {
          ++finals;
          ++ends[static_cast<std::size_t>(step.what)];
        }
      }
      REQUIRE(calls.calls() == under_way.size());
    };
    take(call.start(now, deadline));
    while (finals == 0) {
      now = now + milliseconds(draw(10));
      if (now >= timer) {
        now = timer;
        take(call.timer(now));
        continue;
      }
      auto const number = static_cast<std::uint32_t>(draw(8));  // also of attempts that are none
      std::uint64_t const what = draw(10);
      bool const known = under_way.erase(number) == 1;
      call_steps const steps = what == 0   ? call.answered(number, now)
                               : what == 1 ? call.pushed_back(number, milliseconds(draw(30)), now)
                               : what == 2 ? call.failed(number, now, call_failure::fatal)
                               : what < 6  ? call.failed(number, now)
                                           : call.timer(now);
      if (known && what >= 6) under_way.insert(number);
      if (!known && what < 6) REQUIRE(steps.empty());
      take(steps);
    }
    REQUIRE(under_way.empty());
    REQUIRE(calls.calls() == 0);
    REQUIRE(call.attempts() <= max_attempts);
    REQUIRE(now <= deadline);
    REQUIRE(call.timer(deadline).empty());
  }
  for (auto const end : {call_action::succeed, call_action::fail, call_action::expire}) {
    CHECK(ends[static_cast<std::size_t>(end)] > 500);
  }
}
