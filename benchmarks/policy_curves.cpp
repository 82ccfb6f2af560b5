// SPDX-License-Identifier: BSL-1.0
// What the charts of docs/images show of load balancing and retries, as CSV: chart, series, x, y.
// All of it happens in virtual time, so that every run prints the same.
//
//   balance-fullest    requests at the fullest backend, where there are as many as backends
//   balance-tail       p99 of the time a request takes at ten equal backends, by how busy they are
//   balance-slow       the same, where one of the ten is four times slower
//   resilience-stall   calls answered in each second, before and after a server stalls
//   resilience-herd    clients that still wait, of a thousand that came at once
//   resilience-hedge   latency by percentile
#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <vector>

#include "synod/balance.hpp"
#include "tests/toolkit/resilience/classics.hpp"

namespace {

using synod::instant;
using synod::load_balancer;
using synod::test::virtual_time;

void print(char const* chart, char const* series, double x, double y) {
  std::printf("%s,%s,%g,%.5g\n", chart, series, x, y);
}

template <class Policy>
load_balancer<Policy> equal_backends(std::size_t count) {
  return load_balancer<Policy>::make(std::vector<synod::backend_options>(count)).value();
}

template <class Policy>
void fullest(char const* series) {
  for (std::uint32_t const backends : {10u, 30u, 100u, 300u, 1000u, 3000u, 10'000u}) {
    double sum = 0;
    constexpr int runs = 20;
    for (std::uint64_t run = 0; run < runs; ++run) {
      auto pool = equal_backends<Policy>(backends);
      synod::splitmix64 random{run};
      std::vector<typename load_balancer<Policy>::permit> under_way;
      for (std::uint32_t i = 0; i < backends; ++i) under_way.push_back(pool.pick({}, random));
      std::uint32_t most = 0;
      for (std::uint32_t i = 0; i < backends; ++i) most = std::max(most, pool.state_of(i).active);
      sum += most;
    }
    print("balance-fullest", series, backends, sum / runs);
  }
}

// Requests come at random, and each takes 1 ms on average (exponential); at the slow one 4. `busy`:
// the part of what all ten can do.
template <class Policy>
double p99_in_ms(double busy, bool has_a_slow_one) {
  constexpr std::size_t backends = 10;
  constexpr std::size_t requests = 200'000;
  virtual_time time;
  synod::splitmix64 random{5};
  auto pool = equal_backends<Policy>(backends);
  std::array<instant, backends> free_at{};
  std::vector<double> took;
  auto const draw = [&](double mean) {
    double const part = static_cast<double>((random() >> 11) + 1) * 0x1p-53;
    return synod::duration{static_cast<std::uint64_t>(-std::log(part) * mean * 1e6)};
  };
  double const all_can = has_a_slow_one ? 9.25 : 10;
  instant at{};
  for (std::size_t i = 0; i < requests; ++i) {
    at = at + draw(1 / (busy * all_can));
    time.at(at, [&, at] {
      auto const call =
          std::make_shared<typename load_balancer<Policy>::permit>(pool.pick(time.now(), random));
      std::uint32_t const to = call->backend();
      free_at[to] = std::max(free_at[to], at) + draw(has_a_slow_one && to == 0 ? 4 : 1);
      time.at(free_at[to], [&, at, call] {
        call->finish(synod::call_outcome::success, time.now());
        took.push_back(static_cast<double>((time.now() - at).ns) / 1e6);
      });
    });
  }
  time.run();
  auto const p99 = took.begin() + static_cast<std::ptrdiff_t>(took.size() / 100 * 99);
  std::nth_element(took.begin(), p99, took.end());
  return *p99;
}

template <class Policy>
void tails(char const* series) {
  for (int const percent : {10, 20, 30, 40, 50, 60, 70, 80, 90}) {
    print("balance-tail", series, percent, p99_in_ms<Policy>(percent / 100.0, false));
    // Where every tenth request goes to the slow one, it can never do more than a part of its work.
    double const slow = p99_in_ms<Policy>(percent / 100.0, true);
    if (slow < 1000) print("balance-slow", series, percent, slow);
  }
}

void stalls(char const* series, synod::test::stall_run const& run) {
  for (std::size_t second = 0; second < run.answered.size(); ++second) {
    print("resilience-stall", series, static_cast<double>(second), run.answered[second]);
  }
}

void herds(char const* series, synod::backoff_jitter jitter) {
  auto const served = synod::test::serve_a_herd(jitter).served;
  for (std::uint64_t ms = 0; ms <= 5000; ms += 50) {
    auto const done = std::upper_bound(served.begin(), served.end(), instant{ms * 1'000'000});
    print("resilience-herd", series, static_cast<double>(ms) / 1000,
          static_cast<double>(served.end() - done));
  }
}

void quantiles(char const* series, synod::test::hedge_run const& run) {
  for (double const percent : {50.0, 60.0, 70.0, 80.0, 90.0, 95.0, 97.0, 98.0, 99.0, 99.5, 99.9}) {
    print("resilience-hedge", series, percent,
          static_cast<double>(run.quantile(percent / 100).ns) / 1e6);
  }
}

}  // namespace

int main() {
  // power_of_two is least_request where the weights are equal.
  fullest<synod::uniform_random>("uniform_random");
  fullest<synod::least_request>("least_request");

  tails<synod::uniform_random>("uniform_random");
  tails<synod::round_robin>("round_robin");
  tails<synod::least_request>("least_request");
  tails<synod::peak_ewma>("peak_ewma");

  synod::retry_budget budget;
  synod::retry_throttle throttle;
  stalls("retries alone", synod::test::after_a_stall());
  stalls("with a retry_budget", synod::test::after_a_stall(budget));
  stalls("with a retry_throttle", synod::test::after_a_stall(throttle));

  herds("no jitter", synod::backoff_jitter::none);
  herds("equal", synod::backoff_jitter::equal);
  herds("full", synod::backoff_jitter::full);
  herds("decorrelated", synod::backoff_jitter::decorrelated);

  quantiles("one request", synod::test::call_without_hedging());
  quantiles("a copy after the 95th percentile", synod::test::call_with_hedging());
}
