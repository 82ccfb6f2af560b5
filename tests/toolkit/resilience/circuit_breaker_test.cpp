// SPDX-License-Identifier: BSL-1.0
#include <chrono>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include "synod/resilience/circuit_breaker.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/would_admit.hpp"

using synod::breaker_options;
using synod::breaker_state;
using synod::call_outcome;
using synod::circuit_breaker;
using synod::instant;
using synod::milliseconds;
using synod::seconds;
using synod::test::would_admit;

namespace {

using permit = synod::call_permit<circuit_breaker>;

instant at_s(std::uint64_t s) { return instant{} + seconds(s); }

breaker_options const small{
    .window = 4, .minimum_calls = 4, .failure_percent = 50, .open_for = seconds(10), .probes = 3};

/// One call that ends at once; false where it was refused.
bool call(circuit_breaker& breaker, instant now, call_outcome how) {
  permit one = breaker.admit(now);
  return one.finish(how, now);
}

/// Opened at second 0.
circuit_breaker open_breaker(breaker_options const& options = small) {
  auto breaker = circuit_breaker::make(options).value();
  for (int i = 0; i < 4; ++i) call(breaker, at_s(0), call_outcome::failure);
  REQUIRE(breaker.state() == breaker_state::open);
  return breaker;
}

}  // namespace

TEST_CASE("a breaker opens at its rate of failures, not before enough calls") {
  auto breaker = circuit_breaker::make(small).value();
  call(breaker, at_s(0), call_outcome::failure);
  call(breaker, at_s(0), call_outcome::failure);
  call(breaker, at_s(0), call_outcome::success);
  CHECK(breaker.state() == breaker_state::closed);  // 3 calls
  call(breaker, at_s(0), call_outcome::success);
  CHECK(breaker.state() == breaker_state::open);  // 50 % is enough
  CHECK(!would_admit(breaker, at_s(9)));
}

TEST_CASE("without options a breaker is that of Resilience4j") {
  circuit_breaker breaker;
  for (int i = 0; i < 100; ++i) {
    REQUIRE(call(breaker, at_s(0), i < 50 ? call_outcome::failure : call_outcome::success));
  }
  CHECK(!would_admit(breaker, at_s(59)));
  for (int i = 0; i < 9; ++i) call(breaker, at_s(60), call_outcome::success);
  CHECK(breaker.state() == breaker_state::half_open);
  call(breaker, at_s(60), call_outcome::success);
  CHECK(breaker.state() == breaker_state::closed);
}

TEST_CASE("the last calls count, the oldest goes first") {
  auto breaker = circuit_breaker::make(small).value();
  call(breaker, at_s(0), call_outcome::failure);
  for (int i = 0; i < 4; ++i) call(breaker, at_s(0), call_outcome::success);
  call(breaker, at_s(0), call_outcome::failure);  // the first one is forgotten
  CHECK(breaker.state() == breaker_state::closed);
  call(breaker, at_s(0), call_outcome::failure);
  CHECK(breaker.state() == breaker_state::open);
}

TEST_CASE("slow calls open a breaker too") {
  auto options = small;
  options.slow_call = seconds(1);
  options.slow_percent = 75;
  auto breaker = circuit_breaker::make(options).value();
  auto const take = [&](synod::duration span) {
    breaker.admit(at_s(0)).finish(call_outcome::success, at_s(0) + span);
  };
  take(seconds(1));  // not slower than that
  take(milliseconds(1001));
  take(milliseconds(1001));
  CHECK(breaker.state() == breaker_state::closed);
  take(milliseconds(1001));
  CHECK(breaker.state() == breaker_state::open);
}

TEST_CASE("failures in a row open a breaker before there are enough calls for a rate") {
  auto breaker = circuit_breaker::make({.consecutive_failures = 3}).value();
  auto const after = [&](std::vector<call_outcome> const& calls) {
    for (call_outcome const how : calls) call(breaker, at_s(0), how);
    return breaker.state();
  };
  auto const yes = call_outcome::success;
  auto const no = call_outcome::failure;
  CHECK(after({no, no, yes, no, no}) == breaker_state::closed);
  CHECK(after({no}) == breaker_state::open);
}

TEST_CASE("a probe that failed is not in a row with the failures after the breaker has closed") {
  circuit_breaker breaker =
      open_breaker({.consecutive_failures = 2, .open_for = seconds(10), .probes = 3});
  call(breaker, at_s(10), call_outcome::success);
  call(breaker, at_s(10), call_outcome::success);
  call(breaker, at_s(10), call_outcome::failure);
  REQUIRE(breaker.state() == breaker_state::closed);
  call(breaker, at_s(10), call_outcome::failure);
  CHECK(breaker.state() == breaker_state::closed);
  call(breaker, at_s(10), call_outcome::failure);
  CHECK(breaker.state() == breaker_state::open);
}

TEST_CASE("the call that makes a breaker half-open is a probe", "[transition_is_no_probe]") {
  circuit_breaker breaker = open_breaker();
  CHECK(!would_admit(breaker, at_s(9)));
  CHECK(breaker.state() == breaker_state::open);
  std::vector<permit> probes;
  for (int i = 0; i < 3; ++i) probes.push_back(breaker.admit(at_s(10)));
  CHECK(breaker.state() == breaker_state::half_open);
  CHECK(probes[2]);
  CHECK(!would_admit(breaker, at_s(10)));
}

TEST_CASE("a half-open breaker does not open the floodgates", "[half_open_floods]") {
  circuit_breaker breaker = open_breaker();
  std::vector<permit> admitted;
  for (int i = 0; i < 1000; ++i) {
    if (permit one = breaker.admit(at_s(10))) admitted.push_back(std::move(one));
  }
  CHECK(admitted.size() == 3);
}

TEST_CASE("probes decide when all have ended, whatever the minimum of calls",
          "[minimum_rules_half_open]") {
  auto options = small;
  options.probes = 2;
  circuit_breaker breaker = open_breaker(options);
  call(breaker, at_s(10), call_outcome::failure);
  CHECK(breaker.state() == breaker_state::half_open);
  call(breaker, at_s(11), call_outcome::failure);
  CHECK(breaker.state() == breaker_state::open);
  CHECK(!would_admit(breaker, at_s(20)));  // open from second 11 on

  call(breaker, at_s(21), call_outcome::success);
  call(breaker, at_s(21), call_outcome::success);
  CHECK(breaker.state() == breaker_state::closed);
  call(breaker, at_s(21), call_outcome::failure);  // the window has begun anew
  CHECK(breaker.state() == breaker_state::closed);
}

TEST_CASE("a breaker without a rate closes only when no probe fails") {
  auto breaker = circuit_breaker::make({.failure_percent = 0,
                                        .slow_percent = 0,
                                        .consecutive_failures = 1,
                                        .open_for = seconds(1),
                                        .probes = 3})
                     .value();
  call(breaker, at_s(0), call_outcome::failure);
  REQUIRE(breaker.state() == breaker_state::open);
  call(breaker, at_s(1), call_outcome::success);
  call(breaker, at_s(1), call_outcome::failure);
  call(breaker, at_s(1), call_outcome::success);
  CHECK(breaker.state() == breaker_state::open);
}

TEST_CASE("probes that never end do not keep a breaker half-open", "[probes_get_stuck]") {
  circuit_breaker breaker = open_breaker();
  std::vector<permit> silent;
  for (int i = 0; i < 3; ++i) silent.push_back(breaker.admit(at_s(10)));
  CHECK(!would_admit(breaker, at_s(69)));
  for (int i = 0; i < 3; ++i) call(breaker, at_s(70), call_outcome::success);
  CHECK(breaker.state() == breaker_state::closed);
}

TEST_CASE("only the permits of silent probes go to other calls") {
  circuit_breaker breaker = open_breaker();
  call(breaker, at_s(10), call_outcome::success);
  std::vector<permit> probes;
  for (std::uint64_t const second : {10u, 10u, 70u, 70u}) {
    probes.push_back(breaker.admit(at_s(second)));
    REQUIRE(probes.back());
  }
  CHECK(!would_admit(breaker, at_s(70)));
}

TEST_CASE("a probe that answers after its permit went to another call says nothing",
          "[old_calls_are_judged]") {
  circuit_breaker breaker = open_breaker();
  std::vector<permit> silent;
  for (int i = 0; i < 3; ++i) silent.push_back(breaker.admit(at_s(10)));
  permit other = breaker.admit(at_s(70));
  REQUIRE(other);
  for (permit& late : silent) late.finish(call_outcome::failure, at_s(71));
  CHECK(breaker.state() == breaker_state::half_open);
}

TEST_CASE("cancelled and forgotten probes give their permits back at once") {
  circuit_breaker breaker = open_breaker();
  for (int i = 0; i < 100; ++i) {
    permit forgotten = breaker.admit(at_s(10));
    REQUIRE(forgotten);
    if (i % 2 == 0) forgotten.finish(call_outcome::cancelled, at_s(10));
  }
  for (int i = 0; i < 3; ++i) CHECK(call(breaker, at_s(10), call_outcome::success));
  CHECK(breaker.state() == breaker_state::closed);
}

TEST_CASE("calls from before the breaker opened do not judge its probes",
          "[old_calls_are_judged]") {
  auto breaker = circuit_breaker::make(small).value();
  std::vector<permit> slow;
  for (int i = 0; i < 20; ++i) slow.push_back(breaker.admit(at_s(0)));
  for (int i = 0; i < 4; ++i) call(breaker, at_s(0), call_outcome::failure);
  permit probe = breaker.admit(at_s(10));
  REQUIRE(breaker.state() == breaker_state::half_open);
  for (permit& old : slow) old.finish(call_outcome::failure, at_s(11));
  CHECK(breaker.state() == breaker_state::half_open);
}

TEST_CASE("a permit counts once", "[permit_returns_twice]") {
  auto breaker = circuit_breaker::make(small).value();
  permit one = breaker.admit(at_s(0));
  CHECK(one.finish(call_outcome::failure, at_s(0)));
  for (int i = 0; i < 10; ++i) CHECK(!one.finish(call_outcome::failure, at_s(0)));
  CHECK(breaker.state() == breaker_state::closed);
  permit moved = breaker.admit(at_s(0));
  one = std::move(moved);
  CHECK(one.finish(call_outcome::success, at_s(0)));
  CHECK(!permit{}.finish(call_outcome::failure, at_s(0)));
}

TEST_CASE("a breaker bears clocks that stand and step back") {
  circuit_breaker breaker = open_breaker();  // at second 0
  CHECK(!would_admit(breaker, at_s(0)));
  auto late = circuit_breaker::make(small).value();
  for (int i = 0; i < 4; ++i) call(late, at_s(1'000'000), call_outcome::failure);
  CHECK(!would_admit(late, at_s(5)));  // back: the wait begins anew
  CHECK(!would_admit(late, at_s(14)));
  CHECK(would_admit(late, at_s(15)));
  // A call that ends before it began took no time.
  auto backwards = circuit_breaker::make(small).value();
  for (int i = 0; i < 4; ++i) {
    backwards.admit(at_s(9)).finish(call_outcome::success, at_s(1));
  }
  CHECK(backwards.state() == breaker_state::closed);
}

TEST_CASE("a breaker refuses options that make no sense") {
  double const nan = std::numeric_limits<double>::quiet_NaN();
  double const infinity = std::numeric_limits<double>::infinity();
  CHECK(!circuit_breaker::make({.window = 0}));
  CHECK(!circuit_breaker::make({.window = 1025}));
  CHECK(!circuit_breaker::make({.probes = 0}));
  for (double const bad : {-1.0, 100.1, nan, infinity}) {
    CHECK(!circuit_breaker::make({.failure_percent = bad}));
    CHECK(!circuit_breaker::make({.slow_percent = bad}));
  }
  CHECK(!circuit_breaker::make({.failure_percent = 0, .slow_percent = 0}));
}

TEST_CASE("a rate is judged exactly") {
  // 7 % of 100 is 7, though 0.07 × 100 is a little more.
  auto breaker = circuit_breaker::make({.failure_percent = 7}).value();
  for (int i = 0; i < 93; ++i) call(breaker, at_s(0), call_outcome::success);
  for (int i = 0; i < 6; ++i) call(breaker, at_s(0), call_outcome::failure);
  CHECK(breaker.state() == breaker_state::closed);
  call(breaker, at_s(0), call_outcome::failure);
  CHECK(breaker.state() == breaker_state::open);
}

TEST_CASE("times in options have a unit, and a breaker stays open for some", "[breaker]") {
  auto const takes = [](auto time) { return requires(breaker_options o) { o.open_for = {time}; }; };
  CHECK_FALSE(takes(std::uint64_t{30}));
  CHECK(breaker_options{.open_for = std::chrono::duration<double>{0.5}}.open_for.ns == 500'000'000);
  CHECK_FALSE(circuit_breaker::make({.open_for = seconds(0)}));
}
