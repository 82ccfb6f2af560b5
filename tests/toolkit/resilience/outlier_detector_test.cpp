// SPDX-License-Identifier: BSL-1.0
#include <algorithm>
#include <cstdint>
#include <limits>
#include <set>
#include <vector>

#include "synod/resilience/outlier_detector.hpp"
#include "tests/support/catch.hpp"

using synod::instant;
using synod::outlier_detector;
using synod::outlier_host;
using synod::outlier_options;
using synod::seconds;
using synod::splitmix64;

namespace {

instant at_s(std::uint64_t s) { return instant{} + seconds(s); }

struct cluster {
  outlier_detector detector;
  std::vector<outlier_host> hosts;
  splitmix64 random{1};

  explicit cluster(std::size_t n, outlier_options const& options = {})
      : detector(outlier_detector::make(options).value()), hosts(n) {}

  /// n failures in a row; whether they ejected the host.
  bool fail(std::size_t host, int n, instant now) {
    bool ejected = false;
    for (int i = 0; i < n; ++i) ejected |= detector.failed(hosts, host, now, random);
    return ejected;
  }
  /// Requests of one interval, so many per cent of them successes.
  void serve(std::size_t host, int percent, int requests = 100) {
    for (int i = 0; i < requests; ++i) {
      if (i % 100 < percent) {
        detector.succeeded(hosts[host]);
      } else {
        (void)detector.failed(hosts, host, {}, random);
      }
    }
  }
  void sweep(instant now) { detector.sweep(hosts, now, random); }
  std::ptrdiff_t ejected() const {
    return std::count_if(hosts.begin(), hosts.end(), [](auto const& one) { return one.ejected(); });
  }
};

outlier_options const by_rate_alone{.consecutive_failures = 0, .max_ejected_percent = 100};

}  // namespace

TEST_CASE("five failures in a row eject a host for 30 seconds") {
  cluster ten{10};
  CHECK(!ten.fail(3, 4, at_s(0)));
  ten.detector.succeeded(ten.hosts[3]);
  CHECK(!ten.fail(3, 4, at_s(0)));
  CHECK(ten.fail(3, 1, at_s(5)));
  CHECK(ten.hosts[3].ejected());
  CHECK(!ten.fail(3, 50, at_s(6)));  // what was under way changes nothing
  ten.sweep(at_s(34));
  CHECK(ten.hosts[3].ejected());
  ten.sweep(at_s(35));
  CHECK(!ten.hosts[3].ejected());
  CHECK(!ten.fail(3, 4, at_s(36)));
}

TEST_CASE("each ejection is longer, up to the greatest, and good times make it shorter",
          "[outliers_are_never_forgiven]") {
  cluster ten{10};
  std::uint64_t now = 0;
  auto const ejected_for = [&] {
    REQUIRE(ten.fail(0, 5, at_s(now)));
    std::uint64_t const began = now;
    while (ten.hosts[0].ejected()) ten.sweep(at_s(now += 10));
    return now - began;
  };
  CHECK(ejected_for() == 30);
  CHECK(ejected_for() == 60);
  CHECK(ejected_for() == 90);
  for (int i = 0; i < 20; ++i) CHECK(ejected_for() <= 300);
  CHECK(ejected_for() == 300);
  for (int i = 0; i < 9; ++i) ten.sweep(at_s(now += 10));
  CHECK(ejected_for() == 90);  // 11, less one an interval, and one more
  for (int i = 0; i < 20; ++i) ten.sweep(at_s(now += 10));
  CHECK(ejected_for() == 30);
}

TEST_CASE("no more hosts are ejected than allowed, but one", "[all_hosts_are_ejected]") {
  cluster five{5};
  CHECK(five.fail(0, 5, at_s(0)));  // 20 %, and yet
  for (std::size_t i = 1; i < 5; ++i) CHECK(!five.fail(i, 50, at_s(0)));
  CHECK(five.ejected() == 1);

  cluster strict{5, {.always_eject_one = false}};
  CHECK(!strict.fail(0, 50, at_s(0)));

  cluster twenty{20};
  for (std::size_t i = 0; i < 20; ++i) twenty.fail(i, 5, at_s(0));
  CHECK(twenty.ejected() == 2);  // 10 % exactly
}

TEST_CASE("a host is ejected whose success rate is far below the others'") {
  // 50, 100, 100, 100, 100: mean 90, deviation 20, so that 52 are needed.
  cluster five{5, by_rate_alone};
  five.serve(0, 50);
  for (std::size_t i = 1; i < 5; ++i) five.serve(i, 100);
  five.sweep(at_s(10));
  CHECK(five.hosts[0].ejected());
  CHECK(five.ejected() == 1);

  cluster strict{5, {.consecutive_failures = 0, .max_ejected_percent = 100, .deviations = 2}};
  strict.serve(0, 50);  // not below mean − 2 σ = 50
  for (std::size_t i = 1; i < 5; ++i) strict.serve(i, 100);
  strict.sweep(at_s(10));
  CHECK(strict.ejected() == 0);
}

TEST_CASE("success rates are judged on enough hosts with enough requests only") {
  // One of four is never more than 1.73 deviations off, so 1.9 would spare it anyway.
  cluster four{4, {.consecutive_failures = 0, .max_ejected_percent = 100, .deviations = 1}};
  four.serve(0, 0);
  for (std::size_t i = 1; i < 4; ++i) four.serve(i, 100);
  four.sweep(at_s(10));
  CHECK(four.ejected() == 0);

  cluster quiet{6, by_rate_alone};
  quiet.serve(0, 0, 99);
  for (std::size_t i = 1; i < 6; ++i) quiet.serve(i, 100);
  quiet.sweep(at_s(10));
  CHECK(quiet.ejected() == 0);
  quiet.sweep(at_s(20));  // an interval without requests
  CHECK(quiet.ejected() == 0);
}

TEST_CASE("an ejected host does not spoil the mean of the others", "[mean_with_the_ejected]") {
  cluster ten{10, by_rate_alone};
  ten.serve(0, 0);
  for (std::size_t i = 1; i < 10; ++i) ten.serve(i, 100);
  ten.sweep(at_s(10));
  REQUIRE(ten.hosts[0].ejected());
  ten.serve(0, 0);  // what was still under way
  ten.serve(1, 60);
  for (std::size_t i = 2; i < 10; ++i) ten.serve(i, 100);
  ten.sweep(at_s(20));
  CHECK(ten.hosts[1].ejected());
}

TEST_CASE("a host that is back before its time is not judged by its failures before") {
  cluster five{5};
  REQUIRE(five.fail(0, 50, at_s(0)));
  REQUIRE(outlier_detector::uneject(five.hosts[0], at_s(1), at_s(1)));
  for (std::size_t i = 0; i < 5; ++i) five.serve(i, 100);
  five.sweep(at_s(10));
  CHECK(five.ejected() == 0);
}

TEST_CASE("with jitter, clients do not all come back at once", "[ejections_end_together]") {
  std::set<std::uint64_t> returns;
  for (std::uint64_t client = 0; client < 20; ++client) {
    cluster one{10, {.max_ejection_jitter = seconds(30)}};
    one.random = splitmix64{client};
    one.fail(0, 5, at_s(0));
    std::uint64_t now = 0;
    while (one.hosts[0].ejected()) one.sweep(at_s(++now));
    CHECK(now >= 30);
    CHECK(now <= 61);
    returns.insert(now);
  }
  CHECK(returns.size() > 10);
}

TEST_CASE("outlier detection bears clocks that step back, no hosts, and bad options") {
  cluster ten{10};
  ten.fail(0, 5, at_s(1'000'000));
  ten.sweep(at_s(0));
  ten.sweep(at_s(29));
  CHECK(ten.hosts[0].ejected());
  ten.sweep(at_s(30));
  CHECK(!ten.hosts[0].ejected());

  cluster none{0};
  none.sweep(at_s(10));

  double const nan = std::numeric_limits<double>::quiet_NaN();
  CHECK(!outlier_detector::make({.base_ejection_time = {}}));
  CHECK(!outlier_detector::make({.max_ejection_time = seconds(29)}));
  CHECK(!outlier_detector::make({.max_ejected_percent = nan}));
  CHECK(!outlier_detector::make({.max_ejected_percent = 101}));
  CHECK(!outlier_detector::make({.deviations = nan}));
}
