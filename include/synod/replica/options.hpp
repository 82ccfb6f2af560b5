// SPDX-License-Identifier: BSL-1.0
// The options of a replica, checked when it starts.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/base/time.hpp"

namespace synod::inline SYNOD_ABI {

struct replica_options {
  /// Framed bytes of one proposal to the core; if the core has a `max_message_bytes` of its own,
  /// the smaller one counts. A longer proposal of a client is refused as too large. Not zero.
  std::size_t max_batch_bytes = std::size_t{1} << 20;
  /// Bytes of commands and questions that wait in this replica, and of those forwarded to a
  /// leader. Commands, questions and forwarded requests may each take this much. Beyond, they are
  /// refused as full; a question that is longer by itself, as too large. At least max_batch_bytes.
  std::size_t max_waiting_bytes = std::size_t{16} << 20;
  /// Whether commands that come while a batch is on its way to the disks wait, to go together.
  /// False: each goes at once, which suits a store whose writes take no time.
  bool batching = true;
  /// The longest that a leader waits for the clients it has just answered, before it proposes the
  /// next batch; batcher.hpp tells when it waits less. At most a second; zero: not at all.
  duration batch_delay = milliseconds(5);
  /// How long one waits for a leader's answer to what was forwarded to it; as a rule a fiftieth of
  /// it once another node leads. Not zero.
  duration answer_timeout = seconds(5);
  /// The longest response of the machine; a buffer of this size is kept. Not zero.
  std::size_t max_response_bytes = std::size_t{64} << 10;
  /// A snapshot is taken once this many entries, or this many bytes of commands, were applied since
  /// the last one; but not before those bytes reach half the size of the last snapshot. Neither is
  /// zero.
  std::uint64_t snapshot_entries = 100'000;
  std::uint64_t snapshot_bytes = std::uint64_t{16} << 20;
  /// A machine that is larger than this is saved and restored by the program around the replica, so
  /// that the replica does not block. Its size is judged by a snapshot (`applier::saves_in_place`).
  /// See `replica::snapshot_due`, `snapshot_to_restore`.
  std::uint64_t snapshot_in_place_bytes = ~std::uint64_t{0};
  /// A node that does not lead applies this many entries in one step at most. The committed entries
  /// that are left are its backlog: `poll` is due at once, and works it off. Ignored unless the
  /// core `tells_leadership`. Not zero.
  std::uint64_t max_apply_entries = ~std::uint64_t{0};
  /// At most this many entries, and bytes, stay in the log although a snapshot covers them. They
  /// serve followers that lag a little. A single entry stays however long it is.
  std::uint64_t keep_entries = 10'000;
  std::uint64_t keep_bytes = std::uint64_t{16} << 20;
  /// How far replicated time may lag at a query, while the machine has a deadline (something to do
  /// at a set time, such as a key to expire). It may lag by more while a time entry is on its way
  /// to the disks, or the leader hands over. Not zero.
  duration time_resolution = milliseconds(100);

  friend constexpr bool operator==(replica_options const&, replica_options const&) = default;
};

/// `errc::ok`, or which option is out of its range.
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
  if (o.time_resolution == duration{}) return bad("replica: time_resolution is zero");
  return {};
}

}  // namespace synod::inline SYNOD_ABI
