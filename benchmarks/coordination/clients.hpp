// SPDX-License-Identifier: BSL-1.0
// Closed-loop clients on one event loop. rivals/main.go is the counterpart.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <deque>
#include <functional>
#include <future>
#include <iostream>
#include <string>
#include <thread>

#include "synod/client.hpp"
#include "synod/coordination.hpp"

namespace bench {

inline void expect(bool holds, char const* otherwise) {
  if (holds) return;
  std::cerr << otherwise << '\n';
  std::_Exit(1);
}
void expect_done(auto const& response) {
  expect(response.status() == synod::call_status::done, response.what());
}

struct settings {
  std::string address;
  std::size_t clients;
  std::size_t connections;
  double seconds;
  std::size_t size;  // of a batch, or the number of keys or waiters
};

struct measurement {
  std::size_t operations = 0;
  double seconds = 0;
};

using continuation = std::function<void()>;
/// Starts one operation of a client. All steps and continuations run in one thread.
using step = std::function<void(std::size_t client, continuation const& next)>;

class clients {
 public:
  explicit clients(settings const& chosen) : options(chosen) {
    for (std::size_t i = 0; i < chosen.connections; ++i)
      connections_.emplace_back(loop_,
                                synod::client_options{.servers = chosen.address, .events = {}});
    thread_ = std::thread{[this] {
      auto const busy = boost::asio::make_work_guard(loop_);
      loop_.run();
    }};
  }
  ~clients() {
    loop_.stop();
    thread_.join();
  }

  auto& connection(std::size_t client = 0) { return connections_[client % connections_.size()]; }

  /// Every client repeats `one` while `proceed(steps started so far)`. Returns the number of steps.
  std::size_t repeat(step const& one, std::function<bool(std::size_t)> const& proceed) {
    std::size_t started = 0;
    std::size_t running = options.clients;
    std::promise<void> finished;
    auto const all_finished = finished.get_future();
    std::function<void(std::size_t)> const turn = [&](std::size_t client) {
      if (proceed(started)) {
        ++started;
        one(client, [&turn, client] { turn(client); });
      } else if (--running == 0) {
        boost::asio::post(loop_, [last = std::move(finished)]() mutable { last.set_value(); });
      }
    };
    boost::asio::post(loop_, [&] {
      for (std::size_t client = 0; client < options.clients; ++client) turn(client);
    });
    all_finished.wait();
    return started;
  }
  void times(std::size_t count, step const& one) {
    repeat(one, [count](std::size_t started) { return started < count; });
  }
  /// One step per client comes first and is not measured.
  measurement measure(step const& one) {
    times(options.clients, one);
    auto const elapsed = [start = std::chrono::steady_clock::now()] {
      return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
    };
    return {repeat(one, [&](std::size_t) { return elapsed() < options.seconds; }), elapsed()};
  }

  settings const options;

 private:
  boost::asio::io_context loop_;
  std::deque<synod::client<synod::coordination::machine>> connections_;
  std::thread thread_;
};

}  // namespace bench
