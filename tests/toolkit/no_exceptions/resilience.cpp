// SPDX-License-Identifier: BSL-1.0
// A call through every policy in a program without exceptions and RTTI: it allocates nothing.
#include "synod/resilience.hpp"

#include <array>
#include <cstdio>

#include "tests/support/counted_allocations.hpp"

int main() {
  synod::splitmix64 random{1};
  synod::retry_policy const retry;
  synod::hedging_policy const hedge;
  synod::retry_budget budget;
  synod::retry_throttle throttle;
  synod::circuit_breaker breaker;
  synod::bulkhead bulkhead{100};
  synod::adaptive_throttle adaptive;
  synod::gradient2_limit netflix;
  synod::envoy_gradient_limit envoy{random()};
  auto tokens = synod::token_bucket::make({.tokens = 1000, .capacity = 1000}).value();
  auto leaky = synod::leaky_bucket::make({.calls = 1000}).value();
  synod::outlier_detector outliers;
  std::array<synod::outlier_host, 8> hosts;
  synod::deadline_detector deadline{synod::seconds(1), synod::seconds(3)};
  synod::phi_detector phi;

  std::size_t const before = synod::test::allocations;
  std::uint64_t answers = 0;
  for (std::uint64_t i = 0; i < 10'000; ++i) {
    synod::instant now{synod::milliseconds(10 * i).ns};
    auto call = synod::resilient(random(), retry, hedge, budget, throttle, breaker, bulkhead,
                                 adaptive, netflix, envoy, tokens);
    (void)call.start(now, now + synod::seconds(1));
    now = now + synod::milliseconds(3);
    if (i % 10 == 0) {
      (void)call.failed(1, now);
      now = now + synod::milliseconds(200);
      (void)call.timer(now);
    }
    auto const steps = call.answered(i % 10 == 0 ? 2 : 1, now);
    if (!steps.empty() && steps.back().what == synod::call_action::succeed) ++answers;
    (void)leaky.enter(now);
    outliers.failed(hosts, i % 8, now, random);
    outliers.sweep(hosts, now, random);
    deadline.heartbeat(now);
    phi.heartbeat(now);
  }
  bool const right = answers > 9'000 && !phi.suspects({}) && !deadline.suspects({});
  if (!right) std::puts("FAILED: calls through all policies");
  bool const lean = synod::test::allocations == before;
  if (!lean) std::puts("FAILED: policies allocate");
  return right && lean ? 0 : 1;
}
