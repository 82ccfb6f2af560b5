// SPDX-License-Identifier: BSL-1.0
// The node of all typed services that use Raft.
#pragma once

#include "synod/adapters/asio/service_host.hpp"
#include "synod/service.hpp"

namespace synod::inline SYNOD_ABI::adapters {

template std::shared_ptr<service_node<runtime::any_machine>>
start_node<runtime::any_machine, raft::core<raft_on_any_log>>(
    boost::asio::io_context&, std::span<synod::detail::call_type const>, service_options const&,
    service_tuning const&, runtime::any_machine);

}  // namespace synod::inline SYNOD_ABI::adapters
