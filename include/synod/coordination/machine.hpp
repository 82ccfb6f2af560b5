// SPDX-License-Identifier: BSL-1.0
// All coordination state machines in one log.
// Its names are public; its path is not.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/atomic.hpp"
#include "synod/coordination/counter_machine.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/coordination/queue_machine.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "synod/coordination/store_machine.hpp"
#include "synod/machine/detail/machine_hooks.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/service/detail/erased_machine.hpp"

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

  SYNOD_LAZY fallible<atomic_result> apply(context const& in, atomic const& command);
  SYNOD_LAZY bool allowed_when_full(atomic const& command) const;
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
  bool allowed_when_full(atomic const& command) const {
    return detail::frees_space(*this, command);
  }
};

}  // namespace synod::inline SYNOD_ABI::coordination

namespace synod::inline SYNOD_ABI::detail {

template <>
inline constexpr bool is_checked_by_tests<coordination::machine> = true;

#if defined(SYNOD_SEPARATE_COMPILATION)
extern template std::span<call_type const> call_table<coordination::machine>();
extern template std::vector<std::vector<struct_layout>> call_layouts<coordination::machine>();
extern template program_types described_calls<coordination::machine>();
extern template runtime::any_machine erase_type<coordination::machine>(coordination::machine&&);
#endif

/// So that a client of locks compiles no codec of the queues or the store.
template <>
struct codecs_of_callers<coordination::machine> {
  template <class Call>
  static call_type const* of() noexcept {
#if defined(SYNOD_SEPARATE_COMPILATION)
    return &call_table<coordination::machine>()[place_in<Call, all_calls<coordination::machine>>];
#else
    static constexpr call_type type = type_of<coordination::machine, Call>();
    return &type;
#endif
  }
};

}  // namespace synod::inline SYNOD_ABI::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/machine.ipp"
#endif
