// SPDX-License-Identifier: BSL-1.0
// The classical results, in virtual time.
#include <cstdint>

#include "synod/resilience.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/resilience/classics.hpp"

using namespace synod::test;
using synod::backoff_jitter;
using synod::instant;
using synod::milliseconds;
using synod::seconds;

TEST_CASE("without a budget, retries keep a server down that has long recovered") {
  std::uint32_t const all = stall_run::calls_a_second;
  stall_run const free = after_a_stall();
  CHECK(free.answered[4] == all);
  for (std::size_t second = 15; second < 20; ++second) CHECK(free.answered[second] < all / 10);
  CHECK(free.load > 2.5);

  synod::retry_budget budget;
  stall_run const frugal = after_a_stall(budget);
  CHECK(frugal.answered[4] == all);
  for (std::size_t second = 15; second < 20; ++second) CHECK(frugal.answered[second] == all);
  CHECK(frugal.load < 1.2);

  synod::retry_throttle throttle;
  stall_run const throttled = after_a_stall(throttle);
  for (std::size_t second = 15; second < 20; ++second) CHECK(throttled.answered[second] == all);
  CHECK(throttled.load < 1.1);
}

TEST_CASE("without jitter, clients that were refused together come back together") {
  herd const together = serve_a_herd(backoff_jitter::none);
  CHECK(together.requests > 40'000);  // ten are served each time: 1000 + 990 + 980 + …
  CHECK(together.served.back() > instant{} + seconds(90));
  for (auto const jitter :
       {backoff_jitter::full, backoff_jitter::equal, backoff_jitter::decorrelated}) {
    herd const spread = serve_a_herd(jitter);
    CHECK(spread.requests < 10'000);
    CHECK(spread.served.back() < instant{} + seconds(5));
  }
}

TEST_CASE("a second copy after the 95th percentile cuts the tail for a twentieth more load") {
  hedge_run const plain = call_without_hedging();
  CHECK(plain.load == 1);
  CHECK(plain.quantile(0.99) > milliseconds(500));
  hedge_run const hedged = call_with_hedging();
  CHECK(hedged.quantile(0.99) < milliseconds(35));
  CHECK(hedged.quantile(0.5) < milliseconds(11));
  CHECK(hedged.load < 1.07);
}

TEST_CASE("a breaker spares a dead server, and finds it when it is back") {
  synod::circuit_breaker breaker;
  std::uint64_t reached = 0;
  std::uint64_t answered = 0;
  for (std::uint64_t ms = 0; ms < 1'000'000; ++ms) {  // 1000 calls a second
    instant const now = instant{} + milliseconds(ms);
    bool const alive = ms < 100'000 || ms >= 700'000;
    auto permit = breaker.admit(now);
    if (!permit) continue;
    reached += alive ? 0 : 1;
    answered += alive ? 1 : 0;
    permit.finish(alive ? synod::call_outcome::success : synod::call_outcome::failure, now);
  }
  CHECK(reached < 50 + 10 * 10 + 1);  // of 600 000: what opened it, and ten probes a minute
  CHECK(answered > 100'000 + 300'000 - 61'000);  // it is back within the minute
}
