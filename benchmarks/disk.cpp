// SPDX-License-Identifier: BSL-1.0
// Puts through a service on RocksDB, against the same batches written directly with one sync each.
//
//     synod-bench-disk DIRECTORY
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <future>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "examples/disk/rocksdb_store.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/service.hpp"

namespace {

using example::rocksdb_store;
using steady = std::chrono::steady_clock;

constexpr int callers = 50;
constexpr std::uint64_t puts_per_round = 100'000;

example::put put_number(std::uint64_t number) {
  return {std::to_string(synod::mix64(number) % 100'000), std::string(100, 'v')};
}
double rate_since(steady::time_point began) {
  return puts_per_round / std::chrono::duration<double>(steady::now() - began).count();
}

double write_directly(std::string const& directory) {
  rocksdb_store store{directory + "/direct"};
  steady::time_point const began = steady::now();
  for (std::uint64_t number = 1; number <= puts_per_round; ++number) {
    store.apply(put_number(number));
    if (number % callers != 0) continue;
    store.commit("checkpoint");
    store.sync();
  }
  return rate_since(began);
}

/// Each caller sends its next put from the callback of the last.
class closed_loop {
 public:
  explicit closed_loop(std::string const& directory)
      : node_{{.id = 1, .peers = "1=127.0.0.1:0", .data = directory + "/log", .events = {}},
              rocksdb_store{directory + "/database"}} {}

  double run() {
    node_.call(put_number(0)).value();
    steady::time_point const began = steady::now();
    for (std::uint64_t first = 1; first <= callers; ++first) send(first);
    if (!ended_.get_future().get()) throw std::runtime_error("a put has failed");
    return rate_since(began);
  }

 private:
  void send(std::uint64_t number) {
    node_.submit(put_number(number), [this, number](synod::reply<void> const& outcome) {
      are_done_ = are_done_ && outcome.done();
      if (number + callers <= puts_per_round) send(number + callers);
      if (++replies_ == puts_per_round) ended_.set_value(are_done_);
    });
  }

  std::uint64_t replies_ = 0;
  bool are_done_ = true;
  std::promise<bool> ended_;
  synod::service<rocksdb_store> node_;
};

}  // namespace

int main(int count, char** words) try {
  if (count != 2) return std::cerr << "usage: synod-bench-disk DIRECTORY\n", 2;
  std::string const directory = std::string{words[1]} + "/synod-bench-disk";
  std::vector<double> ratios;
  for (int round = 0; round < 5; ++round) {
    if (!std::filesystem::create_directories(directory))
      throw std::runtime_error(directory + " exists");
    double const direct = write_directly(directory);
    double const replicated = closed_loop{directory}.run();
    std::filesystem::remove_all(directory);
    std::cout << "puts a second: " << direct << " directly, " << replicated
              << " through a service\n";
    ratios.push_back(replicated / direct);
  }
  std::ranges::sort(ratios);
  std::cout << "median ratio: " << ratios[ratios.size() / 2] << '\n';
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
