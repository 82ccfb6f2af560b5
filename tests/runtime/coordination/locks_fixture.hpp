// SPDX-License-Identifier: BSL-1.0
// The one machine type of the lock, counter and registry tests.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "synod/coordination/counter_machine.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "tests/support/catch.hpp"

namespace locks_test {

using namespace std::chrono_literals;
using synod::call_status;
using synod::reply;
namespace co = synod::coordination;
namespace lock_calls = co::lock_calls;

struct test_machine {
  using calls = synod::calls_with_parts<>;
  static constexpr bool snapshot_by_copy = true;
  synod::part<synod::lease_table> leases{};
  synod::part<co::lock_machine> locks{};
  synod::part<co::counter_machine> counters{};
  synod::part<co::registry_machine> services{};
};

template <class T>
auto store_in(std::optional<reply<T>>& slot) {
  return [&slot](reply<T> response) { slot.emplace(std::move(response)); };
}
test_machine const& settled(auto& cluster) {
  cluster.pass(200ms);
  return cluster.state(cluster.leader());
}

}  // namespace locks_test
