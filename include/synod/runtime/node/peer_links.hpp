// SPDX-License-Identifier: BSL-1.0
// The connections of a node or a client: dialing, backoff, pending handshakes, and at most one
// established link for each peer. A `link_protocol` decides what is said on them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/wire/peer_link.hpp"
#include "synod/runtime/wire/redial_pause.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// No `peer_links` function calls these before it returns, except `fail`.
class link_protocol {
 public:
  /// Whether the peer is dialed again after a failure.
  virtual bool wants_link(node_id) const { return false; }
  /// Pending handshakes that are allowed beyond `peer_options::max_half_open`.
  virtual std::size_t expected_handshakes() const { return 0; }
  virtual void on_accepted(peer_link&) {}
  /// `peer_link::dialled` names the peer.
  virtual void on_dialed(peer_link&) {}
  /// An error ends the link.
  virtual std::optional<error> on_frame(peer_link&, frame_kind, std::span<std::byte const>) = 0;
  /// The link is not open in time, and is about to be closed.
  virtual void on_late(peer_link&) {}
  /// A link has ended before it was established. Not called for one that was rejected.
  virtual void on_handshake_failed(peer_link const&, link_stage before,
                                   std::string const& reason) = 0;
  virtual void on_dial_failed(node_id, std::string const& /*reason*/) {}
  virtual void on_down(node_id, std::string const& reason) = 0;
  /// This host cannot accept or dial. `is_shortage`: it lacks descriptors, memory or ports.
  virtual void on_local_problem(std::string const& reason, bool is_shortage) = 0;

 protected:
  ~link_protocol() = default;
};

class peer_links final : private link_events {
 public:
  /// The references outlive this object.
  peer_links(alarm_queue& host, adapters::peer_options const& options, link_protocol& protocol)
      : host_(host),
        options_(options),
        protocol_(protocol),
        network_(host.driver().make_network(options_, *this)) {}
  peer_links(peer_links const&) = delete;
  peer_links& operator=(peer_links const&) = delete;
  ~peer_links() { stop(); }

  peer_network& network() const noexcept { return *network_; }
  adapters::peer_options const& options() const noexcept { return options_; }
  bool is_stopped() const noexcept { return is_stopped_; }

  /// Closes all links, after sending what is queued if that needs no waiting. No event follows.
  void stop() {
    if (std::exchange(is_stopped_, true)) return;
    network_->stop();
    auto const close = [](std::shared_ptr<peer_link> const& link) {
      link->flush_and_close();
      link->charge_to(nullptr);
      link->attachment.reset();
    };
    for (auto& [node, each] : peers_) {
      each.redial.cancel();
      if (each.link) close(std::exchange(each.link, nullptr));
    }
    for (auto const& link : std::exchange(pending_, {})) close(link);
    connected_ = 0;
  }

  // --- peers ---

  bool contains(node_id node) const { return peers_.contains(node); }
  /// Adds the peer if it is new, and ends any dial. `other` is tried in turn with `at`.
  void set_address(node_id node, adapters::peer_address const& at,
                   std::optional<adapters::peer_address> other = {}) {
    peer& known = peer_of(node);
    stop_dialing(node);
    known.address = at;
    known.other_address = std::move(other);
  }
  adapters::peer_address const& address_of(node_id node) const { return peers_.at(node).address; }
  bool has_other_address(node_id node) const { return peers_.at(node).other_address.has_value(); }
  bool has_address(node_id node, adapters::peer_address const& at) const {
    return address_of(node) == at || peers_.at(node).other_address == at;
  }
  /// Returns its link, if any, which is pending again: reject or close it.
  peer_link* remove(node_id node) {
    stop_dialing(node);
    auto const gone = peers_.extract(node);
    std::shared_ptr<peer_link> const& link = gone.mapped().link;
    if (!link) return nullptr;
    --connected_;
    link->established = {};
    link->dialled.reset();
    return pending_.emplace_back(link).get();
  }

  // --- dialing ---

  /// Without delay, unless the peer is connected or a dial is in progress.
  void dial(node_id node) {
    peer& to = peers_.at(node);
    if (is_stopped_ || to.link || std::exchange(to.is_dialing, true)) return;
    to.redial.cancel();
    network_->dial({node, to.address});
  }
  /// Likewise, but not during a handshake with it, or in the pause after a failure.
  void dial_if_due(node_id node) {
    if (peers_.at(node).not_before <= host_.now() && !is_greeted(node)) dial(node);
  }
  /// After `delay` and the pause, if the protocol then wants the link.
  void dial_later(node_id node, duration delay = {}) {
    peer& to = peers_.at(node);
    if (!is_stopped_ && !to.link) to.redial.set(std::max(host_.now() + delay, to.not_before));
  }
  /// This side has rejected a link that it dialed.
  void dial_after_pause(node_id node) { retry(node, true); }
  /// The peer has shown that it runs.
  void hasten(node_id node) {
    peer& to = peers_.at(node);
    to.pause.reset();
    if (std::exchange(to.not_before, {}) > host_.now()) dial_later(node);
  }
  /// The peer rejects this side, or is rejected, and will hardly change soon.
  void back_off(node_id node, bool tries_other_address) {
    peers_.at(node).pause.lengthen();
    retry(node, tries_other_address);
  }
  void stop_dialing(node_id node) {
    peer& to = peers_.at(node);
    network_->cancel_dial(node);
    to.redial.cancel();
    to.pause.reset();
    to.not_before = {};
    to.is_dialing = false;
  }

  // --- links ---

  /// Null unless it is established.
  peer_link* link_to(node_id node) const noexcept {
    auto const found = peers_.find(node);
    return found == peers_.end() ? nullptr : found->second.link.get();
  }
  std::size_t connected() const noexcept { return connected_; }
  /// Calls `each(node, link)` for the established links.
  void for_each(auto const& each) const {
    for (auto const& [node, one] : peers_) {
      if (one.link) each(node, *one.link);
    }
  }
  /// Whether a handshake on a dialed link is pending.
  bool is_greeted(node_id node) const {
    return std::ranges::any_of(pending_, [&](auto const& each) { return each->dialled == node; });
  }
  /// Oldest first.
  std::vector<std::shared_ptr<peer_link>> const& pending() const noexcept { return pending_; }

  /// Ends the handshake. The peer, which is added if it is new, has no other link.
  void establish(node_id node, peer_link& link) {
    peer& to = peer_of(node);
    to.link = link.shared();
    to.pause.reset();
    to.redial.cancel();
    std::erase(pending_, to.link);
    link.established = node;
    ++connected_;
  }
  /// The pending link ends once the other side has read the reason.
  static void reject(peer_link& link, adapters::peer_refusal const& why) {
    link.release_lanes();
    link.send(2, frame_kind::refusal, {}, why);
    link.end_gently();
  }
  /// Raises no event. The peer of an established link is dialed again.
  void close(peer_link& link) {
    auto const kept = link.shared();
    auto const attachment = std::exchange(link.attachment, nullptr);
    link.close();
    link.charge_to(nullptr);
    node_id const node = std::exchange(link.established, {});
    if (node == node_id{}) return void(std::erase(pending_, kept));
    peers_.at(node).link.reset();
    --connected_;
    retry(node, false);
  }
  /// Closes the link as if it had broken.
  void fail(peer_link& link, std::string const& reason) { on_end(link, link.stage, reason); }

 private:
  struct peer {
    peer(peer_links& all, node_id node)
        : pause(all.options_.least_pause, all.options_.longest_pause,
                mix64(all.options_.seed + node.value)),
          redial(all.host_, [&all, node] {
            if (all.protocol_.wants_link(node)) all.dial(node);
          }) {}

    adapters::peer_address address;
    std::optional<adapters::peer_address> other_address;
    redial_pause pause;
    instant not_before;
    alarm_queue::alarm redial;
    std::shared_ptr<peer_link> link;
    bool is_dialing = false;
  };

  peer& peer_of(node_id node) { return peers_.try_emplace(node, *this, node).first->second; }
  void retry(node_id node, bool tries_other_address) {
    auto const found = peers_.find(node);
    if (found == peers_.end() || found->second.link) return;
    peer& to = found->second;
    if (tries_other_address && to.other_address) std::swap(to.address, *to.other_address);
    to.not_before = host_.now() + to.pause.next();
    if (protocol_.wants_link(node)) dial_later(node);
  }
  /// The oldest makes room: a real peer needs only a moment.
  void limit_handshakes() {
    std::size_t const limit = options_.max_half_open + protocol_.expected_handshakes();
    auto const is_accepted = [](auto const& each) { return !each->dialled; };
    if (pending_.size() < limit ||
        static_cast<std::size_t>(std::ranges::count_if(pending_, is_accepted)) < limit)
      return;
    close(**std::ranges::find_if(pending_, is_accepted));
    protocol_.on_local_problem("more than " + std::to_string(limit) +
                                   " connections have not completed the handshake: closing the "
                                   "oldest",
                               false);
  }

  void on_accepted(peer_link& link) override {
    limit_handshakes();
    pending_.push_back(link.shared());
    protocol_.on_accepted(link);
  }
  void on_accept_failed(std::string const& reason) override {
    protocol_.on_local_problem("cannot accept: " + reason, true);
  }
  void on_dialled(node_id node, peer_link& link) override {
    peers_.at(node).is_dialing = false;
    link.dialled = node;
    pending_.push_back(link.shared());
    protocol_.on_dialed(link);
  }
  void on_dial_failed(node_id node, std::string const& reason) override {
    peers_.at(node).is_dialing = false;
    if (link_to(node) == nullptr) protocol_.on_dial_failed(node, reason);
    retry(node, true);
  }
  void on_local_shortage(node_id node, std::string const& reason) override {
    peers_.at(node).is_dialing = false;
    retry(node, true);
    protocol_.on_local_problem(reason, true);
  }
  std::optional<error> on_frame(peer_link& link, frame_kind kind,
                                std::span<std::byte const> body) override {
    if (kind == frame_kind::alive && link.stage == link_stage::open) return std::nullopt;
    return protocol_.on_frame(link, kind, body);
  }
  void on_late(peer_link& link) override {
    if (link.stage != link_stage::refused) {
      protocol_.on_late(link);
      if (link.stage == link_stage::refused) return;
    }
    fail(link, to_text(adapters::refused_for(adapters::hello_refusal::no_hello, 0,
                                             options_.hello_timeout.ns / 1'000'000)));
  }
  void on_end(peer_link& link, link_stage before, std::string const& reason) override {
    auto const kept = link.shared();
    auto const attachment = link.attachment;
    node_id const node = link.established;
    close(link);
    if (node != node_id{}) return protocol_.on_down(node, reason);
    if (before == link_stage::refused) return;
    protocol_.on_handshake_failed(link, before, reason);
    if (link.dialled) retry(*link.dialled, true);
  }

  alarm_queue& host_;
  adapters::peer_options options_;
  link_protocol& protocol_;
  std::shared_ptr<peer_network> network_;
  std::map<node_id, peer> peers_;
  std::vector<std::shared_ptr<peer_link>> pending_;
  std::size_t connected_ = 0;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
