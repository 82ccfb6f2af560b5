// SPDX-License-Identifier: BSL-1.0
// For a node that joins while the log has no `member_table`, that is, before protocol 9 is in
// force. Earlier configurations may name its ID as a voter, but mean a previous holder of that ID.
#pragma once

#include <charconv>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/message.hpp"
#include "synod/runtime/node/node_notes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// "INDEX TERM" in decimal: the leader's commit index and term when this node joined.
inline constexpr std::string_view joined_at_note = "joined at";

inline log_position parse_join_position(std::string_view text) noexcept {
  log_position at;
  char const* const first = text.data();
  char const* const end = first + text.size();
  char const* const space = std::from_chars(first, end, at.index.value).ptr;
  if (space != end) std::from_chars(space + 1, end, at.ballot.value);
  return at;
}

/// Stores what was committed when this node joined, before it stores any entry. The node does not
/// campaign below that position. It still votes, because the leader may promote it while the last
/// entries are in flight, but only for a node that has reached that position.
class join_barrier {
 public:
  explicit join_barrier(any_log& log)
      : log_(log), joined_at_(parse_join_position(log.note(joined_at_note).value_or(""))) {}

  /// Whether a log that ends at `last` lacks entries that were committed when this node joined.
  bool is_ahead_of(log_position last) const noexcept {
    // Only a forced recovery puts an entry of a later term below that index.
    if (last.ballot > joined_at_.ballot) return false;
    return last.index < joined_at_.index;
  }

  /// Whether the replica may handle this message. An empty node hears only leaders.
  template <class Message>
  bool accepts(Message const& message) {
    has_entries_ = has_entries_ || log_.base().index != log_index{} || log_.run_at({1});
    if (has_entries_) return !is_obsolete_candidate(message);
    using type = raft::message_type;
    if (message.term < joined_at_.ballot) return false;
    if (message.type != type::append) return message.type == type::snapshot;
    // A new leader's commit index may predate the removal of the previous holder; its first probe
    // does not. It repeats that probe until it gets a reply.
    if (message.commit < message.position.index) return false;
    if (message.commit > joined_at_.index) record({message.commit, message.term});
    return true;
  }

 private:
  /// Such a node may count this one as the previous holder of its ID, in an old configuration.
  bool is_obsolete_candidate(auto const& message) const {
    if (message.type != raft::message_type::pre_vote) return false;
    bool const has_caught_up =
        joined_at_.index <= log_.base().index || log_.run_at(joined_at_.index);
    return !has_caught_up && is_ahead_of(message.position);
  }

  void record(log_position at) {
    joined_at_ = at;
    // A failure stops the node before it stores an entry.
    (void)write_note(log_, joined_at_note,
                     std::to_string(at.index.value) + " " + std::to_string(at.ballot.value));
  }

  any_log& log_;
  log_position joined_at_;
  bool has_entries_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
