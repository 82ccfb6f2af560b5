// SPDX-License-Identifier: BSL-1.0
// Distributed mutexes.
// Its names are public; its path is not.
#pragma once

#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/named_lock.hpp"
#include "synod/coordination/lock_guard.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// A handle to a named FIFO lock. Thread-safe and not reentrant: calls through one handle exclude
/// each other like those of different processes. Operations yield a `reply<lock_guard>`, which is
/// never `unknown`.
///
///     synod::coordination::mutex nightly{cluster, "nightly-report"};
///     if (auto guard = nightly.lock()) write_report(guard->token());
class mutex {
 public:
  /// `cluster`: a service, client or local cluster with a `lock_machine` and a `lease_table`.
  mutex(detail::lock_connection const& cluster, std::string name, lock_options const& options = {})
      : lock_(cluster.backend, std::move(name), options) {}

  /// Waits its turn. Ends as `lease_expired` if a lease that you supplied is lost meanwhile.
  template <class Token = use_blocking>
  auto lock(call_options const& options = {}, Token&& token = {}) const {
    return lock_.run({}, options, std::forward<Token>(token));
  }
  /// `busy` if `lock` would wait.
  template <class Token = use_blocking>
  auto try_lock(call_options const& options = {}, Token&& token = {}) const {
    return lock_.run({.max_wait = duration{}}, options, std::forward<Token>(token));
  }

 protected:
  detail::named_lock lock_;
};

/// Readers and writers share one queue, so neither starves. A `mutex` of the same name is a writer.
class shared_mutex : public mutex {
 public:
  using mutex::mutex;

  template <class Token = use_blocking>
  auto lock_shared(call_options const& options = {}, Token&& token = {}) const {
    return lock_.run({.permits = 1}, options, std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto try_lock_shared(call_options const& options = {}, Token&& token = {}) const {
    return lock_.run({.permits = 1, .max_wait = duration{}}, options, std::forward<Token>(token));
  }
};

}  // namespace synod::inline SYNOD_ABI::coordination
