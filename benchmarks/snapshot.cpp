// SPDX-License-Identifier: BSL-1.0
// The longest stall of a service's loop, in CPU time, while a typed machine is saved.
#include <benchmark/benchmark.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <filesystem>
#include <future>
#include <map>
#include <string>
#include <unordered_map>

#include "synod/machine/cow_map.hpp"
#include "synod/service.hpp"
#include "tests/support/free_port.hpp"

namespace {

double cpu_ms() {
  std::timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) * 1e3 + static_cast<double>(used.tv_nsec) / 1e6;
}
double filling_ms = 0;  // spent on inserting, which is not the snapshot's cost

struct add_entries {
  std::uint64_t count = 0;
};
template <class Map, bool ByCopy = false>
struct table {
  using calls = synod::calls<add_entries>;
  static constexpr bool snapshot_by_copy = ByCopy;
  Map entries;

  void apply(add_entries const& more) {
    double const began = cpu_ms();
    for (std::uint64_t i = 0; i < more.count; ++i)
      entries.insert(entries.end(), {entries.size(), i});
    filling_ms += cpu_ms() - began;
  }
};

/// The argument is the number of snapshots taken before the table grows to 5 million entries.
template <class Table>
void snapshot_stall(benchmark::State& state) {
  synod::service_options options;
  options.id = 1;
  options.peers = "1=127.0.0.1:" + std::to_string(synod::test::free_port());
  options.data =
      (std::filesystem::temp_directory_path() / ("synod-bench-" + std::to_string(::getpid())))
          .string();
  options.snapshot_entries = 300;
  options.events = {};
  double longest = 0;
  while (state.KeepRunning()) {
    boost::asio::io_context loop;
    synod::service<Table> node{loop, options};
    auto client = std::async(std::launch::async, [&] {
      auto const await_snapshots = [&](std::int64_t count) {
        while (std::cmp_less(node.metrics().counters.snapshots_taken, count))
          node.call(add_entries{1}).value();
      };
      await_snapshots(state.range(0));
      for (int i = 0; i < 50; ++i) node.call(add_entries{100'000}).value();
      await_snapshots(state.range(0) + 1);
    });
    while (client.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
      double const before = cpu_ms() - filling_ms;
      loop.run_one_for(std::chrono::milliseconds(10));
      longest = std::max(longest, cpu_ms() - filling_ms - before);
    }
    client.get();
  }
  std::filesystem::remove_all(options.data);
  state.counters["longest_stall_ms"] = longest;
}

using frozen_cow_map = table<synod::cow_map<std::uint64_t, std::uint64_t>, true>;
using forked_map = table<std::map<std::uint64_t, std::uint64_t>>;
using forked_unordered_map = table<std::unordered_map<std::uint64_t, std::uint64_t>>;
BENCHMARK_TEMPLATE(snapshot_stall, frozen_cow_map)->Arg(0)->Arg(1)->Iterations(1);
BENCHMARK_TEMPLATE(snapshot_stall, forked_map)->Arg(0)->Arg(1)->Iterations(1);
BENCHMARK_TEMPLATE(snapshot_stall, forked_unordered_map)->Arg(0)->Arg(1)->Iterations(1);

}  // namespace
