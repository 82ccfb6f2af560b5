// SPDX-License-Identifier: BSL-1.0
// What one check of a backend works with.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <future>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include "synod/adapters/conformance/detail/backend_report.hpp"
#include "synod/adapters/conformance/detail/tcp_relay.hpp"
#include "synod/adapters/detail/lock_engine/text.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::conformance {

namespace co = synod::coordination;
using backends::completion;

struct check_failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};
struct check_skipped : std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline void expect(bool holds, std::string const& what) {
  if (!holds) throw check_failed("expected: " + what);
}
template <class T>
void expect(reply<T> const& outcome, call_status status, std::string const& what) {
  if (outcome.status() != status)
    throw check_failed(what + ": expected '" + name_of(status) + "', got '" + outcome.what() + "'");
}
template <class T>
T expect_done(reply<T> outcome, std::string const& what) {
  expect(outcome, call_status::done, what);
  return std::move(outcome).value();
}
inline void skip_unless(bool is_possible, char const* why) {
  if (!is_possible) throw check_skipped(why);
}

/// The result of an operation that runs in the background.
template <class T>
class pending {
 public:
  std::function<void(reply<T>)> callback() const {
    return [promise = promise_](reply<T> outcome) { promise->set_value(std::move(outcome)); };
  }
  bool is_waiting(std::chrono::nanoseconds after = std::chrono::milliseconds(150)) const {
    return future_.wait_for(after) == std::future_status::timeout;
  }
  reply<T> get(duration limit, std::string const& what = "a background operation") {
    expect(!is_waiting(std::chrono::nanoseconds(limit.ns)), what + " completes");
    return future_.get();
  }

 private:
  std::shared_ptr<std::promise<reply<T>>> promise_ = std::make_shared<std::promise<reply<T>>>();
  std::future<reply<T>> future_ = promise_->get_future();
};

/// Runs `scenario` twice for each request that it sends about a name: once the response is lost,
/// and once the request arrives only after the scenario. Then `confirm` runs.
inline void with_each_fault(tcp_relay& relay, std::string const& stem,
                            std::function<void(std::string const&)> const& scenario,
                            std::function<void(std::string const&)> const& confirm,
                            std::string const& fixed_marker = {}) {
  for (bool const delays : {true, false}) {
    for (int request = 0, before = -1; std::exchange(before, relay.faults()) != relay.faults();
         ++request) {
      std::string const name = stem + (delays ? "-delayed-" : "-lost-") + std::to_string(request);
      std::string const& marker = fixed_marker.empty() ? name : fixed_marker;
      delays ? relay.delay_request(marker, request) : relay.drop_response_to(marker, request);
      try {
        scenario(name);
        relay.disarm();
        relay.deliver_delayed();
        confirm(name);
      } catch (check_failed const& failure) {
        throw check_failed(std::string(failure.what()) + " (request " +
                           std::to_string(request + 1) +
                           (delays ? " was delayed)" : " lost its response)"));
      }
      skip_unless(request > 0 || relay.faults() != before,
                  "no request contains the name as plain text");
    }
  }
}

/// `mine` connects through the relay, and `other` directly.
class harness {
 public:
  harness(backends::test_server const& tested, backends::check_options const& options)
      : server(tested),
        limit(options.hang_timeout),
        handles(options.handles),
        relay_(tested.port != 0 ? std::make_unique<tcp_relay>(tested.port) : nullptr),
        prefix_(options.name_prefix + remote::random_uuid().substr(0, 8) + "-"),
        mine(tested.connect(relay_ ? relay_->port() : tested.port)),
        other(tested.connect(tested.port)) {}

  backends::test_server const& server;
  duration const limit;
  std::size_t const handles;
  call_options const patient{limit};
  mutable bool has_restarted = false;

 private:
  std::unique_ptr<tcp_relay> relay_;  // outlives the clients
  std::string prefix_;

 public:
  backends::connection const mine;
  backends::connection const other;

  std::string name(std::string const& suffix) const { return prefix_ + suffix; }
  tcp_relay& relay() const {
    skip_unless(relay_ != nullptr, "test_server::port is 0");
    return *relay_;
  }
  void restart_if_possible() const {
    has_restarted = static_cast<bool>(server.restart);
    if (has_restarted) server.restart();
  }
  lease long_lease() const { return expect_done(mine.lease(seconds(60)), "lease"); }
  bool is_free(std::string const& lock) const {
    auto const taken = coordination::mutex{other, lock}.try_lock(patient);
    if (!taken) expect(taken, call_status::busy, "try_lock");
    return taken.done();
  }
  bool eventually(std::function<bool()> const& holds, std::optional<duration> within = {}) const {
    auto const end =
        std::chrono::steady_clock::now() + std::chrono::nanoseconds(within.value_or(limit).ns);
    while (!holds()) {
      if (std::chrono::steady_clock::now() > end) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
    return true;
  }
  /// Cancels an operation after each of its requests in turn, which then arrives late. `start` must
  /// pass the callback on. Afterwards, `is_absent` must become true.
  template <class T>
  void with_each_late_request(
      std::function<void(std::string const&, call_options const&, completion<T>)> const& start,
      std::function<bool(std::string const&)> const& is_absent) const {
    for (int skip = 0;; ++skip) {
      std::string const subject = name("late-" + std::to_string(skip));
      cancellation const stop;
      pending<T> request;
      int const before = relay().faults();
      relay_->delay_and_partition(subject, skip);
      start(subject, {.cancel = stop}, request.callback());
      eventually([&] { return relay_->faults() != before || !request.is_waiting({}); });
      relay_->disarm();
      bool const is_last = relay_->faults() == before;
      stop.cancel();
      (void)request.is_waiting(std::chrono::milliseconds(20));
      relay_->set_partitioned(false);
      expect(!request.get(limit, "a cancelled request").unknown(), "the outcome is never unknown");
      std::this_thread::sleep_for(
          std::chrono::milliseconds(300));  // for the withdrawal to go first
      relay_->deliver_delayed();
      expect(eventually([&] { return is_absent(subject); }, std::min(limit, seconds(20))),
             "a cancelled request has no effect if it arrives late (request " +
                 std::to_string(skip + 1) + ")");
      skip_unless(!is_last || skip > 0, "no request contains the name as plain text");
      if (is_last) break;
    }
  }
  /// Runs `work` in four threads, two for each client. The server restarts once `is_time`.
  void in_parallel(std::function<void(backends::connection const&)> const& work,
                   std::function<bool()> const& is_time) const {
    std::list<std::future<void>> workers;
    for (backends::connection const* each : {&mine, &other, &mine, &other})
      workers.push_back(std::async(std::launch::async, [&work, each] { work(*each); }));
    if (eventually(is_time)) restart_if_possible();
    for (auto& each : workers) each.get();
  }
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::conformance
