// SPDX-License-Identifier: BSL-1.0
// One node of a sharded service. It is slow to compile: include shard/sharded.hpp where you only
// make calls, and see sharded_implementation.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <source_location>
#include <string>
#include <utility>

// First, so that an error in a call has a short include trace.
// First, so that its errors list few headers.
#include "synod/runtime/shard/machine/transaction_checks.hpp"

#include "synod/runtime/shard/base/call_keys.hpp"

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/start_sharded.hpp"
#include "synod/runtime/shard/machine/typed_shard.hpp"
#include "synod/shard/sharded.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/asio/sharded_threads.hpp"
#endif

namespace synod::inline SYNOD_ABI {

/// Hosts this node's replicas, and routes calls to any shard.
///
///     synod::sharded_service<accounts> bank{{.id = 1, .peers = "1=a:7379,2=…", .data = "bank"}};
///     auto const balance = bank.call(deposit{"ann", 100});
template <class Machine>
class sharded_service : private runtime::running_host<runtime::sharded_handle>,
                        public sharded<Machine> {
  static_assert(sizeof(runtime::sharding::sharded_report<Machine>) != 0);

 public:
  /// Runs in its own thread. Each shard of a new service starts as a copy of its first leader's
  /// `initial`, so pass the same on all nodes. Throws `service_error`.
  explicit sharded_service(sharded_options const& options, Machine initial = {})
      : running_host(starter(options, initial)), sharded<Machine>(handle().router()) {}

  /// Runs in `loop`, which has one thread. Construct, stop and destroy the service in that thread,
  /// or while the loop is not running.
  sharded_service(boost::asio::io_context& loop, sharded_options const& options,
                  Machine initial = {})
      : running_host(loop, starter(options, initial)), sharded<Machine>(handle().router()) {}

  ~sharded_service() { stop(); }

  /// Ends the calls in flight, syncs the log and releases the directory. Later calls end as
  /// `not_running`.
  void stop(std::source_location by = std::source_location::current()) { running_host::stop(by); }

  /// Why the node has stopped by itself; empty if it has not.
  std::string failure() const { return running_host::failure(); }

  /// From any thread, also after `stop`. If the loop does not respond within two seconds, it
  /// returns the previous values.
  sharded_metrics metrics() const { return handle().metrics(); }
  /// Likewise, the contents of `/metrics`.
  std::string metrics_text() const { return handle().metrics_text(); }

 private:
  static auto starter(sharded_options const& options, Machine& initial) {
    return [&](boost::asio::io_context& loop) {
      return runtime::start_sharded_node(
          loop, options, runtime::sharding::program_of<Machine>(),
          runtime::sharding::shard_factory(std::move(initial), options.transactions));
    };
  }
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
