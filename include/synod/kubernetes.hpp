// SPDX-License-Identifier: BSL-1.0
// Mutexes and elections on Lease objects, and a read-only registry on EndpointSlices. Link
// synod::kubernetes, or -lcurl.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <memory>
#include <type_traits>

#include "synod/adapters/detail/lock_engine/client.hpp"
#include "synod/adapters/kubernetes/detail/kubernetes_options.hpp"
#include "synod/adapters/kubernetes/detail/server.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// A client of Kubernetes' API, with a thread in which callbacks run. Thread-safe. It connects on
/// first use. Handles may outlive it; their operations then end as `not_running`.
///
///     synod::kubernetes_client at;  // in a pod
///     synod::coordination::election primary{at, "scheduler"};
class kubernetes_client : public adapters::detail::remote::client_base {
 public:
  /// Throws `service_error` if an option is invalid.
  explicit kubernetes_client(kubernetes_options const& options = {})
      : client_base("kubernetes", options,
                    std::type_identity<adapters::detail::remote::kubernetes_server>{}) {}
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
