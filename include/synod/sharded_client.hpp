// SPDX-License-Identifier: BSL-1.0
// Calls a sharded service from a program that is not one of its nodes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <concepts>
#include <source_location>
#include <string>
#include <utility>

// First, so that an error in a call has a short include trace.
#include "synod/runtime/shard/base/call_keys.hpp"

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/start_sharded.hpp"
#include "synod/runtime/shard/machine/typed_shard.hpp"
#include "synod/shard/sharded.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/asio/sharded_client_host.hpp"
#endif

namespace synod::inline SYNOD_ABI {

/// Needs the `clients` address of one running node, and learns the others from it.
///
///     synod::sharded_client<accounts> bank{"10.0.0.1:8379,10.0.0.2:8379"};
///     auto const balance = bank.call(deposit{"ann", 100});
template <class Machine>
class sharded_client : private runtime::running_host<runtime::sharding::shard_calls>,
                       public sharded<Machine> {
 public:
  /// Runs in its own thread, and keeps dialing while no server responds. Throws `service_error` for
  /// an invalid option.
  explicit sharded_client(client_options const& options)
      : running_host(starter(options)), sharded<Machine>(handle()) {}
  // A template, since g++ 12 would also try to make a string of `{.servers = ...}`.
  template <std::convertible_to<std::string> Text>
  explicit sharded_client(Text servers)
      : sharded_client(client_options{.servers = std::move(servers)}) {}

  /// Runs in `loop`, under the same rules as `sharded_service`.
  sharded_client(boost::asio::io_context& loop, client_options const& options)
      : running_host(loop, starter(options)), sharded<Machine>(handle()) {}

  ~sharded_client() { stop(); }

  /// Ends the calls in flight. Later calls end as `not_running`.
  void stop(std::source_location by = std::source_location::current()) { running_host::stop(by); }

 private:
  static auto starter(client_options const& options) {
    return [&options](boost::asio::io_context& loop) {
      return runtime::start_sharded_client(loop, options, runtime::sharding::program_of<Machine>());
    };
  }
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
