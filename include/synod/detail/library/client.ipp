// SPDX-License-Identifier: BSL-1.0
// The client of all services, and what it shares with nodes.
#pragma once

#include "synod/runtime/asio/client_host.hpp"
#include "synod/runtime/asio/host_definitions.ipp"

namespace synod::inline SYNOD_ABI::runtime {

template started_host<adapters::call_host> start_client<>(boost::asio::io_context&,
                                                          client_options const&, client_program);

}  // namespace synod::inline SYNOD_ABI::runtime
