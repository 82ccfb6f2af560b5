// SPDX-License-Identifier: BSL-1.0
// A node, or its clients, for targets.py. See README.md for the method.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "synod/client.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/service.hpp"
#include "synod/service/leased.hpp"

namespace bench {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

struct compute {
  std::uint32_t microseconds = 0;
};
struct block {
  std::uint32_t microseconds = 0;
};
struct write {
  std::string payload;
};
struct read {
  std::uint32_t bytes = 0;
};
struct worker {
  using calls = synod::calls<compute, block, write, read>;
  std::uint64_t commands = 0;

  void apply(compute const& call) {
    auto const end = clock::now() + call.microseconds * 1us;
    while (clock::now() < end) continue;
    ++commands;
  }
  void apply(block const& call) {
    std::this_thread::sleep_for(call.microseconds * 1us);
    ++commands;
  }
  void apply(write const&) { ++commands; }
  std::string query(read const& call) const { return std::string(call.bytes, 'x'); }
};

namespace {

using machine = synod::with_leases<worker>;
using client = synod::client<machine>;

struct load {
  std::string servers;
  double per_second = 0;  ///< 0: a closed loop, to find the capacity
  std::chrono::duration<double> span;
};

/// Keeps so many calls pending.
void closed_loop(auto const& send) {
  for (int i = 0; i < 512; ++i) send();
}

/// Sends at the rate, whatever becomes of the calls.
void open_loop(double per_second, clock::time_point end, auto const& send) {
  auto const start = clock::now();
  for (std::uint64_t sent = 0; clock::now() < end; std::this_thread::sleep_for(1ms)) {
    double const due = per_second * std::chrono::duration<double>{clock::now() - start}.count();
    for (; static_cast<double>(sent) < due && clock::now() < end; ++sent) send();
  }
}

/// A greedy client and a light one, each with a lease. Prints JSON and ends the process.
[[noreturn]] void measure(load const& chosen, auto const& call) {
  client greedy{{.servers = chosen.servers}};
  client light{{.servers = chosen.servers}};
  std::vector const leases{greedy.lease(3s).value(), light.lease(3s).value()};
  auto const end = clock::now() + std::chrono::duration_cast<clock::duration>(chosen.span);
  std::atomic<std::uint64_t> offered{0}, done{0}, overloaded{0}, failed{0};

  std::function<void()> send = [&] {
    ++offered;
    greedy.submit(call, [&](auto const& response) {
      if (clock::now() >= end) return;
      bool const is_rejected = response.status() == synod::call_status::overloaded;
      ++(response.done() ? done : is_rejected ? overloaded : failed);
      if (chosen.per_second == 0) send();
    });
  };
  std::thread offers{[&] {
    chosen.per_second == 0 ? closed_loop(send) : open_loop(chosen.per_second, end, send);
  }};

  std::vector<double> light_ms;
  for (; light_ms.empty() || clock::now() < end; std::this_thread::sleep_for(100ms)) {
    auto const start = clock::now();
    ++offered;
    ++(light.call(call).done() ? done : failed);
    light_ms.push_back(std::chrono::duration<double, std::milli>{clock::now() - start}.count());
  }
  offers.join();
  std::ranges::sort(light_ms);
  std::cout << "{\"offered\": " << offered << ", \"done\": " << done
            << ", \"overloaded\": " << overloaded << ", \"failed\": " << failed
            << ", \"light_p99_ms\": " << light_ms[light_ms.size() * 99 / 100]
            << ", \"lost_leases\": "
            << std::ranges::count_if(leases, [](auto const& one) { return !one.is_held(); }) << "}"
            << std::endl;
  std::_Exit(0);
}

void run_clients(std::vector<std::string> const& words) {
  load const chosen{words.at(1), std::stod(words.at(4)),
                    std::chrono::duration<double>{std::stod(words.at(5))}};
  std::string const& kind = words.at(2);
  auto const size = static_cast<std::uint32_t>(std::stoul(words.at(3)));
  if (kind == "compute") measure(chosen, compute{size});
  if (kind == "block") measure(chosen, block{size});
  if (kind == "write") measure(chosen, write{std::string(size, 'x')});
  if (kind == "read") measure(chosen, read{size});
  throw std::invalid_argument{"unknown call: " + kind};
}

void run_node(std::vector<std::string> const& words) {
  synod::service<machine> const node{{.id = std::stoull(words.at(1)),
                                      .peers = words.at(2),
                                      .data = words.at(3),
                                      .clients = words.at(4),
                                      .status = words.at(5),
                                      .peer_listen = words.at(6)}};
  for (;;) std::this_thread::sleep_for(1h);
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) try {
  std::vector<std::string> const words(argv + 1, argv + argc);
  if (words.size() == 7 && words[0] == "node") bench::run_node(words);
  if (words.size() == 6 && words[0] == "clients") bench::run_clients(words);
  throw std::invalid_argument{
      "usage: node ID PEERS DATA CLIENTS STATUS PEER_LISTEN | clients SERVERS CALL SIZE RATE "
      "SECONDS"};
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
