// SPDX-License-Identifier: BSL-1.0
// Our node with its callers. nodes.py describes the commands; dragonboat/ is the counterpart.
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <future>
#include <iostream>
#include <iterator>
#include <memory>
#include <random>
#include <span>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "synod/service.hpp"
#include "synod/sharded_service.hpp"

namespace bench {

struct write {
  std::string payload;
};
struct count {};
struct counter {
  using calls = synod::calls<write, count>;
  std::uint64_t writes = 0;

  std::uint64_t apply(write const&) { return ++writes; }
  void prepare(synod::transaction, write const&) {}
  void commit(synod::transaction, write const&) { ++writes; }
  void abort(synod::transaction, write const&) {}
  std::uint64_t query(count const&) const { return writes; }
};

namespace {

using numbers = std::vector<std::size_t>;
using group_list = std::span<std::size_t const>;
write const one_write{std::string(64, '\0')};

/// The baseline: one group, without sharding.
struct plain_node {
  synod::service<counter> service;

  numbers leads() const { return service.metrics().who_leads.leads ? numbers{0} : numbers{}; }
  void call(std::size_t, std::size_t, auto const& request, auto const& then) {
    service.submit(request, then);
  }
};

class sharded_node {
 public:
  explicit sharded_node(synod::sharded_options const& options)
      : id_(options.id), keys_(options.shards), service_{options} {
    make_keys(1);
  }

  /// Each caller has a separate key in every shard, so locks are never contended.
  void make_keys(std::size_t callers) {
    auto const shards = static_cast<std::uint32_t>(keys_.size());
    for (auto const& of_shard : keys_) {
      while (of_shard.size() < callers) {
        std::string const key = std::to_string(id_) + "/" + std::to_string(next_key_++);
        auto& home = keys_[synod::runtime::sharding::shard_of(key, shards)];
        if (home.size() < callers) home.push_back(key);
      }
    }
  }
  numbers leads() const { return shards_where(&synod::shard_replica_metrics::leads); }
  std::size_t asleep() const {
    return shards_where(&synod::shard_replica_metrics::is_asleep).size();
  }

  void call(std::size_t caller, std::size_t group, auto const& request, auto const& then) {
    service_.call(keys_[group][caller], request, {}, then);
  }
  /// Reads the whole shard, so it waits for transactions that have yet to finish there.
  void call(std::size_t caller, std::size_t group, count const& request, auto const& then) {
    service_.at(keys_[group][caller]).submit(request, then);
  }
  void transact(std::size_t caller, std::size_t group, std::size_t random, auto const& then) {
    std::size_t const other = (group + 1 + random % (keys_.size() - 1)) % keys_.size();
    service_.transact(synod::on(keys_[group][caller], one_write),
                      synod::on(keys_[other][caller], one_write), then);
  }

 private:
  numbers shards_where(bool synod::shard_replica_metrics::* flag) const {
    numbers found;
    for (auto const& replica : service_.metrics().replicas) {
      if (replica.*flag) found.push_back(replica.shard);
    }
    return found;
  }

  std::uint64_t id_;
  std::size_t next_key_ = 0;
  std::vector<std::vector<std::string>> keys_;  // by shard and caller
  synod::sharded_service<counter> service_;
};

void expect_done(auto const& response) {
  if (response.done()) return;
  std::cerr << response.what() << '\n';
  std::_Exit(1);
}

/// Sends `request` to all groups at once, and sums the responses.
std::size_t call_each(auto& node, group_list groups, auto const& request) {
  std::vector<std::future<std::uint64_t>> responses;
  for (std::size_t const group : groups) {
    auto const promise = std::make_shared<std::promise<std::uint64_t>>();
    responses.push_back(promise->get_future());
    node.call(0, group, request, [promise](synod::reply<std::uint64_t> const& response) {
      expect_done(response);
      promise->set_value(*response);
    });
  }
  std::uint64_t sum = 0;
  for (auto& each : responses) sum += each.get();
  return static_cast<std::size_t>(sum);
}

/// Closed-loop callers. `arguments` are CALLERS MS GROUP...
numbers load(numbers const& arguments, auto const& start) {
  auto const end = std::chrono::steady_clock::now() + std::chrono::milliseconds(arguments.at(1));
  auto const groups = group_list{arguments}.subspan(2);
  std::vector<std::promise<std::size_t>> finished(arguments[0]);
  auto const turn = [&](auto const& self, std::size_t caller, std::size_t done) -> void {
    thread_local std::mt19937 random{std::random_device{}()};
    if (std::chrono::steady_clock::now() >= end) {
      return std::promise{std::move(finished[caller])}.set_value(done);
    }
    start(caller, groups[random() % groups.size()], random(),
          [&self, caller, done](auto const& response) -> void {
            expect_done(response);
            self(self, caller, done + 1);
          });
  };
  std::vector<std::future<std::size_t>> counts(finished.size());
  for (std::size_t caller = 0; caller < finished.size(); ++caller) {
    counts[caller] = finished[caller].get_future();
    turn(turn, caller, 0);
  }
  std::size_t done = 0;
  for (auto& each : counts) done += each.get();
  return {done, 0};
}

template <class Node>
numbers execute(Node& node, std::string const& command, numbers const& arguments) {
  if (command == "leads") return node.leads();
  if (command == "count") return {call_each(node, arguments, count{})};
  if (command != "write") throw std::invalid_argument{"unknown command: " + command};
  return load(arguments, [&](std::size_t caller, std::size_t group, std::size_t, auto const& then) {
    node.call(caller, group, one_write, then);
  });
}

numbers execute(sharded_node& node, std::string const& command, numbers const& arguments) {
  if (command == "asleep") return {node.asleep()};
  if (command == "touch" && !arguments.empty()) {  // the service finds the dead node itself
    call_each(node, group_list{arguments}.subspan(1), one_write);
    return {arguments.size() - 1, 0};
  }
  if (command == "write" || command == "transact") node.make_keys(arguments.at(0));
  if (command == "transact")
    return load(arguments, [&](auto const&... each) { node.transact(each...); });
  return execute<sharded_node>(node, command, arguments);
}

void serve(auto&& node) {
  for (std::string command, rest; std::cin >> command && std::getline(std::cin, rest);) {
    std::istringstream words{rest};
    numbers const arguments(std::istream_iterator<std::size_t>{words}, {});
    for (std::size_t const each : execute(node, command, arguments)) std::cout << each << ' ';
    std::cout << std::endl;
  }
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) try {
  if (argc != 6) throw std::invalid_argument{"usage: ID PEERS DATA GROUPS sharded|plain"};
  std::uint64_t const id = std::stoull(argv[1]);
  auto const shards = static_cast<std::uint32_t>(std::stoul(argv[4]));
  if (std::string{argv[5]} == "plain") {
    bench::serve(bench::plain_node{
        synod::service<bench::counter>{{.id = id, .peers = argv[2], .data = argv[3]}}});
  } else {
    bench::serve(
        bench::sharded_node{{.id = id, .peers = argv[2], .data = argv[3], .shards = shards}});
  }
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
