// SPDX-License-Identifier: BSL-1.0
// Renews one lease, and decides by the local clock when it may be lost.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/machine/context.hpp"
#include "synod/service/operation.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Where leases are kept.
class lease_backend {
 public:
  virtual ~lease_backend() = default;
  virtual scheduler& clock() const = 0;
  virtual void grant(duration ttl, call_options const&, completion<lease_id>) const = 0;
  virtual void renew(lease_id, call_options const&, completion<void>) const = 0;
  virtual void revoke(lease_id, call_options const&, completion<void>) const = 0;
};

/// A lease counts as held for 90% of its TTL after the last successful renewal was *sent*. The rest
/// is the margin for clock drift and for the granularity of replicated time. Loss is final.
class lease_keeper : public std::enable_shared_from_this<lease_keeper> {
 public:
  lease_keeper(std::shared_ptr<lease_backend const> source, lease_id granted, duration period)
      : backend(std::move(source)), id(granted), ttl(period) {}

  /// `sent`: when the grant was requested.
  void start(instant sent) {
    valid_until_ = safe_end(sent);
    schedule(renewal_, sent + fraction(3), &lease_keeper::renew);
    expire_if_due();
  }
  duration remaining() const {
    std::lock_guard const lock(mutex_);
    return has_ended_ ? duration{} : valid_until_ - backend->clock().now();
  }
  /// Stops renewing and signals `lost`. Returns false if that had already happened, in which case
  /// the client may no longer exist.
  bool end() {
    {
      std::lock_guard const lock(mutex_);
      if (std::exchange(has_ended_, true)) return false;
      backend->clock().cancel_timer(renewal_);
      backend->clock().cancel_timer(expiry_);
    }
    lost.cancel();
    return true;
  }
  /// Ends the lease and revokes it in the background.
  void abandon() {
    if (end()) backend->revoke(id, {ttl}, [](reply<void>) {});
  }

  std::shared_ptr<lease_backend const> const backend;
  lease_id const id;
  duration const ttl;
  cancellation const lost{};
  std::atomic<std::uint64_t> requests{0};

 private:
  duration fraction(std::uint64_t n) const noexcept { return {ttl.ns / n}; }
  instant safe_end(instant sent) const noexcept {
    return sent + duration{ttl.ns - fraction(10).ns};
  }

  void schedule(scheduler::timer& which, instant due, void (lease_keeper::*step)()) {
    std::lock_guard const lock(mutex_);
    if (has_ended_) return;
    which = backend->clock().start_timer(due, [self = shared_from_this(), step](bool is_due) {
      is_due ? (self.get()->*step)() : (void)self->end();
    });
  }
  void expire_if_due() {
    if (remaining() == duration{}) return abandon();
    schedule(expiry_, valid_until_, &lease_keeper::expire_if_due);
  }
  void renew() {
    instant const sent = backend->clock().now();
    backend->renew(id, {remaining()}, [self = shared_from_this(), sent](reply<void> response) {
      self->on_renewal(sent, response.status());
    });
  }
  void on_renewal(instant sent, call_status status) {
    if (status == call_status::lease_expired) end();
    std::lock_guard const lock(mutex_);
    if (remaining() == duration{}) return;
    instant const now = backend->clock().now();
    if (status != call_status::done)
      return schedule(renewal_, now + fraction(20), &lease_keeper::renew);
    valid_until_ = safe_end(SYNOD_MUTANT(lease_counts_from_response, sent, now));
    schedule(renewal_, sent + fraction(3), &lease_keeper::renew);
  }

  mutable std::recursive_mutex mutex_;  // a stopped scheduler calls back inline
  instant valid_until_;                 // written only in the client's thread
  scheduler::timer renewal_;
  scheduler::timer expiry_;
  bool has_ended_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
