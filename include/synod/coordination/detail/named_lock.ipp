// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/named_lock.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/coordination/detail/named_lock.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

SYNOD_LAZY_INLINE named_lock::named_lock(std::shared_ptr<lock_backend const> backend,
                                         std::string name, lock_options const& options)
    : backend_(std::move(backend)),
      leases_(std::make_shared<lease_source>(backend_, options.ttl, options.lease)),
      name_(std::move(name)),
      lock_delay_(options.lock_delay) {}

SYNOD_LAZY_INLINE void named_lock::acquire(lock_calls::acquire call, call_options const& options,
                                           completion<lock_guard> const& then) const {
  call.name = name_;
  call.lock_delay = lock_delay_;
  leases_->with_lease(
      options,
      [backend = backend_, call, then](lease const& owner, call_options const& rest) {
        acquire_under(backend, owner, call, rest, then);
      },
      then);
}

SYNOD_LAZY_INLINE void named_lock::acquire_under(std::shared_ptr<lock_backend const> const& backend,
                                                 lease const& owner, lock_calls::acquire call,
                                                 call_options const& options,
                                                 completion<lock_guard> const& then) {
  call.lease = owner.id();
  call.request = SYNOD_MUTANT(lock_handle_is_reentrant, owner.next_request(), 1);
  if (!call.max_wait) call.max_wait = options.timeout;
  backend->acquire(
      owner, call, options, [=, name = call.name](reply<std::uint64_t> const& granted) {
        if (!granted) return then(granted.status());
        fencing_token const token{name, *granted};
        auto release = std::bind_front(&lock_backend::release, backend,
                                       lock_calls::release{owner.id(), token});
        then(lock_guard{token,
                        std::make_shared<held_claim>(backend->clock(), owner, std::move(release))});
      });
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#include "synod/base/detail/restore_macros.inc"
