// SPDX-License-Identifier: BSL-1.0
// Leader election among the clients of a cluster.
// Its names are public; its path is not.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/named_lock.hpp"
#include "synod/coordination/detail/state_observer.hpp"
#include "synod/coordination/lock_guard.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// One term as leader. Destroying it resigns.
class [[nodiscard]] leadership : public lock_guard {
 public:
  leadership(lock_guard won, std::shared_ptr<detail::election_backend const> backend)
      : lock_guard(std::move(won)), backend_(std::move(backend)) {}

  /// Publishes a new value, and keeps the token. Rejected like `unlock` once the term has ended.
  template <class Token = use_blocking>
  auto proclaim(std::string value, call_options const& options = {},
                Token&& completion = {}) const& {
    auto const held = claim();
    lock_calls::proclaim const call{held->owner.id(), token(), std::move(value)};
    return detail::run_operation<void>(
        held->clock(), options, std::forward<Token>(completion),
        [held, call, backend = backend_](call_options const& chosen,
                                         detail::completion<void> const& then) {
          if (!held->is_held()) return then(held->status());
          backend->proclaim(call, chosen, [held, then](reply<void> response) {
            if (response.status() == call_status::lease_expired) held->owner.abandon();
            then(response);
          });
        });
  }
  /// @cond
  reply<void> proclaim(std::string, call_options const& = {},
                       auto&&...) const&& SYNOD_NAME_THE_GUARD;
  /// @endcond
  /// The same as `unlock`.
  template <class Token = use_blocking>
  auto resign(call_options const& options = {}, Token&& completion = {}) const {
    return unlock(options, std::forward<Token>(completion));
  }

 private:
  std::shared_ptr<detail::election_backend const> backend_;
};

/// A `mutex` whose holder publishes a value, such as its address. Thread-safe.
class election {
 public:
  election(detail::election_connection const& cluster, std::string name,
           lock_options const& options = {})
      : backend_(cluster.backend), lock_(backend_, std::move(name), options) {}

  /// Waits like `mutex::lock`, and yields a `reply<leadership>`.
  template <class Token = use_blocking>
  auto campaign(std::string value, call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<leadership>(
        backend_->clock(), options, std::forward<Token>(token),
        [self = *this, mine = std::move(value)](call_options const& chosen,
                                                detail::completion<leadership> const& then) {
          self.lock_.acquire(
              {.value = mine}, chosen, [backend = self.backend_, then](reply<lock_guard> won) {
                won ? then(leadership{*std::move(won), backend}) : then(won.status());
              });
        });
  }
  /// Yields a `reply<leader_info>`: `not_found` if nobody leads.
  template <class Token = use_blocking>
  auto leader(call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<leader_info>(
        backend_->clock(), options, std::forward<Token>(token),
        [backend = backend_, name = lock_.name()](call_options const& chosen,
                                                  detail::completion<leader_info> then) {
          backend->get_holder({name}, chosen, with_vacancy_as_status(std::move(then)));
        });
  }
  /// Reports the result of `leader` now and after it changes, in the client's thread. Short-lived
  /// states may be skipped. An error other than `not_found` is the last report. After the first
  /// state, errors are retried instead.
  [[nodiscard]] subscription observe(std::function<void(reply<leader_info>)> callback) const;
  /// Whether an observer of this handle is retrying, or the client cannot reach its server.
  bool is_stale() const { return *failing_ != 0 || backend_->leases->is_cut_off(); }

 private:
  using holder = std::optional<leader_info>;

  SYNOD_LAZY static detail::completion<holder> with_vacancy_as_status(
      detail::completion<leader_info> then);

  std::shared_ptr<detail::election_backend const> backend_;
  detail::named_lock lock_;
  std::shared_ptr<std::atomic<int>> failing_ = std::make_shared<std::atomic<int>>();
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/election.ipp"
#endif
