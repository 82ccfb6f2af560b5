// SPDX-License-Identifier: BSL-1.0
// What every backend with mutexes must do.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "synod/adapters/conformance/detail/harness.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/wire/single_line.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::conformance {

inline void mutex_excludes(harness const& at) {
  co::mutex const lock{at.mine, at.name("excludes")};
  auto const first = expect_done(lock.lock(at.patient), "lock");
  expect(lock.try_lock(), call_status::busy, "try_lock through the holder's handle");
  expect(!at.is_free(at.name("excludes")), "a held lock excludes another client");
  pending<co::lock_guard> waiter;
  lock.lock({}, waiter.callback());
  expect(waiter.is_waiting(), "a second lock under the same lease waits");
  expect(first.unlock(), call_status::done, "unlock");
  auto const second = expect_done(waiter.get(at.limit), "the waiting lock");
  expect(first.token().value != 0 && second.token().value > first.token().value,
         "tokens grow from 1 on");
  expect(first.unlock(), call_status::stale_token, "a second unlock");
  expect(!at.is_free(at.name("excludes")), "a second unlock frees nothing");
}

/// A backend may reject a name that it cannot store.
inline void names_are_independent(harness const& at) {
  std::list<co::lock_guard> held;
  for (std::string const& each :
       std::vector<std::string>{"a/b/c", "a/b", "a/", "a", "A", "ab", "a/d", "a%2Fb", "a b?c#d",
                                std::string("a\0\xff", 3)}) {
    auto taken = co::mutex{at.mine, at.name(each)}.try_lock(at.patient);
    if (taken.status() == call_status::invalid_argument && each != "a" && each != "ab") continue;
    held.push_back(expect_done(std::move(taken), "try_lock of " + runtime::single_line(each)));
  }
  for (auto const& each : held) expect(!at.is_free(each.token().name), "each name stays locked");
  if (at.mine.counters)
    expect(expect_done(co::counter{at.mine, at.name("a")}.add(), "add").value == 1,
           "a counter may share a lock's name");
  expect(co::mutex{at.mine, ""}.lock(at.patient), call_status::invalid_argument, "an empty name");
  expect(co::mutex{at.mine, std::string(1025, 'n')}.lock(at.patient), call_status::name_too_long,
         "a name of 1,025 bytes");
}

inline void waiters_keep_order(harness const& at) {
  skip_unless(at.server.is_fifo, "test_server::is_fifo is false");
  std::string const name = at.name("order");
  auto held = expect_done(co::mutex{at.other, name}.lock(at.patient), "lock");
  std::array<co::mutex, 2> const locks{co::mutex{at.mine, name}, co::mutex{at.other, name}};
  // Obtains the leases, so that each request below is sent at once.
  for (auto const& each : locks) expect(each.try_lock(at.patient), call_status::busy, "try_lock");
  std::array<pending<co::lock_guard>, 3> waiters;
  for (std::size_t i = 0; i < waiters.size(); ++i) {
    locks.at(i % 2).lock({}, waiters.at(i).callback());
    expect(waiters.at(i).is_waiting(std::chrono::seconds(1)), "a waiter waits");
  }
  for (auto& each : waiters) {
    expect(held.unlock(), call_status::done, "unlock");
    expect(!each.is_waiting(std::chrono::nanoseconds(at.limit.ns)), "the oldest waiter is next");
    held = expect_done(each.get(at.limit), "the waiting lock");
  }
}

inline void waiters_withdraw(harness const& at) {
  std::string const name = at.name("withdraw");
  auto const held = expect_done(co::mutex{at.other, name}.lock(at.patient), "lock");
  co::mutex const lock{at.mine, name};
  expect(lock.lock({milliseconds(100)}), call_status::timed_out, "a lock with a timeout");
  cancellation const stop;
  auto const owner = at.long_lease();
  pending<co::lock_guard> cancelled, revoked, last;
  lock.lock({.cancel = stop}, cancelled.callback());
  co::mutex{at.mine, name, {.lease = owner}}.lock({}, revoked.callback());
  expect(revoked.is_waiting(), "a waiter waits");
  lock.lock({}, last.callback());
  stop.cancel();
  expect(cancelled.get(at.limit, "the cancelled waiter"), call_status::cancelled,
         "a cancelled lock");
  expect(owner.revoke(), call_status::done, "revoke");
  expect(revoked.get(at.limit, "the revoked waiter"), call_status::lease_expired,
         "a waiter whose lease is revoked");
  expect(last.is_waiting(), "a withdrawal grants nothing");
  expect(held.unlock(), call_status::done, "unlock");
  expect(last.get(at.limit, "the last waiter"), call_status::done, "the remaining waiter");
}

inline void leases_end_locks(harness const& at) {
  expect(at.mine.lease(duration{}), call_status::invalid_ttl, "a TTL of zero");
  std::string const name = at.name("leases");
  auto const owner = at.long_lease();
  auto const held =
      expect_done(co::mutex{at.mine, name, {.lease = owner}}.lock(at.patient), "lock");
  expect(owner.revoke(), call_status::done, "revoke");
  expect(!held.is_held() && at.is_free(name), "revoking a lease frees its lock");
}

inline void holder_outlasts_ttl(harness const& at) {
  std::string const name = at.name("renewed");
  auto const held =
      expect_done(co::mutex{at.mine, name, {.ttl = seconds(3)}}.lock(at.patient), "lock");
  expect(co::mutex{at.other, name}.lock({seconds(4)}), call_status::timed_out,
         "a renewed lock, after its TTL");
  expect(held.is_held(), "renewals succeed");
}

inline void stopping_ends_operations(harness const& at) {
  std::string const name = at.name("stop");
  auto const held = expect_done(co::mutex{at.other, name}.lock(at.patient), "lock");
  std::int64_t possible = 0;
  // The additions race with the stop, so each round stops at another moment.
  for (int const pause_us : {0, 100, 300, 1000, 3000}) {
    pending<co::lock_guard> waiter;
    std::array<pending<co::counter_change>, 20> additions;
    {
      backends::connection const brief = at.server.connect(at.server.port);
      co::mutex{brief, name}.lock({}, waiter.callback());
      expect(waiter.is_waiting(), "a waiter waits");
      for (auto& each : additions) {
        if (brief.counters) co::counter{brief, name}.add(1, {}, each.callback());
      }
      std::this_thread::sleep_for(std::chrono::microseconds(pause_us));
    }
    auto const outcome = waiter.get(at.limit, "a stopped client's lock");
    expect(outcome.not_done(), "a waiting lock fails when its client stops");
    if (!at.other.counters) return;
    for (auto& each : additions)
      possible += each.get(at.limit, "a stopped client's add").not_done() ? 0 : 1;
    std::int64_t const value = expect_done(co::counter{at.other, name}.get(), "get").value;
    expect(value <= possible,
           "an addition in flight at a stop is done or unknown, but the counter is " +
               std::to_string(value) + " after " + std::to_string(possible) + " of those");
  }
}

inline void isolated_holder_loses(harness const& at) {
  tcp_relay& relay = at.relay();
  std::string const name = at.name("isolated");
  auto const old =
      expect_done(co::mutex{at.mine, name, {.ttl = seconds(2)}}.lock(at.patient), "lock");
  relay.set_partitioned(true);
  auto const next =
      expect_done(co::mutex{at.other, name}.lock(at.patient), "the lock of an isolated holder");
  expect(!old.is_held(), "an isolated holder gives up before the lock passes on");
  expect(next.token().value > old.token().value, "tokens grow");
  relay.set_partitioned(false);
  expect(old.unlock(), call_status::lease_expired, "the old holder's unlock");
  expect(!at.is_free(name), "the old holder's unlock frees nothing");
}

inline void mutex_survives_faults(harness const& at) {
  co::lock_options const options{.lease = at.long_lease()};
  with_each_fault(
      at.relay(), at.name("mutex"),
      [&](std::string const& name) {
        auto const held = expect_done(co::mutex{at.mine, name, options}.lock(at.patient), "lock");
        expect(!at.is_free(name), "a held lock excludes another client");
        expect(held.unlock(at.patient), call_status::done, "unlock");
      },
      [&](std::string const& name) { expect(at.is_free(name), "a released lock is free"); });
}

inline void late_request_takes_no_lock(harness const& at) {
  co::lock_options const options{.lease = at.long_lease()};
  at.with_each_late_request<co::lock_guard>(
      [&](std::string const& name, call_options const& limits, completion<co::lock_guard> then) {
        co::mutex{at.mine, name, options}.lock(limits, std::move(then));
      },
      [&](std::string const& name) { return at.is_free(name); });
}

inline void contention_survives_restart(harness const& at) {
  co::lock_options const lasting{.ttl = seconds(60)};
  auto const kept =
      expect_done(co::mutex{at.mine, at.name("kept"), lasting}.lock(at.patient), "lock");
  pending<co::lock_guard> waiter;
  co::mutex{at.other, at.name("kept"), lasting}.lock({}, waiter.callback());
  std::atomic<int> holders{0}, rounds{0};
  std::atomic<std::uint64_t> token{0};
  at.in_parallel(
      [&](backends::connection const& client) {
        co::mutex const lock{client, at.name("contended"), lasting};
        for (int i = 0; i < 10; ++i, ++rounds) {
          auto const held = expect_done(lock.lock(at.patient), "a contended lock");
          bool const is_alone = ++holders == 1;
          std::uint64_t const previous = token.exchange(held.token().value);
          std::this_thread::sleep_for(std::chrono::milliseconds(2));
          --holders;
          expect(is_alone, "one holder at a time");
          expect(previous < held.token().value, "tokens grow, but " +
                                                    std::to_string(held.token().value) +
                                                    " follows " + std::to_string(previous));
        }
      },
      [&] { return rounds >= 12; });
  expect(kept.is_held() && waiter.is_waiting({}), "a lock and its waiter survive a restart");
  expect(kept.unlock(at.patient), call_status::done, "unlock");
  auto const next = expect_done(waiter.get(at.limit), "the waiting lock");
  expect(next.token().value > kept.token().value, "tokens grow");
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::conformance
