// SPDX-License-Identifier: BSL-1.0
// The connections of remote clients to a sharded node.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "synod/base/abi.hpp"
#include "synod/shard/detail/node_identity.hpp"
#include "synod/shard/detail/request_server.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

class client_port final : private adapters::detail::link_events {
 public:
  client_port(adapters::detail::cluster_node& node, node_identity const& identity,
              request_server& server, event_log& log, std::uint32_t max_clients,
              adapters::encryption* tls)
      : node_(node),
        identity_(identity),
        server_(server),
        log_(log),
        max_clients_(max_clients),
        options_(mesh_link_options(client_silence, tls)) {}
  ~client_port() {
    if (is_listening_) network_->stop();
  }

  std::optional<std::string> listen(adapters::peer_address const& at) {
    network_ = node_.driver().make_network(options_, *this);
    auto failed = network_->listen(at);
    is_listening_ = !failed;
    if (is_listening_) network_->start_accepting();
    return failed;
  }

  void stop() {
    if (std::exchange(is_listening_, false)) network_->stop();
    for (auto const& [id, link] : links_) link->flush_and_close();
    links_.clear();
    ids_.clear();
    handshakes_.clear();
  }

  std::size_t size() const noexcept { return links_.size() - handshakes_.size(); }
  std::uint64_t rejections() const noexcept { return rejections_; }

  mesh_link* link_to(origin_id client) const {
    auto const found = links_.find(client);
    return found == links_.end() ? nullptr : found->second.get();
  }

  /// Empty: the node has no client port.
  void set_address(node_id node, std::string const& address) {
    directory_.client_addresses[node] = address;
    has_new_addresses_ = true;
  }
  void erase_address(node_id node) {
    directory_.client_addresses.erase(node);
    has_new_addresses_ = true;
  }

  /// Sends the directory to all clients if it has changed.
  void announce() {
    if (!std::exchange(has_new_addresses_, false) &&
        directory_.map_version == identity_.map_version())
      return;
    directory_.map_version = identity_.map_version();
    mesh_notice const notice{directory_};
    for (auto const& [id, link] : links_) {
      if (link->is_open()) link->send_notice(notice);
    }
  }

 private:
  using peer_link = adapters::detail::peer_link;
  using frame_kind = adapters::frame_kind;

  void on_accepted(peer_link& link) override {
    if (links_.size() >= std::uint64_t{max_clients_} + options_.max_half_open)
      drop(links_.at(*handshakes_.begin())->raw());
    link_events& events = *this;
    ids_[&link] = ++last_id_;
    links_[last_id_] = std::make_shared<mesh_link>(node_, link, events);
    handshakes_.insert(last_id_);
  }
  void on_accept_failed(std::string const& reason) override {
    log_.report_recurring("cannot accept clients: " + reason);
  }

  // This network never dials.
  void on_dialled(node_id, peer_link&) override {}
  void on_dial_failed(node_id, std::string const&) override {}
  void on_local_shortage(node_id, std::string const&) override {}

  void on_late(peer_link& link) override { drop(link); }
  void on_end(peer_link& link, mesh_link::link_stage, std::string const& reason) override {
    if (link.is_refused_by_tls()) report(link, reason);
    drop(link);
  }

  void report(peer_link const& link, std::string const& reason) {
    log_.report_recurring("no connection with client " + link.address + ": " + reason);
  }

  void drop(peer_link& link) {
    origin_id const id = ids_.extract(&link).mapped();
    link.close();
    handshakes_.erase(id);
    links_.erase(id);
    server_.on_disconnect(id);
  }

  std::optional<error> on_frame(peer_link& raw, frame_kind kind, byte_view body) override {
    origin_id const id = ids_.at(&raw);
    auto const link = links_.at(id);
    if (!link->is_open())
      return kind == frame_kind::hello ? on_hello(id, *link, body) : unexpected_frame;
    if (kind == frame_kind::alive) return std::nullopt;
    if (kind == frame_kind::forwarded) {
      return read_calls(body, [&](call_record const& each) {
        return !link->is_open() || server_.on_request(id, each);
      });
    }
    auto const notice = decode<mesh_notice>(body);
    auto const* const request = notice ? std::get_if<map_request>(&*notice) : nullptr;
    if (kind != frame_kind::ready || request == nullptr) return unexpected_frame;
    link->send_notice(map_response{identity_.map_after(request->known_version)});
    return std::nullopt;
  }

  std::optional<error> on_hello(origin_id id, mesh_link& link, byte_view body) {
    auto const hello = read_mesh_hello(body);
    if (!hello) return hello.error();
    if (auto const wrong = check(*hello)) {
      report(link.raw(), refusal_text(*wrong));
      link.reject(*wrong);
      return std::nullopt;
    }
    handshakes_.erase(id);
    link.send_hello(identity_.hello({}));
    link.raw().open();
    link.send_notice(node_directory{identity_.map_version(), directory_.client_addresses});
    return std::nullopt;
  }

  std::optional<adapters::peer_refusal> check(mesh_hello const& hello) {
    if (auto wrong = check_hello(hello, identity_.hello({}))) return wrong;
    if (hello.peer.from.node != node_id{})
      return mesh_refusal("this is a client port; nodes connect to the address in `peers`");
    if (!identity_.may_serve()) return mesh_refusal("the node is not part of a cluster yet");
    if (size() < max_clients_) return std::nullopt;
    ++rejections_;
    return mesh_refusal(
        "limit of " + std::to_string(max_clients_) + " clients reached; raise max_clients",
        adapters::hello_refusal::stops);
  }

  adapters::detail::cluster_node& node_;
  node_identity const& identity_;
  request_server& server_;
  event_log& log_;
  std::uint32_t max_clients_;
  adapters::peer_options options_;
  std::shared_ptr<adapters::detail::peer_network> network_;
  std::map<origin_id, std::shared_ptr<mesh_link>> links_;
  std::map<peer_link const*, origin_id> ids_;
  std::set<origin_id> handshakes_;
  origin_id last_id_ = last_node_origin;
  node_directory directory_;
  std::uint64_t rejections_ = 0;
  bool has_new_addresses_ = false;
  bool is_listening_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
