// SPDX-License-Identifier: BSL-1.0
// All coordination state machines in one log.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/abi.hpp"
#include "synod/coordination/atomic.hpp"
#include "synod/coordination/counter_machine.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/coordination/queue_machine.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "synod/coordination/store_machine.hpp"
#include "synod/machine/lease_table.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// For `service`, `client` and `local_cluster`. Every handle works on it.
struct machine {
  using calls = calls_with_parts<atomic>;
  static constexpr bool snapshot_by_copy = true;

  part<lease_table> leases{};
  part<store_machine> store{};
  part<lock_machine> locks{};
  part<queue_machine> queues{};
  part<counter_machine> counters{};
  part<registry_machine> services{};

  fallible<atomic_result> apply(context const& in, atomic const& command) {
    return coordination::apply_atomic(*this, in, command);
  }
};

/// The same with a machine of your own, which may use the leases. A cluster that runs `machine` can
/// be upgraded to this.
template <class Own>
struct machine_with {
  using calls = machine::calls;
  static constexpr bool snapshot_by_copy = synod::detail::offers_frozen_copy<Own>;

  part<lease_table> leases{};
  part<store_machine> store{};
  part<lock_machine> locks{};
  part<queue_machine> queues{};
  part<counter_machine> counters{};
  part<registry_machine> services{};
  part<Own> own{};

  fallible<atomic_result> apply(context const& in, atomic const& command) {
    return coordination::apply_atomic(*this, in, command);
  }
};

}  // namespace synod::inline SYNOD_ABI::coordination

#include "synod/base/detail/restore_macros.inc"
