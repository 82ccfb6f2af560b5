// SPDX-License-Identifier: BSL-1.0
// A service's machine, called from a program that is no node of it.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <boost/asio/io_context.hpp>
#include <concepts>
#include <memory>
#include <source_location>
#include <span>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/start_client.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/service/detail/byte_calls.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "synod/service/detail/limits.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/service/future.hpp"
#include "synod/service/replicated.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/asio/client_host.hpp"
#endif

namespace synod::inline SYNOD_ABI {

/// Asks a service that listens for clients (`service_options::clients`), with the same machine and
/// the same calls. Each is executed once, also where the server that was asked dies.
///
///     synod::client<accounts> bank{"10.0.0.1:8379,10.0.0.2:8379,10.0.0.3:8379"};
///     auto const paid = bank.call(transfer{"ann", "bob", 30});
template <class Machine>
class client : private runtime::running_host<adapters::call_host>, public replicated<Machine> {
 public:
  /// Runs in a thread of its own, and dials until a server answers: no server at all is no error,
  /// and calls time out. Throws `service_error` for an option that is wrong.
  explicit client(client_options const& options)
      : running_host(make(options)), replicated<Machine>(handle()) {}
  // A template, since g++ 12 would also try to make a string of `{.servers = ...}`.
  template <std::convertible_to<std::string> Text>
  explicit client(Text servers) : client(client_options{.servers = std::move(servers)}) {}
  /// Runs in the loop of the caller: as of `service`.
  client(boost::asio::io_context& loop, client_options const& options)
      : running_host(loop, make(options)), replicated<Machine>(handle()) {}

  /// As of `service`.
  ~client() = default;
  void stop(std::source_location by = std::source_location::current()) { running_host::stop(by); }
  /// As of `service`.
  void change_nodes(std::string const& list,
                    std::source_location by = std::source_location::current()) {
    handle().change_nodes(list, by);
  }

 private:
  static auto make(client_options const& options) {
    return [&options](boost::asio::io_context& loop) {
      runtime::client_program program;
      if constexpr (!std::same_as<Machine, byte_machine>) {
        program.calls = detail::call_layouts<Machine>();
        program.described = detail::described_calls<Machine>();
      }
      if constexpr (!detail::callers_bring_codecs<Machine>)
        program.types = detail::call_table<Machine>();
      return runtime::start_client(loop, options, std::move(program));
    };
  }
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
