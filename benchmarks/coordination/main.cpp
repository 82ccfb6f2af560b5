// SPDX-License-Identifier: BSL-1.0
// Our nodes and workloads, started by targets.py. Each workload verifies its results.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "benchmarks/coordination/clients.hpp"
#include "synod/service.hpp"

namespace bench {
namespace {

using namespace std::chrono_literals;
namespace co = synod::coordination;
namespace op = co::store_calls;
using synod::reply;

constexpr std::size_t value_bytes = 100;
constexpr std::size_t keys_per_txn = 100;

std::string padded(std::size_t number, std::size_t width = value_bytes) {
  std::string const digits = std::to_string(number);
  return std::string(width - digits.size(), '0') + digits;
}
std::size_t number_in(std::string const& text) { return std::stoul(text); }
std::string key_of(std::size_t number) { return "key/" + padded(number, 12); }
auto checked(continuation const& next) {
  return [next](auto const& response) {
    expect_done(response);
    next();
  };
}
template <class Handle>
std::vector<Handle> handles(clients& all, auto... arguments) {
  std::vector<Handle> each;
  each.reserve(all.options.clients);
  for (std::size_t i = 0; i < all.options.clients; ++i)
    each.emplace_back(all.connection(i), arguments...);
  return each;
}

measurement locks(clients& all) {
  auto const mutexes = handles<co::mutex>(all, "lock");
  std::uint64_t last_token = 0;
  return all.measure([&](std::size_t client, continuation const& next) {
    mutexes[client].lock({}, [&, next](reply<co::lock_guard> const& guard) {
      expect(guard->token().value > last_token, "the lock was granted out of order");
      last_token = guard->token().value;
      guard->unlock({}, checked(next));
    });
  });
}

/// Each step must add one to its client's key.
measurement increments(clients& all, step const& one) {
  co::store const db{all.connection()};
  all.times(all.options.clients, [&](std::size_t client, continuation const& next) {
    db.put(key_of(client), padded(0), {}, checked(next));
  });
  measurement const result = all.measure(one);
  std::size_t sum = 0;
  for (auto const& item : db.scan({key_of(0), key_of(all.options.clients)}))
    sum += number_in(item.value);
  expect(sum == result.operations + all.options.clients, "increments were lost or repeated");
  return result;
}
measurement compare_and_put(clients& all) {
  auto const stores = handles<co::store>(all);
  std::vector<std::size_t> values(stores.size());
  return increments(all, [&](std::size_t client, continuation const& next) {
    std::string const key = key_of(client);
    std::size_t const old = values[client]++;
    stores[client].execute(
        op::txn{{op::has_value(key, padded(old))}, {op::put{key, padded(old + 1)}}}, {},
        checked(next));
  });
}
measurement read_modify_write(clients& all) {
  auto const stores = handles<co::store>(all);
  return increments(all, [&](std::size_t client, continuation const& next) {
    auto const add_one = [key = key_of(client)](auto& tx) {
      tx.put(key, padded(number_in(tx.get(key).value_or("0")) + 1));
    };
    stores[client].transact(add_one, {}, checked(next));
  });
}

measurement fill(clients& all) {
  co::store const db{all.connection()};
  std::size_t const keys = all.options.size;
  std::size_t written = 0;
  all.times((keys + keys_per_txn - 1) / keys_per_txn, [&](std::size_t, continuation const& next) {
    op::txn batch;
    for (; batch.then.size() < keys_per_txn && written < keys; ++written)
      batch.then.emplace_back(op::put{key_of(written), padded(written)});
    db.execute(std::move(batch), {.timeout = 1min}, checked(next));
  });
  expect(db.status()->keys == keys, "keys are missing");
  return {keys};
}

void consume(co::consumer const& worker, std::size_t count, std::vector<int>& deliveries,
             continuation const& next) {
  if (count == 0) return next();
  worker.receive_batch(count, {}, [=, &deliveries](reply<std::vector<co::message>> const& got) {
    for (co::message const& one : *got) ++deliveries.at(number_in(one.body));
    std::size_t const rest = count - got->size();
    worker.acknowledge(*got, {},
                       checked([=, &deliveries] { consume(worker, rest, deliveries, next); }));
  });
}
measurement messages(clients& all) {
  auto const queues = handles<co::queue>(all);
  std::size_t const size = all.options.size;
  std::vector<int> deliveries;
  measurement const batches = all.measure([&](std::size_t client, continuation const& next) {
    std::vector<co::outgoing> batch;
    for (; batch.size() < size; deliveries.push_back(0))
      batch.push_back({"jobs", "", padded(deliveries.size())});
    auto const then = [&, client, next] {
      consume(queues[client].consumer("jobs", "workers"), size, deliveries, next);
    };
    queues[client].produce_batch(std::move(batch), {}, checked(then));
  });
  expect(std::all_of(deliveries.begin(), deliveries.end(), [](int n) { return n == 1; }),
         "a message was lost or repeated");
  expect(queues[0].statistics("jobs")->messages == 0, "acknowledged messages remain");
  return {batches.operations * size, batches.seconds};
}

// --- workloads that pause while targets.py measures the nodes ---

void pause_for_driver() {
  std::cout << "paused" << std::endl;
  expect(std::cin.get() == '\n', "the driver has exited");
}
void wait_until(std::function<bool()> const& holds, char const* otherwise) {
  for (auto const end = std::chrono::steady_clock::now() + 1min; !holds();) {
    expect(std::chrono::steady_clock::now() < end, otherwise);
    std::this_thread::sleep_for(10ms);
  }
}
/// Shows that the waiters were waiting: none is served before `release`, and all after it.
measurement hold_waiters(clients& all, std::atomic<std::size_t> const& served,
                         continuation const& release) {
  co::store{all.connection()}.put("behind the waiters", "").value();
  pause_for_driver();
  expect(served == 0, "a waiter did not wait");
  release();
  wait_until([&] { return served == all.options.size; }, "a waiter was never served");
  return {served};
}
measurement lock_waiters(clients& all) {
  auto const owner = all.connection().lease(30s).value();
  co::shared_mutex const gate{all.connection(), "gate", {.lease = owner}};
  auto const writer = gate.lock().value();
  std::atomic<std::size_t> served = 0;
  for (std::size_t i = 0; i < all.options.size; ++i) {
    gate.lock_shared({}, [&](reply<co::lock_guard> const& guard) {
      guard->unlock({}, checked([&] { ++served; }));
    });
  }
  return hold_waiters(all, served, [&] { writer.unlock().value(); });
}
measurement watchers(clients& all) {
  co::store const db{all.connection()};
  std::vector<co::watcher> watching;
  std::atomic<std::size_t> served = 0;
  std::size_t keys = 0;
  all.times(all.options.size, [&](std::size_t, continuation const& next) {
    db.watch({"watched/" + key_of(keys++)}, {}, {}, [&, next](reply<co::watcher> const& made) {
      watching.emplace_back(*made).next({}, checked([&] { ++served; }));
      next();
    });
  });
  return hold_waiters(all, served, [&] {
    all.times(keys, [&](std::size_t, continuation const& next) {
      db.put("watched/" + key_of(--keys), "", {}, checked(next));
    });
  });
}

/// Jobs go through `size` idle workers, one at a time per client.
measurement idle_workers(clients& all) {
  constexpr std::size_t jobs = 1000;
  co::queue const queue{all.connection()};
  auto const worker = queue.consumer("idle", "workers");
  std::deque<continuation> producers;
  continuation const work = [&] {
    worker.receive({}, [&](reply<co::message> const& job) {
      if (!job) return;  // at exit; otherwise `all_idle` notices
      worker.acknowledge(*job, {}, checked([&] {
        work();
        producers.front()();
        producers.pop_front();
      }));
    });
  };
  auto const all_idle = [&] {
    return queue.statistics("idle").value().groups.at("workers").waiters == all.options.size;
  };
  queue.create_group("idle", "workers").value();
  for (std::size_t i = 0; i < all.options.size; ++i) work();
  wait_until(all_idle, "the workers did not enroll");
  pause_for_driver();
  all.times(jobs, [&](std::size_t, continuation const& next) {
    producers.push_back(next);
    queue.produce({"idle", "", padded(0)}, {}, checked([] {}));
  });
  wait_until(all_idle, "a worker has failed");
  expect(queue.statistics("idle").value().groups.at("workers").acknowledged == jobs,
         "jobs were lost");
  pause_for_driver();
  return {jobs};
}

int run(std::vector<std::string> const& args) {
  std::map<std::string, measurement (*)(clients&)> const workloads{
      {"locks", locks},
      {"compare-and-put", compare_and_put},
      {"read-modify-write", read_modify_write},
      {"fill", fill},
      {"messages", messages},
      {"lock-waiters", lock_waiters},
      {"watchers", watchers},
      {"idle-workers", idle_workers}};
  expect(args.size() == 6 && (args[0] == "node" || workloads.contains(args[0])),
         "usage: node ID PEERS DATA CLIENTS STATUS | WORKLOAD ADDRESS CLIENTS CONNECTIONS SECONDS "
         "SIZE");
  if (args[0] == "node") {
    synod::service<co::machine> node{{.id = number_in(args[1]),
                                      .peers = args[2],
                                      .data = args[3],
                                      .clients = args[4],
                                      .status = args[5]}};
    while (node.failure().empty()) std::this_thread::sleep_for(1s);
    return 1;
  }
  clients all{
      {args[1], number_in(args[2]), number_in(args[3]), std::stod(args[4]), number_in(args[5])}};
  measurement const result = workloads.at(args[0])(all);
  std::cout << result.operations << ' ' << result.seconds << std::endl;
  return 0;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) { return bench::run({argv + 1, argv + argc}); }
