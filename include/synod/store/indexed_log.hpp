// SPDX-License-Identifier: BSL-1.0
// A complete log store on any database that has transactions.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/store/detail/indexed_records.hpp"
#include "synod/store/log_outline.hpp"
#include "synod/store/log_store.hpp"
#include "synod/store/snapshot_frame.hpp"

namespace synod::inline SYNOD_ABI {

/// A map from keys below 2^61 to bytes. `get` leaves its vector empty for an absent key, and
/// `erase` includes both ends. `get` sees all changes; `sync` makes those since the previous
/// `sync` durable, all or none. Each returns false if the disk fails, and none throws.
template <class T>
concept numbered_records = requires(T& disk, std::uint64_t key, std::span<std::byte const> bytes,
                                    std::vector<std::byte>& found) {
  { disk.put(key, bytes) } -> std::same_as<bool>;
  { disk.get(key, found) } -> std::same_as<bool>;
  { disk.erase(key, key) } -> std::same_as<bool>;
  { disk.sync() } -> std::same_as<bool>;
};

/// A `snapshot_store` that keeps its entries in `Records`, and only a `log_outline` in memory.
/// `poll` syncs all outstanding writes at once, and blocks meanwhile. Entries that were read stay
/// in memory until the next write, and a snapshot until it is complete.
template <numbered_records Records, std::size_t N = max_group_size>
class indexed_log : public completes_writes {
  using bytes = std::span<std::byte const>;
  using record_writer = detail::indexed::record_writer;
  using record_reader = detail::indexed::record_reader;

 public:
  static constexpr std::size_t member_capacity = N;

  /// Passes the arguments to `Records`, and reads the log. `bootstrap` and `recover` report errors.
  template <class... Arguments>
    requires std::constructible_from<Records, Arguments...>
  explicit indexed_log(Arguments&&... arguments) : records_(std::forward<Arguments>(arguments)...) {
    load();
  }

  result<log_position> bootstrap(basic_membership<N> const& who) {
    if (error const bad = check_founders(who); bad.code != errc::ok) return bad;
    if (broken_) return *broken_;
    if (header_.boots != life{} || log_.last() != log_index{})
      return error{errc::not_empty, "bootstrap: the store is not empty"};
    entry_run const first{{{1}, {0}}, {1}, entry_kind::configuration};
    append(first, who, 0, {});
    if (!sync()) return *broken_;
    return first.first;
  }
  result<basic_recovered_log<N>> recover() {
    header_.boots = next(header_.boots);
    if (!sync()) return *broken_;
    issued_ = synced_ = completed_ = 0;
    rejected_.reset();
    log_index const commit =
        std::min(std::max(header_.snapshot.at.index, log_index{1}), log_.last());
    return basic_recovered_log<N>{header_.boots, header_.hard,          base(),
                                  log_.runs(),   log_.configurations(), commit};
  }

  void write(basic_log_batch<N> const& batch, payload entries, write_id id) noexcept {
    if (rejected_) return;
    if (batch.chunk && !receive(*batch.chunk, batch.who, entries.bytes, id)) return;
    issued_ = id.sequence;
    header_.hard = batch.hard;
    if (batch.truncate_from) {
      erase(batch.truncate_from->value, log_.last().value);
      log_.truncate_from(*batch.truncate_from);
    }
    if (batch.entries) append(*batch.entries, batch.who, batch.skip, entries);
    read_entries_.clear();
  }
  std::optional<completion> poll(instant /*now*/) noexcept {
    if (completed_ == issued_ || (completed_ == synced_ && !sync())) return std::nullopt;
    return complete({header_.boots, ++completed_});
  }
  std::optional<instant> next_completion() const noexcept {
    if (completed_ == (broken_ ? synced_ : issued_)) return std::nullopt;
    return instant{};
  }
  std::optional<failed_write> failure() const noexcept {
    if (broken_) return failed_write{{header_.boots, synced_ + 1}, *broken_};
    return rejected_;
  }

  log_position base() const noexcept { return log_.base(); }
  std::optional<entry_run> run_at(log_index index) const noexcept { return log_.run_at(index); }
  log_index fits(log_index first, log_index last, std::uint64_t limit) const noexcept {
    return log_.fits(first, last, limit);
  }
  std::uint64_t bytes_of(log_index first, log_index last) const noexcept {
    return log_.bytes_of(first, last);
  }
  std::optional<basic_configuration<N>> configuration_before(log_index index) const noexcept {
    return log_.configuration_before(index);
  }
  /// Empty, with a `failure`, also if the disk does not return the entries.
  std::optional<payload> read(entry_run const& which) const noexcept {
    std::optional<entry_run> const held = run_at(which.first.index);
    if (!held || held->first.ballot != which.first.ballot || held->kind != which.kind ||
        held->last < which.last)
      return std::nullopt;
    auto const count = static_cast<std::uint32_t>(which.length());
    if (which.kind != entry_kind::payload) return payload{{}, count};
    auto const [cached, is_new] = read_entries_.try_emplace({which.first.index.value, count});
    std::vector<std::byte>& framed = cached->second;
    for (log_index i = which.first.index; is_new && i <= which.last; i = next(i)) {
      record_reader record = fetch(i.value);
      record.expect(record.number() == which.first.ballot.value &&
                    record.number() == static_cast<std::uint64_t>(which.kind));
      if (!note(record.failure())) return read_entries_.erase(cached), std::nullopt;
      std::size_t const end = framed.size();
      framed.resize(end + framed_bytes(record.bytes().size()));
      frame_entry(record.bytes(), &framed[end]);
    }
    return payload{framed, count};
  }

  std::optional<basic_snapshot_info<N>> snapshot() const noexcept {
    if (header_.snapshot.bytes == 0) return std::nullopt;
    return header_.snapshot;
  }
  void keep_snapshot(basic_snapshot_info<N> const& info, bytes part,
                     std::uint64_t offset = 0) noexcept {
    if (info.at.index <= header_.snapshot.at.index || failure()) return;
    detail::expect_framed_snapshot(info, part, offset);
    SYNOD_EXPECTS(log_.holds(info.at), "keep_snapshot: snapshot_info::at is not in the log");
    if (stage(own_, part, offset) < info.bytes) return;
    save_snapshot(info, std::exchange(own_, {}));
    sync();
  }
  std::optional<bytes> read_snapshot(snapshot_chunk const& part) const noexcept {
    constexpr std::size_t piece_bytes = detail::indexed::snapshot_piece_bytes;
    if (part.at != header_.snapshot.at || part.total != header_.snapshot.bytes ||
        part.offset > part.total || part.count > part.total - part.offset)
      return std::nullopt;
    auto const skip = static_cast<std::size_t>(part.offset % piece_bytes);
    read_snapshot_.clear();
    for (std::uint64_t at = part.offset - skip; read_snapshot_.size() < skip + part.count;
         at += piece_bytes) {
      record_reader record = fetch(detail::indexed::first_snapshot_key + (at / piece_bytes));
      record.expect(record.bytes().size() == std::min<std::uint64_t>(piece_bytes, part.total - at));
      if (!note(record.failure())) return std::nullopt;
      read_snapshot_.insert(read_snapshot_.end(), record.bytes().begin(), record.bytes().end());
    }
    return bytes{read_snapshot_}.subspan(skip, part.count);
  }
  void compact(log_index upto) noexcept {
    upto = std::min(upto, header_.snapshot.at.index);
    if (upto <= base().index) return;
    erase(next(base().index).value, upto.value);
    log_.compact(upto);
    read_entries_.clear();
  }

 private:
  /// Keeps the first error, after which nothing reaches the disk. Returns whether `why` is none.
  bool note(error const& why) const noexcept {
    if (why.code != errc::ok && !broken_) broken_ = why;
    return why.code == errc::ok;
  }
  void note(bool has_worked, char const* what) const noexcept {
    if (!has_worked) note(error{errc::write_failed, what});
  }
  void put(std::uint64_t key, record_writer& record) {
    if (!broken_) note(records_.put(key, record.sealed()), "indexed_log: put failed");
  }
  void erase(std::uint64_t first, std::uint64_t last) {
    if (!broken_ && first <= last) note(records_.erase(first, last), "indexed_log: erase failed");
  }
  /// The result is valid until the next call.
  record_reader fetch(std::uint64_t key) const {
    fetched_.clear();
    note(records_.get(key, fetched_), "indexed_log: get failed");
    return {key, fetched_};
  }
  bool sync() {
    header_.base = base();
    header_.last = log_.last();
    header_.members_at_base =
        configuration_before(next(base().index)).value_or(basic_configuration<N>{});
    record_writer record{detail::indexed::header_key};
    header_.write(record);
    put(detail::indexed::header_key, record);
    if (!broken_) note(records_.sync(), "indexed_log: sync failed");
    if (!broken_) synced_ = issued_;
    return !broken_;
  }

  void load() {
    record_reader first = fetch(detail::indexed::header_key);
    if (fetched_.empty()) {  // a new store, unless the header is lost
      for (std::uint64_t const key : {std::uint64_t{1}, detail::indexed::first_snapshot_key}) {
        if (fetch(key); !fetched_.empty()) note(first.failure());
      }
      return;
    }
    auto const stored = detail::indexed::header<N>::read(first);
    if (!note(first.failure())) return;
    header_ = stored;
    if (stored.base.index != log_index{}) log_ = {stored.base, stored.members_at_base};
    while (!broken_ && log_.last() < stored.last) load_entry(next(log_.last()));
  }
  void load_entry(log_index index) {
    record_reader record = fetch(index.value);
    ballot const term{record.number(max_ballot)};
    auto const kind = static_cast<entry_kind>(
        record.number(static_cast<std::uint64_t>(entry_kind::configuration)));
    std::optional<basic_membership<N>> who;
    if (kind == entry_kind::configuration) who = record.members<N>();
    if (note(record.failure())) log_.append_stored({index, term}, kind, record.bytes().size(), who);
  }

  void append(entry_run const& run, std::optional<basic_membership<N>> const& who,
              std::uint32_t skip, payload entries) {
    log_.append(run, who, skip, entries);
    payload_reader contents{entries};
    for (; run.kind == entry_kind::payload && skip != 0; --skip) contents.next();
    for (log_index i = run.first.index; i <= run.last; i = next(i)) {
      record_writer record{i.value};
      record.numbers(run.first.ballot.value, run.kind);
      if (run.kind == entry_kind::payload) record.bytes(contents.next());
      if (run.kind == entry_kind::configuration) record.members(*who);
      put(i.value, record);
    }
  }

  /// Returns how many bytes have arrived.
  static std::size_t stage(std::vector<std::byte>& staged, bytes part, std::uint64_t offset) {
    if (offset == 0) staged.clear();
    SYNOD_EXPECTS(offset == staged.size(),
                  "indexed_log: the parts of a snapshot must be consecutive");
    staged.insert(staged.end(), part.begin(), part.end());
    return staged.size();
  }
  /// For a chunk from the leader. Returns false if it completes a damaged snapshot.
  bool receive(snapshot_chunk const& chunk, std::optional<basic_membership<N>> const& who,
               bytes part, write_id id) {
    if (stage(incoming_, part, chunk.offset) < chunk.total) return true;
    if (error const bad = check_snapshot(incoming_); bad.code != errc::ok) {
      rejected_ = {id, bad};
      return false;
    }
    save_snapshot({chunk.at, *who, chunk.total}, std::exchange(incoming_, {}));
    erase(next(base().index).value, (log_.holds(chunk.at) ? chunk.at.index : log_.last()).value);
    log_.install(chunk.at, *who);
    return true;
  }
  void save_snapshot(basic_snapshot_info<N> const& info, std::vector<std::byte> const& whole) {
    constexpr std::size_t piece_bytes = detail::indexed::snapshot_piece_bytes;
    std::uint64_t key = detail::indexed::first_snapshot_key;
    erase(key, key + (header_.snapshot.bytes / piece_bytes));
    for (std::size_t at = 0; at < whole.size(); at += piece_bytes, ++key)
      put(key, record_writer{key}.bytes(
                   bytes{whole}.subspan(at, std::min(piece_bytes, whole.size() - at))));
    header_.snapshot = info;
  }

  mutable Records records_;
  detail::indexed::header<N> header_;
  basic_log_outline<N> log_;
  std::vector<std::byte> incoming_;  // of the leader's snapshot
  std::vector<std::byte> own_;       // of this node's next snapshot
  // The writes since `recover`: completed_ <= synced_ <= issued_.
  std::uint64_t issued_ = 0;
  std::uint64_t synced_ = 0;
  std::uint64_t completed_ = 0;
  std::optional<failed_write> rejected_;  // a damaged snapshot; the disk still works
  mutable std::optional<error> broken_;
  mutable std::vector<std::byte> fetched_;
  mutable std::vector<std::byte> read_snapshot_;
  // By first index and count.
  mutable std::map<std::pair<std::uint64_t, std::uint32_t>, std::vector<std::byte>> read_entries_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
