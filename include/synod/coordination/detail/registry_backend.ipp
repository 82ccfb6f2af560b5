// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/registry_backend.hpp.
#pragma once

#include "synod/coordination/detail/registry_backend.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

template <class = void>  // so that only its users compile it
class replicated_registry final : public registry_backend {
 public:
  replicated_registry(channel<registry_machine> to, channel<lease_table> table)
      : registry_backend(leases_on(table), to.timeout()), to_(to) {}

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

SYNOD_LAZY_INLINE std::shared_ptr<registry_backend const> registry_on_synod::through(
    channel<registry_machine> to, channel<lease_table> leases) {
  return std::make_shared<replicated_registry<>>(to, leases);
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
