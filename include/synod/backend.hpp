// SPDX-License-Identifier: BSL-1.0
// Runs the coordination handles on a system of your own. See docs/custom-backends.md.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <memory>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/counter.hpp"
#include "synod/coordination/election.hpp"
#include "synod/coordination/instance_feed.hpp"
#include "synod/coordination/mutex.hpp"
#include "synod/coordination/registry.hpp"
#include "synod/runtime/asio/client_loop.hpp"

namespace synod::inline SYNOD_ABI::backends {

/// The clock and timers of a client: `now`, `start_timer` and `cancel_timer`.
using scheduler = synod::detail::scheduler;
/// A thread with a `scheduler` and an Asio loop: `clock`, `post`, `context` and `stop`.
using event_loop = runtime::client_loop;
/// Must be called exactly once, in the client's thread unless the client has stopped.
template <class T>
using completion = synod::detail::completion<T>;

using lease_terms = synod::detail::lease_terms;
using lease_backend = synod::detail::lease_backend;
using lock_backend = coordination::detail::lock_backend;
using election_backend = coordination::detail::election_backend;
using counter_backend = coordination::detail::counter_backend;
using registry_backend = coordination::detail::registry_backend;

/// The backends of one client. Handles accept it like any other client. Leave out what the system
/// cannot do; constructing such a handle is a contract violation.
struct connection {
  std::shared_ptr<lock_backend const> locks{};  ///< default: `elections`
  std::shared_ptr<election_backend const> elections{};
  std::shared_ptr<counter_backend const> counters{};
  std::shared_ptr<registry_backend const> services{};
  /// Destroyed first, with the last copy. Use it to stop the client, which handles may outlive.
  std::shared_ptr<void> owner{};

  /// Yields a `reply<lease>` that is renewed in the background.
  template <class Token = use_blocking>
  auto lease(clamped_duration ttl, Token&& token = {}) const {
    auto const leases = locks       ? locks->leases
                        : elections ? elections->leases
                                    : present(services)->leases;
    return synod::detail::run_operation<synod::lease>(
        leases->clock(), {}, std::forward<Token>(token),
        [leases, ttl](call_options const& chosen, completion<synod::lease> const& then) {
          synod::detail::start_lease(leases, ttl, chosen, then);
        });
  }

  /// @cond
  operator std::shared_ptr<lock_backend const>() const {
    return locks ? locks : present(elections);
  }
  operator std::shared_ptr<election_backend const>() const { return present(elections); }
  operator std::shared_ptr<counter_backend const>() const { return present(counters); }
  operator std::shared_ptr<registry_backend const>() const { return present(services); }
  /// @endcond

 private:
  template <class Backend>
  static std::shared_ptr<Backend> present(std::shared_ptr<Backend> const& backend) {
    SYNOD_EXPECTS(backend != nullptr, "backends::connection: it has no backend for this handle");
    return backend;
  }
};

}  // namespace synod::inline SYNOD_ABI::backends

#endif

#include "synod/base/detail/restore_macros.inc"
