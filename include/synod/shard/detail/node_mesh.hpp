// SPDX-License-Identifier: BSL-1.0
// One connection to every other node: dialing, handshake and failure detection.
//
// Either side may dial. After the hellos, the node with the higher ID sends its introduction. The
// other answers with its own on only one connection, which settles simultaneous dials.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/node/redial_pause.hpp"
#include "synod/shard/detail/node_identity.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

class mesh_events {
 public:
  /// A peer of this cluster has sent an encoded map, which may be empty.
  virtual std::optional<error> on_encoded_map(byte_view) = 0;
  virtual void on_up(node_id, std::string const& client_address) = 0;
  virtual void on_down(node_id) = 0;
  virtual std::optional<error> on_frame(node_id from, adapters::frame_kind, byte_view) = 0;
  /// Must stop the mesh.
  virtual void on_fatal(failure_kind, std::string const&) = 0;

 protected:
  ~mesh_events() = default;
};

class node_mesh final : private adapters::detail::link_events {
 public:
  node_mesh(adapters::detail::cluster_node& node, node_identity& identity,
            adapters::peer_options const& options, event_log& log, mesh_events& events)
      : node_(node),
        identity_(identity),
        options_(options),
        log_(log),
        events_(events),
        network_(node.driver().make_network(options_, *this)) {}
  ~node_mesh() {
    if (!is_stopped_) network_->stop();
  }

  std::optional<std::string> listen(adapters::peer_address const& at) {
    return network_->listen(at);
  }

  /// Addresses in `configured` override those in the map, until the map changes them.
  void start(std::vector<map_node> const& configured, std::string client_address) {
    client_address_ = std::move(client_address);
    network_->start_accepting();
    for (map_node const& each : configured) add_peer(each);
    follow_map();
  }

  /// Connects to the nodes that were added, and disconnects those that were removed.
  void follow_map() {
    shard_map const* const map = identity_.map();
    if (map == nullptr) return;
    for (map_node const& each : map->nodes) {
      add_peer(each);
      follow_address(each);
    }
    for (node_id const id : map->removed) remove_peer(id);
  }

  void stop() {
    if (std::exchange(is_stopped_, true)) return;
    network_->stop();
    for (auto const& each : handshakes_) each->flush_and_close();
    for (auto const& [id, each] : peers_) {
      if (each.current) each.current->flush_and_close();
    }
    peers_.clear();
    handshakes_.clear();
    connections_.clear();
  }

  /// Null while the node is down.
  mesh_link* link_to(node_id id) const {
    auto const found = peers_.find(id);
    return found == peers_.end() ? nullptr : found->second.current.get();
  }

  /// Does nothing unless the node is up and knows `history_version`.
  void send_if_supported(node_id id, mesh_notice const& notice) const {
    auto const found = peers_.find(id);
    if (found != peers_.end() && found->second.current && found->second.current->hello.history)
      found->second.current->send_notice(notice);
  }

  /// Whether all nodes are connected and know `history_version`, or a peer has seen that, or no
  /// older program can have bootstrapped this cluster.
  bool shows_upgrade() const {
    shard_map const* const map = identity_.map();
    if (map == nullptr || is_stopped_) return false;
    std::size_t upgraded = 1;
    std::size_t initial = identity_.has_bootstrapped() ? 1 : 0;
    bool has_older = false;
    for (auto const& [id, each] : peers_) {
      if (!each.current) continue;
      std::optional<history_hello> const& theirs = each.current->hello.history;
      if (theirs && theirs->is_upgraded) return true;
      if (theirs && map->find(id) != nullptr) ++upgraded;
      if (theirs && theirs->has_bootstrapped) ++initial;
      has_older = has_older || !theirs;
    }
    if (!has_older && 2 * initial > identity_.ledger().initial_nodes.size()) return true;
    return SYNOD_MUTANT(shards_upgrade_early, upgraded >= map->nodes.size(), true);
  }

  /// The reason for the last failed handshake.
  std::string const& last_rejection() const noexcept { return last_rejection_; }

 private:
  using peer_link = adapters::detail::peer_link;
  using frame_kind = adapters::frame_kind;

  struct connection : mesh_link {
    using mesh_link::mesh_link;
    mesh_hello hello;
    node_id peer;  // 0 until it is known
    bool is_up = false;
  };
  using connection_ptr = std::shared_ptr<connection>;

  struct peer_state {
    peer_state(node_mesh& mesh, node_id id, adapters::peer_address at)
        : address(std::move(at)),
          pause(mesh.options_.least_pause, mesh.options_.longest_pause,
                mesh.node_.driver().random_bits()),
          redial(mesh.node_, [&mesh, id] { mesh.dial(id); }) {}

    adapters::peer_address address;
    std::string mapped_address;  // as in the last map
    adapters::redial_pause pause;
    adapters::detail::cluster_node::alarm redial;
    connection_ptr current;
    bool is_dialing = false;
  };

  void add_peer(map_node const& added) {
    if (added.id == identity_.self() || peers_.contains(added.id)) return;
    auto const address = adapters::parse_peer_address(added.address);
    if (!address) return;
    peer_state& peer = peers_.try_emplace(added.id, *this, added.id, *address).first->second;
    // At bootstrap, a head start for the lower ID avoids most duplicate connections.
    bool const yields = added.id < identity_.self() && !identity_.ledger().disks.contains(added.id);
    peer.redial.set(node_.now() + (yields ? peer.pause.next() : duration{}));
  }

  void follow_address(map_node const& mapped) {
    auto const found = peers_.find(mapped.id);
    if (found == peers_.end()) return;
    std::string const before = std::exchange(found->second.mapped_address, mapped.address);
    if (before.empty() || before == mapped.address) return;
    if (auto const address = adapters::parse_peer_address(mapped.address))
      found->second.address = *address;
  }

  void remove_peer(node_id id) {
    auto const found = peers_.find(id);
    if (found == peers_.end()) return;
    connection_ptr const link = found->second.current;
    peers_.erase(found);
    network_->cancel_dial(id);
    if (!link) return;
    link->send_notice(map_response{identity_.map_after(0)});
    link->is_up = false;
    handshakes_.push_back(link);
    reject(*link, removal_of(id));
    events_.on_down(id);
  }

  static adapters::peer_refusal removal_of(node_id id) {
    return mesh_refusal(node_text(id) + " was removed from the cluster");
  }

  // --- dialing ---

  void dial(node_id id) {
    peer_state& peer = peers_.at(id);
    if (!peer.current && !std::exchange(peer.is_dialing, true)) network_->dial({id, peer.address});
  }

  void dial_later(node_id id) {
    auto const found = peers_.find(id);
    if (found == peers_.end() || found->second.current) return;
    found->second.redial.set(node_.now() + found->second.pause.next());
  }

  void on_dialled(node_id id, peer_link& link) override {
    peer_state& peer = peers_.at(id);
    peer.is_dialing = false;
    if (peer.current) return link.close();
    peer.redial.set(node_.now() + options_.hello_timeout);  // in case the handshake stalls
    connection& added = track(link);
    added.peer = id;
    added.send_hello(identity_.hello(id));
  }

  void on_dial_failed(node_id id, std::string const& reason) override {
    peer_state& peer = peers_.at(id);
    peer.is_dialing = false;
    if (!peer.current) log_.report_recurring(node_text(id) + " cannot be reached: " + reason);
    dial_later(id);
  }
  void on_local_shortage(node_id id, std::string const& reason) override {
    on_dial_failed(id, reason);
  }
  void on_accepted(peer_link& link) override { track(link); }
  void on_accept_failed(std::string const& reason) override {
    log_.report_recurring("cannot accept peers: " + reason);
  }

  connection& track(peer_link& link) {
    if (handshakes_.size() >= options_.max_half_open + 2 * peers_.size())
      drop(handshakes_.front()->raw(), {});
    link_events& events = *this;
    handshakes_.push_back(std::make_shared<connection>(node_, link, events));
    return *(connections_[&link] = handshakes_.back());
  }

  // --- closing ---

  void on_late(peer_link& link) override { on_end(link, link.stage, "the handshake timed out"); }
  void on_end(peer_link& link, mesh_link::link_stage before, std::string const& reason) override {
    bool const is_duplicate =
        before == mesh_link::link_stage::open && !connections_.at(&link)->is_up;
    drop(link, is_duplicate || before == mesh_link::link_stage::refused ? "" : reason);
  }

  void drop(peer_link& link, std::string const& reason) {
    connection_ptr const gone = connections_.extract(&link).mapped();
    link.close();
    std::erase(handshakes_, gone);
    if (gone->is_up) peers_.at(gone->peer).current.reset();
    dial_later(gone->peer);
    if (!gone->is_up) return note_rejection(*gone, reason);
    log_.report("connection with " + node_text(gone->peer) + " lost: " + reason);
    events_.on_down(gone->peer);
  }

  void reject(connection& link, adapters::peer_refusal const& why) {
    note_rejection(link, refusal_text(why));
    link.reject(why);
  }

  void note_rejection(connection const& link, std::string const& reason) {
    if (reason.empty()) return;
    std::string const who = link.peer == node_id{} ? link.raw().address : node_text(link.peer);
    last_rejection_ = "no connection with " + who + ": " + reason;
    log_.report_recurring(last_rejection_);
  }

  // --- handshake ---

  std::optional<error> on_frame(peer_link& raw, frame_kind kind, byte_view body) override {
    connection_ptr const link = connections_.at(&raw);
    if (kind == frame_kind::refusal) {
      auto const why = decode<adapters::peer_refusal>(body);
      if (!why) return why.error();
      drop(raw, "it rejects this node: " + refusal_text(*why));
      if (why->why == adapters::hello_refusal::another_incarnation && link->peer != node_id{} &&
          why->expected == mesh_protocol) {
        events_.on_fatal(failure_kind::removed, refusal_text(*why));
      } else if (identity_.yields_to(link->peer, *why)) {
        events_.on_fatal(failure_kind::option,
                         "peers: " + node_text(link->peer) + " serves another cluster (" +
                             refusal_text(*why) +
                             "). To add this node to it, empty its directory and set `joins`");
      }
      return std::nullopt;
    }
    if (!link->is_open())
      return kind == frame_kind::hello ? on_hello(*link, body) : unexpected_frame;
    if (kind == frame_kind::alive) return std::nullopt;
    std::optional<error> failed = unexpected_frame;
    if (link->is_up) {
      failed = events_.on_frame(link->peer, kind, body);
    } else if (kind == frame_kind::ready) {
      failed = on_introduction(link, body);
    }
    return link->is_open() ? failed : std::nullopt;
  }

  std::optional<error> on_hello(connection& link, byte_view body) {
    auto const hello = read_mesh_hello(body);
    if (!hello) return hello.error();
    bool const was_accepted = link.peer == node_id{};
    if (was_accepted) link.peer = hello->peer.from.node;
    if (link.peer != hello->peer.from.node) return unexpected_frame;
    if (auto const wrong = identity_.check(*hello)) {
      reject(link, *wrong);
      return std::nullopt;
    }
    link.hello = *hello;
    if (was_accepted) link.send_hello(identity_.hello(link.peer));
    link.raw().open();
    if (link.peer < identity_.self()) introduce(link);
    return std::nullopt;
  }

  void introduce(connection& link) {
    link.send_notice(introduction{identity_.ledger(), client_address_,
                                  identity_.map_after(link.hello.shard.map_version)});
  }

  std::optional<error> on_introduction(connection_ptr const& link, byte_view body) {
    auto const notice = decode<mesh_notice>(body);
    if (!notice) return notice.error();
    auto const* const theirs = std::get_if<introduction>(&*notice);
    if (theirs == nullptr || !theirs->ledger.is_valid_for(link->peer)) return unexpected_frame;
    if (identity_.self() < link->peer) {
      if (is_duplicate(*link)) return drop(link->raw(), {}), std::nullopt;
      introduce(*link);
    }
    if (!verify(*link, theirs->ledger)) return std::nullopt;
    if (auto const bad = events_.on_encoded_map(theirs->map)) return bad;
    if (!is_stopped_) admit(link, theirs->client_address);
    return std::nullopt;
  }

  bool is_duplicate(connection const& link) const {
    auto const found = peers_.find(link.peer);
    return found != peers_.end() && found->second.current &&
           found->second.current->hello.peer.from.process == link.hello.peer.from.process;
  }

  bool verify(connection& link, disk_ledger const& theirs) {
    if (auto const verdict = identity_.judge(link.hello, theirs)) {
      reject(link, mesh_refusal(verdict->why));
      if (verdict->stops_this_node) {
        identity_.fence(verdict->why);
        events_.on_fatal(failure_kind::data, verdict->why);
      }
      return false;
    }
    if (identity_.learn(link.hello, theirs)) return true;
    events_.on_fatal(failure_kind::disk, "cannot record the disk of " + node_text(link.peer));
    return false;
  }

  void admit(connection_ptr const& link, std::string const& client_address) {
    node_id const id = link->peer;
    if (mesh_link const* const old = link_to(id)) drop(old->raw(), "it has reconnected");
    auto const found = peers_.find(id);
    if (found == peers_.end() || identity_.map() == nullptr) return reject(*link, removal_of(id));
    std::erase(handshakes_, link);
    link->is_up = true;
    found->second.current = link;
    found->second.pause.reset();
    found->second.redial.cancel();
    log_.report("connected with " + node_text(id));
    events_.on_up(id, client_address);
  }

  adapters::detail::cluster_node& node_;
  node_identity& identity_;
  adapters::peer_options options_;
  event_log& log_;
  mesh_events& events_;
  std::shared_ptr<adapters::detail::peer_network> network_;
  std::map<node_id, peer_state> peers_;
  std::vector<connection_ptr> handshakes_;  // all that are not up, oldest first
  // Destroyed before those two, so that links never close in the order of their addresses.
  std::map<peer_link const*, connection_ptr> connections_;
  std::string client_address_;
  std::string last_rejection_;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
