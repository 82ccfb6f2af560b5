// SPDX-License-Identifier: BSL-1.0
// The client of all services, and what it shares with nodes.
#pragma once

#include "synod/adapters/asio/client_host.hpp"
#include "synod/adapters/asio/detail/host_definitions.ipp"
#include "synod/client.hpp"

namespace synod::inline SYNOD_ABI::adapters {

template std::shared_ptr<call_host> start_client<client_host>(
    boost::asio::io_context&, std::span<synod::detail::call_type const>,
    runtime::client_calls const&, client_options const&, synod::detail::program_types);

}  // namespace synod::inline SYNOD_ABI::adapters
