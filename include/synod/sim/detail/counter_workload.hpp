// SPDX-License-Identifier: BSL-1.0
// The workload of a model that specifies none: clients increment and read a counter.
#pragma once

#include <cstdint>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/machine/calls.hpp"
#include "synod/sim/detail/simulate.hpp"
#include "synod/sim/raft_model.hpp"

namespace synod::inline SYNOD_ABI::detail {

struct simulated_counter {
  struct increment {};
  struct read {};
  using calls = synod::calls<increment, read>;

  std::uint64_t value = 0;

  std::uint64_t apply(increment const&) { return ++value; }
  std::uint64_t query(read const&) const { return value; }
};

template <class Counter>
struct counter_calls {
  std::variant<typename Counter::increment, typename Counter::read> operator()(
      splitmix64& random) const {
    if (random.below(4) == 0) return typename Counter::read{};
    return typename Counter::increment{};
  }
};

/// Every value is valid; the linearizability check verifies the responses.
struct any_count {
  bool operator()(simulated_counter const&) const noexcept { return true; }
};

/// A template, so that only programs that use it instantiate the state machine.
template <class Counter>
struct counter_workload : typed_workload<Counter, counter_calls<Counter>, any_count> {
  counter_workload() : typed_workload<Counter, counter_calls<Counter>, any_count>({}, {}) {}
};

}  // namespace synod::inline SYNOD_ABI::detail
