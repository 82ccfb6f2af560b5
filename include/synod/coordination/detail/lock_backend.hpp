// SPDX-License-Identifier: BSL-1.0
// What locks and elections need from an engine, and how synod provides it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/backend_ref.hpp"
#include "synod/coordination/detail/held_claim.hpp"
#include "synod/coordination/detail/lease_source.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/service/detail/enrollment.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

class lock_backend : public leasing_backend {
 public:
  using leasing_backend::leasing_backend;

  /// Yields the token's value. Requests exclude each other even under one lease. A failure is never
  /// `unknown`: the backend withdraws the request. Unsupported settings are `not_supported`.
  virtual void acquire(lease const&, lock_calls::acquire const&, call_options const&,
                       completion<std::uint64_t>) const = 0;
  /// Must be safe to repeat.
  virtual void release(lock_calls::release const&, call_options const&, completion<void>) const = 0;
};

class election_backend : public lock_backend {
 public:
  using lock_backend::lock_backend;

  virtual void proclaim(lock_calls::proclaim const&, call_options const&,
                        completion<void>) const = 0;
  virtual void get_holder(lock_calls::get_holder const&, call_options const&,
                          completion<std::optional<leader_info>>) const = 0;
};

struct locks_on_synod {
  template <class Machine>
  static std::shared_ptr<election_backend const> make(replicated<Machine> const& machine) {
    return through(machine, machine);
  }
  SYNOD_LAZY static std::shared_ptr<election_backend const> through(channel<lock_machine> to,
                                                                    channel<lease_table> leases);
};

using lock_connection = backend_ref<lock_backend, locks_on_synod>;
using election_connection = backend_ref<election_backend, locks_on_synod>;

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/lock_backend.ipp"
#endif
