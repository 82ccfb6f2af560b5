// The snippets of docs/service.md: a counter as a service.
#include "synod/service.hpp"

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <csignal>
#include <iostream>
#include <stop_token>
#include <thread>
#include <vector>

#include "synod/client.hpp"
#include "synod/service/asio.hpp"

struct add {
  int amount = 0;
};
struct total {};

struct counter {
  using calls = synod::calls<add, total>;
  int sum = 0;

  int apply(add const& more) { return sum += more.amount; }
  int query(total const&) const { return sum; }
};

// begin cancel
void count_until(std::stop_token const& stop, synod::replicated<counter>& machine) {
  synod::cancellable mine{machine};
  std::stop_callback const on_stop{stop, [&] { mine.cancel(); }};
  while (mine.call(add{1})) std::cout << "counted\n";
}
// end cancel

// begin callee
// A service or a client: this unit needs only synod/service/replicated.hpp and the machine.
int add_twice(synod::replicated<counter>& machine, int amount) {
  machine.call(add{amount}).value();         // throws synod::call_failed where there is no answer
  return machine.call(add{amount}).value();  // the sum
}
// end callee

// begin outside
void ask_from_outside() {
  synod::client<counter> machine{"10.0.0.1:8379,10.0.0.2:8379,10.0.0.3:8379"};
  std::cout << machine.call(total{}) << '\n';
}
// end outside

// begin serve
int serve(synod::service_options const& options) {
  synod::service<counter> machine{options};
  boost::asio::io_context loop;
  boost::asio::signal_set signals{loop, SIGTERM, SIGINT};
  signals.async_wait([](boost::system::error_code, int) {});
  // Runs until the program is stopped or the service fails, for example on a disk error.
  while (!loop.stopped() && machine.failure().empty()) loop.run_for(std::chrono::seconds(1));
  return machine.failure().empty() ? 0 : 1;
}
// end serve

void serve_with_lease(synod::service_options options) {
  // begin lease
  options.read_lease = std::chrono::milliseconds(500);
  // end lease
  serve(options);
}

// begin joins
void start_the_fourth() {
  serve({.id = 4,
         .peers = "1=10.0.0.1:7379,2=10.0.0.2:7379,4=10.0.0.4:7379",
         .data = "/var/lib/counter",
         .replaces = 3,
         .trusts_network = true});
}
// end joins

// begin nodes
void keep_three(synod::client<counter>& machine) try {
  machine.change_nodes("1=10.0.0.1:7379,2=10.0.0.2:7379,4=10.0.0.4:7379");
} catch (synod::service_error const& why) {
  std::cerr << why.what() << '\n';  // a wrong list, or nobody has taken it in time: say it again
}
// end nodes

// begin await
boost::asio::awaitable<void> count(synod::replicated<counter>& machine, bool& is_over) {
  add const one{1};  // by name: g++ 12 destroys a temporary inside a co_await twice
  auto const reply = co_await machine.submit(one, boost::asio::use_awaitable);
  std::cout << reply << '\n';  // the sum, or the error
  is_over = true;
}
// end await

// Those that need other machines are compiled, and not called.
int main() {
  // begin alone
  synod::service<counter> machine{{.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory}};
  // end alone

  // begin threads
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&machine] {
      auto const reply = machine.call(add{2});
      if (!reply) std::cerr << reply.what() << '\n';
    });
  }
  for (std::thread& each : threads) each.join();
  std::cout << machine.call(total{}) << '\n';  // 8
  // end threads
  if (machine.call(total{}).value() != 8) return 1;

  // begin stale
  std::cout << machine.stale().call(total{}) << '\n';
  // end stale

  // begin own
  machine.call(add{-1}).value();
  auto const own = machine.stale(machine.last_index()).call(total{});  // includes that command
  // end own
  if (own.value() != 7 || !machine.call(add{1})) return 1;

  // begin metrics
  if (machine.metrics().who_leads.leads) std::cout << "this node leads\n";
  std::cout << machine.metrics();  // # HELP synod_leads ...
  // end metrics

  std::atomic<int> last{0};
  // begin submit
  auto later = machine.submit(add{1});  // a std::future<synod::reply<int>>; many can be in flight
  machine.submit(add{1}, [&](synod::reply<int> const& reply) {  // runs in the service's thread
    last = reply ? *reply : -1;
  });
  // end submit
  if (!later.get()) return 2;

  // begin outcomes
  auto const reply = machine.call(add{1});
  if (reply) {
    std::cout << "total: " << *reply << '\n';
  } else if (reply.not_done()) {
    std::cout << "not done; safe to retry: " << reply.what() << '\n';
  } else {
    std::cout << "outcome unknown: " << reply.what() << ", " << machine.call(total{}) << '\n';
  }
  // end outcomes
  if (!reply || *reply != 11 || last == 0) return 3;

  // begin loop
  boost::asio::io_context loop;
  synod::service<counter> other{loop,
                                {.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory}};
  bool is_over = false;
  boost::asio::co_spawn(loop, count(other, is_over), boost::asio::detached);
  while (!is_over) loop.run_one();
  // end loop
  if (add_twice(machine, 1) != 13) return 4;

  // begin ordered
  synod::ordered mine{machine};
  auto first = mine.submit(add{10});  // 23
  auto second = mine.submit(add{1});  // 24, without waiting for the first
  auto seen = mine.submit(total{});   // 24
  // end ordered
  if (*first.get() != 23 || *second.get() != 24 || *seen.get() != 24) return 5;
  std::jthread const counts{[&](std::stop_token const& stop) { count_until(stop, machine); }};
  return 0;
}
