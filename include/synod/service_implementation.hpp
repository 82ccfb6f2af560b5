// SPDX-License-Identifier: BSL-1.0
// The node of all typed services that agree by Raft, and the client. For one unit of a program that
// defines SYNOD_SEPARATE_COMPILATION: the others then compile their machines alone.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include "synod/adapters/asio/client_host.hpp"
#include "synod/adapters/asio/service_host.hpp"
#include "synod/service.hpp"

namespace synod::inline SYNOD_ABI::adapters {

template std::shared_ptr<service_node<synod::detail::any_typed_machine>>
start_node<synod::detail::any_typed_machine, raft::core<raft_on_any_log>>(
    boost::asio::io_context&, std::span<synod::detail::call_type const>, service_options const&,
    service_tuning const&, synod::detail::any_typed_machine);
template std::shared_ptr<call_host> start_client<client_host>(
    boost::asio::io_context&, std::span<synod::detail::call_type const>, client_calls const&,
    client_options const&);

}  // namespace synod::inline SYNOD_ABI::adapters

#endif
