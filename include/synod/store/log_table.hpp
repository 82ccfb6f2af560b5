// SPDX-License-Identifier: BSL-1.0
// A log in memory: what stores answer from, whatever they keep it on.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/store/detail/entry_table.hpp"

namespace synod::inline SYNOD_ABI {

/// Runs, configurations and entries behind `base()`. Look-ups of runs are O(log runs), of
/// configurations O(configurations), of the newest O(1). Entries are kept in chunks of so many
/// bytes (`entry_table`). With other `Entries` it is a `log_outline`.
template <std::size_t N, class Entries = entry_table>
class basic_log_table {
 public:
  static constexpr std::size_t member_capacity = N;
  using membership = basic_membership<N>;
  using configuration = basic_configuration<N>;

  explicit basic_log_table(std::size_t chunk_bytes = entry_table::usual_chunk_bytes) noexcept
      : entries_(chunk_bytes) {}
  /// Behind an entry that is compacted; `before` is the last configuration at or below it.
  basic_log_table(log_position base, std::optional<configuration> const& before,
                  std::size_t chunk_bytes = entry_table::usual_chunk_bytes)
      : base_(base), entries_(chunk_bytes) {
    entries_.restart_behind(base.index);
    if (before) configurations_.push_back(*before);
  }

  log_position base() const noexcept { return base_; }
  log_index last() const noexcept { return entries_.last(); }
  std::span<entry_run const> runs() const noexcept { return runs_; }
  /// Those in the log, and before them the last one at or below the base.
  std::span<configuration const> configurations() const noexcept { return configurations_; }

  bool holds(log_position p) const noexcept {
    std::optional<entry_run> const held = run_at(p.index);
    return held ? held->first.ballot == p.ballot : p == base_;
  }

  SYNOD_ALWAYS_INLINE std::optional<entry_run> run_at(log_index i) const noexcept {
    entry_run const* const held = find_run(i);
    if (held == nullptr) return std::nullopt;
    return entry_run{held->first, held->last, held->kind};  // by field, which avoids a load stall
  }
  log_index fits(log_index first, log_index last, std::uint64_t bytes) const noexcept {
    return entries_.fits(first, last, bytes);
  }
  std::uint64_t bytes_of(log_index first, log_index last) const noexcept {
    return entries_.bytes_of(first, last);
  }
  /// What is allocated for entries.
  std::uint64_t memory_bytes() const noexcept { return entries_.memory_bytes(); }
  std::optional<configuration> configuration_before(log_index i) const noexcept {
    for (auto c = configurations_.rbegin(); c != configurations_.rend(); ++c) {
      if (c->at.index < i) return *c;
    }
    return std::nullopt;
  }
  SYNOD_ALWAYS_INLINE std::optional<payload> read(entry_run const& which) const noexcept
    requires std::same_as<Entries, entry_table>
  {
    entry_run const* const held = find_run(which.first.index);
    if (held == nullptr || held->first.ballot != which.first.ballot || held->kind != which.kind ||
        which.last > held->last) [[unlikely]] {
      return std::nullopt;
    }
    auto const count = static_cast<std::uint32_t>(which.length());
    if (which.kind != entry_kind::payload) return payload{{}, count};
    auto const bytes = entries_.read(which.first.index, which.last);
    return bytes ? std::optional(payload{*bytes, count}) : std::nullopt;
  }

  /// Appends a run that follows the last entry: entries [skip, skip + its length) of the payload,
  /// where it is one of payloads; `who`, where it is a configuration.
  SYNOD_ALWAYS_INLINE void append(entry_run const& added, std::optional<membership> const& who,
                                  std::uint32_t skip, payload entries) {
    extend_runs(added, who);
    if (added.kind != entry_kind::payload) return entries_.append_empty(added.length());
    SYNOD_EXPECTS(entries.entries >= skip + added.length(), "log: the payload lacks entries");
    if (entries.entries == added.length() && entries_.try_append(entries)) [[likely]]
      return;
    append_part(entries.bytes, entries.entries, skip, added.length());
  }

  /// For a `log_outline`: appends one entry that is on disk. `bytes` is the size of a command,
  /// without its length field.
  void append_stored(log_position at, entry_kind kind, std::size_t bytes,
                     std::optional<membership> const& who = {})
    requires(!std::same_as<Entries, entry_table>)
  {
    extend_runs({at, at.index, kind}, who);
    entries_.append_size(kind == entry_kind::payload ? framed_bytes(bytes) : 0);
  }

  /// Drops i, above the base, and what is behind it.
  SYNOD_NOINLINE void truncate_from(log_index i) noexcept {
    SYNOD_EXPECTS(i > base_.index, "log: truncation of a compacted entry");
    while (!runs_.empty() && runs_.back().first.index >= i) runs_.pop_back();
    if (!runs_.empty()) runs_.back().last = std::min(runs_.back().last, previous(i));
    while (!configurations_.empty() && configurations_.back().at.index >= i) {
      configurations_.pop_back();
    }
    if (i <= last()) entries_.truncate_from(i);
  }

  /// Forgets the entries up to `upto`; without effect where it is not in the log.
  void compact(log_index upto) noexcept {
    std::optional<entry_run> const held = run_at(upto);
    if (!held) return;
    base_ = {upto, held->first.ballot};
    auto kept = runs_.begin();
    while (kept != runs_.end() && kept->last <= upto) ++kept;
    runs_.erase(runs_.begin(), kept);
    if (!runs_.empty() && runs_.front().first.index <= upto) {
      runs_.front().first.index = next(upto);
    }
    while (configurations_.size() > 1 && configurations_[1].at.index <= upto) {
      configurations_.erase(configurations_.begin());
    }
    entries_.drop_through(upto);
  }

  /// The log of a node that got a snapshot at `at`, above the base: entries up to it go, and those
  /// behind it too unless `at` is in the log.
  void install(log_position at, membership const& who) {
    SYNOD_EXPECTS(at.index > base_.index, "log: a snapshot of what is compacted");
    if (holds(at)) {
      compact(at.index);
      configurations_.front() = {at, who};
    } else {
      base_ = at;
      runs_.clear();
      configurations_.assign(1, {at, who});
      entries_.restart_behind(at.index);
    }
  }

 private:
  SYNOD_ALWAYS_INLINE entry_run const* find_run(log_index i) const noexcept {
    if (!runs_.empty() && runs_.back().contains(i)) [[likely]]
      return &runs_.back();
    return find_older_run(i);
  }
  SYNOD_NOINLINE entry_run const* find_older_run(log_index i) const noexcept {
    if (i <= base_.index || runs_.empty() || i > runs_.back().last) return nullptr;
    auto const begins_after = [](log_index at, entry_run const& r) { return at < r.first.index; };
    return std::upper_bound(runs_.data(), runs_.data() + runs_.size(), i, begins_after) - 1;
  }

  SYNOD_NOINLINE void append_part(std::span<std::byte const> bytes, std::uint32_t entries,
                                  std::uint32_t skip, std::uint64_t count) {
    SYNOD_EXPECTS(detail::framed_size({bytes, entries}) <= bytes.size(), detail::unframed_payload);
    std::byte const* at = bytes.data();
    for (std::uint32_t i = 0; i < skip; ++i) at += framed_bytes(framed_length(at));
    entries_.append_framed(at, count);
  }

  SYNOD_ALWAYS_INLINE void extend_runs(entry_run const& added,
                                       std::optional<membership> const& who) {
    SYNOD_EXPECTS(added.first.index == next(last()), "log: entries follow the last one");
    if (continues_run(added)) [[likely]] {
      runs_.back().last = added.last;
    } else {
      begin_run({added.first, added.last, added.kind}, who);
    }
  }
  SYNOD_ALWAYS_INLINE bool continues_run(entry_run const& added) const noexcept {
    return !runs_.empty() && added.kind != entry_kind::configuration &&
           runs_.back().first.ballot == added.first.ballot && runs_.back().kind == added.kind;
  }
  SYNOD_NOINLINE void begin_run(entry_run added, std::optional<membership> who) {
    if (added.kind == entry_kind::configuration) {
      SYNOD_EXPECTS(who.has_value(), "log: a configuration without members");
      configurations_.push_back({added.first, *who});
    }
    runs_.push_back(added);
  }

  log_position base_;
  std::vector<entry_run> runs_;
  std::vector<configuration> configurations_;
  Entries entries_;
};

using log_table = basic_log_table<max_group_size>;

namespace detail {
using wide_log_table = basic_log_table<largest_group_size>;
}

static_assert(log_reader<log_table>);

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
