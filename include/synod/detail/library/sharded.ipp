// SPDX-License-Identifier: BSL-1.0
// The node and the client of all sharded services.
#pragma once

#include "synod/runtime/asio/sharded_client_host.hpp"
#include "synod/runtime/asio/sharded_node_host.hpp"

namespace synod::inline SYNOD_ABI {

template std::unique_ptr<runtime::sharding::shard_node> runtime::sharding::make_shard_node<
    runtime::sharding::running_node>(runtime::sharding::node_environment, sharded_options const&);

namespace runtime {

template std::shared_ptr<loop_host> start_sharded_node<sharded_node_host>(
    boost::asio::io_context&, sharded_options const&, sharding::local_program const&,
    sharding::state_factory const&);
template std::shared_ptr<loop_host> start_sharded_client<sharded_client_host>(
    boost::asio::io_context&, client_options const&, sharding::local_program const&);

}  // namespace runtime

}  // namespace synod::inline SYNOD_ABI
