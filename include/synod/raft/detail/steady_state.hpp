// SPDX-License-Identifier: BSL-1.0
// Fast paths for a group with a stable leader whose followers are up to date. Not public API.
//
// Each has the same effects as the general rules in append.hpp, from whose parts it is made.
#pragma once

#include <cstddef>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/append.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A leader appends the commands and replicates them. Each follower that has acknowledged all
/// earlier entries gets the same message.
SYNOD_ALWAYS_INLINE inline void append_proposal(auto&& node, propose const& proposal) noexcept {
  auto& s = node.state;
  raft::append_content const all{s.log.last(), s.term, entry_kind::payload, proposal.count};
  log_position const first{next(all.previous.index), s.term};
  // Built before the write: a transport that copies a message right after it was built stalls.
  auto const request = node.seal(node.needs_nothing(), raft::message_type::append,
                                 [&](auto& f) { raft::fill_append(s, all, f); });
  node.append({first, all.last(), entry_kind::payload});
  node.host.appended(proposal.id, first);
  for (std::size_t place = 0; place < s.member_count(); ++place) {
    if (place == s.own_place()) continue;
    progress& peer = s.peers[place];
    if (!s.all_vote || peer.state != replication_state::replicate ||
        peer.match_index != all.previous.index || all.count > s.options.max_in_flight ||
        (all.count != 1 && node.host.storage().fits(first.index, all.last(),
                                                    s.options.max_message_bytes) != all.last()))
        [[unlikely]] {
      raft::replicate_to(node.copy(), place);
    } else if (raft::can_read(node, all)) {
      peer.sent(all.last());
      node.host.send(node.peer(place), request);
    }
  }
}

/// Commands from the known leader that continue the log.
SYNOD_ALWAYS_INLINE inline bool try_append(auto& node, auto const& event, auto const& f) noexcept {
  auto& s = node.state;
  if (f.yes || f.kind != entry_kind::payload || f.count == 0 ||
      !raft::plausible(f, event.entries) || s.role != raft::role::follower ||
      s.leader != event.from || !s.vote || s.writes.full() || s.quorums.contradicts(f) ||
      f.position != s.log.last()) [[unlikely]]
    return false;
  entry_run const added{{next(f.position.index), f.entry_term},
                        {f.position.index.value + f.count},
                        entry_kind::payload};
  raft::become_follower(s, node.now);
  node.append(added);
  raft::accept_append(node, event.from, f, added.last);
  return true;
}

/// An acknowledgement from a follower that is being replicated to.
SYNOD_ALWAYS_INLINE inline bool try_acknowledgement(auto& node, auto const& event,
                                                    auto const& f) noexcept {
  auto& s = node.state;
  if (!f.yes || !raft::plausible(f, event.entries) || s.role != raft::role::leader || !s.all_vote)
      [[unlikely]]
    return false;
  std::size_t const place = s.in_force.who.place_of(event.from);
  if (place == s.member_count() || !s.peers[place].has_replied ||
      s.peers[place].state != replication_state::replicate) [[unlikely]]
    return false;
  s.last_contact[place] = node.now;
  s.peers[place].is_lagging = f.total != 0;
  raft::handle_acknowledgement(node, place, f.position.index);
  return true;
}

/// Returns false, with no effect, if the message `f` of `event` needs the general rules.
SYNOD_ALWAYS_INLINE inline bool try_steady_state(auto&& node, auto const& event,
                                                 auto const& f) noexcept {
  if (f.term != node.state.term || event.from == node.state.options.self) [[unlikely]]
    return false;
  if (f.type == raft::message_type::append) return try_append(node, event, f);
  return f.type == raft::message_type::append_reply && try_acknowledgement(node, event, f);
}

}  // namespace synod::inline SYNOD_ABI::detail
