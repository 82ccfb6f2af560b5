// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/registry.hpp.
#pragma once

#include "synod/coordination/registry.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_INLINE bool registration::is_registered() const& {
  return registrar_ && registrar_->claim()->is_held();
}

SYNOD_INLINE registry::registry(detail::registry_connection const& cluster,
                                std::string service_name, registry_options const& options)
    : backend_(cluster.backend),
      leases_(std::make_shared<detail::lease_source>(backend_, options.ttl, options.lease)),
      service_(std::move(service_name)) {}

SYNOD_INLINE subscription
registry::observe(std::function<void(reply<instance_list> const&)> callback) const {
  return observe_from({}, failing_, std::move(callback));
}

SYNOD_LAZY_INLINE subscription registry::observe_from(
    std::optional<instance_list> known, std::shared_ptr<std::atomic<int>> failing,
    std::function<void(reply<instance_list> const&)> callback) const {
  return detail::state_observer<instance_list>::start(
      backend_->clock(),
      [backend = backend_, name = service_](instance_list const* last, call_options const& options,
                                            detail::completion<instance_list> then) {
        registry_calls::list call{name};
        if (last != nullptr) call.known_version = last->version;
        backend->list(call, options, std::move(then));
      },
      std::move(callback), std::move(failing), std::move(known));
}

SYNOD_LAZY_INLINE service_view registry::view_from(reply<instance_list> const& first) const {
  service_view view;
  view.state_->update(first);
  auto const failing = std::make_shared<std::atomic<int>>();
  view.state_->is_retrying = [failing, leases = std::weak_ptr{backend_->leases}] {
    auto const client = leases.lock();
    return *failing != 0 || (client && client->is_cut_off());
  };
  view.updates_ =
      observe_from(*first, failing, std::bind_front(&service_view::state::update, view.state_));
  return view;
}

}  // namespace synod::inline SYNOD_ABI::coordination
