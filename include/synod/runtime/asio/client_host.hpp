// SPDX-License-Identifier: BSL-1.0
// Runs a `plain_client` on an Asio loop.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <span>
#include <utility>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/asio/start_client.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/plain/plain_client.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class client_host final : public loop_host {
 public:
  client_host(boost::asio::io_context& loop, client_options const& chosen, client_program program)
      : loop_host(loop, chosen.events),
        tls_(runtime::open(chosen.tls, false, event_sink())),
        runner_(std::make_shared<node_runner>(loop)),
        client_({.alarms = runner_->node(), .clock = host_timers(), .post = poster()},
                program.types,
                {.timeout = chosen.call_timeout,
                 .max_calls = chosen.max_calls,
                 .sessions = {.seed = adapters::random_bits()}},
                {check(chosen), chosen.cluster, std::move(program.calls), tls_.get(), event_sink(),
                 nullptr, std::move(program.on_sharded), program.described}) {}

  plain_client& client() noexcept { return client_; }

 private:
  void send_now() override { client_.send_now(); }
  void end() noexcept override { client_.stop(); }
  void close() override { client_.close(); }

  std::shared_ptr<adapters::encryption> tls_;
  std::shared_ptr<node_runner> runner_;
  plain_client client_;
};

template <class Host>
started_host<adapters::call_host> start_client(boost::asio::io_context& loop,
                                               client_options const& options,
                                               client_program program) {
  auto const host = std::make_shared<Host>(loop, options, std::move(program));
  host->client().start();
  return {host, host->client()};
}

}  // namespace synod::inline SYNOD_ABI::runtime
