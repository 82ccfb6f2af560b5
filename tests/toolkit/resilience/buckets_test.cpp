// SPDX-License-Identifier: BSL-1.0
// Token bucket, leaky bucket, bulkhead.
#include <cstdint>
#include <limits>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/resilience/bulkhead.hpp"
#include "synod/resilience/leaky_bucket.hpp"
#include "synod/resilience/token_bucket.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/would_admit.hpp"

using synod::bulkhead;
using synod::call_outcome;
using synod::duration;
using synod::instant;
using synod::leaky_bucket;
using synod::milliseconds;
using synod::seconds;
using synod::token_bucket;
using synod::test::would_admit;

namespace {
constexpr std::uint64_t greatest = std::numeric_limits<std::uint64_t>::max();
instant at_ms(std::uint64_t ms) { return instant{} + milliseconds(ms); }
}  // namespace

TEST_CASE("a token bucket begins full and refills evenly") {
  auto bucket = token_bucket::make({.tokens = 10, .capacity = 3}).value();
  CHECK(bucket.try_take(at_ms(0), 3));
  CHECK(!bucket.try_take(at_ms(99)));
  CHECK(bucket.try_take(at_ms(100)));
  CHECK(!bucket.try_take(at_ms(199)));
  CHECK(bucket.available(at_ms(10'000)) == 3);
  CHECK(!bucket.try_take(at_ms(10'000), 4));
  CHECK(bucket.available(at_ms(10'000)) == 3);  // all or nothing
}

TEST_CASE("a full bucket saves no part of a token") {
  auto bucket = token_bucket::make({.tokens = 10, .capacity = 3}).value();
  REQUIRE(bucket.try_take(at_ms(1'050), 3));
  CHECK(!bucket.try_take(at_ms(1'149)));
  CHECK(bucket.try_take(at_ms(1'150)));
}

TEST_CASE("tokens come exactly, however often somebody looks", "[bucket_forgets_parts]") {
  auto bucket = token_bucket::make({.tokens = 7, .per = seconds(3), .capacity = 1000}).value();
  REQUIRE(bucket.try_take({}, 1000));
  synod::splitmix64 random{5};
  instant now{};
  std::uint64_t taken = 0;
  while (now < instant{} + seconds(300)) {
    now = now + duration{random.below(2'000'000)};
    if (bucket.try_take(now)) ++taken;
  }
  CHECK(taken == now.ns * 7 / 3'000'000'000);
}

TEST_CASE("a token bucket tells when tokens will be there, to the nanosecond") {
  auto bucket = token_bucket::make({.tokens = 3, .capacity = 5}).value();
  REQUIRE(bucket.try_take(at_ms(0), 5));
  auto const ready = bucket.ready_at(at_ms(0), 2);
  REQUIRE(ready == instant{666'666'667});
  CHECK(!bucket.try_take(instant{ready->ns - 1}, 2));
  CHECK(bucket.ready_at(instant{ready->ns - 1}, 2) == ready);
  CHECK(bucket.try_take(*ready, 2));
  CHECK(!bucket.ready_at(*ready, 6));  // never
  CHECK(bucket.ready_at(*ready, 0) == ready);
}

TEST_CASE("a pause of centuries fills a bucket, and no more", "[bucket_overflows]") {
  std::uint64_t const rate = std::uint64_t{1} << 40;
  auto bucket =
      token_bucket::make({.tokens = rate, .per = duration{1}, .capacity = greatest}).value();
  REQUIRE(bucket.try_take({}, greatest));
  instant const half{std::uint64_t{1} << 23};
  CHECK(bucket.available(half) == std::uint64_t{1} << 63);
  REQUIRE(bucket.try_take(half, std::uint64_t{1} << 63));
  CHECK(bucket.available(half + duration{std::uint64_t{1} << 24}) == greatest);  // 2^64 come
  CHECK(bucket.available(instant{greatest}) == greatest);
}

TEST_CASE("buckets bear clocks that stand and step back") {
  auto bucket = token_bucket::make({.tokens = 1, .capacity = 1}).value();
  CHECK(bucket.try_take(at_ms(90'000)));
  CHECK(!bucket.try_take(at_ms(90'000)));
  CHECK(!bucket.try_take(at_ms(5'000)));
  CHECK(!bucket.try_take(at_ms(5'999)));
  CHECK(bucket.try_take(at_ms(6'000)));

  auto leaky = leaky_bucket::make({.calls = 1, .capacity = 2}).value();
  CHECK(leaky.enter(at_ms(90'000)) == at_ms(90'000));
  CHECK(leaky.enter(at_ms(90'000)) == at_ms(91'000));
  CHECK(leaky.enter(at_ms(5'000)) == at_ms(7'000));  // as long as before the step
  CHECK(!leaky.enter(at_ms(5'000)));
}

TEST_CASE("calls leave a leaky bucket at an even pace, without drift", "[leak_drifts]") {
  auto bucket = leaky_bucket::make({.calls = 3, .capacity = 1'000'000}).value();
  std::vector<std::uint64_t> left;
  for (int i = 0; i < 4; ++i) left.push_back(bucket.enter({})->ns);
  CHECK(left == std::vector<std::uint64_t>{0, 333'333'334, 666'666'667, 1'000'000'000});
  for (int i = 4; i < 300'000; ++i) (void)bucket.enter({});
  CHECK(bucket.enter({}) == instant{} + seconds(100'000));
}

TEST_CASE("so many wait in a leaky bucket, and no more") {
  auto bucket = leaky_bucket::make({.calls = 10, .capacity = 2}).value();
  CHECK(bucket.enter(at_ms(0)) == at_ms(0));
  CHECK(bucket.enter(at_ms(0)) == at_ms(100));
  CHECK(bucket.enter(at_ms(0)) == at_ms(200));
  CHECK(!bucket.enter(at_ms(99)));
  CHECK(bucket.enter(at_ms(100)) == at_ms(300));
  CHECK(bucket.enter(at_ms(5000)) == at_ms(5000));  // what was not used is lost: no burst
  auto strict = leaky_bucket::make({.calls = 3, .capacity = 0}).value();
  CHECK(strict.enter(at_ms(0)));
  CHECK(!strict.enter(instant{333'333'333}));
  CHECK(strict.enter(instant{333'333'334}));
}

TEST_CASE("buckets refuse rates of zero and without end") {
  CHECK(!token_bucket::make({.tokens = 0, .capacity = 1}));
  CHECK(!token_bucket::make({.tokens = 1, .per = {}, .capacity = 1}));
  CHECK(!token_bucket::make({.tokens = 1, .capacity = 0}));
  CHECK(!leaky_bucket::make({.calls = 0}));
  CHECK(!leaky_bucket::make({.calls = 1, .per = {}}));
  // The greatest rate that there is.
  auto vast = leaky_bucket::make({.calls = greatest, .per = duration{1}, .capacity = 9}).value();
  for (int i = 0; i < 10; ++i) CHECK(vast.enter({}));
  CHECK(!vast.enter({}));
}

TEST_CASE("a bulkhead lets so many pass at a time, and counts each once",
          "[permit_returns_twice]") {
  bulkhead calls{2};
  auto first = calls.admit();
  {
    auto const second = calls.admit();
    CHECK(second);
    CHECK(!would_admit(calls));
  }  // forgotten: given back
  CHECK(calls.calls() == 1);
  CHECK(first.finish(call_outcome::success, {}));
  CHECK(!first.finish(call_outcome::success, {}));
  CHECK(calls.calls() == 0);
  bulkhead none{0};
  CHECK(!would_admit(none));
}
