// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/named_lock.hpp.
#pragma once

#include "synod/coordination/detail/named_lock.hpp"
#include "synod/coordination/detail/retry_rule.hpp"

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
  bool const waits = !call.max_wait;
  if (!waits) return attempt(call, options, then, nullptr);
  call_options chosen = options;
  if (!chosen.timeout) chosen.timeout = backend_->timeout;
  wait(call, chosen, then, std::make_shared<wait_progress>());
}

SYNOD_LAZY_INLINE void named_lock::wait(lock_calls::acquire const& call,
                                        call_options const& options,
                                        completion<lock_guard> const& then,
                                        wait_ptr const& progress) const {
  instant const deadline = backend_->clock().now() + options.timeout.value_or(no_timeout);
  attempt(
      call, options,
      [self = *this, call, options, deadline, then, progress](reply<lock_guard> got) {
        bool const has_expired = got.status() == call_status::lease_expired;
        bool const is_outage = has_expired || is_transient(got.status());
        bool may_repeat = progress->was_queued && is_worth_retrying(got.status());
        if (is_outage)
          may_repeat = !options.timeout && (may_repeat || self.leases_->is_automatic());
        if (has_expired) may_repeat = self.leases_->is_automatic();
        if (!may_repeat) return then(std::move(got));
        progress->pause = is_outage ? milliseconds(50) : standing_pauses.after(progress->pause);
        scheduler& clock = self.backend_->clock();
        clock.start_timer(std::min(deadline, clock.now() + progress->pause),
                          [=, rest = options](bool is_due) mutable {
                            if (!is_due) return then(call_status::not_running);
                            if (rest.timeout)
                              rest.timeout = deadline - self.backend_->clock().now();
                            if (rest.timeout && *rest.timeout == duration{})
                              return then(call_status::timed_out);
                            self.wait(call, rest, then, progress);
                          });
      },
      progress);
}

SYNOD_LAZY_INLINE void named_lock::attempt(lock_calls::acquire const& call,
                                           call_options const& options,
                                           completion<lock_guard> const& then,
                                           wait_ptr const& progress) const {
  leases_->with_lease(
      options,
      [backend = backend_, call, then, progress](lease const& owner, call_options const& rest) {
        acquire_under(backend, owner, call, rest, then, progress);
      },
      then);
}

SYNOD_LAZY_INLINE void named_lock::acquire_under(std::shared_ptr<lock_backend const> const& backend,
                                                 lease const& owner, lock_calls::acquire call,
                                                 call_options const& options,
                                                 completion<lock_guard> const& then,
                                                 wait_ptr const& progress) {
  call.lease = owner.id();
  call.request = owner.next_request();
  if (!call.max_wait) call.max_wait = options.timeout;
  backend->acquire(
      owner, call, options,
      [=, name = call.name, request = call.request](reply<std::uint64_t> const& granted) {
        if (synod::detail::lease_access::keeper_of(owner).was_queued(request) && progress)
          progress->was_queued = true;
        if (!granted) return then(granted.status());
        fencing_token const token{name, *granted};
        auto release = std::bind_front(&lock_backend::release, backend,
                                       lock_calls::release{owner.id(), token});
        then(lock_guard{token,
                        std::make_shared<held_claim>(backend->clock(), owner, std::move(release))});
      });
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
