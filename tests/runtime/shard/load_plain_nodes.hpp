// SPDX-License-Identifier: BSL-1.0
// The nodes and clients of a plain service in the load tests.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/reflect/print.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/plain/plain_client.hpp"
#include "synod/service/detail/memory_disk.hpp"
#include "synod/sim/detail/plain_process.hpp"
#include "tests/runtime/shard/load_cluster.hpp"

namespace load_test {

namespace hosting = synod::runtime;

/// A computer whose process calls as a `loop_caller`.
class calling_host : public detail::node_sim::simulated_driver, private adapters::loop_caller {
 public:
  calling_host(detail::node_sim::world& in, network& net, std::size_t host)
      : simulated_driver(in, {}), net_(net), host_(host) {}
  virtual ~calling_host() = default;

  caller as_caller() {
    return {host_, [this](request const& what, completion done) {
              waiting_[++last_call_] = std::move(done);
              calls_->add({last_call_}, what.how, 0, now() + what.timeout, what.bytes);
              alarm_.set({});
            }};
  }

 protected:
  void call_through(adapters::call_host& calls) {
    calls_ = &calls;
    calls.attach(*this);
  }

 private:
  std::shared_ptr<hosting::peer_network> make_network(adapters::peer_options const& options,
                                                      hosting::link_events& events) override {
    return {std::shared_ptr<void>{}, &net_.attach(host_, options, events).runs_on(*this)};
  }
  void on_reply(ticket id, call_status status, std::span<std::byte const>) noexcept override {
    sim_.after({},
               [then = std::move(waiting_.extract(id.value).mapped()), status] { then(status); });
  }
  void on_end(service_error const*) noexcept override {}

  network& net_;
  std::size_t host_;
  adapters::call_host* calls_ = nullptr;
  hosting::alarm_queue::alarm alarm_{node_, [this] { calls_->turn(); }};
  std::map<std::uint64_t, completion> waiting_;
  std::uint64_t last_call_ = 0;
};

class node_computer final : public calling_host {
 public:
  node_computer(detail::node_sim::world& in, network& net, service_options const& options,
                bool saves_in_background)
      : calling_host(in, net, options.id) {
    if (saves_in_background) snapshot_in_place_bytes = 1;
    service_tuning const tuning{
        .sessions = {.seed = in.bits()},
        .keep_entries = std::min(service_tuning{}.keep_entries, options.snapshot_entries)};
    process_.emplace(
        *this, hosting::settings_of(options, tuning),
        detail::node_sim::plain_process::program{detail::erase_type<busy_machine>({})},
        [&](log_opening const&) { return any_log{std::make_shared<memory_disk>(in.bits())}; },
        [&in](service_error const& why) { in.fail(why.what()); });
    call_through(node());
  }

  hosting::plain_node_base& node() { return process_.value().node(); }

 private:
  std::optional<detail::node_sim::plain_process> process_;
};

class client_computer final : public calling_host {
 public:
  client_computer(detail::node_sim::world& in, network& net, std::size_t host, std::size_t server)
      : calling_host(in, net, host),
        client_({.alarms = node_,
                 .clock = clock_,
                 .post = [this](std::function<void()> task) { events_.soon(std::move(task)); }},
                {},
                {.timeout = seconds(10),
                 .max_calls = SIZE_MAX,
                 .max_waiting_bytes = SIZE_MAX,
                 .sessions = {.seed = in.bits()}},
                {{{"h", static_cast<std::uint16_t>(2000 + server)}},
                 service_options{}.cluster,
                 {},
                 nullptr,
                 {},
                 {}}) {
    call_through(client_);
    client_.start();
  }
  void stop() { client_.stop(); }

 private:
  detail::node_sim::alarm_scheduler clock_{node_};
  detail::node_sim::host_events events_{*this};
  hosting::plain_client client_;
};

class plain_nodes final : public cluster {
 public:
  plain_nodes(detail::node_sim::world& in, settings const& chosen)
      : world_(in), net_(in, latency, 1000) {
    for (std::size_t id = 1; id <= 3; ++id) {
      service_options options{.id = id,
                              .peers = "1=h:1001,2=h:1002,3=h:1003",
                              .data = chosen.batches ? "unused" : "",
                              .clients = "h:" + std::to_string(2000 + id),
                              .snapshot_entries = chosen.snapshot_entries,
                              .events = recorder(),
                              .snapshot_bytes_per_second = chosen.snapshot_bytes_per_second};
      chosen.set_limits(options);
      charge(nodes_.emplace_back(in, net_, options, chosen.saves_in_background), id);
    }
  }

  network& net() override { return net_; }
  std::size_t leader() override {
    return member(1).core().leadership().leader.value_or(node_id{}).value;
  }
  std::uint64_t terms() override { return member(1).core().leadership().ballot.value; }
  std::string metrics(std::size_t node) override { return to_text(member(node).current_metrics()); }
  log_index applied(std::size_t node) override { return member(node).current_metrics().applied; }
  std::optional<snapshot_info> snapshot(std::size_t node) override {
    return member(node).log().snapshot();
  }
  detail::node_sim::simulated_driver& driver(std::size_t node) override { return nodes_[node - 1]; }
  caller local(std::size_t node) override { return nodes_[node - 1].as_caller(); }
  caller remote() override {
    client_computer& client = clients_.emplace_back(world_, net_, 4 + clients_.size(), leader());
    caller made = client.as_caller();
    made.stop = [&client] { client.stop(); };
    return made;
  }

 private:
  hosting::plain_node_base& member(std::size_t node) { return nodes_[node - 1].node(); }

  detail::node_sim::world& world_;
  network net_;
  std::deque<node_computer> nodes_;
  std::deque<client_computer> clients_;
};

}  // namespace load_test
