// SPDX-License-Identifier: BSL-1.0
// Blocking calls, by the real clock.
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>

#include "synod/resilient_caller.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

using std::chrono::steady_clock;
using synod::call_refused;
using synod::circuit_breaker;
using synod::milliseconds;
using synod::retry_budget;
using synod::seconds;

namespace {

struct setup {
  synod::duration timeout = seconds(100);
  synod::duration pause{1};
  synod::retry_budget_options budget{};
  synod::breaker_options breaker{};
};

auto caller_of(setup const& given) {
  synod::backoff_options const backoff{.base = given.pause, .jitter = synod::backoff_jitter::none};
  return synod::resilient_caller{
      given.timeout, synod::retry_policy::make({.backoff = backoff}).value(),
      retry_budget::make(given.budget).value(), circuit_breaker::make(given.breaker).value()};
}

}  // namespace

TEST_CASE("a blocking call is retried after pauses, and gives what its last attempt did") {
  auto service = caller_of({.pause = milliseconds(2)});
  int runs = 0;
  auto const began = steady_clock::now();
  CHECK(service.call([&] { return ++runs < 3 ? nullptr : std::make_unique<int>(); }) != nullptr);
  CHECK(steady_clock::now() - began >= std::chrono::milliseconds(2 + 4));
  CHECK_THROWS_WITH(service.call([&] { throw std::runtime_error{std::to_string(++runs)}; }), "6");
  CHECK(service.call([&] { return ++runs; }, [](int status) { return status != 8; }) == 8);
  CHECK(service.call([&] { return std::to_string(++runs); }) == "9");
}

TEST_CASE("a blocking call that is refused is not run, and fails the way its operation does") {
  auto service = caller_of({.breaker = {.consecutive_failures = 4}});
  int runs = 0;
  for (int i = 0; i < 5; ++i) CHECK(!service.call([&] { return ++runs, std::optional<int>{}; }));
  CHECK_THROWS_AS(service.call([&] { ++runs; }), call_refused);
  CHECK(runs == 4);
  CHECK(service.inspect<circuit_breaker>([](auto& one) { return one.state(); }) ==
        synod::breaker_state::open);
}

TEST_CASE("blocking calls share a budget") {
  auto service = caller_of({.budget = {.min_retries_per_second = 0}});
  int runs = 0;
  for (int i = 0; i < 20; ++i) service.call([&] { return ++runs < 0; });
  CHECK(runs == 24);
}

TEST_CASE("after its deadline a blocking call is not retried, but an answer is taken") {
  auto service = caller_of({.timeout = milliseconds(2)});
  for (bool const answer : {false, true}) {
    int runs = 0;
    auto const late = [&](steady_clock::time_point deadline) {
      REQUIRE(deadline <= steady_clock::now() + std::chrono::milliseconds(2));
      std::this_thread::sleep_until(deadline);
      return ++runs, answer;
    };
    CHECK(service.call(late) == answer);
    CHECK(runs == 1);
  }
  CHECK(synod::test::violation_of([] {
          caller_of({.timeout = {}}).call([] {});
        }).starts_with("resilient_caller: a timeout of zero"));
}

TEST_CASE("what is thrown and no std::exception cancels a blocking call") {
  struct interrupted {};
  auto service = caller_of({.breaker = {.consecutive_failures = 1}});
  CHECK_THROWS_AS(service.call([] { throw interrupted{}; }), interrupted);
  CHECK(service.call([] { return true; }));
}

TEST_CASE("blocking calls of several threads run at the same time, and all are counted") {
  auto service =
      caller_of({.budget = {.retry_ratio = 1, .min_retries_per_second = 0, .ttl = seconds(60)}});
  std::atomic<int> runs = 0;
  auto const work = [&] {
    for (int i = 0; i < 500; ++i) {
      service.call([&] {
        ++runs;
        while (runs < 2) std::this_thread::yield();  // the first waits for that of the other thread
      });
    }
  };
  std::thread other{work};
  work();
  other.join();
  auto const now = synod::from_chrono(steady_clock::now());
  CHECK(service.inspect<retry_budget>([&](auto& one) { return one.balance(now); }) == 1000);
}
