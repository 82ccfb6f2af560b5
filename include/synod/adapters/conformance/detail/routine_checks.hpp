// SPDX-License-Identifier: BSL-1.0
// What a client must outlast in a server's ordinary operation.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <future>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "synod/adapters/conformance/detail/harness.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::conformance {

/// A waiter, an observer, a view and a registration of `mine`, as far as the backend has them.
class standing_operations {
 public:
  explicit standing_operations(harness const& at)
      : at_(at), held_(expect_done(co::mutex{at.other, at.name("job")}.lock(at.patient), "lock")) {
    co::mutex{at.mine, at.name("job"), {.ttl = seconds(3)}}.lock({}, waiter_.callback());
    if (at.mine.elections) {
      observing_ = co::election{at.mine, at.name("primary")}.observe(
          [seen = seen_](reply<co::leader_info> const& now) { *seen = now.status(); });
      expect(at.eventually([&] { return *seen_ == call_status::not_found; }),
             "an observer reports");
    }
    if (at.mine.services) {
      co::registry const service{at.mine, at.name("cache"), {.ttl = seconds(3)}};
      view_.emplace(expect_done(service.follow(at.patient), "follow"));
      auto added = service.add({"a:1"}, at.patient);
      if (added.status() != call_status::not_supported)
        listed_.emplace(expect_done(std::move(added), "add"));
    }
    expect(waiter_.is_waiting(std::chrono::seconds(2)), "a second request waits");
  }

  void expect_them_to_work() {
    (void)held_.unlock(at_.patient);
    expect(waiter_.get(at_.limit, "a wait"), call_status::done, "a wait");
    if (observing_) {
      auto const term = expect_done(
          co::election{at_.other, at_.name("primary")}.campaign("one", at_.patient), "campaign");
      expect(at_.eventually([&] { return *seen_ == call_status::done; }), "an observer goes on");
    }
    if (view_)
      expect(at_.eventually([&] { return !view_->is_stale(); }), "a view is current again");
    if (!listed_) return;
    auto const second =
        expect_done(co::registry{at_.other, at_.name("cache")}.add({"b:1"}, at_.patient), "add");
    expect(at_.eventually([&] {
      auto const list = view_->current();
      return list->instances.size() == 2;
    }),
           "a view and a registration go on");
  }
  void expect_a_dead_instance_to_leave() const {
    if (!listed_ || at_.server.port == 0) return;
    co::registry const service{at_.other, at_.name("cache")};
    at_.relay().set_partitioned(true);
    expect(at_.eventually(
               [&] { return expect_done(service.list(at_.patient), "list").instances.empty(); }),
           "an instance that is cut off leaves the list");
    at_.relay().set_partitioned(false);
  }

 private:
  harness const& at_;
  co::lock_guard held_;
  pending<co::lock_guard> waiter_;
  std::shared_ptr<std::atomic<call_status>> seen_ =
      std::make_shared<std::atomic<call_status>>(call_status::unknown);
  subscription observing_;
  std::optional<co::service_view> view_;
  std::optional<co::registration> listed_;
};

inline void break_connections(harness const& at) {
  if (at.server.port == 0) return;
  at.relay().set_partitioned(true);
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  at.relay().set_partitioned(false);
}
/// A server that is starting may deny new requests.
inline void await_access(harness const& at) {
  expect(at.eventually([&] {
    auto const probe = co::mutex{at.other, at.name("probe")}.try_lock(at.patient);
    return probe.done();
  }),
         "the server accepts requests again");
}

inline void operations_outlast_restart(harness const& at) {
  skip_unless(at.server.restart != nullptr, "test_server::restart is not set");
  standing_operations standing{at};
  at.restart_if_possible();
  await_access(at);
  standing.expect_them_to_work();
}

inline void operations_outlast_denial(harness const& at) {
  skip_unless(at.server.set_denied != nullptr, "test_server::set_denied is not set");
  standing_operations standing{at};
  at.server.set_denied(true);
  bool const is_denied = at.eventually([&] {
    auto const attempt = co::mutex{at.other, at.name("new")}.lock(at.patient);
    return attempt.status() == call_status::permission_denied;
  });
  break_connections(at);  // an open watch is not checked again
  std::this_thread::sleep_for(std::chrono::seconds(3));
  at.server.set_denied(false);
  expect(is_denied, "a new request without rights is permission_denied");
  await_access(at);
  auto const free_lock = co::mutex{at.mine, at.name("free")}.try_lock(at.patient);
  expect(free_lock.status() != call_status::busy, "the client takes a free lock afterwards");
  standing.expect_them_to_work();
}

inline void operations_outlast_rotation(harness const& at) {
  skip_unless(at.server.rotate_credentials != nullptr,
              "test_server::rotate_credentials is not set");
  standing_operations standing{at};
  at.server.rotate_credentials([] { std::this_thread::sleep_for(std::chrono::seconds(3)); });
  standing.expect_them_to_work();
  standing.expect_a_dead_instance_to_leave();
}

inline void holder_outlasts_slow_server(harness const& at) {
  tcp_relay& relay = at.relay();
  auto const held = expect_done(
      co::mutex{at.mine, at.name("job"), {.ttl = seconds(30)}}.lock(at.patient), "lock");
  relay.set_response_delay(std::chrono::milliseconds(2500));
  bool const is_lost = at.eventually([&] { return !held.is_held(); }, seconds(30));
  relay.set_response_delay({});
  expect(!is_lost, "a TTL of 30 s outlasts responses that take 2.5 s");
}

inline void observe_briefly(harness const& at, std::size_t first, std::size_t end) {
  std::vector<subscription> observers;
  auto const reports = std::make_shared<std::atomic<std::size_t>>();
  for (std::size_t each = first; each < end; ++each) {
    observers.push_back(co::election{at.mine, at.name("brief-" + std::to_string(each))}.observe(
        [reports](reply<co::leader_info> const& now) {
          *reports += now.status() == call_status::not_found ? 1 : 0;
        }));
  }
  expect(at.eventually([&] { return *reports >= observers.size(); }), "each observer reports");
  // Meanwhile they set their watches.
  expect(co::election{at.mine, at.name("brief")}.leader(at.patient), call_status::not_found,
         "leader");
}
inline void lock_briefly(harness const& at, std::size_t first, std::size_t end) {
  std::list<pending<co::lock_guard>> requests;
  for (std::size_t each = first; each < end; ++each)
    co::mutex{at.mine, at.name("brief-" + std::to_string(each))}.lock(
        {}, requests.emplace_back().callback());
  for (auto& each : requests) expect(each.get(at.limit), call_status::done, "lock");
}

inline void handles_leave_nothing(harness const& at) {
  (void)at.relay();
  auto const held = expect_done(
      co::mutex{at.mine, at.name("job"), {.ttl = seconds(60)}}.lock(at.patient), "lock");
  constexpr std::size_t batch = 250;
  for (std::size_t first = 0; first < at.handles; first += batch)
    (at.mine.elections ? observe_briefly : lock_briefly)(at, first,
                                                         std::min(first + batch, at.handles));
  break_connections(at);
  expect(held.unlock(at.patient), call_status::done,
         "unlock after many handles and a reconnection");
  expect(at.is_free(at.name("job")), "the lock is free afterwards");
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::conformance
