// SPDX-License-Identifier: BSL-1.0
// The peer protocol of a plain service (runtime/wire/peer_frames.hpp) on `peer_links`.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/node/peer_links.hpp"
#include "synod/runtime/node/report_once.hpp"
#include "synod/runtime/wire/frame_lanes.hpp"
#include "synod/wire/detail/peer_handler.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `Handler` is a `peer_handler`. It may add to the handshake: see `plain_peers`.
template <class Message, class Handler>
class peer_table final : private link_protocol {
 public:
  /// `version` is the newest protocol that this node offers.
  peer_table(alarm_queue& host, adapters::peer_identity self, adapters::peer_options const& chosen,
             std::vector<adapters::peer_location> const& nodes, Handler& handler,
             std::uint32_t version = protocol_version)
      : host_(host),
        self_(std::move(self)),
        version_(version),
        handler_(handler),
        links_(host, chosen, *this) {
    for (adapters::peer_location const& each : nodes) {
      if (each.node == self_.node) {
        own_address_ = each.at;
        continue;
      }
      peers_[each.node] = {};
      links_.set_address(each.node, each.at);
    }
  }
  peer_table(peer_table const&) = delete;
  peer_table& operator=(peer_table const&) = delete;
  ~peer_table() { stop(); }

  maybe_error listen(adapters::peer_address const& at) { return links_.network().listen(at); }
  alarm_queue& host() const noexcept { return host_; }
  adapters::peer_options const& options() const noexcept { return links_.options(); }
  std::uint16_t port() const { return links_.network().port(); }
  void begin() {
    links_.network().start_accepting();
    for (auto const& each : peers_) links_.dial(each.first);  // to announce this node, at least
    unmet_alarm_.set(host_.now() + links_.options().unmet_after);
  }
  /// Closes all links. The handler is not called any more.
  void stop() {
    unmet_alarm_.cancel();
    absent_alarm_.cancel();
    loopback_alarm_.cancel();
    reconnect_alarm_.cancel();
    links_.for_each([](node_id, peer_link& link) {
      link.close_with(frame_kind::refusal,
                      adapters::peer_refusal{adapters::hello_refusal::stops, {}, {}});
    });
    links_.stop();
  }

  // --- who belongs to the cluster; after `begin` ---

  /// One more peer, or another address of one, which is tried in turn with the one before.
  void meet(adapters::peer_location const& at) {
    if (at.node == self_.node) return;
    if constexpr (extends_hello) handler_.on_listed(at);
    auto const [known, is_new] = peers_.try_emplace(at.node);
    std::optional<adapters::peer_address> before;
    if (!is_new && !std::exchange(known->second.is_guest, false)) {
      if (links_.has_address(at.node, at.at)) return;
      before = links_.address_of(at.node);
    }
    links_.set_address(at.node, at.at, before);
    if (wants_link(at.node)) links_.dial(at.node);
  }
  /// From now on the log tells who belongs to the cluster.
  void follow_log() {
    if (std::exchange(follows_log_, true)) return;
    for (auto const& each : peers_) links_.dial_later(each.first);
  }
  void part_with_all(auto&& is_gone) {
    for (auto& [node, each] : peers_) {
      if (each.is_guest || !is_gone(node)) continue;
      each.is_guest = true;
      links_.stop_dialing(node);
    }
  }
  void forget_life(node_id node) {
    if (peer* const known = find(node)) known->last_met.reset();
  }
  void set_founders(std::string founders) { self_.founders = std::move(founders); }
  /// Closes the node's link and half-done handshakes after the current event. It may connect again.
  void reconnect(node_id node) {
    reconnecting_.push_back(node);
    reconnect_alarm_.set({});
  }
  /// Closes an open link, tells the peer why, and calls the handler's `on_disconnected`.
  void disconnect(node_id node, adapters::peer_refusal const& why) {
    peer_link* const link = links_.link_to(node);
    if (link == nullptr) return;
    link->close_with(frame_kind::refusal, why);
    links_.fail(*link, to_text(why));
  }

  // --- open links ---

  peer_table& sender() noexcept { return *this; }
  /// `is_from_log`: equal messages have equal entries.
  bool send(node_id to, Message const& message, payload entries, bool is_from_log = false) {
    if (to == self_.node) return send_to_self(message, entries);
    peer_link* const link = links_.link_to(to);
    return link != nullptr &&
           link->send_message(is_from_log ? &checksum_ : nullptr, lane_of(message), entries.bytes,
                              entries.entries, message);
  }
  bool send(node_id to, forwarded_request const& what, std::span<std::byte const> bytes) {
    peer_link* const link = links_.link_to(to);
    return link != nullptr && send_request(*link, 1, what, bytes);
  }
  /// Null unless the node is connected.
  peer_link const* link_to(node_id node) const noexcept { return links_.link_to(node); }
  std::size_t connected() const noexcept { return links_.connected(); }
  bool is_connected(node_id node) const noexcept { return links_.link_to(node) != nullptr; }
  std::vector<node_id> connected_peers() const {
    std::vector<node_id> all;
    links_.for_each([&](node_id node, peer_link const&) { all.push_back(node); });
    return all;
  }
  /// As in its hello; 0 if the node is not connected.
  std::uint32_t protocol_of(node_id node) const noexcept {
    peer_link const* const link = links_.link_to(node);
    return link == nullptr ? 0 : link->hello->protocol;
  }
  /// The node must be connected.
  adapters::peer_hello const& hello_of(node_id node) const noexcept {
    return *links_.link_to(node)->hello;
  }
  /// Empty if it is not known.
  std::string address_of(node_id node) const {
    if (node == self_.node) return own_address_ ? to_text(*own_address_) : "";
    auto const known = peers_.find(node);
    return known != peers_.end() && !known->second.is_guest ? to_text(links_.address_of(node)) : "";
  }
  std::string about(node_id node) const {
    return is_connected(node) ? adapters::printable(hello_of(node).from.about) : std::string();
  }

 private:
  struct peer {
    std::optional<disk_sighting> last_met;
    std::uint64_t wrong_way_dials = 0;  // by that node, since the last connection
    bool is_refused = false;            // when it dials: that says more than who dials
    bool is_in_trouble = false;         // dialed in vain, and that was reported
    bool is_guest = false;              // has left, or is not known yet: it is not dialed
  };
  struct loopback_message {
    Message message;
    std::uint32_t entries = 0;
    std::vector<std::byte> bytes;
  };
  static constexpr bool extends_hello =
      requires(Handler& host) { host.hello_extension(node_id{}); };

  peer* find(node_id node) noexcept {
    auto const found = peers_.find(node);
    return found == peers_.end() ? nullptr : &found->second;
  }

  // --- who dials ---

  /// The lower ID dials. Once the log names the nodes, the other may not know this one yet, so both
  /// dial, and a node that knows both rejects the higher ID.
  bool wants_link(node_id node) const override {
    peer const& known = peers_.at(node);
    bool const may_have_moved = has_told_unmet_ && !known.last_met && has_run();
    // The node that this one replaces may have had its address.
    if (links_.address_of(node) == own_address_ && !links_.has_other_address(node)) return false;
    return !known.is_guest && (self_.node < node || follows_log_ || may_have_moved);
  }
  /// Whether the cluster is past its bootstrap, so that a configured address may be outdated.
  bool has_run() const {
    if constexpr (extends_hello) return follows_log_ || handler_.has_entries();
    return follows_log_;
  }
  /// An address may be wrong, and correcting it takes a quorum. So a peer that keeps
  /// dialing while this node does not reach it is admitted.
  bool may_dial_us(peer const& known) const {
    return known.is_guest || (known.wrong_way_dials >= 2 && has_run());
  }
  /// Whether a failed dial means nothing: the other side dials, and still has time to.
  bool is_greeting(node_id node) const {
    return self_.node > node && (peers_.at(node).last_met || !has_told_unmet_);
  }
  /// A peer that should dial this node and was never met may have another address for it. Its
  /// rejection of a dial in the wrong direction shows which.
  void look_for_unmet() {
    has_told_unmet_ = true;
    std::vector<node_id> unmet;
    for (auto const& [node, each] : peers_) {
      if (each.last_met || each.is_guest || links_.address_of(node) == own_address_) continue;
      unmet.push_back(node);
      links_.dial(node);
    }
    if (unmet.empty()) return;
    unmet_alarm_.set(host_.now() + report_once::quiet);
    if (!std::exchange(had_shortage_, false)) handler_.on_unmet(unmet);
  }
  /// A peer that should dial this node again may be a new cluster, in its `listening_period`.
  void greet_absent() {
    for (auto const& [node, each] : peers_) {
      if (!each.last_met || each.is_guest || self_.node < node || is_connected(node)) continue;
      if (links_.address_of(node) != own_address_) links_.dial_if_due(node);
      absent_alarm_.set(host_.now() + duration{duration{links_.options().longest_pause}.ns / 4});
    }
  }
  void expect_absence() {
    if (extends_hello && !follows_log_)
      absent_alarm_.set(host_.now() + links_.options().longest_pause);
  }
  void close_reconnecting() {
    for (node_id const node : std::exchange(reconnecting_, {})) {
      for (auto const& each : std::vector{links_.pending()}) {
        if (each->stage == link_stage::ready_awaited && each->hello->from.node == node)
          links_.close(*each);
      }
      peer_link* const link = links_.link_to(node);
      if (link == nullptr) continue;
      link->flush_and_close();
      links_.fail(*link, "reconnecting, because its ID has joined again");
    }
  }

  // --- frames ---

  std::optional<error> on_frame(peer_link& link, frame_kind kind,
                                std::span<std::byte const> body) override {
    bool const is_open = link.stage == link_stage::open;
    if (kind == frame_kind::message && is_open) {
      auto const in = read_message<Message>(body);
      if (!in) return unless_newer(link, in.error());
      handler_.on_message(link.established, in->message, in->entries);
    } else if (kind == frame_kind::forwarded && is_open) {
      auto const in = adapters::read_forwarded(body);
      if (!in) return unless_newer(link, in.error());
      handler_.on_forwarded(link.established, in->what, in->bytes);
    } else if (kind == frame_kind::hello) {
      return on_hello(link, body);
    } else if (kind == frame_kind::ready && link.stage == link_stage::ready_awaited) {
      open(link);
    } else if (kind == frame_kind::refusal && link.stage != link_stage::hello_awaited) {
      return on_refusal(link, body);
    } else {
      return error{errc::bad_input, "frame: unexpected kind", 0};
    }
    return std::nullopt;
  }
  /// What only later versions know counts as lost.
  static std::optional<error> unless_newer(peer_link const& link, error const& unreadable) {
    if (link.hello->protocol > protocol_version) return std::nullopt;
    return unreadable;
  }
  bool send_to_self(Message const& message, payload entries) {
    if (links_.is_stopped()) return false;
    loopback_.push_back({message, entries.entries, {entries.bytes.begin(), entries.bytes.end()}});
    loopback_alarm_.set({});
    return true;
  }
  void deliver_to_self() {
    for (loopback_message const& each : std::exchange(loopback_, {})) {
      if (!links_.is_stopped())
        handler_.on_message(self_.node, each.message, {each.bytes, each.entries});
    }
  }

  // --- the handshake ---

  void on_dialed(peer_link& link) override { say_hello(link, *link.dialled); }
  void say_hello(peer_link& link, node_id to) {
    std::vector<std::byte> extension;
    if constexpr (extends_hello) extension = handler_.hello_extension(to);
    link.send(2, frame_kind::hello, extension, adapters::peer_hello{version_, self_, to});
  }
  std::optional<error> on_hello(peer_link& link, std::span<std::byte const> body) {
    if (link.stage != link_stage::hello_sent && link.stage != link_stage::hello_awaited)
      return error{errc::bad_input, "frame: a second hello", 0};
    auto const hello = adapters::read_hello(body);
    if (!hello) return hello.error();
    link.hello = *hello;
    auto const extension = body.subspan(std::min(encoded_size(*hello), body.size()));
    link.hello_extension.assign(extension.begin(), extension.end());
    adapters::peer_identity const& from = hello->from;
    if (auto const refused = judge(link)) {
      refuse(link, *refused);
      if constexpr (extends_hello) {
        if (!links_.is_stopped()) handler_.on_rejected_hello(*hello, extension, refused->why);
      }
    } else if (!handler_.incarnation_of(from.node) &&
               !handler_.record_incarnation(from.node, from.incarnation)) {
      refuse(link,
             adapters::refused_for(adapters::hello_refusal::not_recorded, from.incarnation, 0));
    } else if (link.dialled) {
      link.send(2, frame_kind::ready, {});
      open(link);
    } else {
      link.stage = link_stage::ready_awaited;
      say_hello(link, from.node);
    }
    return std::nullopt;
  }
  /// A program that is too old to be admitted may still show another history.
  std::optional<adapters::peer_refusal> judge(peer_link const& link) {
    std::optional<adapters::peer_refusal> refused = judge_identity(link);
    if constexpr (requires { handler_.protocol(); }) {
      bool const differs = refused && refused->why == adapters::hello_refusal::another_history;
      if (!differs && handler_.protocol() > link.hello->protocol)
        return adapters::another_protocol(*link.hello);
    }
    return refused;
  }
  std::optional<adapters::peer_refusal> judge_identity(peer_link const& link) {
    adapters::peer_hello const& hello = *link.hello;
    peer const* const met = find(hello.from.node);
    std::optional<adapters::known_peer> known;
    if (met != nullptr ||
        (!self_.founders.empty() && adapters::may_belong_together(hello.from, self_)))
      known.emplace().is_guest = met == nullptr || may_dial_us(*met);
    std::optional<adapters::peer_refusal> refused =
        adapters::judge(hello, self_, link.dialled, known);
    if constexpr (requires { handler_.has_leader(); }) {
      bool is_meant = hello.to == self_.node;
      if constexpr (extends_hello) is_meant = is_meant || handler_.succeeds(link.hello_extension);
      if (refused && refused->why == adapters::hello_refusal::other_members &&
          (!handler_.has_leader() || !is_meant))
        refused->why = adapters::hello_refusal::other_founders;
    }
    if (refused && refused->why != adapters::hello_refusal::wrong_direction) return refused;
    if (auto stranger = check_access(link, hello.from.node)) return stranger;
    if (refused) refused->expected = to_text(links_.address_of(hello.from.node));
    // A node that stops on a wrong disk must hear of it, whichever side has dialed.
    if (refused && !extends_hello) return refused;
    std::optional<adapters::peer_refusal> const fault = judge_disks(link, met);
    return fault ? fault : refused;
  }
  std::optional<adapters::peer_refusal> check_access(peer_link const& link, node_id node) const {
    if constexpr (extends_hello) return handler_.check_access(link, node);
    return std::nullopt;
  }
  std::optional<adapters::peer_refusal> judge_disks(peer_link const& link, peer const* met) {
    adapters::peer_identity const& from = link.hello->from;
    std::vector<disk_sighting> seen;
    if (met != nullptr && met->last_met) seen.push_back(*met->last_met);
    if constexpr (extends_hello) {
      return handler_.inspect_hello(*link.hello, std::move(seen), link.hello_extension);
    } else {
      node_evidence own = evidence_of(self_);
      own.seen = std::move(seen);
      if (auto const disk = handler_.incarnation_of(from.node)) own.seen.push_back({*disk, 0});
      admission const verdict = admit(own, evidence_of(from));
      return verdict.rejects ? std::optional{verdict.rejects->reason} : std::nullopt;
    }
  }
  /// Another connection of the node may have come in between, so the link is judged again. Its
  /// direction is not: this node may have learned of the other just now.
  void open(peer_link& link) {
    auto const refused = judge(link);
    if (refused && refused->why != adapters::hello_refusal::wrong_direction)
      return refuse(link, *refused);
    adapters::peer_identity const& from = link.hello->from;
    auto const [met, is_new] = peers_.try_emplace(from.node);
    if (peer_link* const old = links_.link_to(from.node)) links_.fail(*old, "the node reconnected");
    if (links_.is_stopped()) return;
    met->second.last_met = {from.incarnation, {}, from.life.value, from.process};
    met->second.is_guest = met->second.is_guest || is_new;
    met->second.is_in_trouble = false;
    met->second.wrong_way_dials = 0;
    links_.establish(from.node, link);
    link.open();
    handler_.on_connected(from.node, from.life);
  }

  // --- failures ---

  void refuse(peer_link& link, adapters::peer_refusal const& why) {
    peer_links::reject(link, why);
    refused(link, why, "refused: " + to_text(why));
  }
  std::optional<error> on_refusal(peer_link& link, std::span<std::byte const> body) {
    auto const why = decode<adapters::peer_refusal>(body);
    if (!why) return why.error();
    node_id const node = link.established;
    bool const stops = why->why == adapters::hello_refusal::stops;
    bool const is_about_itself = stops || why->why == adapters::hello_refusal::lost_state ||
                                 why->why == adapters::hello_refusal::lost_disk;
    std::string const text = (is_about_itself ? "" : "it rejects this node: ") + to_text(*why);
    node_id const sender = link.dialled ? *link.dialled : link.hello->from.node;
    bool const counts = !stops && (node != node_id{} || !check_access(link, sender));
    links_.close(link);
    if (node != node_id{}) expect_absence();
    if (node != node_id{})
      handler_.on_disconnected(node, stops ? adapters::parting::goodbye : adapters::parting::broken,
                               text);
    if constexpr (extends_hello) {
      if (!links_.is_stopped() && counts) handler_.on_rejection(*why, link.dialled.value_or(node));
    } else if constexpr (requires { handler_.on_refusal(*why); }) {
      if (!links_.is_stopped() && counts) handler_.on_refusal(*why);
    }
    if (node == node_id{}) refused(link, *why, text);
    return std::nullopt;
  }
  void refused(peer_link const& link, adapters::peer_refusal const& why, std::string const& text) {
    bool const is_wrong_way = why.why == adapters::hello_refusal::wrong_direction;
    if (link.dialled) {
      node_id const node = *link.dialled;
      if (is_connected(node)) return;
      // If this node only greets, the other one dials and learns the same.
      if (why.why >= adapters::hello_refusal::another_history ||
          (!is_greeting(node) && !(is_wrong_way && peers_.at(node).is_refused)))
        report(link, text);
      // Another node may be listening there.
      return links_.back_off(node, !is_wrong_way);
    }
    peer* const known = link.hello ? find(link.hello->from.node) : nullptr;
    if (known != nullptr && is_wrong_way) {
      if (is_connected(link.hello->from.node)) return;
      ++known->wrong_way_dials;
      return links_.hasten(link.hello->from.node);
    }
    if (known != nullptr) known->is_refused = true;
    if (why.why == adapters::hello_refusal::own_id &&
        link.hello->from.founders == adapters::detail::probe_founders)
      return;
    report(link, text);
  }
  void on_late(peer_link& link) override {
    std::uint64_t const limit = links_.options().hello_timeout.ns / 1'000'000;
    if (!link.dialled)
      refuse(link, adapters::refused_for(adapters::hello_refusal::no_hello, 0, limit));
  }
  void on_handshake_failed(peer_link const& link, link_stage before,
                           std::string const& reason) override {
    if (link.dialled) {
      if (!is_connected(*link.dialled)) on_dial_failed(*link.dialled, reason);
    } else {
      bool const is_frame = before == link_stage::hello_awaited && !link.is_refused_by_tls();
      report(link, is_frame ? "handshake not completed: " + reason : reason);
    }
  }
  void on_dial_failed(node_id node, std::string const& reason) override {
    if (is_greeting(node)) return;
    std::string const at = to_text(links_.address_of(node));
    bool const is_due = reports_.is_due(at, reason, host_.now());
    if (!std::exchange(peers_.at(node).is_in_trouble, true) || is_due)
      handler_.on_unreachable(node, at + ": " + reason);
  }
  void on_down(node_id node, std::string const& reason) override {
    expect_absence();
    handler_.on_disconnected(node, adapters::parting::broken, reason);
  }
  void on_local_problem(std::string const& reason, bool is_shortage) override {
    had_shortage_ = had_shortage_ || is_shortage;
    if (reports_.is_due("*", reason, host_.now())) handler_.on_refused("*", reason);
  }
  void report(peer_link const& link, std::string const& reason) {
    std::string const who = link.dialled ? "node " + std::to_string(link.dialled->value) + " at " +
                                               to_text(links_.address_of(*link.dialled))
                                         : link.address + ":" + std::to_string(link.port);
    if (reports_.is_due(link.dialled ? who : link.address, reason, host_.now()))
      handler_.on_refused(who, reason);
  }

  alarm_queue& host_;
  adapters::peer_identity self_;
  std::optional<adapters::peer_address> own_address_;
  std::uint32_t version_;
  Handler& handler_;
  std::map<node_id, peer> peers_;
  peer_links links_;
  alarm_queue::alarm unmet_alarm_{host_, [this] { look_for_unmet(); }};
  alarm_queue::alarm absent_alarm_{host_, [this] { greet_absent(); }};
  alarm_queue::alarm loopback_alarm_{host_, [this] { deliver_to_self(); }};
  alarm_queue::alarm reconnect_alarm_{host_, [this] { close_reconnecting(); }};
  std::vector<node_id> reconnecting_;
  std::vector<loopback_message> loopback_;
  report_once reports_;
  shared_checksum checksum_;
  bool has_told_unmet_ = false;
  bool had_shortage_ = false;  // since the last check for unmet peers, which are then not to blame
  bool follows_log_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
