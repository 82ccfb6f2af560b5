// SPDX-License-Identifier: BSL-1.0
// A client's lease, renewed in the background.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <functional>
#include <memory>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/service/detail/channel.hpp"
#include "synod/service/detail/lease_keeper.hpp"

namespace synod::inline SYNOD_ABI {

/// Thread-safe. Copies share the lease. Destroying the last one revokes it without waiting; call
/// `revoke` before the client stops to spare others the wait for the TTL.
class lease {
 public:
  explicit lease(std::shared_ptr<detail::lease_keeper> const& running)
      : keeper_(running.get(), [running](detail::lease_keeper*) { running->abandon(); }) {}

  lease_id id() const noexcept { return keeper_->id; }
  duration ttl() const noexcept { return keeper_->ttl; }
  /// How long the lease lasts at least if no renewal succeeds and nobody revokes it. Reads the
  /// local clock, so it is correct immediately after a pause of this process.
  duration remaining() const { return keeper_->remaining(); }
  /// False once the lease may have expired. It never becomes true again.
  bool is_held() const { return remaining() != duration{}; }
  /// `callback` runs once, when the lease may be lost or is revoked. It must not block, or destroy
  /// the client.
  [[nodiscard]] subscription on_lost(std::function<void()> callback) const {
    return keeper_->lost.subscribe(std::move(callback));
  }
  /// A number that is unique within this lease, from 1 on.
  std::uint64_t next_request() const noexcept { return ++keeper_->requests; }

  /// Ends the lease and everything that it holds.
  template <class Token = use_blocking>
  auto revoke(call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<void>(
        keeper_->backend->clock(), options, std::forward<Token>(token),
        [keeper = keeper_](call_options const& chosen, detail::completion<void> then) {
          keeper->end();
          keeper->backend->revoke(keeper->id, chosen, std::move(then));
        });
  }
  /// Like `revoke`, but does not wait.
  void abandon() const { keeper_->abandon(); }

 private:
  std::shared_ptr<detail::lease_keeper> keeper_;
};

namespace detail {

class replicated_leases final : public lease_backend {
 public:
  explicit replicated_leases(channel<lease_table> table) : table_(table) {}

  scheduler& clock() const override { return table_.clock(); }
  void grant(duration ttl, call_options const& options, completion<lease_id> then) const override {
    table_.send(grant_lease{ttl}, options, std::move(then));
  }
  void renew(lease_id id, call_options const& options, completion<void> then) const override {
    table_.send(renew_lease{id}, options, [done = std::move(then)](reply<duration> const& renewed) {
      done(renewed.status());
    });
  }
  void revoke(lease_id id, call_options const& options, completion<void> then) const override {
    table_.send(revoke_lease{id}, options, std::move(then));
  }

 private:
  channel<lease_table> table_;
};

/// A grant that took more than half the TTL, as during an election, is left to expire and repeated.
inline void start_lease(std::shared_ptr<lease_backend const> const& backend, duration ttl,
                        call_options const& options, completion<lease> const& then,
                        int retries = 2) {
  instant const sent = backend->clock().now();
  backend->grant(ttl, options, [=](reply<lease_id> const& granted) {
    if (granted.unknown()) {  // a lease whose ID nobody knows holds nothing
      return then(options.cancel && options.cancel->is_cancelled() ? call_status::cancelled
                                                                   : call_status::timed_out);
    }
    if (!granted) return then(granted.status());
    if (instant const now = backend->clock().now(); (now - sent).ns > ttl.ns / 2) {
      if (retries == 0) return then(call_status::lease_expired);
      call_options rest = options;
      if (rest.timeout) rest.timeout = (sent + *rest.timeout) - now;
      return start_lease(backend, ttl, rest, then, retries - 1);
    }
    auto const keeper = std::make_shared<lease_keeper>(backend, *granted, ttl);
    keeper->start(sent);
    then(lease{keeper});
  });
}

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
