// SPDX-License-Identifier: BSL-1.0
// A leader's view of one follower's log, and flow control for replication to that follower.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

enum class replication_state : std::uint8_t {
  probe,      ///< searching for the last matching entry, one message at a time
  replicate,  ///< the logs match up to `match_index`; appends are pipelined
  snapshot,   ///< the needed entries were compacted; sending a snapshot, one chunk at a time
};
constexpr char const* name_of(replication_state how) noexcept {
  constexpr char const* names[] = {"probe", "replicate", "snapshot"};
  return names[static_cast<int>(how)];
}

/// What a leader knows about another member.
struct follower_status {
  node_id node;
  replication_state state = replication_state::probe;
  log_index match_index;             ///< the last entry known to be durable there
  log_index next_index;              ///< the next entry to send; 0 during a snapshot transfer
  std::uint64_t snapshot_bytes = 0;  ///< how much of the snapshot it has acknowledged
  instant last_contact;              ///< its last reply; before that, the election or its addition
  bool has_replied = false;          ///< to this leader, with no `connection_lost` since

  friend constexpr bool operator==(follower_status const&, follower_status const&) = default;
};

/// Invariant: match_index < next_index, except in `snapshot`, where `next_index` counts the
/// snapshot bytes that the follower has received. In `replicate`, entries (match_index, next_index)
/// are in flight. There is no separate in-flight counter, which could drift.
struct progress {
  log_index match_index;    ///< the last entry known to be durable on the follower
  log_index next_index{1};  ///< the next entry to send
  synod::replication_state state = replication_state::probe;
  std::uint8_t chunk_elapsed = 0;  ///< heartbeats since a chunk of a snapshot was sent
  std::uint8_t chunk_timeout = 5;  ///< heartbeats until an unanswered chunk is presumed lost
  bool probe_sent : 1 = false;     ///< a probe is outstanding; only a heartbeat sends another
  bool has_replied : 1 = false;    ///< replied to this leader, with no disconnect since
  bool is_lagging : 1 = false;     ///< its last reply said that it cannot apply new entries yet
  bool confirms_followers : 1 = false;  ///< it has confirmed the round for the followers' reads
  std::uint32_t confirmed = 0;     ///< number of pending reads the follower confirmed, oldest first
  std::uint64_t read_request = 0;  ///< the number of its `read_index` request that waits, or 0

  static constexpr progress after(log_index last) noexcept { return {{}, next(last)}; }

  constexpr std::uint64_t in_flight() const noexcept {
    return next_index.value - match_index.value - 1;
  }

  constexpr bool may_send(std::uint64_t window) const noexcept {
    if (state == replication_state::replicate) return in_flight() < window;
    return state == replication_state::probe && !probe_sent;
  }

  constexpr void sent(log_index upto) noexcept {
    if (state == replication_state::probe) {
      probe_sent = true;
    } else {
      next_index = next(upto);
    }
  }

  /// Records that the follower's log matches up to `upto`. Returns false if nothing changed.
  constexpr bool acknowledged(log_index upto) noexcept {
    bool const found = state == replication_state::probe && upto >= previous(next_index);
    if (found) [[unlikely]] {
      state = replication_state::replicate;
      probe_sent = false;
    }
    if (upto <= match_index) [[unlikely]]
      return found;
    match_index = upto;
    if (next_index <= match_index) [[unlikely]]
      next_index = next(match_index);
    return true;
  }

  /// Records that the follower rejected the append with prevLogIndex `probed`, and matches at most
  /// up to `hint`. Returns false if the rejection is stale (not for an outstanding append).
  /// Otherwise `next_index` strictly decreases, but stays above `match_index`.
  constexpr bool rejected(log_index probed, log_index hint) noexcept {
    bool const stale = probed <= match_index ||
                       (state == replication_state::probe && probed != previous(next_index));
    if (stale) return false;
    log_index const lower = hint < probed ? next(hint) : probed;
    next_index = lower > match_index ? lower : next(match_index);
    state = replication_state::probe;
    probe_sent = false;
    return true;
  }

  /// Enters the `snapshot` state. The next chunk to send starts at byte `offset`.
  constexpr void become_snapshot(std::uint64_t offset) noexcept {
    state = replication_state::snapshot;
    next_index = {offset};
    probe_sent = false;
    chunk_elapsed = 0;
  }
  /// Called on every heartbeat. Returns true if the last chunk has timed out and is presumed lost.
  /// Resending adds load to a slow link, so the time-out then doubles, up to 80 heartbeats.
  constexpr bool tick_chunk() noexcept {
    if (++chunk_elapsed < chunk_timeout) return false;
    chunk_elapsed = 0;
    if (chunk_timeout < 80) chunk_timeout = static_cast<std::uint8_t>(2 * chunk_timeout);
    return true;
  }
  /// Called for a heartbeat's reply. After a reconnect, ends a long wait for the lost chunk.
  constexpr void resume_transfer() noexcept {
    if (!has_replied && chunk_timeout > 20) chunk_elapsed = chunk_timeout = 5;
  }
  constexpr std::uint64_t snapshot_offset() const noexcept { return next_index.value; }
  /// Enters the `probe` state to resume appends. The follower's log matches up to `upto`.
  constexpr void become_probe(log_index upto) noexcept {
    state = replication_state::probe;
    next_index = next(upto < match_index ? match_index : upto);
    chunk_timeout = progress{}.chunk_timeout;
  }

  friend constexpr bool operator==(progress const&, progress const&) = default;
};

}  // namespace synod::inline SYNOD_ABI
