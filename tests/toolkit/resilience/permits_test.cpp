// SPDX-License-Identifier: BSL-1.0
// A permit refers to its policy, which people like to keep in a vector.
#include <csignal>
#include <deque>
#include <string>
#include <vector>

#include "synod/resilience.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

using namespace synod;
using namespace synod::test;

namespace {

constexpr instant now{1'000'000'000};

TEST_CASE("a policy that moves while a call is under way ends the program, and says so") {
  std::vector<circuit_breaker> breakers(1);
  auto call = breakers[0].admit(now);
  REQUIRE(call);
  CHECK(violation_of([&] { breakers.reserve(100); }).find("with calls in flight") !=
        std::string::npos);
  call.finish(call_outcome::success, now);
  breakers.reserve(100);
}

TEST_CASE("a policy that is copied in use names the line where the call began") {
  auto const copy_names = [](auto const& policy, int line) {
    return printed_by([&] {
             std::signal(SIGABRT, [](int) { std::_Exit(1); });
             [[maybe_unused]] auto const copy = policy;
           })
        .starts_with(__FILE__ ":" + std::to_string(line) + ": resilience: the policy");
  };
  circuit_breaker breaker;
  auto const permit = breaker.admit(now);
  CHECK(copy_names(breaker, __LINE__ - 1));

  adaptive_throttle throttle;
  auto call = resilient(1, breaker, throttle);
  (void)call.start(now);
  CHECK(copy_names(breaker, __LINE__ - 2));
  CHECK(copy_names(throttle, __LINE__ - 3));
}

TEST_CASE("in a deque policies stay where they are") {
  std::deque<bulkhead> rooms;
  rooms.emplace_back(1);
  auto const call = rooms[0].admit();
  for (int i = 0; i < 1000; ++i) rooms.emplace_back(1);
  CHECK(rooms[0].calls() == 1);
}

}  // namespace

TEST_CASE("a second start and an unknown host are contract violations") {
  synod::retry_policy const retry;
  auto call = synod::resilient(1, retry);
  REQUIRE(call.start({})[0].what == synod::call_action::send);
  CHECK(violation_of([&] { (void)call.start({}); }) == "resilient: a call is started once");

  std::vector<synod::outlier_host> hosts(2);
  synod::splitmix64 random{1};
  CHECK(violation_of([&] { synod::outlier_detector{}.failed(hosts, 2, {}, random); }) ==
        "outlier_detector: host index out of range");
}
