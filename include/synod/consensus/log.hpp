// SPDX-License-Identifier: BSL-1.0
// The log as the cores know it: positions, runs, configurations and sizes, never payloads.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/fixed_vector.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/quorum/membership.hpp"

namespace synod::inline SYNOD_ABI {

/// Ballots and indices from outside must stay at or below these, so that sums never overflow and
/// a run packs into 16 bytes.
inline constexpr std::uint64_t max_ballot = (std::uint64_t{1} << 60) - 1;
inline constexpr std::uint64_t max_index = (std::uint64_t{1} << 60) - 1;

/// What an entry is. Only payload entries carry bytes.
enum class entry_kind : std::uint8_t { payload, no_op, configuration };
constexpr char const* name_of(entry_kind k) noexcept {
  constexpr char const* names[] = {"payload", "no_op", "configuration"};
  return names[static_cast<int>(k)];
}

/// A maximal range of entries of one ballot and one kind; never empty.
struct entry_run {
  log_position first;
  log_index last;
  synod::entry_kind kind = entry_kind::payload;

  constexpr std::uint64_t length() const noexcept { return last.value - first.index.value + 1; }
  constexpr bool contains(log_index i) const noexcept { return first.index <= i && i <= last; }
  friend constexpr bool operator==(entry_run const&, entry_run const&) = default;
};

/// The default of `option::max_members`. Each `basic_` type below has an alias for it.
inline constexpr std::size_t max_group_size = decltype(membership::members)::capacity();

/// The limit of `option::max_members`.
inline constexpr std::size_t largest_group_size = 32;

/// How many members a core, its options or a store can hold: `T::member_capacity`, or the default.
template <class T>
inline constexpr std::size_t member_capacity_of = max_group_size;
template <class T>
  requires requires { T::member_capacity; }
inline constexpr std::size_t member_capacity_of<T> = T::member_capacity;

/// A configuration and the entry that carries it. In force from the moment it is in the log.
template <std::size_t N>
struct basic_configuration {
  log_position at;
  basic_membership<N> who;

  template <std::size_t Other>
    requires(Other != N)
  constexpr operator basic_configuration<Other>() const noexcept {
    return {at, who};
  }
  friend constexpr bool operator==(basic_configuration const&,
                                   basic_configuration const&) = default;
};
using configuration = basic_configuration<max_group_size>;

/// What a snapshot is: the state after the entry `at`, the configuration in force there, its
/// length.
template <std::size_t N>
struct basic_snapshot_info {
  log_position at;
  basic_membership<N> who;
  std::uint64_t bytes = 0;

  template <std::size_t Other>
    requires(Other != N)
  constexpr operator basic_snapshot_info<Other>() const noexcept {
    return {at, who, bytes};
  }
  friend constexpr bool operator==(basic_snapshot_info const&,
                                   basic_snapshot_info const&) = default;
};
using snapshot_info = basic_snapshot_info<max_group_size>;

/// A part of the snapshot `at`: `count` bytes from `offset` on, of `total`.
struct snapshot_chunk {
  log_position at;
  std::uint64_t offset = 0;
  std::uint32_t count = 0;
  std::uint64_t total = 0;

  constexpr bool is_last() const noexcept { return offset + count == total; }
  friend constexpr bool operator==(snapshot_chunk const&, snapshot_chunk const&) = default;
};

/// What a protocol has to remember beside its log, in numbers that only it reads: Raft its term and
/// its vote, Zab two epochs.
struct hard_state {
  std::array<std::uint64_t, 3> words{};

  friend constexpr bool operator==(hard_state const&, hard_state const&) = default;
};

/// One atomic, ordered write. Deletes from `truncate_from` on, then appends `entries`; their bytes
/// are the event's payload without its first `skip` entries.
///
/// With a `chunk`, the bytes of the running event's payload are staged at its offset; one of offset
/// 0 begins anew. The last chunk makes what is staged the snapshot, whose configuration is `who`:
/// entries up to `chunk->at` go, and those behind it too, unless the log holds `chunk->at`. It
/// counts as committed.
template <std::size_t N>
struct basic_log_batch {
  static constexpr std::size_t member_capacity = N;

  hard_state hard;
  std::optional<log_index> truncate_from;
  std::optional<entry_run> entries;
  std::uint32_t skip = 0;
  std::optional<basic_membership<N>> who;
  std::optional<snapshot_chunk> chunk;

  // Neither an aggregate nor constexpr: g++ 12 would clear every byte before it sets the few in
  // use.
  basic_log_batch() noexcept {}

  template <std::size_t Other>
    requires(Other != N)
  operator basic_log_batch<Other>() const noexcept {
    basic_log_batch<Other> copy;
    copy.hard = hard;
    copy.truncate_from = truncate_from;
    copy.entries = entries;
    copy.skip = skip;
    if (who) copy.who = who->operator basic_membership<Other>();
    copy.chunk = chunk;
    return copy;
  }
};
using log_batch = basic_log_batch<max_group_size>;

/// What a storage holds when a node starts. `runs` and `configurations` are the newest, oldest
/// first, at least one configuration (a snapshot's counts); they refer to the storage and live
/// until it is written to. `commit` is at least the snapshot's index, where there is one.
template <std::size_t N>
struct basic_recovered_log {
  synod::life life;
  hard_state hard;
  log_position base;  ///< the last compacted entry; {0, 0}: none
  std::span<entry_run const> runs;
  std::span<basic_configuration<N> const> configurations;
  log_index commit;
};
using recovered_log = basic_recovered_log<max_group_size>;

namespace detail {

/// How much of an incoming snapshot a store has kept across a restart.
struct received_prefix {
  log_position at;
  std::uint64_t total = 0;
  std::uint64_t bytes = 0;
};

// For code that is compiled once for all capacities.
using wide_membership = basic_membership<largest_group_size>;
using wide_configuration = basic_configuration<largest_group_size>;
using wide_snapshot_info = basic_snapshot_info<largest_group_size>;
using wide_log_batch = basic_log_batch<largest_group_size>;

/// The place is the number of members.
constexpr error group_too_large(std::size_t members) noexcept {
  return {errc::too_large,
          "the group is larger than this node's log store or core can hold; build them with a "
          "higher option::max_members (its members)",
          members};
}

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
