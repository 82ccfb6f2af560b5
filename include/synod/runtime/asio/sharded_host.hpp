// SPDX-License-Identifier: BSL-1.0
// What `sharded_service` and `sharded_client` see of their implementations.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/runtime/asio/loop_host.hpp"
#include "synod/runtime/shard/base/group_state.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/service/sharded_metrics.hpp"
#include "synod/service/sharded_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class sharded_host : public loop_host, public std::enable_shared_from_this<sharded_host> {
 public:
  /// Stays valid after `stop`.
  virtual sharding::shard_calls& router() const = 0;

 protected:
  using loop_host::loop_host;
  ~sharded_host() = default;

 private:
  std::weak_ptr<loop_host> weak_loop_host() final { return weak_from_this(); }
};

class sharded_node_base : public sharded_host {
 public:
  /// Both may be called from any thread.
  virtual sharded_metrics metrics() = 0;
  virtual std::string metrics_text() = 0;

 protected:
  using sharded_host::sharded_host;
  ~sharded_node_base() = default;
};

class sharded_node_host;
class sharded_client_host;

/// Both throw `service_error`. They are templates so that one translation unit can compile them.
template <class Host>
std::shared_ptr<loop_host> start_sharded_node(boost::asio::io_context&, sharded_options const&,
                                              sharding::local_program const& machine,
                                              sharding::state_factory const&);
template <class Host>
std::shared_ptr<loop_host> start_sharded_client(boost::asio::io_context&, client_options const&,
                                                sharding::local_program const& machine);

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
