// SPDX-License-Identifier: BSL-1.0
// How `client` starts. client_host.hpp has the definition.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/program_types.hpp"
#include "synod/runtime/asio/running_host.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/runtime/node/call_host.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class client_host;

/// What a client knows of its service's machine.
struct client_program {
  std::span<detail::call_type const> types{};
  client_calls calls{};
  detail::program_types described{};
  /// If set, it is called when the service turns out to be sharded.
  std::function<void()> on_sharded{};
};

/// Begins to dial. Throws `service_error`. It is a template so that one translation unit can
/// compile it.
template <class Host = client_host>
started_host<adapters::call_host> start_client(boost::asio::io_context&, client_options const&,
                                               client_program);

}  // namespace synod::inline SYNOD_ABI::runtime
