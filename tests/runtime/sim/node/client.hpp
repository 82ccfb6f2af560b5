// SPDX-License-Identifier: BSL-1.0
// A remote client, whose sessions and calls in flight outlive the nodes and the cluster.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/plain/service_client.hpp"
#include "synod/sim/detail/simulated_driver.hpp"
#include "tests/runtime/sim/node/call_oracle.hpp"
#include "tests/support/forget_cluster.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Runs the real `service_client` on host 0, behind a load balancer that picks a node for each
/// dial. Most clients list the balancer twice, and a stale address too.
class simulated_client final : public caller,
                               private simulated_driver,
                               private runtime::peer_network {
 public:
  using node_finder = std::function<std::optional<adapters::peer_address>()>;

  /// The finders return the address of a running node's client port, if there is one: of this
  /// service, and of an unrelated one with the same name and types.
  simulated_client(world& in, network& net, call_oracle& oracle, program_types types,
                   node_finder find_node, node_finder find_foreign_node)
      : simulated_driver(in, {}),
        net_(net),
        oracle_(oracle),
        find_node_(std::move(find_node)),
        find_foreign_node_(std::move(find_foreign_node)),
        calls_(seconds(60), milliseconds(100), {.window = 4, .pool_size = 2, .seed = in.bits()}),
        client_(node_, calls_,
                {draw_servers(in),
                 service_options{}.cluster,
                 {},
                 nullptr,
                 [this](std::string_view event) { on_event(event); },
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
  void add(outstanding_call const& call, std::span<std::byte const> bytes) {
    calls_.add(call, bytes);
    turn();
  }
  /// What an operator does after replacing the cluster by one that may be unrelated.
  void restart() {
    ::synod::test::forget_cluster(client_);
    responses_at_restart_ = calls_.responses();
  }
  /// Requests in flight still arrive; responses are lost.
  void disconnect() {
    for (std::size_t host = 1; host < max_hosts; ++host) endpoint_->reset_links_to(host);
  }

 private:
  static std::vector<adapters::peer_address> draw_servers(world& in) {
    if (in.one_in(4)) return {{"balancer", 1}};
    return {{"balancer", 1}, {"balancer", 2}, {"stale", 1}};
  }
  void on_event(std::string_view event) {
    if (event.starts_with("rejects stale")) sim_.count("seen: a client rejects another cluster");
    if (event.starts_with("asks stale")) sim_.fail("clients: one mixes two clusters");
  }
  void turn() {
    client_.serve(now());
    if (auto const due = calls_.next_deadline()) alarm_.set(*due);
  }

  std::shared_ptr<peer_network> make_network(adapters::peer_options const& options,
                                             runtime::link_events& events) override {
    endpoint_ = &net_.attach(0, options, events);
    return {std::shared_ptr<void>{}, static_cast<peer_network*>(this)};
  }
  synod::detail::maybe_error listen(adapters::peer_address const&) override {
    return service_error{"a client", failure_kind::address};
  }
  std::uint16_t port() const override { return 0; }
  void start_accepting() override {}
  void dial(adapters::peer_location const& to) override {
    // A client that has reached only the other cluster cannot know better.
    bool const is_stale = to.at.host == "stale";
    bool const is_reachable = !is_stale || calls_.responses() != responses_at_restart_;
    adapters::peer_address const at =
        is_reachable ? (is_stale ? find_foreign_node_ : find_node_)().value_or(to.at) : to.at;
    route& responses = net_.between(at.port % 10, 0);
    responses.slow_until = sim_.now() + seconds(2);
    responses.ns_per_byte = sim_.up_to(microseconds(500)).ns;
    endpoint_->dial({to.node, at});
  }
  void cancel_dial(node_id node) override { endpoint_->cancel_dial(node); }
  void stop() override { endpoint_->stop(); }

  network& net_;
  call_oracle& oracle_;
  node_finder find_node_;
  node_finder find_foreign_node_;
  std::uint64_t responses_at_restart_ = 0;
  network::endpoint* endpoint_ = nullptr;
  runtime::outstanding_calls calls_;
  runtime::service_client client_;
  runtime::alarm_queue::alarm alarm_{node_, [this] { turn(); }};
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
