// SPDX-License-Identifier: BSL-1.0
// A log store in memory: for tests, benchmarks and programs that need no disk.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/store/detail/entry_table.hpp"
#include "synod/store/log_store.hpp"
#include "synod/store/log_table.hpp"
#include "synod/store/snapshot_frame.hpp"

namespace synod::inline SYNOD_ABI {

/// A copy is a disk of its own. Keeps every entry until `compact`, in chunks of memory
/// (`entry_table`); a log of steady size allocates no more. Where `sync_delay` is not zero it
/// behaves as a disk with group commit: one sync at a time, which covers everything written before
/// it began.
///
/// Keeps one snapshot, the newest; parts of another one are staged beside it, and are lost by a
/// restart. A staged snapshot that is no whole frame fails the write that brought its last part:
/// that write and what is written after it never complete, and change nothing.
template <std::size_t N>
class sized_memory_log : public completes_writes {
 public:
  using memory_log = sized_memory_log;  ///< for derived classes
  static constexpr std::size_t member_capacity = N;
  using membership = basic_membership<N>;
  using configuration = basic_configuration<N>;
  using snapshot_info = basic_snapshot_info<N>;
  using log_batch = basic_log_batch<N>;
  using recovered_log = basic_recovered_log<N>;

  sized_memory_log() = default;
  explicit sized_memory_log(duration sync_delay,
                            std::size_t chunk_bytes = entry_table::usual_chunk_bytes) noexcept
      : sync_delay_(sync_delay), log_(chunk_bytes) {}

  result<log_position> bootstrap(membership const& who) {
    if (error const bad = check_founders(who); bad.code != errc::ok) return bad;
    if (life_ != life{} || last() != log_index{}) {
      return error{errc::not_empty, "bootstrap: the store is not empty"};
    }
    log_position const founding{{1}, {0}};
    log_.append({founding, founding.index, entry_kind::configuration}, who, 0, {});
    return founding;
  }

  result<recovered_log> recover() {
    life_ = next(life_);
    issued_ = completed_ = syncing_ = 0;
    failure_.reset();
    staged_.clear();
    own_.clear();
    log_index const known = snapshot_ ? snapshot_->at.index : base().index;
    return recovered_log{life_,
                         hard_,
                         base(),
                         log_.runs(),
                         log_.configurations(),
                         std::min(std::max(known, log_index{1}), last())};
  }

  SYNOD_ALWAYS_INLINE void write(log_batch const& batch, payload entries, write_id id) noexcept {
    SYNOD_EXPECTS(id.life == life_ && id.sequence == issued_ + 1,
                  "memory_log: writes must be in order and carry the current boot count");
    issued_ = id.sequence;
    if (failure_) [[unlikely]]
      return;
    if (batch.chunk && !write_chunk(*batch.chunk, batch.who, entries.bytes)) return;
    // Word by word: a wider load of what the core has just stored would stall.
    auto const& [first, second, third] = batch.hard.words;
    hard_.words = {first, second, third};
    if (batch.truncate_from) log_.truncate_from(*batch.truncate_from);
    if (batch.entries) log_.append(*batch.entries, batch.who, batch.skip, entries);
  }

  SYNOD_ALWAYS_INLINE std::optional<completion> poll(instant now) noexcept {
    if (issued_ == completed_) return std::nullopt;
    if (syncing_ == completed_) [[likely]] {
      if (completable() == completed_) [[unlikely]]
        return std::nullopt;
      syncing_ = completable();
      sync_due_ = now + sync_delay_;
    }
    if (sync_due_ > now) return std::nullopt;
    return complete({life_, ++completed_});
  }

  /// When the running sync ends; at once where one is to begin, which `poll` does; empty where
  /// nothing waits.
  std::optional<instant> next_completion() const noexcept {
    if (completable() == completed_) return std::nullopt;
    return syncing_ == completed_ ? instant{} : sync_due_;
  }

  /// The write that brought a wrong snapshot. Nothing is written after it.
  std::optional<failed_write> failure() const noexcept { return failure_; }

  /// Writes that are not yet reported as durable.
  std::uint64_t outstanding() const noexcept { return issued_ - completed_; }

  SYNOD_ALWAYS_INLINE std::optional<entry_run> run_at(log_index i) const noexcept {
    return log_.run_at(i);
  }
  log_index fits(log_index first, log_index last, std::uint64_t bytes) const noexcept {
    return log_.fits(first, last, bytes);
  }
  std::uint64_t bytes_of(log_index first, log_index last) const noexcept {
    return log_.bytes_of(first, last);
  }
  /// What is allocated for entries.
  std::uint64_t memory_bytes() const noexcept { return log_.memory_bytes(); }
  std::optional<configuration> configuration_before(log_index i) const noexcept {
    return log_.configuration_before(i);
  }
  SYNOD_ALWAYS_INLINE std::optional<payload> read(entry_run const& which) const noexcept {
    return log_.read(which);
  }

  /// Takes over the snapshot of a machine that has applied up to `info.at`, an entry of this log.
  /// At once on this disk: all that was written before it counts as on it too. Without effect where
  /// the store has a snapshot as new.
  void keep_snapshot(snapshot_info const& info, std::span<std::byte const> bytes,
                     std::uint64_t offset = 0) noexcept {
    if (snapshot_ && info.at.index <= snapshot_->at.index) return;
    synod::detail::expect_framed_snapshot(info, bytes, offset);
    keep_snapshot(info, bytes, offset, {});
  }
  void keep_snapshot(snapshot_info const& info, std::span<std::byte const> bytes,
                     std::uint64_t offset, synod::detail::replaces_same_index) noexcept {
    if (auto const newest = snapshot(); newest && info.at.index < newest->at.index) return;
    SYNOD_EXPECTS(log_.holds(info.at), "memory_log: a snapshot of what is not in the log");
    if (offset == 0) own_.clear();
    SYNOD_EXPECTS(offset == own_.size() && bytes.size() <= info.bytes - offset,
                  "memory_log: parts of a snapshot follow each other");
    own_.insert(own_.end(), bytes.begin(), bytes.end());
    if (own_.size() < info.bytes) return;
    snapshot_ = info;
    std::swap(snapshot_bytes_, own_);
    std::vector<std::byte>{}.swap(own_);
  }
  std::optional<snapshot_info> snapshot() const noexcept { return snapshot_; }
  std::optional<std::span<std::byte const>> read_snapshot(
      snapshot_chunk const& part) const noexcept {
    if (!snapshot_ || snapshot_->at != part.at || snapshot_->bytes != part.total ||
        part.offset > part.total || part.count > part.total - part.offset) {
      return std::nullopt;
    }
    return std::span{snapshot_bytes_}.subspan(static_cast<std::size_t>(part.offset), part.count);
  }

  /// Forgets the entries up to `upto`, but none that the snapshot does not cover. Without any
  /// snapshot all of them: every machine has applied them then and every node holds them, since
  /// nobody can be brought up to date from before them.
  void compact(log_index upto) noexcept {
    log_index const covered = snapshot_ ? std::min(upto, snapshot_->at.index) : upto;
    log_.compact(covered);
  }

  log_position base() const noexcept { return log_.base(); }
  log_index last() const noexcept { return log_.last(); }
  hard_state const& hard() const& noexcept { return hard_; }
  hard_state hard() const&& { return hard_; }

 private:
  std::uint64_t completable() const noexcept {
    if (failure_) [[unlikely]]
      return failure_->which.sequence - 1;
    return issued_;
  }

  /// Returns false if the chunk fails the latest write. Takes copies, so that a caller's batch can
  /// stay in registers.
  SYNOD_NOINLINE bool write_chunk(snapshot_chunk part, std::optional<membership> who,
                                  std::span<std::byte const> bytes) {
    if (!stage(part, bytes)) {
      failure_ = {{life_, issued_}, check_snapshot(staged_)};
      return false;
    }
    if (part.is_last()) install(part, who);
    return true;
  }
  /// False: the last part has come, and what is staged is no snapshot.
  bool stage(snapshot_chunk const& part, std::span<std::byte const> bytes) {
    if (part.offset == 0) staged_.clear();
    SYNOD_EXPECTS(bytes.size() == part.count, "memory_log: a part of another length");
    SYNOD_EXPECTS(staged_.size() == part.offset,
                  "memory_log: parts of a snapshot follow each other");
    staged_.insert(staged_.end(), bytes.begin(), bytes.end());
    return !part.is_last() || check_snapshot(staged_).code == errc::ok;
  }
  void install(snapshot_chunk const& last, std::optional<membership> const& who) {
    SYNOD_EXPECTS(who.has_value(), "memory_log: a snapshot without a configuration");
    snapshot_ = snapshot_info{last.at, *who, last.total};
    std::swap(snapshot_bytes_, staged_);
    staged_.clear();
    log_.install(last.at, *who);
  }

  duration sync_delay_;
  synod::life life_;
  hard_state hard_;
  basic_log_table<N> log_;
  std::optional<snapshot_info> snapshot_;
  std::vector<std::byte> snapshot_bytes_;
  std::vector<std::byte> staged_;  // of the snapshot that is coming in, from its first byte on
  std::vector<std::byte> own_;     // the same of one of this node's own
  std::optional<failed_write> failure_;
  // Writes of this life: completed_ <= syncing_ <= issued_.
  std::uint64_t issued_ = 0;
  std::uint64_t syncing_ = 0;
  std::uint64_t completed_ = 0;
  instant sync_due_;
};

using memory_log = sized_memory_log<max_group_size>;

static_assert(snapshot_store<memory_log> && fallible_store<memory_log>);

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
