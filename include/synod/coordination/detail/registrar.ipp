// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/registrar.hpp.
#pragma once

#include "synod/coordination/detail/registrar.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

SYNOD_LAZY_INLINE void registrar::add(call_options const& options, completion<void> const& then) {
  leases_->with_lease(
      options,
      [self = shared_from_this(), then](lease const& owner, call_options const& rest) {
        registry_calls::add const call{owner.id(), owner.next_request(), self->service_,
                                       self->details_};
        self->backend_->add(owner, call, rest, [=](reply<void> added) {
          if (added) self->keep(owner, call);
          then(added);
        });
      },
      then);
}

SYNOD_LAZY_INLINE std::shared_ptr<held_claim> registrar::claim() const {
  std::lock_guard const lock(mutex_);
  return claim_;
}

SYNOD_LAZY_INLINE std::shared_ptr<held_claim> registrar::stop() const {
  stop_.cancel();
  return claim();
}

SYNOD_LAZY_INLINE void registrar::keep(lease const& owner, registry_calls::add const& call) {
  auto const added = std::make_shared<held_claim>(
      backend_->clock(), owner, std::bind_front(&registry_backend::remove, backend_, call));
  if (auto const replaced = std::exchange(previous_, call))
    backend_->remove(*replaced, {}, [](reply<void>) {});
  if (!replace_claim(added)) return added->release({}, [](reply<void>) {});
  if (!leases_->is_automatic()) return;
  lease_access::keeper_of(owner).revokes_when_late = false;
  on_loss_ = added->lost.subscribe([weak = weak_from_this()] {
    if (auto const self = weak.lock()) self->add_later(short_pause);
  });
}

SYNOD_LAZY_INLINE bool registrar::replace_claim(std::shared_ptr<held_claim> next) {
  std::lock_guard const lock(mutex_);
  if (stop_.is_cancelled()) return false;
  claim_.swap(next);
  return true;
}

SYNOD_LAZY_INLINE void registrar::add_later(duration pause) {
  scheduler& timers = backend_->clock();
  timers.start_timer(timers.now() + pause, [self = shared_from_this()](bool is_due) {
    if (!is_due || self->stop_.is_cancelled()) return;
    self->add({.cancel = self->stop_}, [self](reply<void> added) {
      if (!added) self->add_later(is_transient(added.status()) ? short_pause : milliseconds(500));
    });
  });
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
