// SPDX-License-Identifier: BSL-1.0
// What the handles of mutexes, semaphores and elections share.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/lock_backend.hpp"
#include "synod/coordination/lock_guard.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

class named_lock {
 public:
  SYNOD_LAZY named_lock(std::shared_ptr<lock_backend const> backend, std::string name,
                        lock_options const& options);

  std::string const& name() const noexcept { return name_; }

  /// Fills in the lease, the request number and the handle's settings.
  SYNOD_LAZY void acquire(lock_calls::acquire call, call_options const& options,
                          completion<lock_guard> const& then) const;
  template <class Token>
  auto run(lock_calls::acquire const& call, call_options const& options, Token&& token) const {
    return detail::run_operation<lock_guard>(
        backend_->clock(), options, std::forward<Token>(token),
        [self = *this, call](call_options const& chosen, completion<lock_guard> const& then) {
          self.acquire(call, chosen, then);
        });
  }

 private:
  struct wait_progress {
    bool was_queued = false;
    duration pause{};
  };
  using wait_ptr = std::shared_ptr<wait_progress>;  // null unless it waits

  SYNOD_LAZY void attempt(lock_calls::acquire const& call, call_options const& options,
                          completion<lock_guard> const& then, wait_ptr const& progress) const;
  /// Waits through outages, under a new lease if necessary.
  SYNOD_LAZY void wait(lock_calls::acquire const& call, call_options const& options,
                       completion<lock_guard> const& then, wait_ptr const& progress) const;
  SYNOD_LAZY static void acquire_under(std::shared_ptr<lock_backend const> const& backend,
                                       lease const& owner, lock_calls::acquire call,
                                       call_options const& options,
                                       completion<lock_guard> const& then,
                                       wait_ptr const& progress);

  std::shared_ptr<lock_backend const> backend_;
  std::shared_ptr<lease_source> leases_;
  std::string name_;
  duration lock_delay_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/named_lock.ipp"
#endif
