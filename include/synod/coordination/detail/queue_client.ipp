// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/queue_client.hpp.
#pragma once

#include "synod/coordination/detail/queue_client.hpp"

namespace synod::inline SYNOD_ABI::detail {

SYNOD_LAZY_INLINE auto queue_client::make_source(channel<coordination::queue_machine> const& to,
                                                 std::shared_ptr<lease_backend const> table,
                                                 duration ttl, std::optional<lease> given)
    -> std::shared_ptr<lease_source> {
  return std::make_shared<lease_source>(
      std::make_shared<coordination::detail::leasing_backend>(std::move(table)), ttl,
      std::move(given), [to](lease_id id, completion<bool> then) {
        to.send(coordination::queue_calls::is_receiving{id}, {}, std::move(then));
      });
}

SYNOD_LAZY_INLINE auto queue_client::receive(coordination::queue_calls::receive const& call,
                                             call_options const& options, use_blocking token)
    -> reply<batch> {
  return run<batch>(call, options, token);
}

SYNOD_LAZY_INLINE void queue_client::abandon(coordination::queue_calls::nack const& call) {
  persist(call, [](reply<void>) {});
}

SYNOD_LAZY_INLINE void queue_client::send_nack(coordination::queue_calls::nack const& call,
                                               call_options const& options, completion<void> then) {
  if (call.reason.empty()) return to_.send(call, options, std::move(then));
  to_.send(call, options,
           [to = to_,
            plain = coordination::queue_calls::nack{call.receipts, call.delay, call.dead_letter},
            options, done = std::move(then)](reply<void> const& outcome) {
             call_status const status = outcome.status();
             bool const is_for_reason =
                 status == call_status::not_understood || status == call_status::over_quota ||
                 status == call_status::disk_full || status == call_status::log_full;
             is_for_reason ? to.send(plain, options, done) : done(outcome);
           });
}

SYNOD_LAZY_INLINE void queue_client::attempt(receiving_ptr const& op) {
  instant const now = to_.clock().now();
  if (op->cancel && op->cancel->is_cancelled()) return op->then(call_status::cancelled);
  if (op->deadline <= now) return op->then(call_status::timed_out);
  call_options const rest{op->deadline - now, op->cancel};
  auto const self = shared_from_this();
  if (auto const owner = leases_->usable()) {
    op->call.unix_ms = op->is_dated ? to_.clock().identity().unix_ms : 0;
    return detail::enroll(to_, *owner, op->call, rest,
                          [self, op](reply<batch> got) { self->on_received(op, std::move(got)); });
  }
  if (is_granting_.exchange(true)) return attempt_later(op);
  leases_->with_lease(
      rest,
      [self, op](lease const&, call_options const&) {
        self->is_granting_ = false;
        self->attempt(op);
      },
      [self, op](call_status why) {
        self->is_granting_ = false;
        self->on_failure(op, why);
      });
}

SYNOD_LAZY_INLINE void queue_client::attempt_later(receiving_ptr const& op) {
  to_.clock().start_timer(to_.clock().now() + milliseconds(20),
                          [self = shared_from_this(), op](bool is_due) {
                            is_due ? self->attempt(op) : op->then(call_status::not_running);
                          });
}

SYNOD_LAZY_INLINE void queue_client::on_received(receiving_ptr const& op, reply<batch> got) {
  if (got.status() == call_status::not_understood && op->call.unix_ms != 0) {
    op->is_dated = false;
    return attempt(op);
  }
  if (!got) return on_failure(op, got.status());
  if (!got->empty() || !op->call.wait) return op->then(std::move(got));
  // The messages expired before they were fetched, or the group was deleted.
  op->call.create = false;
  attempt(op);
}

SYNOD_LAZY_INLINE void queue_client::on_failure(receiving_ptr const& op, call_status why) {
  bool const is_early = why == call_status::timed_out && to_.clock().now() < op->deadline;
  bool const is_endless = op->deadline - to_.clock().now() > duration{no_timeout.ns / 2};
  bool const needs_lease = why == call_status::lease_expired && leases_->is_automatic();
  is_early || needs_lease || (is_endless && is_transient(why)) ? attempt_later(op) : op->then(why);
}

}  // namespace synod::inline SYNOD_ABI::detail
