// SPDX-License-Identifier: BSL-1.0
// The handler of a `peer_table` that belongs to a `cluster_member`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/plain/space_exchange.hpp"
#include "synod/runtime/wire/peer_link.hpp"
#include "synod/wire/peer_handler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A friend of `Member`.
template <class Member>
struct member_peers {
  Member& member;

  bool has_leader() const noexcept { return member.has_leader(); }
  /// Older programs are rejected.
  std::uint32_t protocol() const noexcept { return member.protocol(); }
  bool has_entries() const { return !is_unused(member.log_); }

  void on_message(node_id from, auto const& message, payload entries) noexcept {
    if (member.group_.lacks_room_for(message, member.host_.driver().log_weight())) return;
    member.received(from, message, entries);
  }
  void on_forwarded(node_id from, forwarded_request const& what,
                    std::span<std::byte const> bytes) noexcept {
    if (what.type == forwarded_type::history) {
      std::uint64_t const before = member.members_.changes();
      member.guard_->receive_claim(from, bytes);
      if (before != member.members_.changes() || member.members_.is_applicant(from)) member.wake();
    } else if (what.type == forwarded_type::state_check) {
      member.group_host_.receive(member.group_, from, bytes, member.now());
      member.wake();
    } else if (what.type == forwarded_type::space) {
      member.group_host_.space.receive(from, space_exchange::read(what));
      member.owner_.happened();
    } else if (what.type == forwarded_type::access) {
      member.guard_->access().receive(*member.table_, from, what, bytes, member.nodes());
    } else if (what.type == forwarded_type::hand_over) {
      member.hand_over({what.number});
      member.wake();
    } else if (is_between_hosts(what.type)) {
      member.received_for_host(from, what, bytes);
    } else {
      member.forwarded(from, what, bytes);
    }
  }
  void on_connected(node_id peer, life in) noexcept { member.connected(peer, in); }
  void on_disconnected(node_id peer, adapters::parting how, std::string_view why) noexcept {
    member.disconnected(peer, how, why);
  }
  void on_unreachable(node_id peer, std::string_view why) noexcept {
    member.reports_.unreachable(peer, why);
  }
  void on_unmet(std::span<node_id const> nodes) noexcept {
    member.reports_.unmet(nodes, member.own_location());
  }
  void on_refused(std::string_view who, std::string_view why) noexcept {
    member.reports_.refused(who, why);
  }
  void on_rejection(adapters::peer_refusal const& why, node_id dialed) noexcept {
    member.guard_->rejected(why, dialed);
  }

  std::vector<std::byte> hello_extension(node_id to) const { return member.guard_->claim_for(to); }
  std::optional<adapters::peer_refusal> inspect_hello(adapters::peer_hello const& hello,
                                                      std::vector<disk_sighting> seen,
                                                      std::span<std::byte const> extension) {
    return member.guard_->inspect(hello, std::move(seen), extension);
  }
  void on_listed(adapters::peer_location const& node) {
    member.guard_->access().add(*member.table_, node);
  }
  std::optional<adapters::peer_refusal> check_access(peer_link const& link, node_id node) const {
    return member.guard_->access().check(link, node);
  }
  bool succeeds(std::span<std::byte const> extension) const {
    return member.guard_->succeeds(extension);
  }
  void on_rejected_hello(adapters::peer_hello const& hello, std::span<std::byte const> extension,
                         adapters::hello_refusal why) {
    member.guard_->rejects(hello, extension, why);
  }
  std::optional<std::uint64_t> incarnation_of(node_id peer) noexcept {
    // A log that has failed still shows notes that it could not store.
    return member.log_.failure() ? std::nullopt : noted_incarnation(member.log_, peer);
  }
  bool record_incarnation(node_id peer, std::uint64_t incarnation) noexcept {
    return note_incarnation(member.log_, peer, incarnation).code == errc::ok;
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
