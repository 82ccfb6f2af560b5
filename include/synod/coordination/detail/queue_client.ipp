// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/queue_client.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/coordination/detail/queue_client.hpp"

namespace synod::inline SYNOD_ABI::detail {

SYNOD_LAZY_INLINE void queue_client::attempt(receiving_ptr const& op) {
  instant const now = to_.clock().now();
  if (op->cancel && op->cancel->is_cancelled()) return op->then(call_status::cancelled);
  if (op->deadline <= now) return op->then(call_status::timed_out);
  call_options const rest{op->deadline - now, op->cancel};
  auto const self = shared_from_this();
  std::unique_lock lock(mutex_);
  if (lease_ && (!leases_ || lease_->is_held())) {
    lease const owner = *lease_;
    lock.unlock();
    detail::enroll(to_, owner, op->call, rest,
                   [self, op](reply<batch> got) { self->on_received(op, std::move(got)); });
  } else if (!std::exchange(is_granting_, true)) {
    lock.unlock();
    start_lease(leases_, ttl_, rest,
                [self, op](reply<lease> const& got) { self->on_granted(op, got); });
  } else {
    lock.unlock();
    attempt_later(op);
  }
}

SYNOD_LAZY_INLINE void queue_client::attempt_later(receiving_ptr const& op) {
  to_.clock().start_timer(to_.clock().now() + milliseconds(20),
                          [self = shared_from_this(), op](bool is_due) {
                            is_due ? self->attempt(op) : op->then(call_status::not_running);
                          });
}

SYNOD_LAZY_INLINE void queue_client::on_granted(receiving_ptr const& op,
                                                reply<lease> const& granted) {
  std::optional<lease> lost;  // destroyed outside the lock
  {
    std::lock_guard const lock(mutex_);
    is_granting_ = false;
    if (granted) lost = std::exchange(lease_, *granted);
  }
  granted ? attempt(op) : on_failure(op, granted.status());
}

SYNOD_LAZY_INLINE void queue_client::on_received(receiving_ptr const& op, reply<batch> got) {
  if (got.status() == call_status::lease_expired && leases_) return attempt_later(op);
  if (!got) return on_failure(op, got.status());
  if (!got->empty() || !op->call.wait) return op->then(std::move(got));
  // The messages expired before they were fetched, or the group was deleted.
  op->call.create = false;
  attempt(op);
}

SYNOD_LAZY_INLINE void queue_client::on_failure(receiving_ptr const& op, call_status why) {
  bool const is_early = why == call_status::timed_out && to_.clock().now() < op->deadline;
  is_early ? attempt_later(op) : op->then(why);
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
