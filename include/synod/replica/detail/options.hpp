// SPDX-License-Identifier: BSL-1.0
// The options of a replica, checked when it starts.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

struct replica_options {
  /// Maximum bytes per proposal to the core, including length prefixes; capped by the core's
  /// `max_message_bytes`, if any. A larger client proposal is refused as `too_large`. Must be > 0.
  std::size_t max_batch_bytes = std::size_t{1} << 20;
  /// Maximum bytes of queued commands, of pending queries and of requests forwarded to a leader,
  /// each counted separately. Further requests are refused as `full`; a query that alone exceeds
  /// the limit is refused as `too_large`. Must be at least max_batch_bytes.
  std::size_t max_waiting_bytes = std::size_t{16} << 20;
  /// Whether commands that arrive while a batch is being committed are queued for the next batch.
  /// If false, each is proposed immediately, which suits a store with instantaneous writes.
  bool batching = true;
  /// Maximum time a leader delays the next batch, waiting for new commands from clients it has just
  /// answered; see batcher.hpp for when it waits less. At most one second; zero disables the delay.
  any_duration batch_delay = milliseconds(5);
  /// Time-out for the leader's answer to a forwarded request. When the leader changes, requests
  /// sent to the old leader normally wait at most a further 1/50 of this. Must be > 0.
  any_duration answer_timeout = seconds(5);
  /// Maximum size of a state machine response; a buffer of this size is kept. Must be > 0.
  std::size_t max_response_bytes = std::size_t{64} << 10;
  /// A snapshot is taken once this many entries or command bytes have been applied since the last
  /// snapshot, but not before the applied bytes reach half that snapshot's size. Both must be > 0.
  std::uint64_t snapshot_entries = 100'000;
  std::uint64_t snapshot_bytes = std::uint64_t{16} << 20;
  /// A machine larger than this is saved and restored by the embedding program, so that the replica
  /// does not block. The size is estimated from a snapshot (`applier::saves_in_place`). See
  /// `replica::snapshot_due`, `snapshot_to_restore`.
  std::uint64_t snapshot_in_place_bytes = ~std::uint64_t{0};
  /// Maximum entries that a non-leader applies in one step. The remaining committed entries are its
  /// backlog: `poll` becomes due immediately and continues applying them. Ignored unless the core
  /// satisfies `tells_leadership`. Must be > 0.
  std::uint64_t max_apply_entries = ~std::uint64_t{0};
  /// Maximum entries and bytes kept in the log after a snapshot covers them, so that slightly
  /// lagging followers can catch up. A single entry is kept even if it exceeds `keep_bytes`.
  std::uint64_t keep_entries = 10'000;
  std::uint64_t keep_bytes = std::uint64_t{16} << 20;
  /// Maximum lag of replicated time (the machine's clock, advanced by log entries) seen by a query
  /// while the machine has a deadline, such as a key expiry. The lag may be larger while such an
  /// entry is being committed or during a leadership transfer. Must be > 0.
  any_duration time_resolution = milliseconds(100);
  /// Maximum log bytes that `log_retention` keeps for a follower that is catching up. 0 means three
  /// times the snapshot's size plus four times `snapshot_bytes`.
  std::uint64_t catch_up_bytes = 0;
  /// Maximum memory for held queries that `wait_on` keys, on top of `max_waiting_bytes`. Further
  /// ones are not woken, and get `pending` in time; see `replica_counters::keyed_overflows`.
  std::size_t max_keyed_bytes = std::size_t{128} << 20;
  /// Whether a follower or learner runs queries itself, once it has applied the leader's read
  /// index. All nodes, and the transport, must know `forwarded_type::read_index` and
  /// `commit_index`.
  bool follower_reads = false;
  /// How long a leader waits for an append to carry its commit index to a follower that serves
  /// queries, before it sends a separate message. No delay applies if that follower has recently
  /// answered a held query.
  any_duration commit_notice_delay = milliseconds(2);
  /// Turns on the core's option of this name, so that followers apply entries without delay.
  bool broadcasts_commits = false;
  /// For a `machine::sessions`: the first leader logs the initial state and the limits, and every
  /// replica adopts them. A log that began without them is compacted once.
  bool logs_initial_state = true;

  /// For a `machine::sessions` at protocol 9: how long this node, as the leader, answers queries
  /// without asking a quorum. This relies on clock rates (docs/calls.md). 0: off. At most 10 s.
  any_duration read_lease = {};

  /// For a `machine::sessions`: whether responses carry `answer::index`. Services set this.
  bool reports_indexes = false;

  friend constexpr bool operator==(replica_options const&, replica_options const&) = default;
};

/// Returns `errc::ok`, or `bad_option` naming the option that is out of range.
constexpr error check(replica_options const& o) noexcept {
  auto const bad = [](char const* what) { return error{errc::bad_option, what}; };
  if (o.max_batch_bytes == 0) return bad("replica: max_batch_bytes is zero");
  if (o.max_waiting_bytes < o.max_batch_bytes) {
    return bad("replica: max_waiting_bytes is less than max_batch_bytes");
  }
  if (o.batch_delay > seconds(1)) return bad("replica: batch_delay is more than a second");
  if (o.answer_timeout == duration{}) return bad("replica: answer_timeout is zero");
  if (o.max_response_bytes == 0) return bad("replica: max_response_bytes is zero");
  if (o.snapshot_entries == 0) return bad("replica: snapshot_entries is zero");
  if (o.snapshot_bytes == 0) return bad("replica: snapshot_bytes is zero");
  if (o.max_apply_entries == 0) return bad("replica: max_apply_entries is zero");
  if (o.read_lease > seconds(10)) return bad("replica: read_lease is more than 10 seconds");
  if (o.time_resolution == duration{}) return bad("replica: time_resolution is zero");
  return {};
}

}  // namespace synod::inline SYNOD_ABI
