// SPDX-License-Identifier: BSL-1.0
// The processes that run.py starts: `node ID PEERS CLIENTS DATA`, `restore ID PEERS BACKUP DATA`,
// or `ROLE SERVERS`.
#include <utility>
// Boost 1.74's awaitable needs <utility> first.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <exception>
#include <iostream>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "stored_state.hpp"
#include "synod/adapters/files/restore.hpp"
#include "synod/client.hpp"
#include "synod/coordination.hpp"
#include "synod/service.hpp"
#include "synod/service/asio.hpp"

namespace {

using namespace std::chrono_literals;
namespace co = synod::coordination;
using connection = synod::client<co::machine>;

void print(auto const&... words) { ((std::cout << words << ' '), ...) << std::endl; }

// Ends when the test closes its input. A line that is not empty names a backup to take.
void node(std::vector<std::string> const& arguments) {
  synod::service<co::machine> running{{.id = std::stoull(arguments.at(1)),
                                       .peers = arguments.at(2),
                                       .data = arguments.at(4),
                                       .clients = arguments.at(3),
                                       .snapshot_entries = 100,
                                       .events = {}}};
  for (std::string line; std::getline(std::cin, line);) {
    if (!line.empty()) running.backup(line);
    print(running.metrics().who_leads.leads);
  }
}

void restore(std::vector<std::string> const& arguments) {
  synod::restore_backup(
      arguments.at(3),
      {.id = std::stoull(arguments.at(1)), .peers = arguments.at(2), .data = arguments.at(4)});
}

// Writes each line under the lock, without first asking whether it still holds it.
void holder(connection& cluster) {
  auto const guard = co::mutex{cluster, "report", {.ttl = 4s}}.lock().value();
  print(guard.token().value);
  for (std::string line; std::getline(std::cin, line);) {
    bool const believes = guard.is_held();
    print(believes, cluster
                        .call(co::atomic{.holding = {guard.token()},
                                         .writes = {co::store_calls::put{"report", line}}})
                        .what());
  }
}

void produce(connection& cluster) {
  co::queue const queues{cluster};
  queues.configure("jobs", {.max_deliveries = 0}).value();
  auto const source = queues.producer("source").value();
  for (std::string key, body; std::cin >> key >> body;) {
    source.produce(source.next_sequence(), {"jobs", key, body}).value();
  }
}

// Appends each job to its key, which shows any loss, repetition or reordering.
[[noreturn]] void worker(connection& cluster) {
  co::store const ledger{cluster};
  auto const jobs = co::queue{cluster, {.ttl = 1s}}.consumer("jobs", "workers");
  for (;;) {
    auto const job = jobs.receive();
    if (!job) continue;
    std::string const before = ledger.get(job->key)->value_or(co::key_value{}).value;
    std::this_thread::sleep_for(20ms);
    (void)cluster.call(co::atomic{
        .acknowledge = {job->receipt},
        .writes = {co::store_calls::put{job->key, before + job->body + ","}},
        .produce = {{"results", "", job->body + " " + std::to_string(job->deliveries)}}});
  }
}

void results(connection& cluster) {
  auto const finished = co::queue{cluster, {.ttl = 60s}}.consumer("results", "audit");
  for (std::string line; std::getline(std::cin, line);) {
    auto const one = finished.receive({.timeout = 60s}).value();
    finished.acknowledge(one).value();
    print(one.body);
  }
}

void keys(connection& cluster) {
  for (auto const& each : co::store{cluster}.scan(co::prefix(""))) print(each.key, each.value);
}

// Threads and a coroutine share the handles. Only the lock keeps increments from being lost.
void threads(connection& cluster) {
  co::mutex const shared{cluster, "total", {.ttl = 60s}};
  co::store const data{cluster};
  data.put("total", "").value();
  auto const increment = [&] { data.put("total", data.get("total")->value().value + "x").value(); };
  auto const blocking = [&] {
    for (int i = 0; i < 10; ++i) {
      (void)shared.lock({.timeout = 1ms});
      if (auto const guard = shared.lock()) increment();
    }
  };
  std::thread others[] = {std::thread{blocking}, std::thread{blocking}, std::thread{blocking}};
#if defined(BOOST_ASIO_HAS_CO_AWAIT)  // not with clang and Boost 1.74
  auto const awaiting = [&]() -> boost::asio::awaitable<void> {
    synod::call_options const defaults;
    for (int i = 0; i < 10; ++i) {
      auto const guard = co_await shared.lock(defaults, boost::asio::use_awaitable);
      increment();
      (co_await guard->unlock(defaults, boost::asio::use_awaitable)).value();
    }
  };
  boost::asio::io_context loop;
  boost::asio::co_spawn(loop, awaiting(), [](std::exception_ptr const& failure) {
    if (failure) std::rethrow_exception(failure);
  });
  loop.run();
#else
  blocking();
#endif
  for (std::thread& each : others) each.join();
}

// Outlives a restore. The first line of input follows the backup, and the second the restore.
void survivor(connection& cluster) {
  stored_state::allow_long_ttls(cluster);
  auto const owner = cluster.lease(1h).value();
  co::queue const queues{cluster, {.lease = owner}};
  co::store const data{cluster};
  auto const source = queues.producer("source").value();
  auto const jobs = queues.consumer("jobs", "workers");
  auto const changes = data.watch(co::prefix("watched")).value();
  print("ready");
  std::cin.ignore();
  auto const guard = co::mutex{cluster, "lost", {.lease = owner}}.lock().value();
  source.produce(0, {"jobs", "", "lost"}).value();
  auto const job = jobs.receive().value();
  data.put("watched", "lost").value();
  changes.next().value();
  print("ready");
  std::cin.ignore();
  data.status().value();
  data.put("watched", "new").value();
  using synod::call_status;
  print(
      changes.next().status() == call_status::compacted,
      cluster.call(synod::describe_lease{owner.id()}).done(),
      cluster.call(synod::renew_lease{owner.id()}).status() == call_status::lease_expired,
      cluster.call(co::lock_calls::check_token{guard.token()}).status() == call_status::stale_token,
      jobs.acknowledge(job).status() == call_status::stale_receipt,
      source.produce(1, {"jobs", "", "new"}).status() == call_status::stale_producer);
}

// Leaves state of every kind, before and after a snapshot, as in the fixture coordination-1.
[[noreturn]] void fill(connection& cluster) {
  stored_state::allow_long_ttls(cluster);
  auto const owner = cluster.lease(1000h).value();
  co::queue const queues{cluster, {.lease = owner}};
  for (std::string const name : {"snapshot", "log"}) {
    auto const token = owner.call(co::lock_calls::acquire{.name = name}).value();
    owner.call(co::registry_calls::add{{}, token, name, {"address"}}).value();
    queues.producer(name)->produce(0, {name, "key", "first"}).value();
    cluster
        .call(co::atomic{.writes = {co::store_calls::put{name, "value", owner.id()}},
                         .produce = {{name, "key", "second"}}})
        .value();
    queues.consumer(name, "group").receive().value();
    for (int i = name == "log" ? 1 : 100; i > 0; --i) co::counter{cluster, name}.add().value();
  }
  std::_Exit(0);
}
void describe(connection& cluster) {
  co::queue const queues{cluster};
  for (std::string const name : {"snapshot", "log"}) {
    auto const item = co::store{cluster}.get(name)->value();
    auto const group = queues.statistics(name).value().groups.at("group");
    print(item.value, cluster.call(synod::describe_lease{item.lease})->ttl,
          cluster.call(co::lock_calls::get_holder{name})->value().token.value,
          cluster.call(co::registry_calls::list{name}).value().instances.at(0).address,
          group.in_flight, group.blocked, queues.producer(name)->next_sequence(),
          co::counter{cluster, name}.get()->value);
  }
}

}  // namespace

int main(int count, char** words) {
  std::vector<std::string> const arguments(words + 1, words + count);
  if (arguments.at(0) == "node") return node(arguments), 0;
  if (arguments.at(0) == "restore") return restore(arguments), 0;
  std::map<std::string, void (*)(connection&)> const roles{{"holder", holder},
                                                           {"produce", produce},
                                                           {"worker", worker},
                                                           {"results", results},
                                                           {"keys", keys},
                                                           {"threads", threads},
                                                           {"fill", fill},
                                                           {"survivor", survivor},
                                                           {"describe", describe},
                                                           {"contents", stored_state::contents},
                                                           {"history", stored_state::history},
                                                           {"numbers", stored_state::numbers},
                                                           {"resume", stored_state::resume}};
  connection cluster{{.servers = arguments.at(1), .call_timeout = 60s, .events = {}}};
  roles.at(arguments[0])(cluster);
}
