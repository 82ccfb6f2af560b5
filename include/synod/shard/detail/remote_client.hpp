// SPDX-License-Identifier: BSL-1.0
// A client of a sharded service, without I/O.
//
// It dials its configured servers, learns the other addresses from them, and connects to a node
// when it first needs it. Until then, or if that node is out of reach, a connected node relays.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "synod/base/abi.hpp"
#include "synod/node/checked_options.hpp"
#include "synod/node/redial_pause.hpp"
#include "synod/shard/detail/mesh_link.hpp"
#include "synod/shard/detail/shard_router.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

class remote_client final : private adapters::detail::link_events, private router_links {
 public:
  remote_client(adapters::detail::cluster_node& node, scheduler& clock, client_options options,
                std::uint64_t machine, adapters::encryption* tls = nullptr)
      : node_(node),
        options_(std::move(options)),
        log_(node, options_.events),
        link_options_(mesh_link_options(client_silence, tls)),
        network_(node.driver().make_network(link_options_, *this)),
        router_(std::make_shared<shard_router>(
            node, clock, static_cast<router_links&>(*this),
            adapters::call_limits{options_.call_timeout, options_.max_calls})),
        reconnect_(node, [this] { reconnect(); }) {
    hello_.peer.from.cluster = options_.cluster;
    hello_.peer.from.agrees_by = mesh_protocol;
    hello_.peer.to = any_sharded_node;
    hello_.shard.settings.machine = machine;
  }
  ~remote_client() { network_->stop(); }

  std::optional<service_error> start() try {
    for (adapters::peer_address const& at : adapters::detail::check(options_)) server_at(at);
    reconnect_.set({});
    return std::nullopt;
  } catch (service_error const& failed) {
    return failed;
  }

  void stop() {
    network_->stop();
    reconnect_.cancel();
    connected_.clear();
    for (auto& [key, each] : servers_) each.link.reset();
    router_->stop();
  }

  shard_calls& calls() const noexcept { return *router_; }
  shard_map const* map() const override { return map_ ? &*map_ : nullptr; }

 private:
  using peer_link = adapters::detail::peer_link;
  using frame_kind = adapters::frame_kind;

  struct server {
    adapters::peer_location location;  // with a local key in place of a node's ID
    adapters::redial_pause pause;
    instant next_dial = {};
    bool is_dialing = false;
    std::unique_ptr<mesh_link> link = {};
    node_id node = {};  // while it is connected
    node_directory directory = {};
    std::optional<call_status> rejection = {};
  };

  server& server_at(adapters::peer_address const& at) {
    node_id const key =
        keys_.try_emplace(adapters::to_text(at), node_id{keys_.size() + 1}).first->second;
    if (auto const found = servers_.find(key); found != servers_.end()) return found->second;
    adapters::redial_pause const pause{link_options_.least_pause, link_options_.longest_pause,
                                       router_->random_bits()};
    return servers_.emplace(key, server{{key, at}, pause}).first->second;
  }
  server& server_of(peer_link const& link) { return servers_.at(link.dialled.value_or(node_id{})); }

  // --- router_links ---

  node_id next_hop(node_id target) override {
    if (connected_.contains(target)) return target;
    if (auto const found = advertised_.find(target); found != advertised_.end())
      dial(*found->second);
    if (connected_.empty()) return {};
    for (auto const& [id, each] : connected_) {
      if (each->directory.client_addresses.contains(target)) return id;
    }
    // The connected nodes may be cut off from the rest of the cluster.
    for (auto& [key, each] : servers_) dial(each);
    return connected_.begin()->first;
  }

  bool send_call(node_id hop, call_record const& record) override {
    auto const found = connected_.find(hop);
    return found != connected_.end() && found->second->link->send_call(record);
  }

  void on_miss() override { fetch_map(); }
  void on_unavailable(group_id group) override { log_.report_unavailable(group); }

  void fetch_map() {
    if (fetching_from_ != nullptr) return;
    for (auto const& [id, each] : connected_) {
      if (each->directory.map_version <= map_version_) continue;
      fetching_from_ = each;
      return each->link->send_notice(map_request{map_version_});
    }
  }

  // --- connections ---

  void dial(server& to) {
    if (to.link || to.is_dialing || node_.now() < to.next_dial) return;
    to.is_dialing = true;
    network_->dial(to.location);
  }

  void reconnect() {
    if (!connected_.empty()) return;
    for (auto& [key, each] : servers_) {
      dial(each);
      if (!each.link && !each.is_dialing) reconnect_.set(each.next_dial);
    }
  }

  void on_dialled(node_id key, peer_link& link) override {
    server& to = servers_.at(key);
    link_events& events = *this;
    link.dialled = key;
    to.is_dialing = false;
    to.link = std::make_unique<mesh_link>(node_, link, events);
    to.link->send_hello(hello_);
  }

  void on_dial_failed(node_id key, std::string const& reason) override {
    drop(servers_.at(key), reason);
  }
  void on_local_shortage(node_id key, std::string const& reason) override {
    on_dial_failed(key, reason);
  }
  void on_late(peer_link& link) override { drop(server_of(link), "the handshake timed out"); }
  void on_end(peer_link& link, mesh_link::link_stage, std::string const& reason) override {
    drop(server_of(link), reason);
  }

  // This network never listens.
  void on_accepted(peer_link&) override {}
  void on_accept_failed(std::string const&) override {}

  void drop(server& gone, std::string const& reason, std::optional<call_status> rejection = {}) {
    if (!reason.empty())
      log_.report_recurring("no connection with " + adapters::to_text(gone.location.at) + ": " +
                            reason);
    gone.link.reset();
    gone.is_dialing = false;
    gone.next_dial = node_.now() + gone.pause.next();
    gone.rejection = rejection;
    if (fetching_from_ == &gone) fetching_from_ = nullptr;
    node_id const node = std::exchange(gone.node, {});
    if (connected_.erase(node) != 0) router_->on_disconnect(node);
    if (!connected_.empty()) return fetch_map();
    for (auto const& [key, each] : servers_) {
      if (each.rejection) rejection = each.rejection;
    }
    router_->set_rejection(rejection);
    reconnect_.set({});
  }

  // --- frames ---

  std::optional<error> on_frame(peer_link& link, frame_kind kind, byte_view body) override {
    server& from = server_of(link);
    if (kind == frame_kind::refusal) return on_refusal(from, body);
    if (!from.link->is_open())
      return kind == frame_kind::hello ? on_hello(from, body) : unexpected_frame;
    if (kind == frame_kind::alive) return std::nullopt;
    if (kind == frame_kind::ready) return on_notice(from, body);
    if (kind != frame_kind::forwarded) return unexpected_frame;
    return read_calls(body, [&](call_record const& each) {
      if (each.verb == call_verb::respond) router_->on_response(each);
      return each.verb == call_verb::respond;
    });
  }

  std::optional<error> on_refusal(server& from, byte_view body) {
    auto const sent = decode<adapters::peer_refusal>(body);
    if (!sent) return sent.error();
    std::optional<call_status> status;
    if (sent->why == adapters::hello_refusal::stops) status = call_status::too_many_clients;
    if (sent->why == adapters::hello_refusal::another_machine) status = call_status::not_understood;
    drop(from, "it rejects this client: " + refusal_text(*sent), status);
    return std::nullopt;
  }

  std::optional<error> on_hello(server& from, byte_view body) {
    auto const hello = read_mesh_hello(body);
    if (!hello) return hello.error();
    node_id const node = hello->peer.from.node;
    if (check_hello(*hello, hello_) || node == node_id{}) return unexpected_frame;
    cluster_settings const& theirs = hello->shard.settings;
    if (map_ && theirs.shards != map_->shards()) {
      drop(from, "it has another shard count than this client has used so far",
           call_status::wrong_shard);
    } else if (!connected_.empty() && theirs.origin != origin_) {
      drop(from, "it belongs to another cluster than the connected nodes");
    } else if (connected_.contains(node)) {  // under another address
      drop(from, {});
    } else {
      // A cluster that was restored meanwhile numbers its maps from 1 again.
      if (connected_.empty()) map_version_ = 0;
      origin_ = theirs.origin;
      admit(from, node);
    }
    return std::nullopt;
  }

  void admit(server& from, node_id node) {
    from.link->raw().open();
    from.node = node;
    from.directory = {};
    from.pause.reset();
    connected_[node] = &from;
    router_->set_rejection({});
    router_->on_new_routes();
  }

  std::optional<error> on_notice(server& from, byte_view body) {
    auto const notice = decode<mesh_notice>(body);
    if (!notice) return notice.error();
    if (auto const* const response = std::get_if<map_response>(&*notice))
      return on_map(response->map);
    auto const* const directory = std::get_if<node_directory>(&*notice);
    if (directory == nullptr) return unexpected_frame;
    from.directory = *directory;
    for (auto const& [id, address] : directory->client_addresses) {
      if (auto const at = adapters::parse_peer_address(address)) advertised_[id] = &server_at(*at);
    }
    if (map_version_ == 0) fetch_map();
    return std::nullopt;
  }

  std::optional<error> on_map(byte_view encoded) {
    fetching_from_ = nullptr;
    auto decoded = decode_map(encoded);
    if (!decoded) return decoded.error();
    if (map_ && decoded->shards() != map_->shards()) return unexpected_frame;
    map_version_ = decoded->version;
    map_ = std::move(*decoded);
    router_->on_new_routes();
    return std::nullopt;
  }

  adapters::detail::cluster_node& node_;
  client_options options_;
  event_log log_;
  mesh_hello hello_;
  adapters::peer_options link_options_;
  std::shared_ptr<adapters::detail::peer_network> network_;
  std::map<std::string, node_id> keys_;  // by address
  std::map<node_id, server> servers_;    // by key
  std::map<node_id, server*> advertised_;
  std::map<node_id, server*> connected_;
  server const* fetching_from_ = nullptr;
  std::optional<shard_map> map_;
  std::uint64_t map_version_ = 0;
  std::uint64_t origin_ = 0;
  std::shared_ptr<shard_router> router_;
  adapters::detail::cluster_node::alarm reconnect_;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
