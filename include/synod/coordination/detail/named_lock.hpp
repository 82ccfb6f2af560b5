// SPDX-License-Identifier: BSL-1.0
// What the handles of mutexes, semaphores and elections share.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/coordination/detail/lock_backend.hpp"
#include "synod/coordination/lock_guard.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

class named_lock {
 public:
  named_lock(std::shared_ptr<lock_backend const> backend, std::string name,
             lock_options const& options)
      : backend_(std::move(backend)),
        leases_(std::make_shared<lease_source>(backend_, options.ttl, options.lease)),
        name_(std::move(name)),
        lock_delay_(options.lock_delay) {}

  std::string const& name() const noexcept { return name_; }

  /// Fills in the lease, the request number and the handle's settings.
  void acquire(lock_calls::acquire call, call_options const& options,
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
  template <class Token>
  auto run(lock_calls::acquire const& call, call_options const& options, Token&& token) const {
    return detail::run_operation<lock_guard>(
        backend_->clock(), options, std::forward<Token>(token),
        [self = *this, call](call_options const& chosen, completion<lock_guard> const& then) {
          self.acquire(call, chosen, then);
        });
  }

 private:
  static void acquire_under(std::shared_ptr<lock_backend const> const& backend, lease const& owner,
                            lock_calls::acquire call, call_options const& options,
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
          then(lock_guard{
              token, std::make_shared<held_claim>(backend->clock(), owner, std::move(release))});
        });
  }

  std::shared_ptr<lock_backend const> backend_;
  std::shared_ptr<lease_source> leases_;
  std::string name_;
  duration lock_delay_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
