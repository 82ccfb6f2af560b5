// SPDX-License-Identifier: BSL-1.0
// Keeps the snapshot and the log entries that a lagging follower needs to catch up.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/replica/detail/snapshots.hpp"

namespace synod::inline SYNOD_ABI {

/// Without this, a leader under load may compact the entries after a snapshot before the follower
/// has fetched them, and then sends one snapshot after another.
///
/// Over a link that is faster than the write rate, less than one snapshot's worth of log
/// accumulates during a transfer, and the backlog shrinks from then on. The default limit adds room
/// for the log that was there before, and for one restart by a snapshot that was already being
/// saved.
class log_retention {
 public:
  /// Sets how many more bytes the disk can take. Nothing is kept unless the next snapshot fits.
  void set_spare_disk(std::uint64_t bytes) noexcept { spare_disk_ = bytes; }

  /// Call this in every turn of the loop. Does nothing unless the core is Raft, Paxos or Zab.
  template <class Replica>
  void turn([[maybe_unused]] Replica& node, [[maybe_unused]] instant now) const noexcept {
    if constexpr (Replica::takes_snapshots && requires { node.core().followers(); }) {
      bool const holds = node.core().leadership().leads;
      node.hold_log(holds ? needs_of_followers(node, now) : log_hold{});
    }
  }

 private:
  static constexpr std::uint64_t disk_margin = std::uint64_t{16} << 20;

  log_hold needs_of_followers(auto const& node, instant now) const noexcept {
    log_hold hold;
    for (follower_status const& peer : node.core().followers()) {
      if (!is_live(peer, now - peer.last_contact, node.core().observe().options.election_timeout))
        continue;
      log_index const after = std::max(needs_after(peer), node.log().base().index);
      if (after < node.applied() && !may_keep(node, after)) {
        hold.is_exceeded = hold.is_exceeded || peer.state == replication_state::snapshot ||
                           is_beyond_tail(node, after);
        continue;
      }
      hold.after = std::min(hold.after, after);
      if (peer.state == replication_state::snapshot) hold.keeps_snapshot = true;
    }
    return hold;
  }

  /// On a slow link, replies are a whole message apart. A transfer survives a quick reconnect.
  static bool is_live(follower_status const& peer, duration silence,
                      duration election_timeout) noexcept {
    if (peer.has_replied) return silence.ns / 10 <= election_timeout.ns;
    return peer.state == replication_state::snapshot && peer.snapshot_bytes != 0 &&
           silence <= election_timeout;
  }
  /// A transfer holds the whole log: the follower may be completing the previous snapshot.
  static log_index needs_after(follower_status const& peer) noexcept {
    if (peer.state == replication_state::snapshot) return {};
    return peer.state == replication_state::probe ? previous(peer.next_index) : peer.match_index;
  }
  bool may_keep(auto const& node, log_index after) const noexcept {
    replica_options const& chosen = node.settings();
    auto const snapshot = node.log().snapshot();
    std::uint64_t const size = snapshot ? snapshot->bytes : 0;
    std::uint64_t const interval = std::min(chosen.snapshot_bytes, std::uint64_t{1} << 60);
    std::uint64_t const limit =
        chosen.catch_up_bytes != 0 ? chosen.catch_up_bytes : 3 * size + 4 * interval;
    return spare_disk_ >= size + disk_margin &&
           node.log().bytes_of(next(after), node.applied()) <= limit;
  }
  /// Whether more is needed than every compaction leaves.
  static bool is_beyond_tail(auto const& node, log_index after) noexcept {
    return node.applied().value - after.value > node.settings().keep_entries ||
           node.log().bytes_of(next(after), node.applied()) > node.settings().keep_bytes;
  }

  std::uint64_t spare_disk_ = ~std::uint64_t{0};
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
