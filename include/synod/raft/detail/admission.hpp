// SPDX-License-Identifier: BSL-1.0
// Whether a node accepts a proposal, a membership change or a leadership transfer, and why not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/rejection.hpp"
#include "synod/raft/members.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/quorums.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/transfer.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Null if this node may append entries.
template <class System, std::size_t N>
rejection const* why_not_leading(raft::state<System, N> const& s) noexcept {
  if (s.role != raft::role::leader)
    return s.deadline ? &rejections::does_not_lead : &rejections::has_stopped;
  return s.successor != node_id{} ? &rejections::hands_over : nullptr;
}

/// The leader that a rejection names. During a transfer, the next one is not known yet.
template <class System, std::size_t N>
std::optional<node_id> whom_to_ask(raft::state<System, N> const& s) noexcept {
  return why_not_leading(s) == &rejections::hands_over ? std::nullopt : s.leader;
}

/// Whether handling this message type may write even if the term is unchanged. Pre-votes never
/// write, but are included: a node that could not persist a vote should not promise one.
bool needs_write(auto const& s, raft::message_type type) noexcept {
  using enum raft::message_type;
  if (type == confirm) return !s.vote;  // `follow_leader` records one
  return type != append_reply && type != confirm_reply && type != snapshot_reply &&
         type < read_index_reply;
}

/// Null if the proposal is accepted.
template <class System, std::size_t N>
SYNOD_ALWAYS_INLINE inline rejection const* rejection_of(raft::state<System, N> const& s,
                                                         propose const& proposal) noexcept {
  if (rejection const* const no = why_not_leading(s)) [[unlikely]]
    return no;
  if (proposal.bytes > s.options.max_message_bytes) [[unlikely]]
    return &rejections::too_many_bytes;
  if (proposal.count > s.options.max_uncommitted) [[unlikely]]
    return &rejections::too_many_entries;
  if (s.writes.full()) [[unlikely]]
    return &rejections::too_many_writes;
  std::uint64_t const last = s.log.last_index().value + proposal.count;
  if (last - s.commit.value > s.options.max_uncommitted || last > max_index) [[unlikely]]
    return &rejections::too_much_uncommitted;
  return nullptr;
}

/// Whether `asked` would be merged with another change whose new voters are still catching up, and
/// one of the two takes a vote away. A configuration does not record who leaves for whom, so
/// withdrawing either would affect the other. Naming such a new voter again extends its change; an
/// extension that takes a vote away must name them all.
template <std::size_t N>
bool depends_on_another_change(basic_membership<N> const& now, basic_membership<N> const& next,
                               basic_change_members<N> const& asked) noexcept {
  bool extends = false, is_other_waiting = false;
  bool adds_votes = false, takes_votes = false, repeats_taking = false, were_votes_taken = false;
  for (group_member const& one : next.members) {
    group_member const* const before = now.find(one.node);
    bool is_named = false;
    for (membership_change const change : asked.changes)
      is_named |= change.node == one.node && change.role != role_change::updated;
    if (one.joining && before != nullptr && before->joining) {
      (is_named ? extends : is_other_waiting) = true;
    } else if (one.retiring && before->retiring) {
      were_votes_taken = true;
      repeats_taking |= is_named;
    } else {
      adds_votes |= one.joining;
      takes_votes |= one.retiring;
    }
  }
  if (!is_other_waiting) return false;
  return takes_votes || (!extends && (repeats_taking || (adds_votes && were_votes_taken)));
}

/// Empty if the change is accepted. `next` is its `first_configuration`.
template <class System, std::size_t N>
std::optional<rejection> rejection_of(raft::state<System, N> const& s,
                                      basic_change_members<N> const& asked,
                                      result<basic_membership<N>> const& next, bool elections_meet,
                                      instant now) noexcept {
  auto const no = [](refusal kind, char const* what) {
    return rejection{kind, {errc::refused, what}};
  };
  if (rejection const* const found = why_not_leading(s)) return *found;
  if (s.writes.full()) return rejections::too_many_writes;
  if (!may_configure(s))
    return no(refusal::full,
              "raft: the last configuration, or this leader's first entry, is not committed yet");
  if (!next && s.in_force.who.is_joint())
    return no(refusal::full, "raft: another change is in its joint configuration");
  bool const must_be_alone = asked.leave == leave_joint::explicitly && !asked.changes.empty();
  if (next ? depends_on_another_change(s.in_force.who, *next, asked)
           : must_be_alone && s.in_force.who.awaits_anybody())
    return no(refusal::full,
              "raft: another change waits for its new voters; wait, withdraw them, or name them as "
              "voters in this change");
  if (!next) return rejection{refusal::impossible, next.error()};
  bool const is_safe = raft::all_steps_are_safe<System>(*next, elections_meet);
  if (!is_safe)
    return no(refusal::impossible, "raft: no safe quorums are known for the new members");
  if (next->is_joint() && !has_live_quorum(s, *next, now))
    return no(refusal::no_quorum, "raft: too few of the old or new voters have replied recently");
  if (next->is_joint() && !new_voters_caught_up(s, *next))
    return no(refusal::no_quorum, "raft: a new voter has not caught up as a learner");
  return std::nullopt;
}

/// Starts the transfer, or says why not.
template <class System, std::size_t N>
std::optional<rejection> try_transfer(raft::state<System, N>& s, node_id to, instant now) noexcept {
  if (rejection const* const no = why_not_leading(s)) return *no;
  group_member const* const member = s.in_force.who.find(to);
  if (to != node_id{} && (to == s.options.self || member == nullptr || !member->incoming)) {
    return rejection{refusal::impossible,
                     {errc::unknown, "raft: the successor must be another voter", to.value}};
  }
  start_transfer(s, to, now);
  if (s.successor == node_id{})
    return rejection{refusal::no_quorum,
                     {errc::refused, "raft: no other voter has replied recently"}};
  heartbeat_at_once(s, now);
  return std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::detail
