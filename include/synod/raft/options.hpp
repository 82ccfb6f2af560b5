// SPDX-License-Identifier: BSL-1.0
// The options of a Raft node, checked when it starts.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI::raft {

struct options {
  /// This node's id. A new node needs an id that its group has never used: it replays the old
  /// configurations, and would mistake the votes of an earlier node with that id for its own.
  node_id self;
  /// Seeds the random election time-outs. Nodes may share a seed below 2^32.
  std::uint64_t seed = 0;
  /// Allows a start with an empty log: this node joins a group, whose leader will fill the log.
  bool joins = false;
  /// Whether a leader sends each new commit index at once, instead of with the next append or
  /// heartbeat. This costs one small message per follower and commit.
  bool broadcasts_commits = false;
  /// A follower without a leader for a time drawn from [1, 2) times this value starts an election
  /// (Raft, section 5.2). At least twice the heartbeat; ten times is usual.
  any_duration election_timeout = milliseconds(1000);
  /// A leader sends to every follower at least this often. Not zero.
  any_duration heartbeat = milliseconds(100);
  /// Maximum payload bytes per message, and so per proposal, including length prefixes. Not zero.
  std::uint64_t max_message_bytes = std::uint64_t{1} << 20;
  /// Maximum number of unacknowledged entries per follower. Not zero.
  std::uint32_t max_in_flight = 8192;
  /// Maximum number of uncommitted entries on a leader; further proposals are refused. Not zero.
  std::uint32_t max_uncommitted = 65536;
  /// Once this many bytes (including length prefixes) are in flight to a follower, it gets no more
  /// entries; the last message may exceed the limit. Ignored if the storage has no `bytes_of`
  /// (synod's all do). Not zero.
  std::uint64_t max_in_flight_bytes = std::uint64_t{4} << 20;

  friend constexpr bool operator==(options const&, options const&) = default;
};

/// Returns `errc::ok`, or an error that names the option that is out of range.
constexpr error check(options const& o) noexcept {
  auto const bad = [](char const* what) { return error{errc::bad_option, what}; };
  if (o.self == node_id{}) return bad("raft: self is zero: ids begin at 1");
  if (o.heartbeat == duration{}) return bad("raft: heartbeat is zero");
  if (o.election_timeout.ns / 2 < o.heartbeat.ns) {
    return bad("raft: election_timeout is less than twice the heartbeat");
  }
  if (o.election_timeout > seconds(std::uint64_t{1} << 32)) {
    return bad("raft: election_timeout is more than 2^32 seconds");
  }
  if (o.max_message_bytes == 0) return bad("raft: max_message_bytes is zero");
  if (o.max_in_flight == 0) return bad("raft: max_in_flight is zero");
  if (o.max_in_flight_bytes == 0) return bad("raft: max_in_flight_bytes is zero");
  if (o.max_uncommitted == 0) return bad("raft: max_uncommitted is zero");
  return {};
}

}  // namespace synod::inline SYNOD_ABI::raft
