// SPDX-License-Identifier: BSL-1.0
// A lock or registration that this process holds and must give back.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/coordination/detail/service_names.hpp"
#include "synod/service/detail/enrollment.hpp"
#include "synod/service/lease.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// Thread-safe. May outlive the client: a stopping client ends its leases, and the client is used
/// only while the lease is held.
class held_claim : public std::enable_shared_from_this<held_claim> {
 public:
  /// One attempt to give the claim back. Must be safe to repeat.
  using releaser = std::function<void(call_options const&, completion<void>)>;

  held_claim(scheduler& clock, lease holder, releaser give_back)
      : owner(std::move(holder)),
        clock_(clock),
        give_back_(std::move(give_back)),
        forwards_loss_(owner.on_lost([signal = lost] { signal.cancel(); })) {}

  /// `done` while the claim is held.
  call_status status() const {
    if (is_released_) return call_status::stale_token;
    return owner.is_held() ? call_status::done : call_status::lease_expired;
  }
  bool is_held() const { return status() == call_status::done; }
  /// For operations on the claim. They complete inline once it is no longer held.
  scheduler& clock() const { return is_held() ? clock_ : without_client_; }

  /// `then` receives the outcome of the first attempt. Attempts continue while the lease is held.
  void release(call_options const& options, completion<void> const& then) {
    if (is_released_.exchange(true)) return then(call_status::stale_token);
    forwards_loss_.reset();
    attempt_release(options, then);
  }
  /// For destructors. Waits unless this is the client's thread. The wait has its own limit, because
  /// the client may be on a user's loop that no longer runs.
  void release_and_wait() {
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
    if (SYNOD_MUTANT(guard_exits_before_release, !driver.can_block(), true)) return;
    driver.run_until(shared->is_done);
    std::unique_lock lock(shared->mutex);
    shared->changed.wait_for(lock, std::chrono::nanoseconds(limit.ns),
                             [&] { return shared->is_done; });
  }

  lease const owner;
  cancellation const lost{};  ///< signalled if the lease ends before `release`

 private:
  struct idle_scheduler final : scheduler {
    instant now() const override { return {}; }
    bool can_block() const override { return true; }
  };

  void attempt_release(call_options const& options, completion<void> const& then) {
    if (!owner.is_held()) return then(call_status::lease_expired);
    give_back_(options, [self = shared_from_this(), then](reply<void> response) {
      if (response.status() == call_status::lease_expired) self->owner.abandon();
      bool const is_settled = response.done() || response.status() >= call_status::lease_expired;
      if (SYNOD_MUTANT(failed_unlock_is_forgotten, !is_settled, false)) self->retry_release();
      then(response);
    });
  }
  void retry_release() {
    clock_.start_timer(clock_.now() + milliseconds(50), [self = shared_from_this()](bool is_due) {
      if (is_due) self->attempt_release({self->owner.remaining()}, [](reply<void>) {});
    });
  }

  scheduler& clock_;
  mutable idle_scheduler without_client_;
  releaser give_back_;
  subscription forwards_loss_;
  std::atomic<bool> is_released_{false};
};

/// Sends a command that makes a claim without waiting. If the outcome is unknown, it withdraws the
/// claim by `Undo{lease, request}`, so the result is never `unknown`.
template <class Undo, class Interface, class Call>
void claim_or_undo(channel<Interface> const& to, lease const& owner, Call const& call,
                   call_options const& options,
                   completion<answer_of<Interface, Call>> const& then) {
  to.send(call, options, [=, undo = Undo{call.lease, call.request}](auto const& response) {
    if (response.status() == call_status::lease_expired) owner.abandon();
    if (response.not_done()) return then(response);
    if (!owner.is_held()) return then(call_status::lease_expired);
    if (SYNOD_MUTANT(unknown_claim_is_kept, response.done(), true)) return then(response);
    call_status const why = options.cancel && options.cancel->is_cancelled()
                                ? call_status::cancelled
                                : call_status::timed_out;
    detail::send_until_settled(to, owner, undo, [then, why](reply<void>) { then(why); });
  });
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#include "synod/base/detail/restore_macros.inc"
