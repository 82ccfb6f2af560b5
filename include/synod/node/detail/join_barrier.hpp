// SPDX-License-Identifier: BSL-1.0
// Stores what was committed when this node joined, before it stores any entry.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/node/node_notes.hpp"
#include "synod/raft/detail/join_position.hpp"
#include "synod/raft/message.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// The core does not campaign below that position (raft/detail/join_position.hpp). It still votes,
/// because the leader may promote it while the last entries are in flight, but only for a node
/// that has reached that position.
class join_barrier {
 public:
  explicit join_barrier(any_log& log)
      : log_(log), joined_at_(synod::detail::stored_join_position(log)) {}

  /// Whether the replica may handle this message. An empty node hears only leaders.
  template <class Message>
  bool accepts([[maybe_unused]] Message const& message) {
    if constexpr (std::same_as<Message, raft::message>) {
      has_entries_ = has_entries_ || log_.base().index != log_index{} || log_.run_at({1});
      if (has_entries_) return !is_obsolete_candidate(message);
      using type = raft::message_type;
      if (message.term < joined_at_.ballot) return false;
      if (message.type != type::append) return message.type == type::snapshot;
      // A new leader's commit index may predate the removal of the previous holder; its first probe
      // does not. It repeats that probe until it gets a reply.
      if (SYNOD_MUTANT(joins_at_stale_commit, message.commit < message.position.index, false))
        return false;
      if (message.commit > joined_at_.index) record({message.commit, message.term});
    }
    return true;
  }

 private:
  /// Such a node may count this one as the previous holder of its ID, in an old configuration.
  bool is_obsolete_candidate(raft::message const& message) const {
    if (SYNOD_MUTANT(joiners_elect_obsolete_nodes, message.type != raft::message_type::pre_vote,
                     true))
      return false;
    bool const has_caught_up =
        joined_at_.index <= log_.base().index || log_.run_at(joined_at_.index);
    return !has_caught_up && synod::detail::is_replaying_history(log_, message.position);
  }
  void record(log_position at) {
    joined_at_ = at;
    // A failure stops the node before it stores an entry.
    (void)write_note(log_, synod::detail::joined_at_note,
                     std::to_string(at.index.value) + " " + std::to_string(at.ballot.value));
  }

  any_log& log_;
  log_position joined_at_;
  bool has_entries_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
