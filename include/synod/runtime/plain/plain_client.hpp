// SPDX-License-Identifier: BSL-1.0
// The calls of a program that is no node of its plain service, without I/O.
#pragma once

#include <exception>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/call_host.hpp"
#include "synod/runtime/plain/service_client.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class plain_client final : public adapters::call_host {
 public:
  /// Sets the `on_activity` of `setup` itself.
  plain_client(node_environment const& environment, std::span<detail::call_type const> types,
               call_limits const& limits, service_client::setup setup)
      : adapters::call_host(environment, types, limits),
        connection_(environment.alarms, calls_, with_turns(std::move(setup))) {
    environment.clock.cut_off = connection_.cut_off();
  }

  void start() { connection_.start(); }
  void turn() noexcept override {
    if (!begin_turn()) return;
    while (std::optional<instant> const at = begin_round()) connection_.serve(*at);
    end_turn();
  }
  /// As of a `node`.
  void send_now() { turn_unless_in_caller(); }
  void stop() {
    close_inbox();
    connection_.stop();
    end_calls({});
  }
  void close() {
    if (std::exception_ptr const thrown = deliver_last_outcomes()) std::rethrow_exception(thrown);
  }

 private:
  service_client::setup with_turns(service_client::setup setup) {
    setup.on_activity = [this] { turn(); };
    return setup;
  }

  service_client connection_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
