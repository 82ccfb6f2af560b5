// SPDX-License-Identifier: BSL-1.0
// A remote client, whose sessions and calls in flight outlive the nodes and the cluster.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/node/detail/plain/service_client.hpp"
#include "synod/sim/detail/simulated_driver.hpp"
#include "tests/sim/node/call_oracle.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Runs the real `service_client` on host 0, behind a load balancer that picks a node for each
/// dial.
class simulated_client final : public caller,
                               private simulated_driver,
                               private adapters::detail::peer_network {
 public:
  /// `find_node` returns the address of a running member's client port, if there is one.
  simulated_client(world& in, network& net, call_oracle& oracle, program_types types,
                   std::function<std::optional<adapters::peer_address>()> find_node)
      : simulated_driver(in, {}),
        net_(net),
        oracle_(oracle),
        find_node_(std::move(find_node)),
        calls_(seconds(60), milliseconds(100), {.window = 4, .max_sessions = 2, .seed = in.bits()}),
        client_(node_, calls_,
                {{{"balancer", 1}},
                 service_options{}.cluster,
                 {},
                 nullptr,
                 {},
                 [this] { turn(); },
                 {},
                 types}) {
    client_.start();
  }
  ~simulated_client() { endpoint_->kill(false); }

  void call(delivery how, bool is_ordered, bool must_fit = false) {
    oracle_.submit(*this, calls_, how, is_ordered, now() + sim_.up_to(seconds(4)), must_fit);
    turn();
  }
  /// Requests in flight still arrive; responses are lost.
  void disconnect() {
    for (std::size_t host = 1; host < max_hosts; ++host) endpoint_->reset_links_to(host);
  }

 private:
  void turn() {
    client_.serve(now());
    if (auto const due = calls_.next_deadline()) alarm_.set(*due);
  }

  std::shared_ptr<peer_network> make_network(adapters::peer_options const& options,
                                             adapters::detail::link_events& events) override {
    endpoint_ = &net_.attach(0, options, events);
    return {std::shared_ptr<void>{}, static_cast<peer_network*>(this)};
  }
  synod::detail::maybe_error listen(adapters::peer_address const&) override {
    return service_error{"a client", failure_kind::address};
  }
  std::uint16_t port() const override { return 0; }
  void start_accepting() override {}
  void dial(adapters::peer_location const& to) override {
    adapters::peer_address const at = find_node_().value_or(to.at);
    route& responses = net_.between(at.port % 10, 0);
    responses.slow_until = sim_.now() + seconds(2);
    responses.ns_per_byte = sim_.up_to(microseconds(500)).ns;
    endpoint_->dial({to.node, at});
  }
  void cancel_dial(node_id node) override { endpoint_->cancel_dial(node); }
  void stop() override { endpoint_->stop(); }

  network& net_;
  call_oracle& oracle_;
  std::function<std::optional<adapters::peer_address>()> find_node_;
  network::endpoint* endpoint_ = nullptr;
  outstanding_calls calls_;
  adapters::detail::service_client client_;
  adapters::detail::alarm_queue::alarm alarm_{node_, [this] { turn(); }};
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
