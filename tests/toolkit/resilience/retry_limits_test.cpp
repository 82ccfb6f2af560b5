// SPDX-License-Identifier: BSL-1.0
// Retry budget (Finagle) and retry throttle (gRPC).
#include <cstdint>
#include <limits>

#include "synod/resilience/retry_budget.hpp"
#include "synod/resilience/retry_throttle.hpp"
#include "tests/support/catch.hpp"

using synod::instant;
using synod::milliseconds;
using synod::retry_budget;
using synod::retry_throttle;
using synod::seconds;

namespace {

instant at_ms(std::uint64_t ms) { return instant{} + milliseconds(ms); }

int withdraw_all(retry_budget& budget, instant now) {
  int paid = 0;
  while (budget.try_withdraw(now)) ++paid;
  return paid;
}

}  // namespace

TEST_CASE("a new budget has its reserve: 10 retries a second for 10 seconds") {
  retry_budget budget;
  CHECK(budget.balance(at_ms(0)) == 100);
  CHECK(withdraw_all(budget, at_ms(0)) == 100);
}

TEST_CASE("a fifth of the requests may be retried") {
  auto budget = retry_budget::make({.retry_ratio = 0.2, .min_retries_per_second = 0}).value();
  for (int i = 0; i < 4; ++i) budget.deposit(at_ms(0));
  CHECK(!budget.try_withdraw(at_ms(0)));
  budget.deposit(at_ms(0));
  CHECK(budget.try_withdraw(at_ms(0)));
  CHECK(!budget.try_withdraw(at_ms(0)));
}

TEST_CASE("with a ratio above one, each request allows for several retries") {
  auto budget = retry_budget::make({.retry_ratio = 2, .min_retries_per_second = 0}).value();
  budget.deposit(at_ms(0));
  CHECK(withdraw_all(budget, at_ms(0)) == 2);
}

TEST_CASE("without a ratio only the reserve is there, and it comes back",
          "[credits_never_expire]") {
  auto budget = retry_budget::make({.retry_ratio = 0, .min_retries_per_second = 3}).value();
  for (int i = 0; i < 1000; ++i) budget.deposit(at_ms(0));
  CHECK(withdraw_all(budget, at_ms(0)) == 30);
  CHECK(withdraw_all(budget, at_ms(9'000)) == 0);
  CHECK(withdraw_all(budget, at_ms(11'000)) == 30);
}

TEST_CASE("requests stop counting after the ttl", "[credits_never_expire]") {
  auto budget =
      retry_budget::make({.retry_ratio = 0.5, .min_retries_per_second = 0, .ttl = seconds(2)})
          .value();
  for (int i = 0; i < 100; ++i) budget.deposit(at_ms(0));
  CHECK(budget.balance(at_ms(1'700)) == 50);
  CHECK(budget.balance(at_ms(3'900)) == 0);
}

TEST_CASE("retries of a steady client are a fifth of its requests, and the reserve") {
  retry_budget budget;
  int retries = 0;
  for (std::uint64_t ms = 0; ms < 100'000; ++ms) {  // 1000 requests a second, all of which fail
    budget.deposit(at_ms(ms));
    if (budget.try_withdraw(at_ms(ms))) ++retries;
  }
  CHECK(retries >= 20'000);
  CHECK(retries <= 20'000 + 10 * 100 + 100);
}

TEST_CASE("a budget bears clocks that stand, jump and step back") {
  retry_budget budget;
  CHECK(withdraw_all(budget, at_ms(50'000)) == 100);
  CHECK(withdraw_all(budget, at_ms(50'000)) == 0);    // stands: nothing expires
  CHECK(withdraw_all(budget, at_ms(10)) == 0);        // back: the window begins anew ...
  CHECK(withdraw_all(budget, at_ms(12'000)) == 100);  // ... and ends in time
  CHECK(withdraw_all(budget, instant{std::numeric_limits<std::uint64_t>::max()}) == 100);
}

TEST_CASE("a budget refuses rates that are no numbers") {
  for (double const bad : {-0.1, 0.0001, 1001.0, std::numeric_limits<double>::infinity(),
                           std::numeric_limits<double>::quiet_NaN()}) {
    CAPTURE(bad);
    CHECK(!retry_budget::make({.retry_ratio = bad}));
  }
  CHECK(!retry_budget::make({.ttl = milliseconds(999)}));
  CHECK(!retry_budget::make({.ttl = seconds(61)}));
  // The greatest that there can be do not overflow.
  auto vast =
      retry_budget::make(
          {.retry_ratio = 0.001, .min_retries_per_second = ~std::uint32_t{0}, .ttl = seconds(60)})
          .value();
  CHECK(vast.balance(at_ms(0)) == std::uint64_t{60} * ~std::uint32_t{0});
}

TEST_CASE("retries need more than half of the tokens", "[throttle_opens_at_half]") {
  retry_throttle throttle;  // 10 tokens, a success gives back a tenth
  for (int i = 0; i < 4; ++i) throttle.failed();
  CHECK(throttle.allows_retry());
  throttle.failed();
  CHECK(!throttle.allows_retry());  // exactly half
  throttle.succeeded();
  CHECK(throttle.allows_retry());  // 5.1
}

TEST_CASE("tokens stay between none and all") {
  retry_throttle throttle;
  for (int i = 0; i < 1000; ++i) throttle.failed();
  for (int i = 0; i < 50; ++i) throttle.succeeded();
  CHECK(!throttle.allows_retry());  // 5 of 10
  throttle.succeeded();
  CHECK(throttle.allows_retry());
  for (int i = 0; i < 1000; ++i) throttle.succeeded();
  CHECK(throttle == retry_throttle{});
}

TEST_CASE("a throttle knows three decimals of its ratio") {
  auto throttle = retry_throttle::make({.max_tokens = 2, .token_ratio = 0.2909}).value();
  throttle.failed();
  throttle.failed();  // 0
  for (int i = 0; i < 3; ++i) throttle.succeeded();
  CHECK(!throttle.allows_retry());  // 0.87
  throttle.succeeded();
  CHECK(throttle.allows_retry());  // 1.16
  for (double const bad : {0.0, 0.0009, -1.0, std::numeric_limits<double>::quiet_NaN()}) {
    CHECK(!retry_throttle::make({.token_ratio = bad}));
  }
  CHECK(!retry_throttle::make({.max_tokens = 0}));
  CHECK(!retry_throttle::make({.max_tokens = 1001}));
}
