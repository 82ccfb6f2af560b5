// SPDX-License-Identifier: BSL-1.0
// The latency of default, lease and stale reads between distant nodes. Node N listens on port
// 24400 + N and is dialed on 24410 + N, where `./dev bench reads` adds the delay.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iomanip>
#include <iostream>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "synod/service.hpp"

namespace {

struct add {};
struct total {};
struct counter {
  using calls = synod::calls<add, total>;
  std::uint64_t count = 0;
  std::uint64_t apply(add const&) { return ++count; }
  std::uint64_t query(total const&) const { return count; }
};

/// The pauses spread the reads over several leases.
void measure(char const* name, auto const& read) {
  using clock = std::chrono::steady_clock;
  std::vector<double> took(100);
  for (double& each : took) {
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    auto const since = clock::now();
    read().value();
    each = std::chrono::duration<double, std::milli>(clock::now() - since).count();
  }
  std::ranges::sort(took);
  std::cout << std::fixed << std::setprecision(2) << name << ": median " << took[49] << " ms, p99 "
            << took[98] << " ms\n";
}

void run(synod::duration lease) {
  std::vector<std::unique_ptr<synod::service<counter>>> nodes;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    synod::service_options options{.id = id,
                                   .peers = "1=127.0.0.1:24411,2=127.0.0.1:24412,3=127.0.0.1:24413",
                                   .data = synod::in_memory,
                                   .events = {}};
    options.peer_listen = "127.0.0.1:" + std::to_string(24400 + id);
    options.call_timeout = synod::seconds(60);
    options.read_lease = lease;
    nodes.push_back(std::make_unique<synod::service<counter>>(options));
  }
  for (auto const& each : nodes) each->call(add{}).value();
  std::ranges::partition(nodes, [](auto const& each) { return each->metrics().who_leads.leads; });
  auto& leader = *nodes.front();
  auto& follower = *nodes.back();
  bool const is_leased = lease != synod::duration{};
  measure(is_leased ? "lease, leader" : "default, leader", [&] { return leader.call(total{}); });
  measure(is_leased ? "lease, follower" : "default, follower",
          [&] { return follower.call(total{}); });
  if (is_leased) return;
  measure("stale, follower", [&] { return follower.stale(follower.last_index()).call(total{}); });
}

}  // namespace

int main() try {
  run({});
  run(synod::milliseconds(500));
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
