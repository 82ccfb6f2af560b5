// SPDX-License-Identifier: BSL-1.0
// What a leader knows of one follower's log, and how it sends entries to it.
#pragma once

#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"

namespace synod::inline SYNOD_ABI {

enum class replication_state : std::uint8_t {
  probe,      ///< looking for where the logs agree: one message at a time
  replicate,  ///< they agree up to `match_index`: entries are sent ahead of their acknowledgements
  snapshot,   ///< what it lacks is compacted: chunks of a snapshot are sent, one at a time
};
constexpr char const* name_of(replication_state how) noexcept {
  constexpr char const* names[] = {"probe", "replicate", "snapshot"};
  return names[static_cast<int>(how)];
}

/// Invariant: match_index < next_index, except in `snapshot`, where `next_index` counts the bytes
/// of the snapshot that it has. In `replicate`, entries (match_index, next_index) are in flight: a
/// count of its own, which could drift, is not kept.
struct progress {
  log_index match_index;    ///< the last entry known to be durable there
  log_index next_index{1};  ///< the next entry to send
  synod::replication_state state = replication_state::probe;
  bool probe_sent = false;     ///< a probe is out; only a heartbeat sends another
  std::uint8_t confirmed = 0;  ///< of the reads that wait, it has confirmed so many, oldest first
  std::uint8_t chunk_elapsed = 0;  ///< heartbeats since a chunk of a snapshot was sent
  std::uint8_t chunk_timeout = 5;  ///< after so many without an answer it counts as lost
  bool has_replied = false;        ///< to this leader, and since its connection last broke

  static constexpr progress after(log_index last) noexcept {
    return {{}, next(last), replication_state::probe, false, 0, 0, 5, false};
  }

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

  /// The follower holds everything up to `upto`. False where that is no news.
  constexpr bool acknowledged(log_index upto) noexcept {
    bool const found = state == replication_state::probe && upto >= previous(next_index);
    if (found) {
      state = replication_state::replicate;
      probe_sent = false;
    }
    if (upto <= match_index) return found;
    match_index = upto;
    if (next_index <= match_index) next_index = next(match_index);
    return true;
  }

  /// The follower rejected an append after `probed`, and agrees at most up to `hint`. Only the
  /// answer to what is outstanding counts; `next_index` then falls strictly, and stays above
  /// match_index. False where it is an old answer.
  constexpr bool rejected(log_index probed, log_index hint) noexcept {
    bool const stale = probed <= match_index ||
                       (state == replication_state::probe && probed != previous(next_index));
    if (SYNOD_MUTANT(R09, stale, false)) return false;
    log_index const lower = hint < probed ? next(hint) : probed;
    next_index = SYNOD_MUTANT(R09, lower > match_index ? lower : next(match_index), next(hint));
    state = replication_state::probe;
    probe_sent = false;
    return true;
  }

  /// Only a snapshot can bring the follower up to date: sends it from `offset` on.
  constexpr void become_snapshot(std::uint64_t offset) noexcept {
    state = replication_state::snapshot;
    next_index = {offset};
    probe_sent = false;
    chunk_elapsed = 0;
  }
  /// A heartbeat has passed. True: the last chunk was not answered for so long that it counts as
  /// lost. Sending it again loads a slow link further, so the time-out doubles, up to 80
  /// heartbeats.
  constexpr bool tick_chunk() noexcept {
    if (++chunk_elapsed < chunk_timeout) return false;
    chunk_elapsed = 0;
    if (chunk_timeout < 80) chunk_timeout = static_cast<std::uint8_t>(2 * chunk_timeout);
    return true;
  }
  constexpr std::uint64_t snapshot_offset() const noexcept { return next_index.value; }
  /// The follower holds everything up to `upto`, and entries can be sent from there on.
  constexpr void become_probe(log_index upto) noexcept {
    state = replication_state::probe;
    next_index = next(upto < match_index ? match_index : upto);
    chunk_timeout = SYNOD_MUTANT(chunk_timeouts_stay_long, progress{}.chunk_timeout, chunk_timeout);
  }

  friend constexpr bool operator==(progress const&, progress const&) = default;
};

}  // namespace synod::inline SYNOD_ABI
