// SPDX-License-Identifier: BSL-1.0
// Runs a `shard_client` on an Asio loop.
#pragma once

#include <cstdint>
#include <memory>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/asio/start_sharded.hpp"
#include "synod/runtime/shard/calls/shard_client.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class sharded_client_host final : public loop_host {
 public:
  sharded_client_host(boost::asio::io_context& loop, client_options const& options,
                      sharding::local_program const& machine)
      : loop_host(loop, options.events),
        tls_(runtime::open(options.tls, false, event_sink())),
        runner_(std::make_shared<node_runner>(loop)),
        client_(runner_->node(), host_timers(), with_own_events(options), machine, tls_.get()) {
    client_.start();
  }

  sharding::shard_calls& router() const { return client_.calls(); }

 private:
  client_options with_own_events(client_options options) {
    options.events = event_sink();
    return options;
  }

  void end() noexcept override { client_.stop(); }

  std::shared_ptr<adapters::encryption> tls_;
  std::shared_ptr<node_runner> runner_;
  sharding::shard_client client_;
};

template <class Host>
started_host<sharding::shard_calls> start_sharded_client(boost::asio::io_context& loop,
                                                         client_options const& options,
                                                         sharding::local_program const& machine) {
  auto const host = std::make_shared<Host>(loop, options, machine);
  return {host, host->router()};
}

}  // namespace synod::inline SYNOD_ABI::runtime
