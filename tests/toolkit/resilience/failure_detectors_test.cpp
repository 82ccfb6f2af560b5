// SPDX-License-Identifier: BSL-1.0
#include <cmath>
#include <cstdint>
#include <limits>
#include <utility>

#include "synod/resilience/deadline_detector.hpp"
#include "synod/resilience/phi_detector.hpp"
#include "tests/support/catch.hpp"

using synod::basic_phi_detector;
using synod::deadline_detector;
using synod::duration;
using synod::instant;
using synod::milliseconds;
using synod::phi_detector;
using synod::seconds;

namespace {
instant at_ms(std::uint64_t ms) { return instant{} + milliseconds(ms); }
}  // namespace

TEST_CASE("a deadline is the interval and the pause", "[deadline_lacks_the_interval]") {
  deadline_detector peer{seconds(1), seconds(3)};
  CHECK(!peer.suspects(at_ms(1'000'000)));  // never heard
  peer.heartbeat(at_ms(1000));
  CHECK(!peer.suspects(at_ms(5000)));
  CHECK(peer.suspects(at_ms(5001)));
  peer.heartbeat(at_ms(6000));
  CHECK(!peer.suspects(at_ms(6000)));
  CHECK(!peer.suspects(at_ms(100)));  // back: the silence begins anew
  CHECK(!peer.suspects(at_ms(4100)));
  CHECK(peer.suspects(at_ms(4101)));
  deadline_detector patient{duration{~std::uint64_t{0}}, seconds(1)};
  patient.heartbeat(at_ms(0));
  CHECK(!patient.suspects(instant{~std::uint64_t{0}}));
}

TEST_CASE("phi has the values of Akka's approximation") {
  auto const phi = [](double silence) { return phi_detector::phi_of(silence, 1000, 100); };
  std::pair<double, double> const expected[] = {{0, 0},      {500, 0},     {1000, 0.3}, {1200, 1.6},
                                                {1400, 4.7}, {1600, 10.8}, {1700, 15.3}};
  for (auto const& [silence, value] : expected) {
    CAPTURE(silence);
    CHECK(phi(silence) == Catch::Approx(value).margin(0.1));
  }
  CHECK(phi(1000) == Catch::Approx(std::log10(2)));
  // The same as the textbook's form wherever that is exact.
  for (double silence = 900; silence < 1700; silence += 7) {
    double const y = (silence - 1000) / 100;
    double const e = std::exp(-y * (1.5976 + 0.070566 * y * y));
    CHECK(phi(silence) == Catch::Approx(-std::log10(e / (1 + e))).epsilon(1e-9));
  }
}

TEST_CASE("phi is finite after any silence, and grows with it", "[phi_is_infinite]") {
  phi_detector peer;
  for (std::uint64_t s = 0; s < 100; ++s) peer.heartbeat(at_ms(1000 * s));
  double last = 0;
  for (std::uint64_t ns = at_ms(99'000).ns; ns < std::uint64_t{1} << 63; ns *= 2) {
    double const phi = peer.phi(instant{ns});
    REQUIRE(std::isfinite(phi));
    REQUIRE(phi >= last);
    last = phi;
  }
}

TEST_CASE("a peer that was never heard is not suspected", "[strangers_are_suspects]") {
  phi_detector peer;
  CHECK(peer.phi(at_ms(1'000'000)) == 0);
  CHECK(!peer.suspects(at_ms(1'000'000)));
}

TEST_CASE("one heartbeat is enough to miss the next", "[first_heartbeats_are_ignored]") {
  phi_detector peer;
  peer.heartbeat(at_ms(0));
  CHECK(!peer.suspects(at_ms(4000)));
  CHECK(peer.suspects(at_ms(10'000)));
}

TEST_CASE("phi begins with a deviation of a quarter interval, and never reckons with too little") {
  phi_detector peer;
  peer.heartbeat(at_ms(0));
  CHECK(peer.phi(at_ms(4500)) == Catch::Approx(phi_detector::phi_of(4500, 4000, 250)));
  for (std::uint64_t s = 1; s <= 100; ++s) peer.heartbeat(at_ms(1000 * s));
  CHECK(peer.phi(at_ms(104'500)) == Catch::Approx(phi_detector::phi_of(4500, 4000, 100)));
}

TEST_CASE("pauses that are accepted raise no suspicion", "[every_pause_counts]") {
  phi_detector peer;
  for (std::uint64_t s = 0; s <= 100; ++s) peer.heartbeat(at_ms(1000 * s));
  CHECK(!peer.suspects(at_ms(104'000)));
  CHECK(peer.suspects(at_ms(105'000)));
}

TEST_CASE("the silence that ended a suspicion is no sample", "[silences_are_samples]") {
  phi_detector peer;
  for (std::uint64_t s = 0; s <= 100; ++s) peer.heartbeat(at_ms(1000 * s));
  double const mean = peer.mean();
  REQUIRE(peer.suspects(at_ms(1'100'000)));
  peer.heartbeat(at_ms(1'100'000));
  CHECK(peer.mean() == mean);
  CHECK(!peer.suspects(at_ms(1'100'001)));
}

TEST_CASE("a peer that comes back is suspected again when it is silent again") {
  phi_detector peer;  // a thousand heartbeats, five minutes of silence, and so on
  instant now{};
  auto const after = [&](std::uint64_t ms) { return now = now + milliseconds(ms); };
  for (int i = 0; i < 1000; ++i) peer.heartbeat(after(1000));
  CHECK(peer.suspects(after(5 * 60 * 1000)));
  peer.heartbeat(now);
  CHECK(!peer.suspects(after(100)));
  peer.heartbeat(after(900));
  CHECK(!peer.suspects(after(100)));
  CHECK(peer.suspects(after(7000)));
  peer.heartbeat(now);
  CHECK(!peer.suspects(after(100)));
}

TEST_CASE("only the last intervals count") {
  auto peer = basic_phi_detector<3>::make({.pause = {}}).value();
  instant now{};
  for (int i = 0; i < 5; ++i) peer.heartbeat(now = now + milliseconds(100));
  CHECK(peer.mean() == 1e8);
  double const phi = peer.phi(now + milliseconds(100));
  for (int i = 0; i < 5; ++i) peer.heartbeat(now = now + milliseconds(130));
  CHECK(peer.mean() == 1.3e8);
  CHECK(peer.phi(now + milliseconds(130)) == Catch::Approx(phi));
}

TEST_CASE("the deviation of equal intervals is zero, not a rounding error",
          "[variance_is_negative]") {
  for (std::uint64_t ns = 1'000'000'007; ns < 1'000'000'300; ns += 7) {
    basic_phi_detector<3> peer;
    for (std::uint64_t i = 0; i < 6; ++i) peer.heartbeat(instant{i * ns});
    REQUIRE(peer.mean() == static_cast<double>(ns));
    REQUIRE(peer.deviation() == 0);
  }
}

TEST_CASE("phi bears clocks that stand and step back, and bad options") {
  phi_detector peer;
  for (int i = 0; i < 10; ++i) peer.heartbeat(at_ms(50'000));
  CHECK(std::isfinite(peer.phi(at_ms(50'000))));
  CHECK(!peer.suspects(at_ms(10)));
  peer.heartbeat(at_ms(5));
  CHECK(peer.suspects(at_ms(20'000)));

  double const nan = std::numeric_limits<double>::quiet_NaN();
  for (double const bad : {0.0, -1.0, nan, std::numeric_limits<double>::infinity()}) {
    CHECK(!phi_detector::make({.threshold = bad}));
  }
  CHECK(!phi_detector::make({.min_deviation = {}}));
  CHECK(!phi_detector::make({.interval = {}}));
}
