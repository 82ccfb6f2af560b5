// SPDX-License-Identifier: BSL-1.0
// Keeps one instance registered.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/coordination/detail/registry_backend.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// Registers again after an automatic lease is lost. Otherwise an outage of one TTL would empty the
/// registry for good. Thread-safe.
class registrar : public std::enable_shared_from_this<registrar> {
 public:
  registrar(std::shared_ptr<registry_backend const> backend, std::shared_ptr<lease_source> leases,
            std::string service, instance details)
      : backend_(std::move(backend)),
        leases_(std::move(leases)),
        service_(std::move(service)),
        details_(std::move(details)) {}

  void add(call_options const& options, completion<void> const& then) {
    leases_->with_lease(
        options,
        [self = shared_from_this(), then](lease const& owner, call_options const& rest) {
          registry_calls::add const call{owner.id(), owner.next_request(), self->service_,
                                         self->details_};
          self->backend_->add(owner, call, rest, [=](reply<void> added) {
            if (added) self->keep(owner, call);
            then(added);
          });
        },
        then);
  }
  /// Of the last successful `add`.
  std::shared_ptr<held_claim> claim() const {
    std::lock_guard const lock(mutex_);
    return claim_;
  }
  /// Returns the final claim, which the caller must release.
  std::shared_ptr<held_claim> stop() const {
    stop_.cancel();
    return claim();
  }

 private:
  void keep(lease const& owner, registry_calls::add const& call) {
    auto const added = std::make_shared<held_claim>(
        backend_->clock(), owner, std::bind_front(&registry_backend::remove, backend_, call));
    if (!replace_claim(added)) return added->release({}, [](reply<void>) {});
    if (SYNOD_MUTANT(lost_instance_stays_away, !leases_->is_automatic(), true)) return;
    on_loss_ = added->lost.subscribe([weak = weak_from_this()] {
      if (auto const self = weak.lock()) self->add_later();
    });
  }
  bool replace_claim(std::shared_ptr<held_claim> next) {
    std::lock_guard const lock(mutex_);
    if (stop_.is_cancelled()) return false;
    claim_.swap(next);
    return true;
  }
  void add_later() {
    scheduler& timers = backend_->clock();
    timers.start_timer(timers.now() + milliseconds(500), [self = shared_from_this()](bool is_due) {
      if (!is_due || self->stop_.is_cancelled()) return;
      self->add({.cancel = self->stop_}, [self](reply<void> added) {
        if (!added) self->add_later();
      });
    });
  }

  std::shared_ptr<registry_backend const> backend_;
  std::shared_ptr<lease_source> leases_;
  std::string service_;
  instance details_;
  cancellation stop_;
  mutable std::mutex mutex_;
  std::shared_ptr<held_claim> claim_;
  subscription on_loss_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
