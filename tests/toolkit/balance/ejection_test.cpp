// SPDX-License-Identifier: BSL-1.0
// Backends that fail at once: never busy, and yet left alone.
#include <cstdint>
#include <deque>
#include <span>
#include <utility>
#include <vector>

#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/balance/picking.hpp"

using namespace synod::test;
using synod::call_outcome;
using synod::instant;
using synod::least_request;
using synod::load_balancer;
using synod::milliseconds;
using synod::peak_ewma;
using synod::power_of_two;
using synod::round_robin;
using synod::seconds;
using synod::uniform_random;

namespace {

/// A request each millisecond. Backends answer after 10 ms, those that fail at once.
template <class Policy>
class traffic {
 public:
  explicit traffic(std::uint32_t backends, synod::load_balancer_options const& options = {})
      : fails(backends), pool(balancer_of<Policy>(equal_backends(backends), {}, options)) {}

  /// What each backend got in so many seconds, in per cent.
  std::vector<double> shares_in(std::uint32_t s) {
    std::vector<double> got(fails.size());
    for (std::uint32_t i = 0; i < 1000 * s; ++i) {
      now_ = now_ + milliseconds(1);
      while (!busy_.empty() && busy_.front().first <= now_) {
        busy_.front().second.finish(call_outcome::success, now_);
        busy_.pop_front();
      }
      auto call = pool.pick(now_, random_);
      got[call.backend()] += 0.1 / s;
      if (fails[call.backend()]) {
        call.finish(call_outcome::failure, now_);
      } else {
        busy_.emplace_back(now_ + milliseconds(10), std::move(call));
      }
    }
    return got;
  }

  std::vector<bool> fails;
  load_balancer<Policy> pool;

 private:
  std::deque<std::pair<instant, typename load_balancer<Policy>::permit>> busy_;
  instant now_{1'000'000'000'000};
  synod::splitmix64 random_{1};
};

/// Three backends, of which the first is ejected for 30 seconds.
load_balancer<round_robin> with_first_ejected() {
  auto pool = balancer_of<round_robin>(equal_backends(3));
  synod::splitmix64 random{1};
  std::vector<std::uint32_t> const others{1, 2};
  for (int i = 0; i < 5; ++i) pool.pick({1}, random, others).finish(call_outcome::failure, {1});
  REQUIRE(pool.state_of(0).ejected);
  return pool;
}

}  // namespace

TEMPLATE_TEST_CASE("who fails at once gets next to nothing, and its part when it works again",
                   "[balance][lb_failures_attract]", least_request, power_of_two, peak_ewma,
                   round_robin, uniform_random) {
  traffic<TestType> five{5};
  five.fails[2] = true;
  CHECK(five.shares_in(60)[2] < 0.1);
  CHECK(five.shares_in(600)[2] < 0.1);
  five.fails[2] = false;
  five.shares_in(310);  // the longest ejection, and an interval
  CHECK(five.shares_in(60)[2] > 15);
}

TEMPLATE_TEST_CASE("where all fail, all are used", "[balance]", least_request, round_robin) {
  traffic<TestType> four{4};
  four.fails.assign(4, true);
  for (double const share : four.shares_in(60)) CHECK(share > 15);
  CHECK(four.pool.load_of_zone(0, {}).panic);
  four.fails.assign(4, false);
  for (double const share : four.shares_in(60)) CHECK(share > 15);
  four.shares_in(310);
  CHECK(synod::to_text(four.pool) == "4 backends, 4 of them healthy, 10 requests");
}

TEST_CASE("several that fail at once are all left alone", "[balance]") {
  traffic<least_request> ten{10};
  ten.fails[2] = ten.fails[7] = true;
  auto const shares = ten.shares_in(60);
  CHECK(shares[2] + shares[7] < 0.1);

  // Two of three are a panic: all are used, but of two that are drawn the one that is well.
  traffic<least_request> three{3};
  three.fails[0] = three.fails[1] = true;
  CHECK(three.shares_in(60)[2] > 60);
}

TEST_CASE("a rolling restart that ejects all leaves only the dead one out",
          "[balance][lb_ejected_for_all_its_time]") {
  traffic<round_robin> three{3};
  for (std::uint32_t const down : {0u, 1u, 2u}) {
    three.fails.assign(3, false);
    three.fails[down] = true;
    three.shares_in(1);
  }
  CHECK(three.shares_in(10)[2] == 0);
}

TEST_CASE("a retry goes to an ejected backend at last, and its success brings that back",
          "[balance][old_answers_uneject]") {
  auto pool = balancer_of<round_robin>(equal_backends(3));
  synod::splitmix64 random{1};
  std::vector<std::uint32_t> const others{1, 2};
  auto slow = pool.pick({1}, random, others);
  for (int i = 0; i < 5; ++i) pool.pick({2}, random, others).finish(call_outcome::failure, {3});
  slow.finish(call_outcome::success, {4});  // says nothing of how it is now
  REQUIRE(pool.state_of(0).ejected);
  for (int i = 0; i < 10; ++i)
    CHECK(picked(pool, instant{5}, random, std::span{others}.first(1)) == 2);

  auto retry = pool.pick({6}, random, others);
  REQUIRE(retry.backend() == 0);
  retry.finish(call_outcome::success, {7});
  CHECK_FALSE(pool.state_of(0).ejected);
}

TEST_CASE("ejection and health are two things", "[balance]") {
  traffic<round_robin> three{3};
  three.fails[1] = true;
  three.shares_in(1);
  CHECK(synod::to_text(three.pool.state_of(1)) == "ejected, 0 requests");
  REQUIRE(three.pool.set_health(1, synod::backend_health::healthy, {}).code ==
          synod::errc::ok);  // a health check knows no better
  CHECK(three.shares_in(10)[1] == 0);
  REQUIRE(three.pool.remove(1).code == synod::errc::ok);
  REQUIRE(three.pool.add({}, {}).value() == 1);  // another one of that number
  three.fails[1] = false;
  CHECK(three.shares_in(25)[1] > 30);
}

TEST_CASE("a backend does not inherit the ejection of one that had its number", "[balance]") {
  auto pool = with_first_ejected();
  REQUIRE(pool.remove(0).code == synod::errc::ok);
  REQUIRE(pool.add({}, {2}).value() == 0);
  CHECK(counts(pool, 3, 30, instant{} + seconds(10))[0] == 10);  // after a sweep
}

TEST_CASE("an ejection lasts when room is made for more backends", "[balance]") {
  auto pool = with_first_ejected();
  REQUIRE(pool.reserve(100).code == synod::errc::ok);
  CHECK(counts(pool, 3, 30, instant{} + seconds(10))[0] == 0);  // after a sweep
  CHECK(counts(pool, 3, 30, instant{} + seconds(40))[0] == 10);
}

TEST_CASE("a backend whose ejection ends begins its slow start", "[balance]") {
  auto pool = with_first_ejected();
  instant const back = instant{} + seconds(40);
  SECTION("in time") { picks(pool, 1, back); }
  SECTION("when it is told to") { REQUIRE(pool.uneject(0, back).code == synod::errc::ok); }
  CHECK(pool.state_of(0).healthy_since == back);
}

TEST_CASE("no retry goes to an ejected backend that is drained or unhealthy, too", "[balance]") {
  auto pool = with_first_ejected();
  auto const health = GENERATE(synod::backend_health::drained, synod::backend_health::unhealthy);
  REQUIRE(pool.set_health(0, health, {2}).code == synod::errc::ok);
  synod::splitmix64 random{1};
  std::vector<std::uint32_t> const others{1, 2};
  CHECK(picked(pool, instant{3}, random, others) != 0);
}

TEST_CASE("a lone backend is used whatever it does, and ejection can be turned off", "[balance]") {
  traffic<least_request> one{1};
  one.fails[0] = true;
  CHECK(one.shares_in(10)[0] == Catch::Approx(100));
  traffic<least_request> off{5, {.outliers = {.consecutive_failures = 0, .minimum_hosts = 0}}};
  off.fails[0] = true;
  CHECK(off.shares_in(60)[0] > 35);  // what this is about
  CHECK(load_balancer<least_request>::make({{}}, {}, {.outliers = {.base_ejection_time = {}}})
            .error()
            .code == synod::errc::bad_option);
}

TEST_CASE("a clock that goes back does not keep a backend out", "[balance]") {
  auto pool = balancer_of<round_robin>(equal_backends(2));
  synod::splitmix64 random{1};
  instant const late{seconds(1'000'000).ns};
  for (int i = 0; i < 10; ++i) {
    auto call = pool.pick(late, random);
    call.finish(call.backend() == 0 ? call_outcome::failure : call_outcome::success, late);
  }
  CHECK(picks(pool, 4, late) == "bbbb");
  CHECK(picks(pool, 4, instant{} + seconds(100)) == "bbbb");
  CHECK(picks(pool, 4, instant{} + seconds(140)) == "abab");
}

TEST_CASE("the part that may be ejected is of the backends, not of the room for them",
          "[balance]") {
  traffic<round_robin> four{4, {.capacity = 100, .outliers = {.max_ejected_percent = 25}}};
  four.fails[0] = four.fails[1] = true;
  four.shares_in(1);
  CHECK(four.pool.state_of(0).ejected != four.pool.state_of(1).ejected);
}

TEST_CASE("other outlier options leave it at any number of ejected backends", "[balance]") {
  traffic<round_robin> five{5, {.outliers = {.consecutive_failures = 3}}};
  five.fails[0] = five.fails[1] = true;
  five.shares_in(1);
  CHECK(five.pool.state_of(0).ejected);
  CHECK(five.pool.state_of(1).ejected);
}
