// SPDX-License-Identifier: BSL-1.0
#include <cstdint>

#include "synod/resilience/retry_policy.hpp"
#include "tests/support/catch.hpp"

using synod::backoff_jitter;
using synod::duration;
using synod::instant;
using synod::milliseconds;
using synod::no_deadline;
using synod::retried_call;
using synod::retry_policy;
using synod::splitmix64;

namespace {

instant at_ms(std::uint64_t ms) { return instant{} + milliseconds(ms); }

retry_policy four_attempts() {
  return retry_policy::make(
             {.max_attempts = 4,
              .attempt_timeout = milliseconds(300),
              .backoff = {.base = milliseconds(100), .jitter = backoff_jitter::none}})
      .value();
}

}  // namespace

TEST_CASE("a call has its attempts, the first included") {
  splitmix64 random{1};
  retried_call call{four_attempts()};
  CHECK(call.failed(at_ms(0), random) == at_ms(100));
  CHECK(call.failed(at_ms(110), random) == at_ms(310));
  CHECK(call.failed(at_ms(400), random) == at_ms(800));
  CHECK(call.attempts() == 4);
  CHECK(!call.failed(at_ms(900), random));
}

TEST_CASE("a pause that would last until the deadline is not waited for",
          "[pauses_pass_the_deadline]") {
  splitmix64 random{1};
  retried_call call{four_attempts(), at_ms(300)};
  CHECK(call.failed(at_ms(50), random) == at_ms(150));
  CHECK(!call.failed(at_ms(160), random));  // 160 + 200
  retried_call just{four_attempts(), at_ms(300)};
  CHECK(!just.failed(at_ms(200), random));  // at the deadline
}

TEST_CASE("no attempt outlives the call", "[attempts_outlive_the_call]") {
  retried_call const call{four_attempts(), at_ms(500)};
  CHECK(call.attempt_deadline(at_ms(0)) == at_ms(300));
  CHECK(call.attempt_deadline(at_ms(400)) == at_ms(500));
  retried_call const patient{retry_policy::make({.attempt_timeout = {}}).value(), at_ms(500)};
  CHECK(patient.attempt_deadline(at_ms(0)) == at_ms(500));
  CHECK(retried_call{retry_policy{}}.attempt_deadline(at_ms(0)) == no_deadline);
}

TEST_CASE("what the server says overrides the backoff, which begins anew",
          "[pushback_keeps_the_backoff]") {
  splitmix64 random{1};
  retried_call call{four_attempts()};
  CHECK(call.failed(at_ms(0), random) == at_ms(100));
  CHECK(call.pushed_back(milliseconds(700), at_ms(200)) == at_ms(900));
  CHECK(call.failed(at_ms(1000), random) == at_ms(1100));
  CHECK(!call.pushed_back(milliseconds(1), at_ms(1200)));  // all attempts are used up
}

TEST_CASE("a retry policy refuses zero attempts and a bad backoff") {
  CHECK(retry_policy::make({.max_attempts = 0}).error().code == synod::errc::bad_option);
  CHECK(!retry_policy::make({.backoff = {.base = duration{}}}));
  splitmix64 random{1};
  retried_call once{retry_policy::make({.max_attempts = 1}).value()};
  CHECK(!once.failed(at_ms(0), random));
}
