// SPDX-License-Identifier: BSL-1.0
// A client's lease, renewed in the background.
// Its names are public; its path is not.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/service/detail/channel.hpp"
#include "synod/service/detail/lease_keeper.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
struct lease_access;
}

/// Thread-safe. Copies share the lease. Destroying the last one revokes it without waiting, and so
/// does stopping the client.
class [[nodiscard]] lease {
 public:
  using synod_is_guard = void;

  explicit lease(std::shared_ptr<detail::lease_keeper> const& running);

  lease_id id() const& noexcept { return keeper_->id; }
  duration ttl() const noexcept { return keeper_->ttl; }
  /// How long the lease lasts at least if no renewal succeeds and nobody revokes it. Reads the
  /// local clock, so it is correct immediately after a pause of this process or its host.
  duration remaining() const&;
  /// False once the lease may have expired. It never becomes true again.
  bool is_held() const&;
  /// `callback` runs once, when the lease may be lost or is revoked. It must not block, or destroy
  /// the client.
  [[nodiscard]] subscription on_lost(std::function<void()> callback) const&;
  /// A number that is unique within this lease, from 1 on.
  std::uint64_t next_request() const noexcept { return ++keeper_->requests; }

  /// Ends the lease and everything that it holds.
  template <class Token = use_blocking>
  auto revoke(call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<void>(
        keeper_->backend->clock(), options, std::forward<Token>(token),
        [keeper = keeper_](call_options const& chosen, detail::completion<void> const& then) {
          keeper->revoke(chosen, then);
        });
  }
  /// Like `revoke`, but does not wait.
  void abandon() const;

  /// @cond
  lease_id id() const&& SYNOD_NAME_THE_GUARD;
  duration remaining() const&& SYNOD_NAME_THE_GUARD;
  bool is_held() const&& SYNOD_NAME_THE_GUARD;
  subscription on_lost(std::function<void()>) const&& SYNOD_NAME_THE_GUARD;
  /// @endcond

 private:
  friend detail::lease_access;

  std::shared_ptr<detail::lease_keeper> keeper_;
};

namespace detail {

struct lease_access {
  static bool has_copies(lease const& one) noexcept { return one.keeper_.use_count() > 1; }
  /// A copy that does not keep the lease from being revoked.
  static lease observer_of(lease one) {
    one.keeper_ = one.keeper_->shared_from_this();
    return one;
  }
  static lease_keeper& keeper_of(lease const& one) noexcept { return *one.keeper_; }
};

/// Whether a call that failed in this way may succeed after an outage or an overload.
constexpr bool is_transient(call_status status) noexcept {
  return status == call_status::timed_out || status == call_status::overloaded ||
         status == call_status::unknown || status == call_status::too_many_clients ||
         status == call_status::too_many_sessions;
}

SYNOD_LAZY std::shared_ptr<lease_backend const> leases_on(channel<lease_table> table);

/// A grant that took more than half the TTL, as during an election, is left to expire and repeated.
SYNOD_LAZY void start_lease(std::shared_ptr<lease_backend const> const& backend, duration ttl,
                            call_options const& options, completion<lease> const& then,
                            int retries = 2);

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/service/detail/lease.ipp"
#endif
