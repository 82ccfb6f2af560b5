// SPDX-License-Identifier: BSL-1.0
// Service discovery.
// Its names are public; its path is not.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/registrar.hpp"
#include "synod/coordination/detail/service_view.hpp"
#include "synod/coordination/detail/state_observer.hpp"

namespace synod::inline SYNOD_ABI::coordination {

struct registry_options {
  /// Of the lease that the handle obtains: how long a dead instance stays listed.
  clamped_duration ttl = seconds(10);
  /// Use this lease instead. When it is lost, its instances are not registered again.
  std::optional<synod::lease> lease{};
};

/// Keeps an instance listed, and registers it again after the handle's own lease was lost.
/// Move-only. The destructor removes the instance, and waits as that of `lock_guard` does.
class [[nodiscard]] registration {
 public:
  using synod_is_guard = void;

  explicit registration(std::shared_ptr<detail::registrar> running)
      : registrar_(std::move(running)) {}
  registration(registration&&) noexcept = default;
  registration& operator=(registration&& other) noexcept {
    registration replaced{std::move(other)};
    registrar_.swap(replaced.registrar_);
    return *this;
  }
  ~registration() {
    if (registrar_) registrar_->stop()->release_and_wait();
  }

  /// False after `remove`, and while the lease may be lost.
  bool is_registered() const&;
  /// @cond
  bool is_registered() const&& SYNOD_NAME_THE_GUARD;
  /// @endcond
  /// Has the results of `lock_guard::unlock`.
  template <class Token = use_blocking>
  auto remove(call_options const& options = {}, Token&& token = {}) const {
    SYNOD_EXPECTS(registrar_ != nullptr, "registration: used after it was moved from");
    auto const held = registrar_->stop();
    return detail::run_operation<void>(held->clock(), options, std::forward<Token>(token),
                                       std::bind_front(&detail::held_claim::release, held));
  }

 private:
  std::shared_ptr<detail::registrar> registrar_;
};

/// A handle to the instances of one service. Thread-safe.
class registry {
 public:
  /// `cluster`: a service, client or local cluster with a `registry_machine` and a `lease_table`.
  registry(detail::registry_connection const& cluster, std::string service_name,
           registry_options const& options = {});

  /// Yields a `reply<registration>`. The newest registration of an address is the one listed, so to
  /// change an instance, add it again and then drop the old registration.
  template <class Token = use_blocking>
  auto add(instance details, call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<registration>(
        backend_->clock(), options, std::forward<Token>(token),
        [self = *this, mine = std::move(details)](call_options const& chosen,
                                                  detail::completion<registration> const& then) {
          auto const running =
              std::make_shared<detail::registrar>(self.backend_, self.leases_, self.service_, mine);
          running->add(chosen, [running, then](reply<void> added) {
            added ? then(registration{running}) : then(added.status());
          });
        });
  }
  /// Yields a `reply<instance_list>`.
  template <class Token = use_blocking>
  auto list(call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<instance_list>(
        backend_->clock(), options, std::forward<Token>(token),
        std::bind_front(&detail::registry_backend::list, backend_, registry_calls::list{service_}));
  }
  /// Reports the whole list now and after it changes, in the client's thread. Short-lived states
  /// may be skipped. An error is the last report. After the first list, errors are retried instead.
  [[nodiscard]] subscription observe(
      std::function<void(reply<instance_list> const&)> callback) const;
  /// Whether an observer of this handle is retrying, or the client cannot reach its server.
  bool is_stale() const { return *failing_ != 0 || backend_->leases->is_cut_off(); }
  /// Yields a `reply<service_view>` that already has the current list: the input of `live_ring` and
  /// `live_balancer`.
  template <class Token = use_blocking>
  auto follow(call_options const& options = {}, Token&& token = {}) const {
    return detail::run_operation<service_view>(
        backend_->clock(), options, std::forward<Token>(token),
        [self = *this](call_options const& chosen, detail::completion<service_view> const& then) {
          self.backend_->list({self.service_}, chosen,
                              [self, then](reply<instance_list> const& first) {
                                first ? then(self.view_from(first)) : then(first.status());
                              });
        });
  }

 private:
  SYNOD_LAZY subscription
  observe_from(std::optional<instance_list> known, std::shared_ptr<std::atomic<int>> failing,
               std::function<void(reply<instance_list> const&)> callback) const;
  SYNOD_LAZY service_view view_from(reply<instance_list> const& first) const;

  std::shared_ptr<detail::registry_backend const> backend_;
  std::shared_ptr<detail::lease_source> leases_;
  std::string service_;
  std::shared_ptr<std::atomic<int>> failing_ = std::make_shared<std::atomic<int>>();
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/registry.ipp"
#endif
