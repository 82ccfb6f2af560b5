// SPDX-License-Identifier: BSL-1.0
// What the service registry needs from an engine, and how synod provides it.
#pragma once

#include <memory>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/backend_ref.hpp"
#include "synod/coordination/detail/held_claim.hpp"
#include "synod/coordination/detail/lease_source.hpp"
#include "synod/coordination/registry_machine.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

class registry_backend : public leasing_backend {
 public:
  using leasing_backend::leasing_backend;

  /// A failure is never `unknown`: the backend removes the registration.
  virtual void add(lease const&, registry_calls::add const&, call_options const&,
                   completion<void>) const = 0;
  /// Undoes `added`. Must be safe to repeat.
  virtual void remove(registry_calls::add const& added, call_options const&,
                      completion<void>) const = 0;
  virtual void list(registry_calls::list const&, call_options const&,
                    completion<instance_list>) const = 0;
};

struct registry_on_synod {
  template <class Machine>
  static std::shared_ptr<registry_backend const> make(replicated<Machine> const& machine) {
    return through(machine, machine);
  }
  SYNOD_LAZY static std::shared_ptr<registry_backend const> through(channel<registry_machine> to,
                                                                    channel<lease_table> leases);
};

using registry_connection = backend_ref<registry_backend, registry_on_synod>;

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/registry_backend.ipp"
#endif
