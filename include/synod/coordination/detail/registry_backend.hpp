// SPDX-License-Identifier: BSL-1.0
// What the service registry needs from an engine, and how synod provides it.
#pragma once

#include <memory>
#include <utility>

#include "synod/base/abi.hpp"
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

class replicated_registry final : public registry_backend {
 public:
  template <class Machine>
  explicit replicated_registry(replicated<Machine> const& machine)
      : registry_backend(std::make_shared<replicated_leases>(machine),
                         channel<registry_machine>{machine}.timeout()),
        to_(machine) {}

  void add(lease const& owner, registry_calls::add const& call, call_options const& options,
           completion<void> then) const override {
    claim_or_undo<registry_calls::remove>(to_, owner, call, options, then);
  }
  void remove(registry_calls::add const& added, call_options const& options,
              completion<void> then) const override {
    to_.send(registry_calls::remove{added.lease, added.request}, options, std::move(then));
  }
  void list(registry_calls::list const& call, call_options const& options,
            completion<instance_list> then) const override {
    to_.send(call, options, std::move(then));
  }

 private:
  channel<registry_machine> to_;
};

using registry_connection = backend_ref<registry_backend, replicated_registry>;

}  // namespace synod::inline SYNOD_ABI::coordination::detail
