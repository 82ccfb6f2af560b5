// SPDX-License-Identifier: BSL-1.0
// What a durable log is to its host. A core only reads it (log_reader).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/quorum/membership.hpp"

namespace synod::inline SYNOD_ABI {

/// What is wrong with a configuration that a log is to be founded with: `empty` (no voters), or as
/// of `membership::check`.
template <std::size_t N>
constexpr error check_founders(basic_membership<N> const& who) noexcept {
  if (who.members.empty()) return {errc::empty, "bootstrap: no voters"};
  return who.check();
}
constexpr error check_founders(membership const& who) noexcept {
  return check_founders<max_group_size>(who);
}

/// `bootstrap(membership)` founds an empty store: the configuration at position {index 1, ballot
/// 0}, committed, the same on every founding node; refused unless the store is empty. `recover()`
/// raises and syncs `life`, then hands out what the store holds: nothing where it was never
/// founded, as of a node that joins a group. `write(batch, payload, id)` takes the payload over;
/// writes reach the disk in the order issued, a crash leaves a prefix. `poll(now)` gives
/// completions, one a call, in any order; `next_completion()` when to ask again, where only time is
/// missing.
///
/// `read(run)` gives the framed entries as one piece of memory, which lives until the next write or
/// compaction. It gives nothing unless every one of them is there with this ballot, and nothing
/// where they stand in several pieces: what `fits` gives stands in one, for any limit, as long as
/// it is in the log. So whoever reads a run that may be long reads it as
/// `one_piece` (consensus/detail/log_protocol.hpp) after `one_piece`; a message carries what `fits`
/// gave.
template <class S>
concept log_store =
    log_reader<S> && std::derived_from<S, completes_writes> &&
    requires(S& store, S const& same, basic_membership<member_capacity_of<S>> const& who,
             basic_log_batch<member_capacity_of<S>> const& batch, payload entries, write_id id,
             entry_run const& which, instant now) {
      { store.bootstrap(who) } -> std::same_as<result<log_position>>;
      { store.recover() } -> std::same_as<result<basic_recovered_log<member_capacity_of<S>>>>;
      { store.write(batch, entries, id) } noexcept;
      { store.poll(now) } noexcept -> std::same_as<std::optional<completion>>;
      { same.next_completion() } noexcept -> std::same_as<std::optional<instant>>;
      { same.read(which) } noexcept -> std::same_as<std::optional<payload>>;
    };

namespace detail {
/// As a last argument of `keep_snapshot`: also replaces a snapshot of the same index, as a disk
/// machine's records replace its stub. Optional for a store.
struct replaces_same_index {};
}  // namespace detail

/// A store that keeps snapshots. `keep_snapshot(info, bytes, offset)` takes one of this node's own
/// machine over, or a part of it: they follow each other, and the first one of another snapshot
/// gives up what is not complete. With the last part it is made durable; `snapshot()` shows it from
/// then on, unless a newer one has come in between. `read_snapshot(chunk)` gives bytes of the
/// snapshot at `chunk.at`, or nothing where the store no longer has it; they live until the next
/// call. `compact(upto)` forgets entries that the snapshot covers; `bytes_of(first, last)` are the
/// framed bytes of entries in the log, from which the host tells how far to compact. A snapshot is
/// a frame (reflect/frame.hpp): the store checks it before it installs what it has staged, and a
/// wrong one is a failed write.
template <class S>
concept snapshot_store =
    log_store<S> && snapshot_reader<S> &&
    requires(S& store, S const& same, basic_snapshot_info<member_capacity_of<S>> const& info,
             std::span<std::byte const> bytes, snapshot_chunk const& part, log_index upto) {
      { store.keep_snapshot(info, bytes, upto.value) } noexcept;
      {
        same.read_snapshot(part)
      } noexcept -> std::same_as<std::optional<std::span<std::byte const>>>;
      { store.compact(upto) } noexcept;
      { same.bytes_of(upto, upto) } noexcept -> std::same_as<std::uint64_t>;
    };

/// A write that did not reach the disk, and why.
struct failed_write {
  write_id which;
  error why;
};

/// A store on a disk that can fail: `failure()` is the first write that did. Nothing reaches the
/// disk after it; what is written can still be read, until the host has heard of the failure.
template <class S>
concept fallible_store = requires(S const& same) {
  { same.failure() } noexcept -> std::same_as<std::optional<failed_write>>;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
