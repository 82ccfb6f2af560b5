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
#include "synod/runtime/plain/replica_group.hpp"
#include "synod/runtime/plain/service_client.hpp"
#include "synod/service/memory_disk.hpp"
#include "synod/sim/detail/simulated_member.hpp"
#include "tests/runtime/shard/load_cluster.hpp"

namespace load_test {

namespace hosting = synod::runtime;

/// A process with calls of its own.
class plain_process : public detail::node_sim::simulated_driver, private reply_handler {
 public:
  plain_process(detail::node_sim::world& in, network& net, std::size_t host)
      : simulated_driver(in, {}),
        calls_(hosting::call_session_timeout, milliseconds(100), {.seed = in.bits()}),
        net_(net),
        host_(host) {}
  virtual ~plain_process() = default;

  caller as_caller() {
    return {
        host_, [this](request const& what, completion done) {
          waiting_[++last_call_] = std::move(done);
          calls_.add(
              {.how = what.how, .until = now() + what.timeout, .handler = this, .id = {last_call_}},
              what.bytes);
          alarm_.set({});
        }};
  }
  void turn() {
    serve();
    if (auto const due = calls_.next_deadline()) alarm_.set(*due);
  }

 protected:
  virtual void serve() = 0;

  synod::runtime::outstanding_calls calls_;
  hosting::alarm_queue::alarm alarm_{node_, [this] { turn(); }};

 private:
  std::shared_ptr<hosting::peer_network> make_network(adapters::peer_options const& options,
                                                      hosting::link_events& events) override {
    return {std::shared_ptr<void>{}, &net_.attach(host_, options, events).runs_on(*this)};
  }
  void on_reply(outstanding_call const& call, call_status status,
                std::span<std::byte const>) noexcept override {
    sim_.after(
        {}, [then = std::move(waiting_.extract(call.id.value).mapped()), status] { then(status); });
  }

  network& net_;
  std::size_t host_;
  std::map<std::uint64_t, completion> waiting_;
  std::uint64_t last_call_ = 0;
};

class plain_node final : public plain_process, hosting::group_observer, hosting::query_holder {
 public:
  plain_node(detail::node_sim::world& in, network& net, service_options const& options,
             bool saves_in_background)
      : plain_process(in, net, options.id),
        events_(options.events),
        group(static_cast<simulated_driver&>(*this), options, tuning(options), calls_, *this),
        clients_(
            node_, hosting::client_limits(), *this, options.cluster, {}, options.max_clients,
            [](std::string const&, std::string const&) {}, this) {
    if (saves_in_background) snapshot_in_place_bytes = 1;
    clients_.port().set_max_bytes(options.max_client_bytes);
    auto initial = group.make_machine(runtime::any_machine{typed_machine<busy_machine>{}});
    group.open(any_log{std::make_shared<memory_disk>(in.bits())});
    group.start(std::move(initial));
    (void)clients_.network().listen(hosting::read_address("clients", options.clients));
    clients_.network().start_accepting();
    alarm_.set({});
  }

  std::string metrics() {
    service_metrics all = group.member().metrics(0);
    all.limits = group.limits();
    all.limits.client_bytes = clients_.port().buffers().used;
    return to_text(all);
  }

  // For the `client_table`.
  void propose(ticket id, payload entries) { propose_in({}, id, entries); }
  void query(ticket id, std::span<std::byte const> bytes) { query_in({}, id, bytes); }

 private:
  static service_tuning tuning(service_options const& options) {
    return {.keep_entries = std::min(service_tuning{}.keep_entries, options.snapshot_entries)};
  }
  void serve() override { group.serve(now()); }
  void propose_in(flow_id flow, ticket id, payload entries) noexcept override {
    group.propose_for_client(id, entries, flow);
  }
  void query_in(flow_id flow, ticket id, std::span<std::byte const> bytes) noexcept override {
    group.member().query(id, bytes, flow);
  }
  void cancel_query(ticket id) noexcept override { group.member().cancel_query(id); }
  void read_barrier(ticket id) noexcept override { group.member().read_barrier(id); }
  void on_answer(ticket id, answer const& what) noexcept override {
    hosting::is_client_ticket(id) ? clients_.on_answer(id, what) : calls_.on_answer(id, what);
  }
  void on_activity() noexcept override { turn(); }
  void on_failure(std::string const& why, failure_kind) override { sim_.fail(why); }
  void report(runtime::report_level, std::string_view what) const override { events_(what); }

  std::function<void(std::string_view)> events_;

 public:
  hosting::replica_group<runtime::any_machine, raft::core<raft_on_any_log>,
                         detail::node_sim::simulated_member>
      group;

 private:
  hosting::client_table<plain_node> clients_;
};

class plain_client final : public plain_process {
 public:
  plain_client(detail::node_sim::world& in, network& net, std::size_t host, std::size_t server)
      : plain_process(in, net, host),
        client_(node_, calls_,
                {{{"h", static_cast<std::uint16_t>(2000 + server)}},
                 service_options{}.cluster,
                 {},
                 nullptr,
                 {},
                 [this] { turn(); }}) {
    client_.start();
  }
  void stop() { client_.stop(); }

 private:
  void serve() override { client_.serve(now()); }

  hosting::service_client client_;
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
    return member(1)->core().leadership().leader.value_or(node_id{}).value;
  }
  std::uint64_t terms() override { return member(1)->core().leadership().ballot.value; }
  std::string metrics(std::size_t node) override { return nodes_[node - 1].metrics(); }
  log_index applied(std::size_t node) override { return member(node)->applied(); }
  std::optional<snapshot_info> snapshot(std::size_t node) override {
    return member(node).log().snapshot();
  }
  detail::node_sim::background_conditions& background(std::size_t node) override {
    return nodes_[node - 1].background;
  }
  caller local(std::size_t node) override { return nodes_[node - 1].as_caller(); }
  caller remote() override {
    plain_client& client = clients_.emplace_back(world_, net_, 4 + clients_.size(), leader());
    caller made = client.as_caller();
    made.stop = [&client] { client.stop(); };
    return made;
  }

 private:
  decltype(plain_node::group)::member_type& member(std::size_t node) {
    return nodes_[node - 1].group.member();
  }

  detail::node_sim::world& world_;
  network net_;
  std::deque<plain_node> nodes_;
  std::deque<plain_client> clients_;
};

}  // namespace load_test
