// SPDX-License-Identifier: BSL-1.0
#include <limits>
#include <vector>

#include "synod/resilience/exponential_backoff.hpp"
#include "tests/support/catch.hpp"

using synod::backoff_jitter;
using synod::backoff_options;
using synod::duration;
using synod::exponential_backoff;
using synod::milliseconds;
using synod::seconds;
using synod::splitmix64;

namespace {

std::vector<std::uint64_t> ceilings_in_ms(exponential_backoff backoff, int n) {
  splitmix64 random{1};
  std::vector<std::uint64_t> all;
  for (int i = 0; i < n; ++i) {
    all.push_back(backoff.ceiling().ns / 1'000'000);
    (void)backoff.next(random);
  }
  return all;
}

struct spread {
  duration least{std::numeric_limits<std::uint64_t>::max()};
  duration greatest{};
  double mean_ms = 0;
};

/// Of the first pause, over many callers.
spread first_pauses(backoff_jitter jitter) {
  splitmix64 random{7};
  spread seen;
  int const callers = 20'000;
  for (int i = 0; i < callers; ++i) {
    auto backoff = exponential_backoff::make({.base = milliseconds(100), .jitter = jitter}).value();
    duration const pause = backoff.next(random);
    if (pause < seen.least) seen.least = pause;
    if (pause > seen.greatest) seen.greatest = pause;
    seen.mean_ms += static_cast<double>(pause.ns) / 1e6 / callers;
  }
  return seen;
}

}  // namespace

TEST_CASE("backoff doubles from the base up to the cap") {
  auto const made = exponential_backoff::make({.base = milliseconds(100), .cap = seconds(1)});
  CHECK(ceilings_in_ms(*made, 6) == std::vector<std::uint64_t>{100, 200, 400, 800, 1000, 1000});
}

TEST_CASE("backoff grows by any multiplier: gRPC's connections have 1.6") {
  auto const made = exponential_backoff::make({.base = seconds(1),
                                               .cap = seconds(120),
                                               .multiplier = 1.6,
                                               .jitter = backoff_jitter::fifth});
  CHECK(ceilings_in_ms(*made, 4) == std::vector<std::uint64_t>{1000, 1600, 2560, 4096});
}

TEST_CASE("backoff neither overflows nor falls after a thousand failures", "[backoff_overflows]") {
  auto backoff = exponential_backoff::make({.base = duration{3},
                                            .cap = duration{std::uint64_t{1} << 60},
                                            .jitter = backoff_jitter::none})
                     .value();
  splitmix64 random{1};
  duration last{};
  for (int i = 0; i < 1000; ++i) {
    duration const pause = backoff.next(random);
    REQUIRE(pause >= last);
    last = pause;
  }
  CHECK(last.ns == std::uint64_t{1} << 60);
}

TEST_CASE("jitter spreads first pauses as its name says") {
  SECTION("none") {
    spread const seen = first_pauses(backoff_jitter::none);
    CHECK(seen.least == milliseconds(100));
    CHECK(seen.greatest == milliseconds(100));
  }
  SECTION("full: 0 to t") {
    spread const seen = first_pauses(backoff_jitter::full);
    CHECK(seen.least < milliseconds(1));
    CHECK(seen.greatest > milliseconds(99));
    CHECK(seen.greatest <= milliseconds(100));
    CHECK(seen.mean_ms == Catch::Approx(50).margin(1));
  }
  SECTION("equal: t / 2 to t") {
    spread const seen = first_pauses(backoff_jitter::equal);
    CHECK(seen.least >= milliseconds(50));
    CHECK(seen.greatest <= milliseconds(100));
    CHECK(seen.mean_ms == Catch::Approx(75).margin(0.5));
  }
  SECTION("fifth: 0.8 t to 1.2 t") {
    spread const seen = first_pauses(backoff_jitter::fifth);
    CHECK(seen.least >= milliseconds(80));
    CHECK(seen.least < milliseconds(81));
    CHECK(seen.greatest <= milliseconds(120));
    CHECK(seen.greatest > milliseconds(119));
    CHECK(seen.mean_ms == Catch::Approx(100).margin(0.5));
  }
  SECTION("decorrelated: base to 3 × base") {
    spread const seen = first_pauses(backoff_jitter::decorrelated);
    CHECK(seen.least >= milliseconds(100));
    CHECK(seen.greatest <= milliseconds(300));
    CHECK(seen.mean_ms == Catch::Approx(200).margin(2));
  }
}

TEST_CASE("decorrelated pauses stay between the base and the cap, and begin anew after a success",
          "[backoff_never_resets]") {
  auto backoff =
      exponential_backoff::make(
          {.base = milliseconds(100), .cap = seconds(2), .jitter = backoff_jitter::decorrelated})
          .value();
  splitmix64 random{3};
  duration greatest{};
  for (int i = 0; i < 1000; ++i) {
    duration const pause = backoff.next(random);
    REQUIRE(pause >= milliseconds(100));
    REQUIRE(pause <= seconds(2));
    if (pause > greatest) greatest = pause;
  }
  CHECK(greatest == seconds(2));  // drawn first, capped then
  for (int i = 0; i < 1000; ++i) {
    backoff.reset();
    REQUIRE(backoff.next(random) <= milliseconds(300));
  }
}

TEST_CASE("a decorrelated pause is up to three times the last one, as that was drawn and capped") {
  auto backoff =
      exponential_backoff::make({.cap = seconds(1), .jitter = backoff_jitter::decorrelated})
          .value();
  splitmix64 random{3};
  duration last = milliseconds(100);
  double at_cap = 0;
  double stayed = 0;
  for (int i = 0; i < 5000; ++i) {
    duration const pause = backoff.next(random);
    REQUIRE(pause.ns <= 3 * last.ns);
    if (last == seconds(1)) ++at_cap;
    if (last == seconds(1) && pause == last) ++stayed;
    last = pause;
  }
  CHECK(stayed / at_cap == Catch::Approx(2 / 2.9).margin(0.04));  // 1 to 3 s, out of 0.1 to 3 s
}

TEST_CASE("jitter is drawn after the cap, so that it still spreads pauses there") {
  auto const mean_at_cap = [](backoff_jitter jitter) {
    auto backoff = exponential_backoff::make({.cap = milliseconds(100), .jitter = jitter}).value();
    splitmix64 random{3};
    double sum = 0;
    for (int i = 0; i < 5000; ++i) sum += static_cast<double>(backoff.next(random).ns) / 1e6;
    return sum / 5000;
  };
  CHECK(mean_at_cap(backoff_jitter::full) == Catch::Approx(50).margin(2));
  CHECK(mean_at_cap(backoff_jitter::equal) == Catch::Approx(75).margin(1));
  CHECK(mean_at_cap(backoff_jitter::fifth) == Catch::Approx(90).margin(1));
}

TEST_CASE("no pause exceeds the cap, with any jitter") {
  auto const jitter = GENERATE(backoff_jitter::none, backoff_jitter::full, backoff_jitter::equal,
                               backoff_jitter::decorrelated, backoff_jitter::fifth);
  splitmix64 random{5};
  // The last cap rounds up as a double.
  for (std::uint64_t const cap : {1ULL, 7ULL, 10'000'000'000ULL, (1ULL << 60) - 1}) {
    auto backoff = exponential_backoff::make({.base = duration{cap / 9 + 1},
                                              .cap = duration{cap},
                                              .multiplier = 1.05,
                                              .jitter = jitter})
                       .value();
    for (int i = 0; i < 300; ++i) REQUIRE(backoff.next(random).ns <= cap);
    CHECK(backoff.ceiling().ns == cap);
  }
}

TEST_CASE("backoff refuses what would not back off") {
  double const infinity = std::numeric_limits<double>::infinity();
  double const nan = std::numeric_limits<double>::quiet_NaN();
  CHECK(!exponential_backoff::make({.base = {}}));
  CHECK(!exponential_backoff::make({.base = seconds(2), .cap = seconds(1)}));
  CHECK(!exponential_backoff::make({.cap = duration{std::uint64_t{1} << 61}}));
  for (double const bad : {0.0, 0.99, -2.0, infinity, nan}) {
    CAPTURE(bad);
    CHECK(exponential_backoff::make({.multiplier = bad}).error().code == synod::errc::bad_option);
  }
  CHECK(exponential_backoff::make({.base = seconds(1), .cap = seconds(1), .multiplier = 1}));
}
