// SPDX-License-Identifier: BSL-1.0
// A lock or registration that this process holds and must give back.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/service_names.hpp"
#include "synod/service/detail/enrollment.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// Thread-safe. May outlive the client: a stopping client ends its leases, and the client is used
/// only while the lease is held.
class held_claim : public std::enable_shared_from_this<held_claim> {
 public:
  /// One attempt to give the claim back. Must be safe to repeat.
  using releaser = std::function<void(call_options const&, completion<void>)>;

  SYNOD_LAZY held_claim(scheduler& clock, lease holder, releaser give_back);

  /// `done` while the claim is held.
  SYNOD_LAZY call_status status() const;
  SYNOD_LAZY bool is_held() const;
  /// For operations on the claim. They complete inline once it is no longer held.
  SYNOD_LAZY scheduler& clock() const;

  /// `then` receives the outcome of the first attempt. Attempts continue while the lease is held.
  SYNOD_LAZY void release(call_options const& options, completion<void> const& then);
  /// For destructors. Waits unless this is the client's thread. The wait has its own limit, because
  /// the client may be on a user's loop that no longer runs.
  SYNOD_LAZY void release_and_wait();

  lease const owner;          ///< kept alive only until the claim is given back
  cancellation const lost{};  ///< signalled if the lease ends before `release`

 private:
  struct idle_scheduler final : scheduler {
    instant now() const override { return {}; }
    bool can_block() const override { return true; }
  };

  SYNOD_LAZY void attempt_release(call_options const& options, completion<void> const& then);
  SYNOD_LAZY void retry_release();

  std::optional<lease> keeps_owner_;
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
    if (response.done()) return then(response);
    call_status const why = options.cancel && options.cancel->is_cancelled()
                                ? call_status::cancelled
                                : call_status::timed_out;
    detail::send_until_settled(to, owner, undo, [then, why](reply<void>) { then(why); });
  });
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/held_claim.ipp"
#endif
