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

#include "synod/adapters/asio/running_host.hpp"
#include "synod/base/abi.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/service/byte_calls.hpp"
#include "synod/service/call_type.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "synod/service/future.hpp"
#include "synod/service/limits.hpp"
#include "synod/service/replicated.hpp"
#include "synod/service/service_options.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/adapters/asio/client_host.hpp"
#endif

namespace synod::inline SYNOD_ABI {

namespace adapters {
class client_host;
/// Begins to dial. Throws `service_error`. Defined in client_host.hpp; a template, so that it can
/// be compiled in one unit alone.
template <class Host>
std::shared_ptr<call_host> start_client(boost::asio::io_context& loop,
                                        std::span<synod::detail::call_type const> types,
                                        runtime::client_calls const& told,
                                        client_options const& options,
                                        synod::detail::program_types described);
template <class Host>
std::shared_ptr<call_host> start_client(boost::asio::io_context& loop,
                                        std::span<synod::detail::call_type const> types,
                                        runtime::client_calls const& told,
                                        client_options const& options) {
  return adapters::start_client<Host>(loop, types, told, options, {});
}

}  // namespace adapters

/// Asks a service that listens for clients (`service_options::clients`), with the same machine and
/// the same calls. Each is executed once, also where the server that was asked dies.
///
///     synod::client<accounts> bank{"10.0.0.1:8379,10.0.0.2:8379,10.0.0.3:8379"};
///     auto const paid = bank.call(transfer{"ann", "bob", 30});
template <class Machine>
class client : private adapters::running_host, public replicated<Machine> {
 public:
  /// Runs in a thread of its own, and dials until a server answers: no server at all is no error,
  /// and calls time out. Throws `service_error` for an option that is wrong.
  explicit client(client_options const& options)
      : running_host(make(options)), replicated<Machine>(host()) {}
  // A template, since g++ 12 would also try to make a string of `{.servers = ...}`.
  template <std::convertible_to<std::string> Text>
  explicit client(Text servers) : client(client_options{.servers = std::move(servers)}) {}
  /// Runs in the loop of the caller: as of `service`.
  client(boost::asio::io_context& loop, client_options const& options)
      : running_host(loop, make(options)), replicated<Machine>(host()) {}

  /// As of `service`.
  ~client() = default;
  void stop(std::source_location by = std::source_location::current()) { running_host::stop(by); }
  /// As of `service`.
  void change_nodes(std::string const& list,
                    std::source_location by = std::source_location::current()) {
    host().change_nodes(list, by);
  }

 private:
  static auto make(client_options const& options) {
    return [&options](boost::asio::io_context& loop) {
      runtime::client_calls told;
      detail::program_types described;
      if constexpr (!std::same_as<Machine, byte_machine>) {
        told = detail::call_layouts<Machine>();
        described = detail::described_calls<Machine>();
      }
      std::span<detail::call_type const> types;
      if constexpr (!detail::callers_bring_codecs<Machine>) types = detail::call_table<Machine>();
      return adapters::start_client<adapters::client_host>(loop, types, told, options, described);
    };
  }
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
