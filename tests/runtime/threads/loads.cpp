// SPDX-License-Identifier: BSL-1.0
// Threads that share bounded loads while the nodes change, under the thread sanitizer.
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

#include "synod/ring/shared_loads.hpp"
#include "synod/ring/typed_ring.hpp"

namespace {

struct server {
  std::string host;
};
using ring_type = synod::typed_ring<server, &server::host>;
using loads_type = synod::shared_loads<ring_type>;
using places = std::vector<loads_type::place>;

constexpr std::size_t thread_count = 3;
constexpr std::size_t held_each = 100;

void expect(bool holds, char const* what) {
  if (holds) return;
  std::fprintf(stderr, "FAILED: %s\n", what);
  std::_Exit(1);
}

void in_threads(auto const& body) {
  std::vector<std::thread> threads;
  threads.reserve(thread_count);
  for (std::size_t i = 0; i < thread_count; ++i) threads.emplace_back(body, i);
  for (std::thread& each : threads) each.join();
}

ring_type ring_of(std::size_t first) {
  std::vector<server> servers;
  for (std::size_t i = first; i < first + 4; ++i) servers.push_back({"host-" + std::to_string(i)});
  return ring_type::make(servers, {.points_per_node = 8}).value();
}

void the_bound_holds() {
  auto const loads = loads_type::make(ring_of(0)).value();
  std::vector<places> held(thread_count);
  in_threads([&](std::size_t thread) {
    while (held[thread].size() < held_each) held[thread].push_back(loads.assign("hot"));
  });
  ring_type const ring = loads.placement();
  expect(loads.items() == thread_count * held_each, "every place counts");
  expect(loads.items_on(ring.owner("hot").host) == 94, "the owner has 1.25 times its part");
  in_threads([&](std::size_t thread) { held[(thread + 1) % thread_count].clear(); });
  expect(loads.items() == 0, "other threads release the places");
}

void nodes_change() {
  auto const loads = loads_type::make(ring_of(0)).value();
  in_threads([loads](std::size_t thread) {
    for (std::size_t key = 0; key < 500; ++key) {
      auto const place = loads.assign(key);
      if (thread == 0) expect(loads.change(ring_of(key)).code == synod::errc::ok, "a change");
      if (thread == 1) loads.set_open("host-3", key % 2 == 0);
      std::this_thread::yield();
      expect(place.node().host.starts_with("host-"), "a place keeps its node alive");
    }
  });
  expect(loads.items() == 0, "no count is left");
}

}  // namespace

int main() {
  the_bound_holds();
  nodes_change();
}
