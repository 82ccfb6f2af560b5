// SPDX-License-Identifier: BSL-1.0
// The network side of a sharded node: its peers, its clients, its own calls and the map.
//
// Nodes announce the version of their map. A node that is behind fetches the map from one peer.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/cluster_clock.hpp"
#include "synod/runtime/node/memory_plan.hpp"
#include "synod/runtime/shard/base/checked_options.hpp"
#include "synod/runtime/shard/calls/described_requests.hpp"
#include "synod/runtime/shard/calls/shard_router.hpp"
#include "synod/runtime/shard/network/node_mesh.hpp"
#include "synod/runtime/shard/network/recovery_exchange.hpp"
#include "synod/runtime/shard/network/shard_clients.hpp"
#include "synod/service/detail/sharded_metrics.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class node_network final : private mesh_events, private router_links, private server_links {
 public:
  node_network(runtime::alarm_queue& node, detail::scheduler& clock, group_storage& storage,
               sharded_options options, local_program machine, network_host& host,
               link_security tls = {})
      : node_(node),
        storage_(storage),
        options_(std::move(options)),
        machine_(std::move(machine)),
        host_(host),
        log_(node, options_.events),
        identity_(storage, options_),
        mesh_(node, identity_,
              mesh_link_options(options_.election_timeout, tls.peers, node.driver().random_bits(),
                                options_.snapshot_bytes_per_second),
              log_, *this),
        server_(identity_.self(), options_.max_calls, host, *this, node.driver()),
        clients_(node, identity_, storage, server_, log_, options_.max_clients, tls.clients),
        router_(std::make_shared<shard_router>(
            node, clock, static_cast<router_links&>(*this),
            runtime::call_limits{
                .timeout = options_.call_timeout,
                .max_calls = options_.max_calls,
                .max_waiting_bytes = runtime::memory_plan{options_.memory_bytes}.lowered(
                    runtime::call_limits{}.max_waiting_bytes,
                    runtime::memory_plan::waiting_calls)})),
        tick_(node, [this] { tick(); }) {}

  /// After an error, destroy the network.
  maybe_error open(node_addresses const& at) {
    using runtime::blame;
    server_.stamps_own_calls = runtime::restricts_clients(options_);
    if (auto const failed = mesh_.listen(at.listen)) return blame(at.listen_option, *failed);
    if (auto const failed = at.clients ? clients_.listen(*at.clients, options_) : std::nullopt)
      return blame("clients", *failed);
    if (options_.holds_upgrades) identity_.machines().hold_upgrades();
    if (auto failed = identity_.open(at.peers, machine_, node_.driver().random_bits()))
      return failed;
    clients_.set_address(identity_.self(), at.advertised_clients);
    mesh_.start(at.peers, at.advertised_clients);
    recovery_.start();
    if (machine_.uses_dates) read_clock();
    check_cluster();
    router_->on_new_routes();
    return std::nullopt;
  }

  /// Not from inside `network_host::propose` or `query`.
  void stop() {
    close();
    router_->stop();
  }

  shard_calls& calls() const noexcept { return *router_; }
  /// For callers that outlive the stopped node.
  std::shared_ptr<shard_calls> shared_calls() const noexcept { return router_; }
  void report(std::string const& event) const { log_.report(event); }

  /// Null on a joining node until it is added.
  shard_map const* map() const override { return identity_.map(); }
  /// Null unless this disk took part in the bootstrap.
  shard_map const* initial_map() const noexcept { return identity_.first_map(); }

  bootstrap_limits const& first_limits() const noexcept { return identity_.first_limits(); }
  machine_agreement const& machines() const noexcept { return identity_.machines(); }
  void finalize_upgrade() { identity_.machines().finalize(), check_machines(); }
  cluster_clock const& clock() const noexcept { return clock_; }
  std::uint64_t cluster_id() const { return identity_.cluster_id(); }
  std::uint64_t origin() const noexcept { return identity_.origin(); }
  bool must_claim_id() const { return identity_.must_claim_id(); }
  void on_claim(bool is_granted) {
    if (is_granted) return identity_.set_claimed(), flush_records();
    std::string const why = node_text(identity_.self()) +
                            " has another disk than the one known for it; check `data`, or replace "
                            "the node under a new ID";
    identity_.fence(why);
    on_fatal(failure_kind::data, why);
  }
  bool is_lost(node_id node) const { return identity_.is_lost(node); }
  recovery_state const& recovery() const noexcept { return identity_.recovery(); }
  /// Stores it, and passes it on to all nodes.
  void share(recovery_progress const& news) { recovery_.share(news); }
  /// Likewise, and to the clients.
  void share_restore(restore_notice const& news) {
    if (!store_restore(storage_, news)) return;
    (void)storage_.sync();  // if it fails, the node stops, and the others have the news
    flush_records();
    for (auto const& each : peers_) send_restore(each.first);
    clients_.announce_identity();
  }

  /// `committed` is ignored unless it is newer.
  void offer_map(shard_map const& committed) {
    if (adopt(committed)) announce();
  }

  bool is_up(node_id node) const { return node == identity_.self() || peers_.contains(node); }
  /// How many peers a node that `is_up` is connected to. One that has not said so counts like this.
  std::size_t reach(node_id node) const {
    auto const found = peers_.find(node);
    return found != peers_.end() ? found->second.reach.value_or(peers_.size()) : peers_.size();
  }
  /// The newest that the node knows; 0 while it is down.
  std::uint32_t protocol_of(node_id node) const {
    return node == identity_.self() ? protocol_version : mesh_.protocol_of(node);
  }

  /// False: the peer is down, or its queue is full.
  bool send(node_id to, runtime::lane which, byte_view frame) {
    mesh_link const* const link = mesh_.link_to(to);
    if (link == nullptr) return false;
    note_activity();
    return link->raw().send_in(which, 2, runtime::frame_kind::message, frame);
  }
  runtime::link_lanes const* lanes_to(node_id peer) const {
    mesh_link const* const link = mesh_.link_to(peer);
    return link != nullptr ? &link->raw().lanes() : nullptr;
  }

  /// Sends it to all peers, and to those that connect later.
  void publish(space_notice const& own) {
    space_ = own;
    for (auto const& each : peers_) mesh_.send_notice(each.first, own);
  }

  void on_answer(ticket id, answer const& what) { server_.on_answer(id, what); }
  void on_elected(group_id group) { router_->on_leader(group, identity_.self()); }

  /// Why this node accepts no requests; empty if it does.
  std::string unready() const {
    if (is_closed_) return "stopped";
    if (may_serve()) return {};
    std::string why = recovery_.obstacle();
    if (why.empty()) why = identity_.obstacle();
    return mesh_.last_rejection().empty() ? why : why + "; " + mesh_.last_rejection();
  }

  /// See `shard_router::cut_off_groups`.
  std::vector<group_id> cut_off_groups(duration span) const {
    return router_->cut_off_groups(span);
  }

  void add_call_metrics(load_metrics& to) const noexcept {
    to.call_latency.add(server_.latency());
    to.overload_rejections += router_->overload_rejections();
  }
  /// Without `replicas`.
  sharded_metrics metrics() const {
    return {.map_version = identity_.map_version(),
            .connected = peers_.size(),
            .calls = router_->waiting_calls(),
            .requests = server_.size(),
            .relayed = server_.relayed(),
            .clients = clients_.size(),
            .client_rejections = clients_.rejections(),
            .client_bytes = clients_.bytes(),
            .client_evictions = clients_.evictions()};
  }

 private:
  struct peer_progress {
    std::uint64_t map_version = 0;
    progress_notice sent;
    bootstrap_notice bootstrap;  // as last sent
    bool has_ledger = false;     // as of the time when this node began to serve, or later
    std::optional<std::size_t> reach;
  };

  void close() {
    is_closed_ = true;
    tick_.cancel();
    next_reading_.cancel();
    recovery_.stop();
    mesh_.stop();
    clients_.stop();
    peers_.clear();
  }

  void flush_records() {
    storage_.flush(node_.now());
    host_.on_storage_write();
  }

  void send_restore(node_id to) {
    restore_notice const own = stored_restore(storage_);
    if (own.era_floor != 0 && protocol_of(to) >= one_history_version)
      mesh_.link_to(to)->send_notice(own);
  }

  void read_clock() {
    clock_.note(identity_.self(), node_.driver().unix_ms(), node_.now());
    if (std::string const why =
            clock_.take_warning(identity_.self(), host_.latest_date(), node_.now());
        !why.empty())
      log_.report("warning: " + why);
    for (auto const& each : peers_) send_clock(each.first);
    next_reading_.set(node_.now() + cluster_clock::interval);
  }
  void send_clock(node_id to) {
    if (protocol_of(to) >= evolution_version)
      mesh_.send_notice(to, clock_notice{node_.driver().unix_ms()});
  }
  void on_clock(node_id from, clock_notice const& theirs) {
    // A program without a calendar sends its clock only to one that needs it.
    if (!machine_.uses_dates) return send_clock(from);
    std::size_t const before = clock_.readings();
    clock_.note(from, theirs.unix_ms, node_.now());
    if (before < 2) host_.on_upgraded();  // a version may have waited for the date
  }

  void share_reach() {
    reach_notice const own{static_cast<std::uint32_t>(peers_.size())};
    for (auto const& each : peers_) {
      if (protocol_of(each.first) >= one_history_version) mesh_.send_notice(each.first, own);
    }
    host_.on_reach();
  }

  void check_machines() {
    auto const up = [this](node_id id) { return is_up(id); };
    auto const lost = [this](node_id id) { return is_lost(id); };
    bool const has_changed = identity_.machines().update(map(), up, lost, log_);
    if (std::string const why = machines().obstacle(map(), up, lost); !why.empty())
      log_.report_recurring(why);
    if (!has_changed) return;
    mesh_notice const notice = machines().notice();
    for (auto const& each : peers_) mesh_.send_notice(each.first, notice);
    flush_records();
    host_.on_upgraded();
  }
  void on_machine(node_id from, machine_notice const& theirs) {
    if (auto const verdict = machines().check(from, theirs)) {
      return verdict->stops_this_node ? on_fatal(failure_kind::option, verdict->why)
                                      : mesh_.reconnect(from, verdict->why);
    }
    identity_.machines().learn(from, theirs);
    check_machines();
  }

  /// Before a provisional node serves, its peers get the disks that it relies on. Otherwise a peer
  /// that met it earlier could also join a second history.
  void share_ledger() {
    if (!identity_.may_serve() || identity_.bootstrap().is_settled) return;
    for (auto& [id, peer] : peers_) {
      if (!std::exchange(peer.has_ledger, true))
        mesh_.send_notice(id, introduction{identity_.ledger(), {}, {}});
    }
  }
  void on_ledger(node_id from, disk_ledger const& theirs) {
    std::size_t const known = identity_.ledger().disks.size();
    if (!mesh_.verify_again(from, theirs) || identity_.ledger().disks.size() == known) return;
    check_cluster();
    router_->on_new_routes();
  }

  void announce_bootstrap() {
    if (initial_map() != nullptr && !identity_.may_serve())
      log_.report_recurring(identity_.obstacle());
    share_ledger();
    if (identity_.confirm(identity_.self(), identity_.bootstrap())) flush_records();
    clients_.announce_identity();
    bootstrap_notice const now = identity_.bootstrap();
    for (auto& [id, peer] : peers_) {
      if (std::exchange(peer.bootstrap, now) != now) mesh_.send_notice(id, now);
    }
  }
  void on_bootstrap(node_id from, bootstrap_notice const& theirs) {
    bootstrap_notice const own = identity_.bootstrap();
    bool const is_comparable = !own.is_settled && own.nodes == theirs.nodes &&
                               own.cluster_id != 0 && theirs.cluster_id != 0;
    // The next handshake finds the disk in question.
    if (is_comparable && theirs.cluster_id != own.cluster_id)
      return mesh_.reconnect(from, "it knows other disks");
    if (identity_.confirm(from, theirs)) flush_records();
    announce_bootstrap();
  }

  void check_cluster() {
    announce_bootstrap();
    check_machines();
  }

  // --- the map and the disk's mark ---

  bool adopt(shard_map const& newer) {
    if (is_closed_) return false;
    // The plan decides which map counts.
    if (recovery().is_pending() && !newer.is_removed(identity_.self()))
      return mesh_.meet(newer), false;
    if (!identity_.adopt(newer)) return false;
    if (identity_.is_removed(identity_.self())) {
      (void)storage_.sync();  // if it fails, the peers repeat the news at the next start
      on_fatal(failure_kind::removed,
               node_text(identity_.self()) + " was removed from the cluster");
      return false;
    }
    follow_map();
    return true;
  }
  void follow_map() {
    flush_records();
    tick_later();
    mesh_.follow_map();
    check_cluster();
    router_->on_new_routes();
    host_.on_map(*map());
  }

  void fetch_map() {
    if (peers_.contains(fetching_from_) || recovery().is_pending()) return;
    for (auto const& [id, peer] : peers_) {
      if (peer.map_version <= identity_.map_version()) continue;
      fetching_from_ = id;
      return mesh_.link_to(id)->send_notice(map_request{identity_.map_version()});
    }
  }

  void announce() {
    progress_notice const now{identity_.map_version(), identity_.durable_mark()};
    for (auto& [id, peer] : peers_) {
      bool const knows_map = std::max(peer.map_version, peer.sent.map_version) >= now.map_version;
      if (knows_map && peer.sent.mark == now.mark) continue;
      peer.sent = now;
      mesh_.link_to(id)->send_notice(now);
    }
  }

  void note_activity() {
    if (!std::exchange(was_active_, true)) tick_later();
  }

  void tick_later() {
    duration const timeout = options_.election_timeout;
    if (!is_closed_) tick_.set(node_.now() + duration{timeout.ns / 2});
  }

  // An idle node does not tick.
  void tick() {
    identity_.confirm_mark();
    mesh_.update_probation();
    announce();
    clients_.announce();
    if (!identity_.is_mark_pending()) {
      if (!std::exchange(was_active_, false)) return;
      identity_.raise_mark();
    }
    flush_records();
    tick_later();
  }

  // --- mesh_events ---

  std::optional<error> on_encoded_map(byte_view encoded) override {
    if (encoded.empty()) return std::nullopt;
    auto const decoded = decode_map(encoded);
    if (!decoded) return decoded.error();
    adopt(*decoded);
    return std::nullopt;
  }

  void on_listened() override { check_cluster(), router_->on_new_routes(); }
  void on_up(node_id id, std::string const& client_address) override {
    peers_[id] = {};
    recovery_.on_up(id);
    send_restore(id);
    if (machine_.uses_dates) send_clock(id);
    share_ledger();
    if (space_) mesh_.send_notice(id, *space_);
    clients_.set_address(id, client_address);
    clients_.announce();  // without delay: a client may know no other node
    flush_records();
    tick_later();
    router_->on_new_routes();
    check_cluster();
    host_.on_peer_up(id);
    share_reach();
  }

  void on_down(node_id id) override {
    peers_.erase(id);
    recovery_.on_down(id);
    if (fetching_from_ == id) fetching_from_ = {};
    fetch_map();
    clients_.erase_address(id);
    identity_.save();  // the peer's last mark
    flush_records();
    tick_later();
    server_.on_disconnect(id.value);
    router_->on_disconnect(id);
    host_.on_peer_down(id);
    share_reach();
  }

  std::optional<error> on_frame(node_id from, runtime::frame_kind kind, byte_view body) override {
    if (kind == runtime::frame_kind::message) return host_.on_peer_frame(from, body);
    if (kind == runtime::frame_kind::forwarded)
      return read_calls(body, [&](call_record const& each) { return on_call(from, each); });
    if (kind != runtime::frame_kind::ready) return unexpected_frame;
    auto const notice = decode<mesh_notice>(body);
    return notice ? on_notice(from, *notice) : notice.error();
  }

  std::optional<error> on_notice(node_id from, mesh_notice const& notice) {
    if (auto const* const progress = std::get_if<progress_notice>(&notice)) {
      peers_.at(from).map_version = progress->map_version;
      identity_.note_mark(from, progress->mark);
      if (progress->map_version > identity_.map_version()) fetch_map();
    } else if (auto const* const request = std::get_if<map_request>(&notice)) {
      mesh_.link_to(from)->send_notice(map_response{identity_.map_after(request->known_version)});
    } else if (auto const* const response = std::get_if<map_response>(&notice)) {
      if (auto const bad = on_encoded_map(response->map)) return bad;
      fetching_from_ = {};
      fetch_map();
    } else if (auto const* const space = std::get_if<space_notice>(&notice)) {
      host_.on_space(from, *space);
    } else if (auto const* const bootstrap = std::get_if<bootstrap_notice>(&notice)) {
      on_bootstrap(from, *bootstrap);
    } else if (auto const* const again = std::get_if<introduction>(&notice)) {
      if (!again->ledger.is_valid_for(from)) return unexpected_frame;
      on_ledger(from, again->ledger);
    } else if (auto const* const machine = std::get_if<machine_notice>(&notice)) {
      on_machine(from, *machine);
    } else if (auto const* const news = std::get_if<recovery_notice>(&notice)) {
      if (!recovery_.receive(from, *news)) return unexpected_frame;
    } else if (auto const* const restore = std::get_if<restore_notice>(&notice)) {
      share_restore(*restore);
    } else if (auto const* const reading = std::get_if<clock_notice>(&notice)) {
      on_clock(from, *reading);
    } else if (auto const* const links = std::get_if<reach_notice>(&notice)) {
      peers_.at(from).reach = links->peers;
      host_.on_reach();
    } else {
      return unexpected_frame;
    }
    return std::nullopt;
  }

  void on_fatal(failure_kind kind, std::string const& why) override {
    close();
    host_.on_failure(kind, kind == failure_kind::disk ? why + ": " + storage_.failure_text() : why);
  }

  // --- calls ---

  bool on_call(node_id from, call_record const& record) {
    if (record.verb != call_verb::respond) return server_.on_request(from.value, record);
    if ((record.number & relayed_bit) != 0) {
      server_.on_answer({record.number & ~relayed_bit}, answer_in(record));
    } else {
      router_->on_response(record);
    }
    return true;
  }

  mesh_link* link_to(origin_id to) const {
    return to > last_node_origin ? clients_.link_to(to) : mesh_.link_to({to});
  }
  bool may_serve() const override {
    return !is_closed_ && identity_.may_serve() && !recovery().is_pending();
  }
  bool is_congested(origin_id to) const override {
    mesh_link const* const link = link_to(to);
    return link != nullptr && link->is_congested();
  }
  bool is_backed_up_for(origin_id to, std::size_t response_bytes) const override {
    mesh_link const* const link = link_to(to);
    return link != nullptr &&
           (link->is_congested() || link->raw().is_backed_up_for(response_bytes));
  }
  bool transmit(origin_id to, call_record const& record) override {
    note_activity();  // a shard with one replica sends no consensus messages
    if (to == options_.id) return on_call(identity_.self(), record);
    mesh_link* const link = link_to(to);
    return link != nullptr && send_described(*link, record, machines().schemas_of({to}),
                                             [&](call_record const& own) { on_call({to}, own); });
  }
  node_id next_hop(node_id target) override { return is_up(target) ? target : node_id{}; }
  node_id local_reader(group_id group) const override {
    return host_.serves_reads(group) ? identity_.self() : node_id{};
  }
  void on_unavailable(group_id group) override { log_.report_unavailable(group); }
  bool send_call(node_id hop, call_record const& record) override {
    return transmit(hop.value, record);
  }

  runtime::alarm_queue& node_;
  group_storage& storage_;
  sharded_options options_;
  local_program machine_;
  network_host& host_;
  event_log log_;
  node_identity identity_;
  node_mesh mesh_;
  recovery_exchange recovery_{
      node_,
      identity_,
      mesh_,
      log_,
      {[this] { flush_records(); }, [this] { follow_map(), fetch_map(); },
       [this] { on_fatal(failure_kind::disk, "cannot record the forced recovery"); }}};
  request_server server_;
  shard_clients clients_;
  std::shared_ptr<shard_router> router_;
  std::map<node_id, peer_progress> peers_;  // those that are up
  std::optional<space_notice> space_;
  node_id fetching_from_;
  bool was_active_ = false;  // since the mark was last raised
  bool is_closed_ = false;
  cluster_clock clock_;
  runtime::alarm_queue::alarm tick_;
  runtime::alarm_queue::alarm next_reading_{node_, [this] { read_clock(); }};
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
