// SPDX-License-Identifier: BSL-1.0
// Writes to three nodes that share one thread, over loopback sockets, for cost.py.
//   synod-cost-writes GROUPS BYTES CALLERS WRITES [DIRECTORY]
// No groups: a plain service. Without a directory, the logs are in memory.
//
// The program replaces the monotonic clock, so that batches and timers are the same however much
// valgrind or other processes slow it down. Time passes with each write, and while nothing is
// ready.
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/cost/counted.hpp"
#include "benchmarks/loopback.hpp"
#include "synod/service.hpp"
#include "synod/sharded_service.hpp"

namespace cost {
std::atomic<std::int64_t> virtual_ns{std::int64_t{1'000'000} * 1'000'000'000};
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int clock_gettime(clockid_t clock, timespec* to) noexcept {
  if (clock != CLOCK_MONOTONIC && clock != CLOCK_BOOTTIME)
    return static_cast<int>(::syscall(SYS_clock_gettime, clock, to));
  std::int64_t const now = cost::virtual_ns += 20;
  *to = {now / 1'000'000'000, now % 1'000'000'000};
  return 0;
}

namespace cost {

struct write {
  std::string payload;
};
struct counter {
  using calls = synod::calls<write>;
  std::uint64_t writes = 0;
  std::uint64_t apply(write const&) { return ++writes; }
};

namespace {

struct workload {
  std::uint32_t groups = 0;
  write command;
  std::size_t callers = 0;
  std::uint64_t writes = 0;
  std::string directory;
};

void run_until(boost::asio::io_context& loop, auto const& is_done) {
  boost::asio::steady_timer due{loop};
  for (int idle = 0; !is_done();) {
    idle = loop.poll_one() != 0 ? 0 : idle + 1;
    if (idle < 3) continue;
    std::this_thread::sleep_for(std::chrono::microseconds(200));  // a log may be syncing
    if (loop.poll_one() != 0) continue;
    virtual_ns += 200'000;
    due.expires_after({});  // makes the reactor look at its timers
    due.async_wait([](boost::system::error_code) {});
    loop.run_one();
  }
}

/// Outside a handler, `metrics()` would wait for the loop.
auto metrics_of(boost::asio::io_context& loop, auto& node) {
  std::optional<decltype(node.metrics())> result;
  boost::asio::post(loop, [&] { result = node.metrics(); });
  run_until(loop, [&] { return result.has_value(); });
  return std::move(result).value();
}

/// Each caller keeps one write in flight. `start(caller, then)` begins one.
void run_callers(boost::asio::io_context& loop, workload const& load, auto const& start) {
  std::uint64_t done = 0;
  auto const next = [&](auto const& self, std::size_t caller) -> void {
    start(caller, [&self, &done, &load, caller](synod::reply<std::uint64_t> const& response) {
      if (!response) throw std::runtime_error{response.what()};
      virtual_ns += 8000 + static_cast<std::int64_t>(load.command.payload.size());
      ++done;
      self(self, caller);
    });
  };
  for (std::size_t caller = 0; caller < load.callers; ++caller) next(next, caller);
  run_until(loop, [&] { return done >= load.writes; });
  ::cost::count([&] {
    std::uint64_t const before = done;
    run_until(loop, [&] { return done >= before + load.writes; });
    return done - before;
  });
  std::cout.flush();
  std::_Exit(0);  // with calls in flight
}

template <class Node, class Options>
std::vector<std::unique_ptr<Node>> start_nodes(boost::asio::io_context& loop, Options options,
                                               std::string const& directory) {
  std::vector<std::string> unused;
  options.peers = bench::draw_addresses(unused);
  options.data = synod::in_memory;
  options.events = {};
  std::vector<std::unique_ptr<Node>> nodes;
  for (options.id = 1; options.id <= 3; ++options.id) {
    if (!directory.empty()) options.data = directory + "/" + std::to_string(options.id);
    nodes.push_back(std::make_unique<Node>(loop, options));
  }
  return nodes;
}

void run_plain(boost::asio::io_context& loop, workload const& load) {
  auto const nodes =
      start_nodes<synod::service<counter>>(loop, synod::service_options{}, load.directory);
  synod::service<counter>* leader = nullptr;
  run_until(loop, [&] {
    for (auto const& each : nodes) leader = each->metrics().who_leads.leads ? each.get() : leader;
    return leader != nullptr;
  });
  run_callers(loop, load,
              [&](std::size_t, auto const& then) { leader->submit(load.command, then); });
}

/// A caller writes to random groups that its node leads.
void run_sharded(boost::asio::io_context& loop, workload const& load) {
  synod::sharded_options options;
  options.shards = load.groups;
  auto const nodes = start_nodes<synod::sharded_service<counter>>(loop, options, load.directory);
  std::vector<std::string> key_of(load.groups);
  for (std::uint32_t number = 0, found = 0; found < load.groups; ++number) {
    std::string& key =
        key_of[synod::runtime::sharding::shard_of(std::to_string(number), load.groups)];
    if (key.empty()) key = std::to_string(number), ++found;
  }
  std::vector<std::vector<std::string>> keys(nodes.size());
  for (std::size_t led = 0; led != load.groups;) {
    run_until(loop, [until = virtual_ns + 100'000'000] { return virtual_ns >= until; });
    led = 0;
    for (std::size_t node = 0; node < nodes.size(); ++node) {
      keys[node].clear();
      for (auto const& replica : metrics_of(loop, *nodes[node]).replicas) {
        if (replica.leads && replica.shard < load.groups)
          keys[node].push_back(key_of[replica.shard]);
      }
      led += keys[node].size();
    }
  }
  synod::splitmix64 random{1};
  run_callers(loop, load, [&](std::size_t caller, auto const& then) {
    std::size_t node = caller % nodes.size();
    while (keys[node].empty()) node = (node + 1) % nodes.size();
    nodes[node]->call(keys[node][random.below(keys[node].size())], load.command, {}, then);
  });
}

}  // namespace
}  // namespace cost

int main(int count, char** words) try {
  if (count < 5) throw std::invalid_argument{"usage: GROUPS BYTES CALLERS WRITES [DIRECTORY]"};
  cost::workload const load{static_cast<std::uint32_t>(std::stoul(words[1])),
                            {std::string(std::stoul(words[2]), 'x')},
                            std::stoul(words[3]),
                            std::stoull(words[4]),
                            count > 5 ? words[5] : ""};
  boost::asio::io_context loop{1};
  load.groups == 0 ? cost::run_plain(loop, load) : cost::run_sharded(loop, load);
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
