// SPDX-License-Identifier: BSL-1.0
// Keeps a joining node from being elected until it has what was committed when it joined. Earlier
// configurations may name its ID as a voter, but they mean a previous holder of that ID.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <charconv>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/node/node_notes.hpp"
#include "synod/raft/message.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// A log index in decimal.
inline constexpr std::string_view joined_at_note = "joined at";

class join_barrier {
 public:
  explicit join_barrier(any_log& log) : log_(log) {
    std::string const noted = log.note(joined_at_note).value_or("");
    (void)std::from_chars(noted.data(), noted.data() + noted.size(), joined_at_.value);
  }

  /// Whether the replica may handle this message. An empty node hears only leaders.
  template <class Message>
  bool accepts([[maybe_unused]] Message const& message) {
    if constexpr (std::same_as<Message, raft::message>) {
      is_passed_ = is_passed_ || reaches(joined_at_);
      if (SYNOD_MUTANT(reused_ids_lead_early, is_passed_, reaches({1}))) return true;
      using type = raft::message_type;
      // It still votes: the leader may promote it while the last entries are in flight.
      if (reaches({1}))
        return message.type != type::pre_vote_reply && message.type != type::vote_reply;
      if (message.type != type::append) return message.type == type::snapshot;
      if (message.commit > joined_at_) record(message.commit);
    }
    return true;
  }
  /// For a node that leads, as it does after a forced recovery of its partial log.
  void lift() {
    if (!std::exchange(is_passed_, true) && !reaches(joined_at_)) record({1});
  }

 private:
  bool reaches(log_index index) const noexcept {
    return log_.base().index >= index || log_.run_at(index).has_value();
  }
  void record(log_index index) {
    joined_at_ = index;
    // A failure stops the node before it stores an entry.
    (void)write_note(log_, joined_at_note, std::to_string(index.value));
  }

  any_log& log_;
  log_index joined_at_{1};
  bool is_passed_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
