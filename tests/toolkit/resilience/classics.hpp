// SPDX-License-Identifier: BSL-1.0
// The classical experiments with retries, in virtual time: every run gives the same. Tests judge
// them, and the charts of docs/ show them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <vector>

#include "synod/resilience.hpp"
#include "tests/toolkit/resilience/simulation.hpp"

namespace synod::test {

struct stall_run {
  static constexpr std::uint64_t calls_a_second = 500;
  std::vector<std::uint32_t> answered;  ///< calls in time, by the second in which they began
  double load = 0;                      ///< requests for each call
};

/// 500 calls a second to a server that can do 1000; at second 5 it stalls for two seconds. Callers
/// wait 100 ms for each of four attempts. `more` policies go around the call.
template <class... Policies>
stall_run after_a_stall(Policies&... more) {
  virtual_time time;
  splitmix64 random{17};
  queueing_server server{time, milliseconds(1), 1'000'000};
  auto const retry = retry_policy::make({.max_attempts = 4,
                                         .attempt_timeout = milliseconds(100),
                                         .backoff = {.base = milliseconds(10)}})
                         .value();
  stall_run run;
  run.answered.resize(20);
  time.at(instant{} + seconds(5), [&] { server.stall(instant{} + seconds(7)); });
  for (std::uint64_t ms = 0; ms < 20'000; ms += 2) {
    time.at(instant{} + milliseconds(ms), [&, ms] {
      auto const send = [&](std::uint32_t, std::function<void(bool)> answer) {
        server.serve([answer] { answer(true); });
      };
      auto const done = [&, ms](call_action how) {
        if (how == call_action::succeed) ++run.answered[ms / 1000];
      };
      simulate_call(time, seconds(1), resilient(random(), retry, more...), send, done);
    });
  }
  time.run();
  run.load = static_cast<double>(server.requests()) / 10'000;
  return run;
}

struct herd {
  std::uint64_t requests = 0;  ///< until all were served
  std::vector<instant> served;
};

/// 1000 clients at once, at a server with room for ten that can do 1000 a second.
inline herd serve_a_herd(backoff_jitter jitter) {
  virtual_time time;
  splitmix64 random{3};
  queueing_server server{time, milliseconds(1), 10};
  herd all;
  struct client {
    exponential_backoff backoff;
    std::function<void()> ask;
  };
  std::vector<client> clients(1000);
  for (client& one : clients) {
    one.backoff =
        exponential_backoff::make({.base = milliseconds(10), .cap = seconds(1), .jitter = jitter})
            .value();
    one.ask = [&] {
      if (server.serve([&] { all.served.push_back(time.now()); })) return;
      time.at(time.now() + one.backoff.next(random), [&one] { one.ask(); });
    };
    time.at({}, [&one] { one.ask(); });
  }
  time.run();
  all.requests = server.requests();
  return all;
}

struct hedge_run {
  std::vector<duration> latencies;  ///< ascending
  double load = 0;                  ///< requests for each call

  duration quantile(double part) const {
    return latencies[static_cast<std::size_t>(part * static_cast<double>(latencies.size()))];
  }
};

/// Servers that answer within 5 to 15 ms, but 3 % of all requests only after 100 to 1000.
/// `hedge(attempts)` gives the policy of each call, from the latencies of first attempts so far.
template <class Hedge>
hedge_run call_slow_ones(Hedge hedge) {
  virtual_time time;
  splitmix64 random{29};
  latency_histogram attempts;
  hedge_run run;
  std::uint64_t requests = 0;
  int const calls = 20'000;
  for (int i = 0; i < calls; ++i) {
    time.at(instant{} + milliseconds(static_cast<std::uint64_t>(i)), [&] {
      instant const began = time.now();
      auto const send = [&](std::uint32_t attempt, std::function<void(bool)> answer) {
        ++requests;
        duration const takes = microseconds(random.below(100) < 3 ? 100'000 + random.below(900'000)
                                                                  : 5'000 + random.below(10'000));
        if (attempt == 1) attempts.record(takes);
        time.at(time.now() + takes, [answer] { answer(true); });
      };
      auto const done = [&, began](call_action) { run.latencies.push_back(time.now() - began); };
      hedging_policy const policy = hedge(attempts);
      simulate_call(time, seconds(10), resilient(random(), policy), send, done);
    });
  }
  time.run();
  std::sort(run.latencies.begin(), run.latencies.end());
  run.load = static_cast<double>(requests) / calls;
  return run;
}
inline hedge_run call_without_hedging() {
  return call_slow_ones(
      [](latency_histogram const&) { return hedging_policy::make({.max_attempts = 1}).value(); });
}
/// A second copy after the 95th percentile.
inline hedge_run call_with_hedging() {
  return call_slow_ones([](latency_histogram const& seen) {
    hedging_policy policy;
    policy.set_delay(seen.count() < 100 ? milliseconds(100) : seen.quantile(0.95));
    return policy;
  });
}

}  // namespace synod::test
