// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/held_claim.hpp.
#pragma once

#include "synod/coordination/detail/held_claim.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

SYNOD_LAZY_INLINE held_claim::held_claim(scheduler& clock, lease holder, releaser give_back)
    : owner(lease_access::observer_of(holder)),
      keeps_owner_(std::move(holder)),
      clock_(clock),
      give_back_(std::move(give_back)),
      forwards_loss_(owner.on_lost([signal = lost] { signal.cancel(); })) {}

SYNOD_LAZY_INLINE call_status held_claim::status() const {
  if (is_released_) return call_status::stale_token;
  return owner.is_held() ? call_status::done : call_status::lease_expired;
}

SYNOD_LAZY_INLINE bool held_claim::is_held() const { return status() == call_status::done; }

SYNOD_LAZY_INLINE scheduler& held_claim::clock() const {
  return is_held() ? clock_ : without_client_;
}

SYNOD_LAZY_INLINE void held_claim::release(call_options const& options,
                                           completion<void> const& then) {
  if (is_released_.exchange(true)) return then(call_status::stale_token);
  forwards_loss_.reset();
  attempt_release(options, then);
}

SYNOD_LAZY_INLINE void held_claim::release_and_wait() {
  struct progress {
    std::mutex mutex;
    std::condition_variable changed;
    bool is_done = false;
  };
  auto const shared = std::make_shared<progress>();
  scheduler& driver = clock();
  duration const limit = std::min(owner.remaining(), seconds(10));
  release({limit}, [shared](reply<void>) {
    std::lock_guard const lock(shared->mutex);
    shared->is_done = true;
    shared->changed.notify_one();
  });
  if (!driver.can_block()) return;
  driver.run_until(shared->is_done);
  std::unique_lock lock(shared->mutex);
  shared->changed.wait_for(lock, std::chrono::nanoseconds(limit.ns),
                           [&] { return shared->is_done; });
}

SYNOD_LAZY_INLINE void held_claim::attempt_release(call_options const& options,
                                                   completion<void> const& then) {
  if (!owner.is_held()) return then(call_status::lease_expired);
  give_back_(options, [self = shared_from_this(), then](reply<void> response) {
    if (response.status() == call_status::lease_expired) self->owner.abandon();
    bool const is_settled = response.done() || response.status() >= call_status::lease_expired;
    if (!is_settled) self->retry_release();
    if (is_settled) self->keeps_owner_.reset();
    then(response);
  });
}

SYNOD_LAZY_INLINE void held_claim::retry_release() {
  clock_.start_timer(clock_.now() + milliseconds(50), [self = shared_from_this()](bool is_due) {
    if (is_due) self->attempt_release({self->owner.remaining()}, [](reply<void>) {});
  });
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
