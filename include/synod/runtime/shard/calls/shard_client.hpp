// SPDX-License-Identifier: BSL-1.0
// A client of a sharded service, without I/O.
//
// It dials its configured servers, learns the other addresses from them, and connects to a node
// when it first needs it. Until then, or if that node is out of reach, a connected node relays.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/remote_client.hpp"
#include "synod/runtime/shard/calls/described_requests.hpp"
#include "synod/runtime/shard/calls/shard_router.hpp"
#include "synod/runtime/shard/protocol/mesh_link.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class shard_client final : public runtime::remote_client, private router_links {
 public:
  shard_client(runtime::alarm_queue& node, detail::scheduler& clock, client_options options,
               local_program const& machine, adapters::encryption* tls = nullptr)
      : remote_client(
            node, mesh_link_options(client_silence, tls, node.driver().random_bits()),
            "no connection with ",
            [this](std::string_view event) { log_.report(std::string{event}); }, machine.types),
        options_(std::move(options)),
        log_(node, options_.events),
        router_(std::make_shared<shard_router>(
            node, clock, static_cast<router_links&>(*this),
            runtime::call_limits{options_.call_timeout, options_.max_calls})) {
    clock.cut_off = cut_off();
    hello_.peer.from.cluster = options_.cluster;
    hello_.peer.from.agrees_by = mesh_protocol;
    hello_.peer.from.process = catalog_.hash();
    hello_.peer.to = any_sharded_node;
    hello_.shard.settings.machine = machine.released.signature;  // nodes go by `calls`
    hello_.calls = runtime::calls_in(machine.versions);
  }

  /// Throws `service_error`.
  void start() {
    for (adapters::peer_address const& at : runtime::check(options_)) server_at(at);
    begin_survey();
    dial_all();
  }
  void stop() {
    router_->close_sessions();
    mesh_link::stop_all(links_);
    connected_.clear();
    router_->stop();
  }

  shard_calls& calls() const noexcept { return *router_; }
  shard_map const* map() const override { return map_ ? &*map_ : nullptr; }

 private:
  using peer_link = runtime::peer_link;
  using frame_kind = runtime::frame_kind;

  struct connected_node {
    node_id server;
    node_directory directory;
  };

  mesh_link& link_to(connected_node const& node) const {
    return *mesh_link::of(links_.link_to(node.server));
  }
  auto node_at(node_id server) {
    return std::ranges::find_if(connected_,
                                [&](auto const& each) { return each.second.server == server; });
  }
  void dial_all() {
    for (std::uint64_t key = 1; key <= servers(); ++key) links_.dial_later({key});
  }

  // --- router_links ---

  node_id next_hop(node_id target) override {
    if (connected_.contains(target)) return target;
    if (auto const found = advertised_.find(target); found != advertised_.end())
      links_.dial_if_due(found->second);
    if (connected_.empty()) return {};
    for (auto const& [id, each] : connected_) {
      if (each.directory.client_addresses.contains(target)) return id;
    }
    // The connected nodes may be cut off from the rest of the cluster.
    for (std::uint64_t key = 1; key <= servers(); ++key) links_.dial_if_due({key});
    return connected_.begin()->first;
  }
  bool send_call(node_id hop, call_record const& record) override {
    auto const found = connected_.find(hop);
    return found != connected_.end() &&
           send_described(link_to(found->second), record, schemas_of(found->second.server),
                          [this](call_record const& own) { router_->on_response(own); });
  }
  void on_miss() override { fetch_map(); }
  void on_unavailable(group_id group) override { log_.report_unavailable(group); }

  void fetch_map() {
    if (fetching_from_ != node_id{}) return;
    for (auto const& [id, each] : connected_) {
      if (each.directory.map_version <= map_version_) continue;
      fetching_from_ = each.server;
      return link_to(each).send_notice(map_request{map_version_});
    }
  }

  // --- remote_client ---

  bool wants_server(node_id) const override { return connected_.empty(); }
  void greet(peer_link& raw) override {
    auto const link = std::make_shared<mesh_link>(host_, raw, links_);
    raw.attachment = link;
    link->send_hello(hello_);
  }
  rejection explain(adapters::peer_refusal const& why) const override {
    rejection found{"it rejects this client: " + refusal_text(why)};
    if (why.why == adapters::hello_refusal::stops) found.status = call_status::too_many_clients;
    if (why.why == adapters::hello_refusal::another_machine)
      return rejection::for_good(found.text, call_status::not_understood);
    if (why.found.starts_with(another_cluster_text))
      return rejection::for_good(found.text, call_status::permission_denied);
    return found;
  }
  void on_lost(node_id server, std::optional<call_status> status) override {
    if (fetching_from_ == server) fetching_from_ = {};
    if (auto const gone = node_at(server); gone != connected_.end())
      router_->on_disconnect(connected_.extract(gone).key());
    if (!connected_.empty()) return fetch_map();
    router_->set_rejection(denial() ? denial() : status, denial().has_value());
    for (std::uint64_t key = 1; key <= servers(); ++key) {
      if (key != server.value) links_.dial_later({key});
    }
    links_.dial_after_pause(server);
  }
  std::optional<error> on_server_frame(node_id server, peer_link& link, frame_kind kind,
                                       byte_view body) override {
    if (link.established == node_id{} && mesh_link::of(&link)->hello.is_sharded()) {
      if (kind != frame_kind::ready) return unexpected_frame;
      if (check_schemas(link, body)) establish(server, link);
      return std::nullopt;
    }
    if (link.established == node_id{})
      return kind == frame_kind::hello ? on_hello(server, link, body) : unexpected_frame;
    if (kind == frame_kind::ready) return on_notice(node_at(server)->second, body);
    if (kind != frame_kind::forwarded) return unexpected_frame;
    return read_calls(body, [&](call_record const& each) {
      if (each.verb == call_verb::respond) router_->on_response(each);
      return each.verb == call_verb::respond;
    });
  }

  std::optional<error> on_hello(node_id server, peer_link& link, byte_view body) {
    auto const hello = read_mesh_hello(body);
    if (!hello) return hello.error();
    if (!adapters::is_understood(hello->peer))
      return drop(link, {to_text(adapters::another_protocol(hello->peer))}), std::nullopt;
    if (check_hello(*hello, hello_) || hello->peer.from.node == node_id{}) return unexpected_frame;
    mesh_link::of(&link)->hello = *hello;
    catalog_.differs_from(hello->peer.from.incarnation) ? link.open() : establish(server, link);
    return std::nullopt;
  }
  void establish(node_id server, peer_link& link) {
    mesh_hello const& hello = mesh_link::of(&link)->hello;
    node_id const node = hello.peer.from.node;
    cluster_settings const& theirs = hello.shard.settings;
    if (map_ && theirs.shards != map_->shards()) {
      drop(link, {"it has another shard count than this client has used so far",
                  call_status::wrong_shard});
    } else if (!connected_.empty() && theirs.origin != origin_) {  // a node of 0.3.0 shows no more
      drop(link, {"it belongs to another cluster than the connected nodes"});
    } else if (connected_.contains(node)) {  // under another address
      drop(link, {});
    } else {
      // A cluster that was restored meanwhile numbers its maps from 1 again.
      if (connected_.empty()) map_version_ = 0;
      origin_ = theirs.origin;
      connected(server, link);
      connected_[node] = {server, {}};
      router_->set_rejection({});
      router_->on_new_routes();
    }
  }
  std::optional<error> on_notice(connected_node& from, byte_view body) {
    auto const notice = decode<mesh_notice>(body);
    if (!notice) return notice.error();
    if (auto const* const response = std::get_if<map_response>(&*notice))
      return on_map(response->map);
    auto const* const directory = std::get_if<node_directory>(&*notice);
    if (directory == nullptr) return unexpected_frame;
    from.directory = *directory;
    for (auto const& [id, address] : directory->client_addresses) {
      if (auto const at = adapters::parse_peer_address(address)) advertised_[id] = server_at(*at);
    }
    if (map_version_ == 0) fetch_map();
    return std::nullopt;
  }
  std::optional<error> on_map(byte_view encoded) {
    fetching_from_ = {};
    auto decoded = decode_map(encoded);
    if (!decoded) return decoded.error();
    if (map_ && decoded->shards() != map_->shards()) return unexpected_frame;
    map_version_ = decoded->version;
    map_ = std::move(*decoded);
    router_->on_new_routes();
    return std::nullopt;
  }

  client_options options_;
  event_log log_;
  mesh_hello hello_;
  std::map<node_id, node_id> advertised_;  // the server of each node
  std::map<node_id, connected_node> connected_;
  node_id fetching_from_;  // a server
  std::optional<shard_map> map_;
  std::uint64_t map_version_ = 0;
  std::uint64_t origin_ = 0;
  std::shared_ptr<shard_router> router_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
