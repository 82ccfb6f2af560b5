// SPDX-License-Identifier: BSL-1.0
// Puts a sharded node together: network, replicas, control plane and transaction resolver.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/initial_state_check.hpp"
#include "synod/runtime/shard/log/bootstrap_replicas.hpp"
#include "synod/runtime/shard/map/control_plane.hpp"
#include "synod/runtime/shard/map/metadata_state.hpp"
#include "synod/runtime/shard/network/node_network.hpp"
#include "synod/runtime/shard/node/image_server.hpp"
#include "synod/runtime/shard/node/node_health.hpp"
#include "synod/runtime/shard/node/operator_queries.hpp"
#include "synod/runtime/shard/node/shard_host.hpp"
#include "synod/runtime/shard/node/shard_node.hpp"
#include "synod/runtime/shard/transactions/resolver.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class running_node final : public shard_node, network_host, host_port {
 public:
  running_node(node_environment environment, shard_setup setup, sharded_options options)
      : env_(std::move(environment)),
        setup_(std::move(setup)),
        options_(runtime::fitted_to_memory(std::move(options))),
        network_(env_.alarms, env_.clock, setup_.storage, options_, setup_.machine, *this,
                 env_.tls),
        host_(env_.alarms, setup_.storage, options_, *this, setup_.background),
        resolver_(host_, network_.calls(), options_.abandon_after,
                  [this](transaction id, open_transaction const& part) {
                    return verdict_on(network_.recovery(), id, part);
                  }) {}

  void start() override {
    node_addresses const at = check_options(options_);
    peers_ = at.peers;
    failure_ = network_.open(at);
    if (!failure_ && network_.map() != nullptr) on_map(*network_.map());
    if (!failure_) return;
    stop();
    throw service_error{*failure_};
  }
  void stop() override {
    shutdown_.cancel();
    host_.stop();
    network_.stop();
    images_.stop();
    control_.reset();
  }
  void on_storage_progress() override { host_.request_turn(); }

  node_network& network() override { return network_; }
  shard_calls& calls() override { return network_.calls(); }
  hosted_groups& groups() override { return host_; }
  maybe_error const& failure() const override { return failure_; }
  sharded_metrics metrics() const override {
    sharded_metrics all = network_metrics();
    for (group_id const id : host_.groups()) {
      if (id != metadata_group)
        all.replicas.push_back({id, host_.leads(id), host_.is_asleep(id), host_.applied(id).value});
    }
    return all;
  }
  std::string prometheus_text() const override {
    sharded_metrics const all = network_metrics();
    detail::metrics_writer out;
    detail::write_connections(out, all, all);
    out.add("map_version", "Version of this node's shard map; 0 until a joining node is added.",
            all.map_version);
    out.add("requests", "Requests that this node is serving.", all.requests);
    out.add("relayed_total", "Requests relayed for clients without a direct connection.",
            all.relayed);
    if (network_.map() != nullptr) node_health{network_, host_}.add_metrics(out);
    write_readiness(out, unready());
    detail::write_cluster_id(out, network_.cluster_id());
    write_upgrade(out, network_.machines().upgrade(), options_.id);
    host_.add_metrics(out);
    out.add("backups", "Backups for which this node keeps a frozen state.", images_.size());
    load_metrics load = host_.load();
    network_.add_call_metrics(load);
    detail::write_load(out, load);
    return out.take();
  }
  detail::status_report status() const override {
    detail::status_report all;
    if (network_.map() != nullptr) node_health{network_, host_}.add_tables(all);
    for (group_id const group : host_.groups()) {
      if (group == metadata_group || !host_.leads(group)) continue;
      all.now = host_.replica(group)->estimated_time(env_.alarms.now());
      host_.state(group).user()->report(all);
    }
    return all;
  }
  std::string unready() const override { return env_.tls.unready(own_unready()); }
  char const* broken_invariant() const override {
    if (control_ && network_.map() == nullptr) return "node: it has a control plane without a map";
    return network_.calls().broken_invariant();
  }

 private:
  std::string own_unready() const {
    if (failure_) return failure_->what();
    if (std::string why = network_.unready(); !why.empty()) return why;
    return node_health{network_, host_}.unready(options_.election_timeout, env_.alarms.now());
  }
  sharded_metrics network_metrics() const {
    sharded_metrics all = network_.metrics();
    all.certificate_expires_at = env_.tls.expires_at();
    return all;
  }
  node_id self() const noexcept { return {options_.id}; }

  void on_map(shard_map const& map) override {
    if (failure_ || network_.recovery().is_pending()) return;
    for (std::string const& each : disagreements(peers_, map)) {
      if (warned_.insert(each).second) report("warning: " + each);
    }
    if (control_) return control_->on_map();
    if (shard_map const* const first = network_.initial_map()) {
      error const bad = bootstrap_replicas(setup_.storage, *first, self());
      if (bad.code != errc::ok) return on_failure(failure_kind::data, bad.what);
    }
    options_.max_sessions = network_.first_limits().max_sessions;
    host_.start(map.shards(),
                [&](group_id group) { return map.nodes_of(group).front() == self(); });
    if (failure_) return;
    control_.emplace(control_environment{
                         self(), host_, network_.calls(), [this] { return network_.map(); },
                         [this](shard_map const& newer) { network_.offer_map(newer); },
                         [this](node_id peer) { return is_up(peer); },
                         [this](std::string const& event) { report(event); },
                         [this](node_id peer) { return network_.is_lost(peer); },
                         [this] {
                           return network_.must_claim_id() ? std::optional{setup_.storage.disk_id()}
                                                           : std::nullopt;
                         },
                         [this](bool is_granted) { network_.on_claim(is_granted); },
                         [this] { return network_.recovery().history().map_version; },
                         [this](node_id peer) { return network_.reach(peer); }},
                     options_.max_moves);
  }
  /// The network may be on the call stack, so it stops later.
  void on_failure(failure_kind kind, std::string const& why) override {
    if (failure_) return;
    failure_.emplace(why, kind);
    host_.stop();
    shutdown_.set(env_.alarms.now());
  }
  void shut_down() {
    stop();
    if (env_.on_failure) env_.on_failure(*failure_);
  }

  void respond(ticket id, byte_view response) {
    network_.on_answer(id, {outcome::response, 0, response, refusal::stopped, {}});
  }

  // --- network_host ---

  void on_peer_up(node_id peer) override {
    host_.on_peer_change(peer);
    if (control_) control_->on_peer_up(peer);
  }
  void on_peer_down(node_id peer) override { host_.on_peer_change(peer); }
  void on_reach() override {
    if (control_) control_->on_reach();
  }
  std::optional<error> on_peer_frame(node_id from, byte_view batch) override {
    error const bad = host_.receive(from, batch);
    return bad.code == errc::ok ? std::nullopt : std::optional{bad};
  }
  void propose(group_id group, ticket id, payload entries, flow_id flow) override {
    host_.propose(group, id, entries, flow);
  }
  void query(group_id group, ticket id, byte_view request, flow_id flow) override {
    if (auto const response = tools_.serve(group, request)) return respond(id, *response);
    if (auto const response = images_.serve(group, request)) return respond(id, *response);
    host_.query(group, id, request, false, flow);
  }
  void query_locally(group_id group, ticket id, byte_view request, flow_id flow) override {
    if (!host_.serves_reads(group) || images_.is_image_request(group, request) ||
        operator_queries::is_listing(request))
      return query(group, id, request, flow);
    host_.query(group, id, request, true, flow);
  }
  bool serves_reads(group_id group) const override { return host_.serves_reads(group); }
  void cancel_query(group_id group, ticket id) override { host_.cancel_query(group, id); }
  bool is_administrative(byte_view request) override {
    if (!any_state_) any_state_ = setup_.make_state(0, options_.shards);
    return any_state_->is_administrative(request);
  }
  void on_space(node_id from, space_notice const& theirs) override {
    host_.on_space(from, {theirs.quota, theirs.headroom});
  }
  std::uint64_t latest_date() const override { return host_.latest_date(); }
  void on_upgraded() override { host_.on_upgraded(network_.machines().original()); }
  void on_storage_write() override { host_.request_turn(); }

  // --- host_port ---

  std::unique_ptr<group_state> initial_state(group_id group) override {
    if (group == metadata_group) return make_metadata_state();
    std::unique_ptr<group_state> state = setup_.make_state(group, network_.map()->shards());
    state->configure(
        network_.first_limits().transactions,
        options_.awaits_restore || network_.recovery().history().emptied.contains(group));
    state->set_original(network_.machines().original());
    return state;
  }
  void check_initial_state(group_id group, group_sessions const& current) override {
    group_sessions const own{{setup_.make_state(group, network_.map()->shards()), {}},
                             own_max_sessions_,
                             kept_response_bytes(options_, group)};
    for (std::string const& each : runtime::initial_state_check{own}.differences(current)) {
      // Only the hashes, in parentheses, differ between shards that have the same difference.
      if (warned_.insert(each.substr(0, each.find('('))).second) report("warning: " + each);
    }
  }
  bool owns_its_id() const override { return !network_.must_claim_id(); }
  version_goal const& wanted_version() const override { return network_.machines().goal(); }
  cluster_clock const& clock() const override { return network_.clock(); }
  bool is_up(node_id peer) const override { return network_.is_up(peer); }
  bool send(node_id to, runtime::lane which, byte_view batch) override {
    return network_.send(to, which, batch);
  }
  runtime::link_lanes const* link_to(node_id peer) const override {
    return network_.lanes_to(peer);
  }
  void on_answer(ticket id, answer const& what) override { network_.on_answer(id, what); }
  void publish(runtime::space_report const& own) override {
    network_.publish({own.quota, own.headroom});
  }
  void on_elected(group_id group) override { network_.on_elected(group); }
  void on_change(group_id group) override {
    if (network_.recovery().is_lost(group) && host_.leads(group) &&
        !host_.state(group).awaits_restore())
      network_.share({network_.recovery().history().last_plan(), {group}});
    resolver_.on_change(group);
    if (control_) control_->on_change(group);
  }
  void report(std::string const& event) override { network_.report(event); }

  node_environment env_;
  shard_setup setup_;
  sharded_options options_;  // with the cluster's `max_sessions`, once there is a map
  std::uint32_t own_max_sessions_ = options_.max_sessions;
  std::vector<map_node> peers_;
  std::set<std::string> warned_;
  std::unique_ptr<group_state> any_state_;  // this node may host no replica
  maybe_error failure_;
  node_network network_;
  shard_host host_;
  image_server images_{env_.alarms, host_, setup_.background.backups};
  operator_queries tools_{self(), network_, host_, setup_.machine.versions};
  resolver resolver_;
  std::optional<control_plane> control_;  // once there is a map
  runtime::alarm_queue::alarm shutdown_{env_.alarms, [this] { shut_down(); }};
};

template <class Node>
std::unique_ptr<shard_node> make_shard_node(node_environment environment, shard_setup setup,
                                            sharded_options const& options) {
  return std::make_unique<Node>(std::move(environment), std::move(setup), options);
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
