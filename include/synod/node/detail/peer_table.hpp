// SPDX-License-Identifier: BSL-1.0
// All connections of a node: who is accepted, who is dialled, and who is spoken to.
// long because each of them may become any other one
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/node/detail/cluster_node.hpp"
#include "synod/node/redial_pause.hpp"
#include "synod/node/report_once.hpp"
#include "synod/wire/peer_handler.hpp"
#include "synod/wire/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

template <class Message, class Handler>
class peer_table final : private link_events {
 public:
  using connection = peer_link;

  peer_table(cluster_node& host, peer_identity self, peer_options const& chosen,
             std::vector<peer_location> const& nodes, Handler& handler)
      : host_(host),
        self_(std::move(self)),
        options_(chosen),
        handler_(handler),
        network_(host.driver().make_network(chosen, *this)) {
    for (peer_location const& each : nodes) {
      if (each.node != self_.node) add(each);
    }
  }
  ~peer_table() { stop(); }

  /// One more peer, or another address of one, which is tried in turn with the one before; after
  /// `begin`.
  void meet(peer_location const& at) {
    peer* const known = find(at.node);
    if (at.node == self_.node) return;
    if (known != nullptr && !known->is_guest) {
      if (known->location.at == at.at || known->other_address == at.at) return;
      known->other_address = known->location.at;
    }
    if (known != nullptr) {
      restart_dialing(*known, at);
      known->is_guest = false;
    }
    dial_if_due(known != nullptr ? *known : add(at));
  }
  /// From now on the log tells who belongs to the cluster.
  void follow_log() {
    if (std::exchange(follows_log_, true)) return;
    for (peer& p : peers_) dial_if_due(p);
  }
  void forget_life(node_id node) {
    if (peer* const p = find(node)) p->life.reset();
  }
  /// Closes the node's link and half-done handshakes after the current event. It may connect again.
  void reconnect(node_id node) {
    reconnecting_.push_back(node);
    reconnect_alarm_.set({});
  }
  void set_founders(std::string founders) { self_.founders = std::move(founders); }
  std::string founders_of(node_id node) {
    connection const* const link = open_link(node);
    return link == nullptr ? std::string() : link->hello->from.founders;
  }
  template <class IsGone>
  void part_with_all(IsGone&& is_gone) {
    for (peer& p : peers_) {
      if (p.is_guest || !is_gone(p.location.node)) continue;
      p.is_guest = true;
      restart_dialing(p, p.location);
    }
  }
  std::size_t connected() const noexcept {
    auto const is_linked = [](peer const& p) { return p.link != nullptr; };
    return static_cast<std::size_t>(std::count_if(peers_.begin(), peers_.end(), is_linked));
  }

  std::optional<std::string> listen(peer_address const& at) { return network_->listen(at); }
  std::uint16_t port() const { return network_->port(); }

  void begin() {
    network_->start_accepting();
    for (peer& p : peers_) dial(p);  // also who has to dial: to say that this node is there
    unmet_alarm_.set(now() + options_.unmet_after);
  }

  /// Closes an open link, tells the peer why, and calls the handler's `on_disconnected`.
  void disconnect(node_id node, peer_refusal const& why) {
    connection* const link = open_link(node);
    if (link == nullptr) return;
    link->close_with(frame_kind::refusal, why);
    lost(*find(node), to_text(why));
  }

  /// Closes all links. The handler is not called any more.
  void stop() {
    if (std::exchange(is_stopped_, true)) return;
    network_->stop();
    unmet_alarm_.cancel();
    redial_alarm_.cancel();
    loopback_alarm_.cancel();
    reconnect_alarm_.cancel();
    for (peer& p : peers_) {
      if (p.link)
        p.link->close_with(frame_kind::refusal, peer_refusal{hello_refusal::stops, {}, {}});
    }
    for (auto const& c : strangers_) c->flush_and_close();  // a fenced node still says why
    strangers_.clear();
  }

  peer_table& sender() noexcept { return *this; }
  bool send(node_id to, Message const& message, payload entries) {
    if (to == self_.node) return send_to_self(message, entries);
    connection* const link = open_link(to);
    return link != nullptr &&
           link->send(2, frame_kind::message, entries.bytes, entries.entries, message);
  }

  bool send(node_id to, forwarded_request const& what, std::span<std::byte const> bytes) {
    connection* const link = open_link(to);
    return link != nullptr && link->send(1, frame_kind::forwarded, bytes, what);
  }

  bool is_connected(node_id node) noexcept { return open_link(node) != nullptr; }
  std::uint32_t protocol_of(node_id node) noexcept {
    connection const* const link = open_link(node);
    return link == nullptr ? 0 : link->hello->protocol;
  }
  /// The node must be connected.
  peer_identity const& identity_of(node_id node) noexcept { return open_link(node)->hello->from; }
  std::vector<node_id> connected_peers() const {
    std::vector<node_id> all;
    for (peer const& p : peers_) {
      if (p.link) all.push_back(p.location.node);
    }
    return all;
  }
  std::string about(node_id node) {
    connection const* const link = open_link(node);
    return link == nullptr ? std::string() : printable(link->hello->from.about);
  }

 private:
  // --- link_events ---

  void on_accepted(connection& c) override {
    make_room_for_strangers();
    strangers_.push_back(c.shared());
  }

  void on_accept_failed(std::string const& reason) override {
    had_shortage_ = true;
    report("*", "cannot accept: " + reason);
  }

  void on_local_shortage(node_id node, std::string const& reason) override {
    had_shortage_ = true;
    peer& p = *find(node);
    p.is_dialling = false;
    if (!p.link) turn_to_other_address(p);
    dial_again(p);
    report("*", reason);
  }

  void on_dialled(node_id node, connection& c) override {
    find(node)->is_dialling = false;
    c.dialled = node;
    strangers_.push_back(c.shared());
    say_hello(c, node);
  }

  void on_dial_failed(node_id node, std::string const& reason) override {
    find(node)->is_dialling = false;
    attempt_failed(node, reason);
  }
  // After a failed handshake, the next dial may already be in progress.
  void attempt_failed(node_id node, std::string const& reason) {
    peer& p = *find(node);
    if (p.link) return;  // it has come meanwhile
    if (!is_greeting(p)) unreachable(p, reason);
    turn_to_other_address(p);
    dial_again(p);
  }

  std::optional<error> on_frame(connection& c, frame_kind kind,
                                std::span<std::byte const> body) override {
    switch (kind) {
      case frame_kind::hello: return on_hello(c, body);
      case frame_kind::ready:
        if (c.stage != link_stage::ready_awaited) break;
        open(c);
        return std::nullopt;
      case frame_kind::refusal:
        if (c.stage == link_stage::hello_awaited) break;  // this node has said nothing yet
        return on_refusal(c, body);
      case frame_kind::alive:
        if (c.stage != link_stage::open) break;
        return std::nullopt;
      case frame_kind::message:
        if (c.stage != link_stage::open) break;
        if (auto const in = read_message<Message>(body)) {
          handler_.on_message(c.hello->from.node, in->message, in->entries);
          return std::nullopt;
        } else {
          return unless_newer(c, in.error());
        }
      case frame_kind::forwarded:
        if (c.stage != link_stage::open) break;
        if (auto const in = read_forwarded(body)) {
          detail::notify_forwarded(handler_, c.hello->from.node, in->what, in->bytes);
          return std::nullopt;
        } else {
          return unless_newer(c, in.error());
        }
    }
    return error{errc::bad_input, "frame: unexpected kind", 0};
  }

  void on_late(connection& c) override {
    peer_refusal const late =
        refused_for(hello_refusal::no_hello, 0, options_.hello_timeout.ns / 1'000'000);
    if (c.stage != link_stage::refused && !c.dialled) return refuse(c, late);
    bool const is_told = c.stage == link_stage::refused;
    c.close();
    forget(c);
    if (!is_told) attempt_failed(*c.dialled, to_text(late));
  }

  void on_end(connection& c, link_stage before, std::string const& reason) override {
    if (before == link_stage::open) return lost(*find(c.hello->from.node), reason);
    forget(c);
    if (before == link_stage::refused) return;
    if (c.dialled) {
      attempt_failed(*c.dialled, reason);
    } else {
      bool const is_frame = before == link_stage::hello_awaited && !c.is_refused_by_tls();
      report(c, is_frame ? "handshake not completed: " + reason : reason);
    }
  }

  struct peer {
    peer_location location;
    std::optional<peer_address> other_address;  // that it had before, or still has
    redial_pause pause;
    std::optional<instant> redial_at;
    std::shared_ptr<connection> link;   // open
    std::optional<synod::life> life;    // the latest that was met
    std::uint64_t process = 0;          // of that life
    bool is_dialling = false;           // or waits for its next dial
    bool is_refused = false;            // or refuses, when it dials: that says more than who dials
    bool is_in_trouble = false;         // dialled in vain, and that was told
    std::uint64_t wrong_way_dials = 0;  // of that node, since the last connection
    bool is_guest = false;  // has left, or is not known yet: it may come, and is not dialled
  };

  static constexpr bool extends_hello =
      requires(Handler& host) { host.hello_extension(node_id{}); };

  struct loopback_message {
    Message message;
    std::uint32_t entries = 0;
    std::vector<std::byte> bytes;
  };

  void restart_dialing(peer& p, peer_location const& to) {
    network_->cancel_dial(to.node);
    p.location = to;
    p.pause = {options_.least_pause, options_.longest_pause, mix64(options_.seed + to.node.value)};
    p.redial_at.reset();
    p.is_dialling = false;
  }
  void turn_to_other_address(peer& p) {
    if (p.other_address) std::swap(p.location.at, *p.other_address);
  }
  peer& add(peer_location const& each) {
    peer& p = peers_.emplace_back();
    restart_dialing(p, each);
    return p;
  }

  // Of two nodes that know each other, the one with the lower id dials. Where the log tells the
  // nodes, the other may not know this one yet, so both dial; who knows better refuses the higher
  // id.
  bool has_to_dial(peer const& p) const {
    return !p.is_guest && !p.link && (self_.node < p.location.node || follows_log_);
  }
  // Whatever its id. An address in the log may be wrong, and to mend it takes a quorum: who keeps
  // coming while this node does not reach it is let in.
  bool may_dial_us(peer const& p) const {
    return p.is_guest ||
           SYNOD_MUTANT(wrong_addresses_part_nodes, follows_log_ && p.wrong_way_dials >= 2, false);
  }
  // Whether a dial in vain means nothing: the other side dials, and still has time to.
  bool is_greeting(peer const& p) const {
    return self_.node > p.location.node && (p.life || !has_told_unmet_);
  }
  void dial(peer& p) {
    if (!is_stopped_ && !std::exchange(p.is_dialling, true)) network_->dial(p.location);
  }
  void dial_if_due(peer& p) {
    if (has_to_dial(p)) dial(p);
  }

  peer* find(node_id node) noexcept {
    for (peer& p : peers_) {
      if (p.location.node == node) return &p;
    }
    return nullptr;
  }

  connection* open_link(node_id node) noexcept {
    peer* const p = find(node);
    return p == nullptr ? nullptr : p->link.get();
  }

  // Who has not said who it is for longest makes room: a peer needs a moment only.
  void make_room_for_strangers() {
    auto const is_accepted = [](auto const& c) { return !c->dialled; };
    auto const count = std::count_if(strangers_.begin(), strangers_.end(), is_accepted);
    if (static_cast<std::size_t>(count) < options_.max_half_open) return;
    auto const oldest = std::find_if(strangers_.begin(), strangers_.end(), is_accepted);
    (*oldest)->close();
    strangers_.erase(oldest);
    report("*", "more than " + std::to_string(options_.max_half_open) +
                    " connections have not completed the handshake: closing the oldest");
  }

  // A core may speak to itself: that takes a turn of the loop, like everything else.
  bool send_to_self(Message const& message, payload entries) {
    if (is_stopped_) return false;
    loopback_.push_back({message, entries.entries, {entries.bytes.begin(), entries.bytes.end()}});
    loopback_alarm_.set({});
    return true;
  }
  void deliver_to_self() {
    for (loopback_message const& each : std::exchange(loopback_, {})) {
      if (!is_stopped_) handler_.on_message(self_.node, each.message, {each.bytes, each.entries});
    }
  }

  void say_hello(connection& c, node_id to) {
    peer_hello hello;
    hello.from = self_;
    hello.to = to;
    std::vector<std::byte> extension;
    if constexpr (extends_hello) extension = handler_.hello_extension(to);
    c.send(2, frame_kind::hello, extension, hello);
  }
  // What only later versions know is as if lost: they say nothing so that cannot be repeated.
  static std::optional<error> unless_newer(connection const& c, error const& unreadable) {
    if (c.hello->protocol > protocol_version) return std::nullopt;
    return unreadable;
  }

  std::optional<error> on_hello(connection& c, std::span<std::byte const> body) {
    if (c.stage != link_stage::hello_sent && c.stage != link_stage::hello_awaited) {
      return error{errc::bad_input, "frame: a second hello", 0};
    }
    auto const hello = read_hello(body);
    if (!hello) return hello.error();
    c.hello = *hello;
    auto const extension = body.subspan(std::min(encoded_size(*hello), body.size()));
    c.hello_extension.assign(extension.begin(), extension.end());
    if (auto const refused = judge(c)) {
      refuse(c, *refused);
    } else if (!is_recorded(hello->from)) {
      refuse(c, refused_for(hello_refusal::not_recorded, hello->from.incarnation, 0));
    } else if (c.dialled) {
      c.send(2, frame_kind::ready, {});
      open(c);
    } else {
      c.stage = link_stage::ready_awaited;
      say_hello(c, hello->from.node);
    }
    return std::nullopt;
  }

  bool is_recorded(peer_identity const& who) {
    return handler_.incarnation_of(who.node) ||
           handler_.record_incarnation(who.node, who.incarnation);
  }

  std::optional<peer_refusal> judge(connection const& c) {
    peer_identity const& from = c.hello->from;
    peer const* const p = find(from.node);
    std::optional<known_peer> known;
    if (p != nullptr) {
      known = known_peer{handler_.incarnation_of(from.node), p->life, p->process, may_dial_us(*p)};
    } else if (!self_.founders.empty() && may_belong_together(from, self_)) {  // it came later
      known = known_peer{handler_.incarnation_of(from.node), {}, 0, true};
    }
    std::optional<peer_refusal> refused = adapters::judge(*c.hello, self_, c.dialled, known);
    if constexpr (requires { handler_.protocol(); }) {
      if (handler_.protocol() > c.hello->protocol) return another_protocol(*c.hello);
    }
    if (refused && refused->why == hello_refusal::wrong_direction) {
      refused->expected = to_text(p->location.at);
    }
    if constexpr (requires { handler_.has_leader(); }) {
      if (refused && refused->why == hello_refusal::other_members &&
          (!handler_.has_leader() || c.hello->to != self_.node)) {
        refused->why = hello_refusal::other_founders;
      }
    }
    if constexpr (extends_hello) {
      if (refused && refused->why != hello_refusal::another_incarnation &&
          refused->why != hello_refusal::wrong_direction)
        return refused;
      auto verdict = handler_.inspect_hello_extension(c.hello_extension);
      bool const is_about_disks = verdict && verdict->why == hello_refusal::another_history &&
                                  verdict->found.starts_with("node ");
      if (is_about_disks && known &&
          known->incarnation.value_or(from.incarnation) != from.incarnation) {  // the better advice
        return refused_for(hello_refusal::another_incarnation, from.incarnation,
                           *known->incarnation);
      }
      if (verdict && (!refused || refused->why == hello_refusal::wrong_direction)) return verdict;
    }
    return refused;
  }

  // Another connection of the same node may have come in between, so it is judged again; but not
  // who has to dial, since this node may have got to know the other one just now.
  void open(connection& c) {
    auto const refused = judge(c);
    if (refused && refused->why != hello_refusal::wrong_direction) return refuse(c, *refused);
    peer_identity const& from = c.hello->from;
    peer* const met = find(from.node);
    peer& p = met != nullptr ? *met : add({from.node, {}});
    if (met == nullptr) p.is_guest = true;
    if (p.link) {
      p.link->close();
      p.link.reset();
      handler_.on_disconnected(from.node, parting::broken, "the node reconnected");
    }
    p.link = c.shared();
    p.life = from.life;
    p.process = from.process;
    p.is_in_trouble = false;
    p.wrong_way_dials = 0;
    forget(c);
    c.open();
    p.pause.reset();
    handler_.on_connected(from.node, from.life);
  }

  void lost(peer& p, std::string const& reason, parting how = parting::broken) {
    p.link.reset();
    dial_again(p);
    handler_.on_disconnected(p.location.node, how, reason);
  }

  void close_reconnecting() {
    for (node_id const node : std::exchange(reconnecting_, {})) {
      std::erase_if(strangers_, [&](auto const& c) {
        if (c->stage != link_stage::ready_awaited || c->hello->from.node != node) return false;
        c->close();
        return true;
      });
      connection* const link = open_link(node);
      if (is_stopped_ || link == nullptr) continue;
      link->flush_and_close();
      lost(*find(node), "reconnecting, because its ID has joined again");
    }
  }

  void dial_again(peer& p) {
    if (has_to_dial(p) && !std::exchange(p.is_dialling, true)) redial(p, now() + p.pause.next());
  }
  void redial(peer& p, instant at) {
    p.redial_at = at;
    if (!is_stopped_) redial_alarm_.set(at);
  }
  void redial_due_peers() {
    for (peer& p : peers_) {
      if (!p.redial_at) continue;
      if (now() < *p.redial_at) {
        redial_alarm_.set(*p.redial_at);
      } else {
        p.redial_at.reset();
        network_->dial(p.location);
      }
    }
  }

  // Who should dial this node and was never met may not know it, or have another address of it. It
  // refuses a node that dials the wrong way, and says by that what it knows.
  void look_for_unmet() {
    has_told_unmet_ = true;
    std::vector<node_id> unmet;
    for (peer& p : peers_) {
      if (p.life || p.is_guest) continue;
      unmet.push_back(p.location.node);
      dial(p);
    }
    if (unmet.empty()) return;
    unmet_alarm_.set(now() + report_once::quiet);
    if (!std::exchange(had_shortage_, false)) handler_.on_unmet(unmet);
  }

  void refuse(connection& c, peer_refusal const& why) {
    c.send(2, frame_kind::refusal, {}, why);
    c.end_gently();
    refused(c, why, "refused: " + to_text(why));
  }

  std::optional<error> on_refusal(connection& c, std::span<std::byte const> body) {
    auto const why = decode<peer_refusal>(body);
    if (!why) return why.error();
    bool const was_open = c.stage == link_stage::open;
    bool const stops = why->why == hello_refusal::stops;
    bool const is_about_itself = stops || why->why >= hello_refusal::lost_state;
    std::string const text = (is_about_itself ? "" : "it rejects this node: ") + to_text(*why);
    c.close();
    forget(c);
    if (was_open) lost(*find(c.hello->from.node), text, stops ? parting::goodbye : parting::broken);
    if constexpr (requires { handler_.on_refusal(*why); }) {
      if (!is_stopped_ && !(was_open && stops)) handler_.on_refusal(*why);
    }
    if (!was_open) refused(c, *why, text);
    return std::nullopt;
  }

  // Who is there and refuses, or is refused, will hardly change its mind soon.
  void refused(connection& c, peer_refusal const& why, std::string const& text) {
    bool const is_wrong_way = why.why == hello_refusal::wrong_direction;
    if (c.dialled) {
      peer& p = *find(*c.dialled);
      if (p.link) return;  // it has come meanwhile
      // Where this node only greets, the other one dials, and gets to know the same.
      if (why.why >= hello_refusal::another_history ||
          (!is_greeting(p) && !(is_wrong_way && p.is_refused)))
        report(c, text);
      // It may be somebody else who listens there.
      if (SYNOD_MUTANT(refusals_keep_the_address, !is_wrong_way, false)) turn_to_other_address(p);
      p.pause.lengthen();
      return dial_again(p);
    }
    peer* const p = c.hello ? find(c.hello->from.node) : nullptr;
    if (p != nullptr && is_wrong_way) {
      if (p->link) return;
      ++p->wrong_way_dials;
      p->pause.reset();
      if (p->redial_at) redial(*p, {});
      return;
    }
    if (p != nullptr) p->is_refused = true;
    report(c, text);
  }

  void unreachable(peer& p, std::string const& reason) {
    bool const is_due = reports_.is_due(to_text(p.location.at), reason, now());
    if (p.is_in_trouble && !is_due) return;
    p.is_in_trouble = true;
    handler_.on_unreachable(p.location.node, to_text(p.location.at) + ": " + reason);
  }

  void report(connection const& c, std::string const& reason) {
    std::string who = c.address + ":" + std::to_string(c.port);
    if (c.dialled) {
      who = "node " + std::to_string(c.dialled->value) + " at " +
            to_text(find(*c.dialled)->location.at);
    }
    if (reports_.is_due(c.dialled ? who : c.address, reason, now())) {
      handler_.on_refused(who, reason);
    }
  }
  void report(std::string const& who, std::string const& reason) {
    if (reports_.is_due(who, reason, now())) handler_.on_refused(who, reason);
  }

  void forget(connection const& c) {
    std::erase_if(strangers_, [&](auto const& each) { return each.get() == &c; });
  }

  instant now() const noexcept { return host_.now(); }

  cluster_node& host_;
  peer_identity self_;
  peer_options options_;
  Handler& handler_;
  std::shared_ptr<peer_network> network_;
  cluster_node::alarm unmet_alarm_{host_, [this] { look_for_unmet(); }};
  cluster_node::alarm redial_alarm_{host_, [this] { redial_due_peers(); }};
  cluster_node::alarm loopback_alarm_{host_, [this] { deliver_to_self(); }};
  cluster_node::alarm reconnect_alarm_{host_, [this] { close_reconnecting(); }};
  std::vector<node_id> reconnecting_;
  std::vector<loopback_message> loopback_;
  std::deque<peer> peers_;  // a handler may add one while a reference to another is in use
  std::vector<std::shared_ptr<connection>> strangers_;  // not open, the oldest first
  report_once reports_;
  bool has_told_unmet_ = false;
  bool had_shortage_ = false;  // since the last check for unmet peers, which are then not to blame
  bool follows_log_ = false;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
