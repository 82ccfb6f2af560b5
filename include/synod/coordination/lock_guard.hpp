// SPDX-License-Identifier: BSL-1.0
// Ownership of a distributed lock.
// Its names are public; its path is not.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/coordination/detail/held_claim.hpp"
#include "synod/coordination/fencing_token.hpp"

namespace synod::inline SYNOD_ABI::coordination {

struct lock_options {
  /// Of the lease that the handle obtains: how long a dead holder keeps the lock. At most the
  /// machine's `max_ttl`, which also applies to `lease`.
  clamped_duration ttl = seconds(10);
  /// Use this lease instead. It is not replaced when it is lost.
  std::optional<synod::lease> lease{};
  /// If the holder's lease ends before it unlocks, the lock stays unavailable for this long. At
  /// most the machine's `max_lock_delay`.
  clamped_duration lock_delay{};
};

/// Move-only. It may outlive its handle and the client. The destructor unlocks, and waits for the
/// cluster for at most 10 s; in the client's own thread it does not wait.
class [[nodiscard]] lock_guard {
 public:
  using synod_is_guard = void;

  lock_guard(fencing_token granted, std::shared_ptr<detail::held_claim> held)
      : token_(std::move(granted)), claim_(std::move(held)) {}
  lock_guard(lock_guard&&) noexcept = default;
  lock_guard& operator=(lock_guard&& other) noexcept {
    lock_guard replaced{std::move(other)};
    std::swap(token_, replaced.token_);
    claim_.swap(replaced.claim_);
    return *this;
  }
  ~lock_guard() {
    if (claim_) claim_->release_and_wait();
  }

  /// Pass it to the protected resource. Without that check the lock is only advisory.
  fencing_token const& token() const& noexcept { return token_; }
  /// False after `unlock`, and once the lease may have expired by the local clock. That is final.
  bool is_held() const& { return claim_ && claim_->is_held(); }
  /// How long the lock lasts at least if no renewal succeeds; zero once `is_held` is false.
  duration remaining() const& { return is_held() ? claim_->owner.remaining() : duration{}; }
  /// `callback` runs once if the lock may be lost before `unlock`: usually in the client's thread,
  /// or immediately if it is lost already. It must not block.
  [[nodiscard]] subscription on_lost(std::function<void()> callback) const& {
    return claim()->lost.subscribe(std::move(callback));
  }
  /// Gives up the lock whatever the result: a failed release is retried in the background.
  /// `lease_expired` if it was lost, `stale_token` if it was already unlocked; both may be inline.
  template <class Token = use_blocking>
  auto unlock(call_options const& options = {}, Token&& completion = {}) const {
    auto const held = claim();
    return detail::run_operation<void>(held->clock(), options, std::forward<Token>(completion),
                                       std::bind_front(&detail::held_claim::release, held));
  }

  /// @cond
  fencing_token const& token() const&& SYNOD_NAME_THE_GUARD;
  bool is_held() const&& SYNOD_NAME_THE_GUARD;
  duration remaining() const&& SYNOD_NAME_THE_GUARD;
  subscription on_lost(std::function<void()>) const&& SYNOD_NAME_THE_GUARD;
  /// @endcond

 protected:
  std::shared_ptr<detail::held_claim> claim() const {
    SYNOD_EXPECTS(claim_ != nullptr, "lock_guard: used after it was moved from");
    return claim_;
  }

 private:
  fencing_token token_;
  std::shared_ptr<detail::held_claim> claim_;
};

}  // namespace synod::inline SYNOD_ABI::coordination
