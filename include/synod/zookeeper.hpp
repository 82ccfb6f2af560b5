// SPDX-License-Identifier: BSL-1.0
// Mutexes, elections, counters and the registry on ZooKeeper. Link synod::zookeeper, or
// -lzookeeper_mt.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <memory>
#include <type_traits>

#include "synod/adapters/detail/lock_engine/client.hpp"
#include "synod/adapters/zookeeper/detail/server.hpp"
#include "synod/adapters/zookeeper/detail/zookeeper_options.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// A client of a ZooKeeper ensemble, with a thread in which callbacks run. Thread-safe. It connects
/// on first use. Handles may outlive it; their operations then end as `not_running`.
///
///     synod::zookeeper_client at{{.endpoints = "a:2181,b:2181,c:2181/jobs"}};
///     synod::coordination::mutex nightly{at, "nightly-report"};
class zookeeper_client : public adapters::detail::remote::client_base {
 public:
  /// Throws `service_error` if an option is invalid.
  explicit zookeeper_client(zookeeper_options const& options)
      : client_base("zookeeper", options,
                    std::type_identity<adapters::detail::remote::zookeeper_server>{}) {}

  /// @cond
  operator std::shared_ptr<coordination::detail::counter_backend const>() const {
    return counter_backend();
  }
  /// @endcond
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
