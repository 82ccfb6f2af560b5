// SPDX-License-Identifier: BSL-1.0
// The node and the client of all sharded services.
#pragma once

#include "synod/runtime/asio/sharded_client_host.hpp"
#include "synod/runtime/asio/sharded_threads.hpp"

namespace synod::inline SYNOD_ABI::runtime {

template std::unique_ptr<sharding::shard_node> sharding::make_shard_node<>(node_environment,
                                                                           sharding::shard_setup,
                                                                           sharded_options const&);
template started_host<sharded_handle> start_sharded_node<>(boost::asio::io_context&,
                                                           sharded_options const&,
                                                           sharding::local_program const&,
                                                           sharding::state_factory const&);
template started_host<sharding::shard_calls> start_sharded_client<>(boost::asio::io_context&,
                                                                    client_options const&,
                                                                    sharding::local_program const&);

}  // namespace synod::inline SYNOD_ABI::runtime
