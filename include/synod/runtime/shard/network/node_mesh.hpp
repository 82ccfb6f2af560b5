// SPDX-License-Identifier: BSL-1.0
// The peer protocol of a sharded service on `peer_links`.
//
// Either side may dial. After the hellos, the node with the higher ID sends its introduction. The
// other answers with its own on only one connection, which settles simultaneous dials.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/network/node_identity.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class mesh_events {
 public:
  /// A peer of this cluster has sent an encoded map, which may be empty.
  virtual std::optional<error> on_encoded_map(byte_view) = 0;
  /// The `listening_period` has ended.
  virtual void on_listened() = 0;
  virtual void on_up(node_id, std::string const& client_address) = 0;
  virtual void on_down(node_id) = 0;
  virtual std::optional<error> on_frame(node_id from, runtime::frame_kind, byte_view) = 0;
  /// Must stop the mesh.
  virtual void on_fatal(failure_kind, std::string const&) = 0;

 protected:
  ~mesh_events() = default;
};

class node_mesh final : private runtime::link_protocol {
 public:
  node_mesh(runtime::alarm_queue& node, node_identity& identity,
            adapters::peer_options const& options, event_log& log, mesh_events& events)
      : node_(node),
        identity_(identity),
        log_(log),
        events_(events),
        links_(node, options, *this) {}

  maybe_error listen(adapters::peer_address const& at) { return links_.network().listen(at); }
  /// Addresses in `configured` override those in the map, until the map changes them.
  void start(std::vector<map_node> const& configured, std::string client_address) {
    client_address_ = std::move(client_address);
    probation_ends_ = node_.now() + runtime::bootstrap_probation;
    if (identity_.is_listening())
      listening_ends_.set(node_.now() + runtime::listening_period(links_.options()));
    links_.network().start_accepting();
    for (map_node const& each : configured) add_peer(each);
    follow_map();
  }
  /// Connects to the nodes that were added, and disconnects those that were removed.
  void follow_map() {
    shard_map const* const map = identity_.map();
    if (map == nullptr) return;
    meet(*map);
    for (node_id const id : map->removed) remove_peer(id);
  }
  /// Connects to the nodes of a map that this node has not adopted.
  void meet(shard_map const& other) {
    for (map_node const& each : other.nodes) {
      if (identity_.is_removed(each.id)) continue;
      add_peer(each);
      follow_address(each);
    }
  }
  void stop() {
    listening_ends_.cancel();
    mesh_link::stop_all(links_);
  }
  void update_probation() {
    if (node_.now() >= probation_ends_) identity_.end_probation();
  }

  /// The node is up.
  void reconnect(node_id id, std::string const& why) { links_.fail(*links_.link_to(id), why); }

  /// The node is up, and has sent its ledger again. False unless it is still admitted.
  bool verify_again(node_id id, disk_ledger const& theirs) {
    mesh_hello const hello = state_of(*links_.link_to(id)).hello;
    if (!identity_.judge(hello, theirs)) return record(hello, theirs);
    reconnect(id, "it knows other disks");  // the next handshake finds the disk in question
    return false;
  }

  /// Null while the node is down.
  mesh_link* link_to(node_id id) const { return mesh_link::of(links_.link_to(id)); }
  /// As in its hello; 0 while the node is down.
  std::uint32_t protocol_of(node_id id) const {
    peer_link const* const link = links_.link_to(id);
    return link != nullptr ? state_of(*link).hello.peer.protocol : 0;
  }
  /// Does nothing unless the node is up.
  void send_notice(node_id id, mesh_notice const& notice) const {
    if (mesh_link* const link = link_to(id)) link->send_notice(notice);
  }
  /// The reason for the last failed handshake.
  std::string const& last_rejection() const noexcept { return last_rejection_; }

 private:
  using peer_link = runtime::peer_link;
  using link_stage = runtime::link_stage;
  using frame_kind = runtime::frame_kind;

  struct connection : mesh_link {
    using mesh_link::mesh_link;
    std::optional<machine_notice> machine;
    node_id peer;  // 0 until it is known
  };
  static connection& state_of(peer_link const& link) {
    return static_cast<connection&>(*mesh_link::of(&link));
  }

  void end_listening() {
    if (identity_.end_listening()) return events_.on_listened();
    events_.on_fatal(failure_kind::disk, "cannot record the end of the bootstrap");
  }
  void add_peer(map_node const& added) {
    if (added.id == identity_.self() || links_.contains(added.id)) return;
    auto const address = adapters::parse_peer_address(added.address);
    if (!address) return;
    links_.set_address(added.id, *address);
    // At bootstrap, a head start for the lower ID avoids most duplicate connections.
    bool const yields = added.id < identity_.self() && !identity_.ledger().disks.contains(added.id);
    links_.dial_later(added.id, yields ? links_.options().least_pause : any_duration{});
  }
  void follow_address(map_node const& mapped) {
    if (!links_.contains(mapped.id)) return;
    std::string const before = std::exchange(mapped_addresses_[mapped.id], mapped.address);
    auto const address = adapters::parse_peer_address(mapped.address);
    if (before.empty() || before == mapped.address || !address) return;
    links_.set_address(mapped.id, *address);
    links_.dial_later(mapped.id);
  }
  void remove_peer(node_id id) {
    peer_link const* const link = links_.contains(id) ? links_.remove(id) : nullptr;
    if (link == nullptr) return;
    state_of(*link).send_notice(map_response{identity_.map_after(0)});
    reject(state_of(*link), removal_of(id));
    events_.on_down(id);
  }
  static adapters::peer_refusal removal_of(node_id id) {
    return mesh_refusal(node_text(id) + " was removed from the cluster");
  }

  // --- link_protocol ---

  bool wants_link(node_id) const override { return true; }
  std::size_t expected_handshakes() const override {
    return identity_.map() != nullptr ? identity_.map()->nodes.size() : 0;
  }
  void on_accepted(peer_link& link) override {
    link.attachment = std::shared_ptr<mesh_link>{std::make_shared<connection>(node_, link, links_)};
  }
  void on_dialed(peer_link& link) override {
    node_id const id = *link.dialled;
    if (link_to(id) != nullptr) return links_.close(link);
    links_.dial_later(id, links_.options().hello_timeout);  // in case the handshake stalls
    on_accepted(link);
    state_of(link).peer = id;
    state_of(link).send_hello(identity_.hello(id));
  }
  void on_dial_failed(node_id id, std::string const& reason) override {
    log_.report_recurring(node_text(id) + " cannot be reached: " + reason);
  }
  void on_local_problem(std::string const& reason, bool) override { log_.report_recurring(reason); }
  void on_handshake_failed(peer_link const& link, link_stage before,
                           std::string const& reason) override {
    // After the hellos, the other side closes a duplicate without a word.
    if (before != link_stage::open) note_rejection(link, link.dialled.value_or(node_id{}), reason);
  }
  void on_down(node_id id, std::string const& reason) override {
    log_.report("connection with " + node_text(id) + " lost: " + reason);
    events_.on_down(id);
  }
  std::optional<error> on_frame(peer_link& raw, frame_kind kind, byte_view body) override {
    auto const kept = raw.attachment;
    connection& link = state_of(raw);
    if (kind == frame_kind::refusal) return on_refusal(link, body);
    if (!link.is_open()) return kind == frame_kind::hello ? on_hello(link, body) : unexpected_frame;
    std::optional<error> failed = unexpected_frame;
    if (raw.established != node_id{}) {
      failed = events_.on_frame(link.peer, kind, body);
    } else if (kind == frame_kind::ready) {
      failed = on_introduction(link, body);
    }
    return link.is_open() ? failed : std::nullopt;
  }

  // --- rejections ---

  void reject(connection& link, adapters::peer_refusal const& why) {
    note_rejection(link.raw(), link.peer, refusal_text(why));
    link.reject(why);
    if (link.raw().dialled && links_.contains(link.peer)) links_.dial_after_pause(link.peer);
  }
  void note_rejection(peer_link const& link, node_id peer, std::string const& reason) {
    last_rejection_ = "no connection with " + (peer == node_id{} ? link.address : node_text(peer)) +
                      ": " + reason;
    log_.report_recurring(last_rejection_);
  }
  std::optional<error> on_refusal(connection& link, byte_view body) {
    auto const why = decode<adapters::peer_refusal>(body);
    if (!why) return why.error();
    std::string const text = "it rejects this node: " + refusal_text(*why);
    if (link.raw().established == node_id{} && link.is_open())
      note_rejection(link.raw(), link.peer, text);
    bool const is_from_node = !check_certificate(link);
    links_.fail(link.raw(), text);
    if (!is_from_node) return std::nullopt;
    if (why->why == adapters::hello_refusal::another_incarnation && link.peer != node_id{} &&
        why->expected == mesh_protocol) {
      events_.on_fatal(failure_kind::removed, refusal_text(*why));
    } else if (identity_.yields_to(link.peer, *why)) {
      events_.on_fatal(failure_kind::option,
                       "peers: node list mismatch: " + node_text(link.peer) +
                           " serves another cluster (" + refusal_text(*why) +
                           "). To add this node to it, empty its directory and set `joins`");
    }
    return std::nullopt;
  }

  // --- the handshake ---

  std::optional<error> on_hello(connection& link, byte_view body) {
    auto const hello = read_mesh_hello(body);
    if (!hello) return hello.error();
    bool const was_accepted = link.peer == node_id{};
    if (was_accepted) link.peer = hello->peer.from.node;
    if (link.peer != hello->peer.from.node) return unexpected_frame;
    update_probation();
    if (auto const why = identity_.fence_if_replaced(*hello))
      return events_.on_fatal(failure_kind::data, *why), std::nullopt;
    if (auto const wrong = identity_.check(*hello)) {
      reject(link, *wrong);
      if (auto const why = identity_.fence_if_overlooked(*hello))
        events_.on_fatal(failure_kind::data, *why);
      return std::nullopt;
    }
    if (auto const wrong = check_certificate(link)) return reject(link, *wrong), std::nullopt;
    link.hello = *hello;
    if (was_accepted) link.send_hello(identity_.hello(link.peer));
    link.raw().open();
    link.send_notice(identity_.machines().notice());
    if (link.peer < identity_.self()) introduce(link);
    return std::nullopt;
  }
  /// A node that is not known yet is admitted once another has sent the map that has it.
  std::optional<adapters::peer_refusal> check_certificate(connection const& link) const {
    std::string const host = links_.contains(link.peer) ? links_.address_of(link.peer).host : "";
    if (link.raw().is_node_at(host)) return std::nullopt;
    using enum adapters::hello_refusal;
    return mesh_refusal(to_text(adapters::refused_for(host.empty() ? not_added : not_a_node,
                                                      std::to_string(link.peer.value), host)));
  }
  void introduce(connection& link) {
    link.send_notice(introduction{identity_.ledger(), client_address_,
                                  identity_.map_after(link.hello.shard.map_version)});
  }
  std::optional<error> on_introduction(connection& link, byte_view body) {
    auto const notice = decode<mesh_notice>(body);
    if (!notice) return notice.error();
    if (auto const* const machine = std::get_if<machine_notice>(&*notice))
      return link.machine = *machine, std::nullopt;
    if (!link.machine) return unexpected_frame;
    auto const* const theirs = std::get_if<introduction>(&*notice);
    if (theirs == nullptr || !theirs->ledger.is_valid_for(link.peer)) return unexpected_frame;
    if (identity_.self() < link.peer) {
      if (is_duplicate(link)) return links_.close(link.raw()), std::nullopt;
      introduce(link);
    }
    if (!verify(link, theirs->ledger)) return std::nullopt;
    if (auto const bad = events_.on_encoded_map(theirs->map)) return bad;
    if (!links_.is_stopped()) establish(link, theirs->client_address);
    return std::nullopt;
  }
  bool is_duplicate(connection const& link) const {
    peer_link const* const current = links_.link_to(link.peer);
    return current != nullptr &&
           state_of(*current).hello.peer.from.process == link.hello.peer.from.process;
  }
  bool verify(connection& link, disk_ledger const& theirs) {
    if (auto const verdict = identity_.judge(link.hello, theirs)) {
      reject(link, mesh_refusal(verdict->why));
      if (!verdict->fence.empty()) {
        identity_.fence(verdict->fence);
        events_.on_fatal(failure_kind::data, verdict->fence);
      }
      return false;
    }
    if (!identity_.may_serve()) identity_.machines().follow_nameless_origin(*link.machine);
    if (auto const verdict = identity_.machines().check(link.peer, *link.machine)) {
      reject(link, mesh_refusal(verdict->why, adapters::hello_refusal::another_machine));
      if (verdict->stops_this_node) events_.on_fatal(failure_kind::option, verdict->why);
      return false;
    }
    identity_.machines().learn(link.peer, *link.machine);
    return record(link.hello, theirs);
  }
  bool record(mesh_hello const& from, disk_ledger const& theirs) {
    if (identity_.learn(from, theirs)) return true;
    events_.on_fatal(failure_kind::disk,
                     "cannot record the disk of " + node_text(from.peer.from.node));
    return false;
  }
  void establish(connection& link, std::string const& client_address) {
    node_id const id = link.peer;
    if (peer_link* const old = links_.link_to(id)) links_.fail(*old, "it has reconnected");
    if (!links_.contains(id) || identity_.map() == nullptr) return reject(link, removal_of(id));
    links_.establish(id, link.raw());
    log_.report("connected with " + node_text(id));
    events_.on_up(id, client_address);
  }

  runtime::alarm_queue& node_;
  node_identity& identity_;
  event_log& log_;
  mesh_events& events_;
  std::map<node_id, std::string> mapped_addresses_;  // as in the last map
  std::string client_address_;
  std::string last_rejection_;
  instant probation_ends_;
  runtime::alarm_queue::alarm listening_ends_{node_, [this] { end_listening(); }};
  runtime::peer_links links_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
