// SPDX-License-Identifier: BSL-1.0
// The definitions of service/detail/lease_keeper.hpp.
#pragma once

#include "synod/service/detail/lease_keeper.hpp"

namespace synod::inline SYNOD_ABI::detail {

SYNOD_LAZY_INLINE void lease_keeper::start(instant sent, std::optional<cancellation> const& ended) {
  valid_until_ = safe_end(sent);
  schedule(renewal_, sent + fraction(3), &lease_keeper::renew);
  expire_if_due();
  on_stopping_ = backend->clock().stopping.subscribe([weak = weak_from_this()] {
    if (auto const self = weak.lock()) self->abandon();
  });
  if (!ended) return;
  on_ended_ = ended->subscribe([weak = weak_from_this()] {
    if (auto const self = weak.lock()) self->abandon();
  });
}

SYNOD_LAZY_INLINE duration lease_keeper::remaining() const {
  std::lock_guard const lock(mutex_);
  return has_ended_ || backend->clock().is_inherited() ? duration{}
                                                       : valid_until_ - backend->clock().now();
}

SYNOD_LAZY_INLINE bool lease_keeper::end() {
  {
    std::lock_guard const lock(mutex_);
    if (std::exchange(has_ended_, true)) return false;
    backend->clock().cancel_timer(renewal_);
    backend->clock().cancel_timer(expiry_);
  }
  lost.cancel();
  return true;
}

SYNOD_LAZY_INLINE void lease_keeper::abandon() {
  if (end()) revoke({ttl}, [](reply<void>) {});
}

SYNOD_LAZY_INLINE void lease_keeper::revoke(call_options const& options,
                                            completion<void> const& then) {
  auto const delay = backend->clock().delay_stop();
  end();
  backend->revoke(id, options, [delay, then](reply<void> const& outcome) { then(outcome); });
}

SYNOD_LAZY_INLINE instant lease_keeper::safe_end(instant sent) const noexcept {
  return sent + duration{ttl.ns - fraction(10).ns};
}

SYNOD_LAZY_INLINE void lease_keeper::schedule(scheduler::timer& which, instant due,
                                              void (lease_keeper::*step)()) {
  std::lock_guard const lock(mutex_);
  if (has_ended_) return;
  which = backend->clock().start_timer(due, [self = shared_from_this(), step](bool is_due) {
    is_due ? (self.get()->*step)() : (void)self->end();
  });
}

SYNOD_LAZY_INLINE void lease_keeper::expire_if_due() {
  if (remaining() == duration{}) return revokes_when_late ? abandon() : (void)end();
  schedule(expiry_, valid_until_, &lease_keeper::expire_if_due);
}

SYNOD_LAZY_INLINE void lease_keeper::renew() {
  instant const sent = backend->clock().now();
  backend->renew(id, {remaining()}, [self = shared_from_this(), sent](reply<void> response) {
    self->on_renewal(sent, response.status());
  });
}

SYNOD_LAZY_INLINE void lease_keeper::on_renewal(instant sent, call_status status) {
  if (status == call_status::lease_expired) end();
  std::lock_guard const lock(mutex_);
  if (remaining() == duration{}) return;
  instant const now = backend->clock().now();
  if (status != call_status::done)
    return schedule(renewal_, now + fraction(20), &lease_keeper::renew);
  valid_until_ = safe_end(sent);
  schedule(renewal_, sent + fraction(3), &lease_keeper::renew);
}

}  // namespace synod::inline SYNOD_ABI::detail
