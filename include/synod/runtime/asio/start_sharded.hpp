// SPDX-License-Identifier: BSL-1.0
// How `sharded_service` and `sharded_client` start. sharded_threads.hpp and sharded_client_host.hpp
// have the definitions.
#pragma once

#include <boost/asio/io_context.hpp>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/running_host.hpp"
#include "synod/runtime/shard/base/group_state.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/service/detail/sharded_metrics.hpp"
#include "synod/service/detail/sharded_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// What a `sharded_service` calls, from any thread and also after its stop.
class sharded_handle {
 public:
  virtual sharding::shard_calls& router() const = 0;
  virtual sharded_metrics metrics() = 0;
  virtual std::string metrics_text() = 0;

 protected:
  ~sharded_handle() = default;
};

class sharded_threads;
class sharded_client_host;

/// Both throw `service_error`. They are templates so that one translation unit can compile them.
template <class Handle = sharded_threads>
started_host<sharded_handle> start_sharded_node(boost::asio::io_context&, sharded_options const&,
                                                sharding::local_program const& machine,
                                                sharding::state_factory const&);
template <class Host = sharded_client_host>
started_host<sharding::shard_calls> start_sharded_client(boost::asio::io_context&,
                                                         client_options const&,
                                                         sharding::local_program const& machine);

}  // namespace synod::inline SYNOD_ABI::runtime
