// SPDX-License-Identifier: BSL-1.0
// What the tests on ZooKeeper, Consul and Kubernetes share.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <type_traits>

#include "synod/check_backend.hpp"
#include "tests/runtime/backends/full_suite.hpp"
#include "tests/runtime/backends/pending.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace synod::test {

namespace co = synod::coordination;

inline bool has_text(std::string const& text, std::string const& part) {
  return text.find(part) != std::string::npos;
}
inline call_options patient() { return {hang_guard()}; }

/// `command` must print HOLDS once it has the lock, and release it when it is interrupted.
inline void check_exclusion(co::mutex const& lock, arguments const& command,
                            std::function<bool(child_process const&)> const& is_waiting) {
  auto const held = lock.lock(patient()).value();
  child_process const other{command};
  REQUIRE(eventually([&] { return is_waiting(other); }));
  std::this_thread::sleep_for(std::chrono::seconds(5));
  CHECK(!other.has_printed("HOLDS"));
  CHECK(held.unlock().done());
  REQUIRE(eventually([&] { return other.has_printed("HOLDS"); }));
  CHECK(synod::test::named(lock.try_lock()).status() == call_status::busy);
  pending<co::lock_guard> waiter;
  lock.lock({}, waiter.callback());
  CHECK(waiter.is_waiting(std::chrono::seconds(5)));
  other.interrupt();
  CHECK(synod::test::named(waiter.get())->token().value > held.token().value);
}

/// More locks than the server allows connections, and than the client has watches.
template <class Client>
void check_many_locks(Client const& client) {
  std::list<co::lock_guard> held;
  std::list<pending<co::lock_guard>> waiters;
  for (int i = 0; i < 220; ++i) {
    co::mutex const lock{client, "many-" + std::to_string(i), {.ttl = seconds(30)}};
    held.push_back(lock.lock(patient()).value());
    lock.lock({}, waiters.emplace_back().callback());
  }
  for (auto const& each : held) CHECK(each.unlock().done());
  for (auto& each : waiters) CHECK(synod::test::named(each.get()).done());
}

template <class Client>
void check_removal_is_noticed(Client const& client, std::string const& name,
                              std::function<void()> const& remove) {
  auto const held = co::mutex{client, name, {.ttl = seconds(60)}}.lock(patient()).value();
  remove();
  CHECK(eventually([&] { return !held.is_held(); }));
  CHECK(has_text(client.last_error(), "no longer on the server"));
}

}  // namespace synod::test
