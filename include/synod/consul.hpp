// SPDX-License-Identifier: BSL-1.0
// Mutexes, elections, counters and the registry on Consul. Link synod::consul, or -lcurl.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <memory>
#include <type_traits>

#include "synod/adapters/consul/detail/consul_options.hpp"
#include "synod/adapters/consul/detail/server.hpp"
#include "synod/adapters/detail/lock_engine/client.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// A client of Consul, with a thread in which callbacks run. Thread-safe. It connects on first use.
/// Handles may outlive it; their operations then end as `not_running`.
///
///     synod::consul_client at{{.endpoints = "127.0.0.1:8500"}};
///     synod::coordination::registry caches{at, "cache"};
class consul_client : public adapters::detail::remote::client_base {
 public:
  /// Throws `service_error` if an option is invalid.
  explicit consul_client(consul_options const& options)
      : client_base("consul", options,
                    std::type_identity<adapters::detail::remote::consul_server>{}) {}

  /// @cond
  operator std::shared_ptr<coordination::detail::counter_backend const>() const {
    return counter_backend();
  }
  /// @endcond
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
