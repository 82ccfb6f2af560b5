// SPDX-License-Identifier: BSL-1.0
// The durable log of a node on plain files, whoever writes them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/store/detail/file_log/log_summary.hpp"
#include "synod/store/detail/file_log/records.hpp"
#include "synod/store/detail/file_log/recovery.hpp"
#include "synod/store/detail/file_log/snapshot_files.hpp"
#include "synod/store/detail/file_log/write_queue.hpp"
#include "synod/store/detail/partial_snapshot.hpp"
#include "synod/store/log_store.hpp"
#include "synod/store/log_table.hpp"
#include "synod/store/snapshot_frame.hpp"

namespace synod::inline SYNOD_ABI {

/// A log store that answers from memory and hands what is written to a `Writer`, which brings it to
/// disk: a thread (adapters/files/file_log.hpp), or a test, step by step. Writers:
/// `issue(change)` calls `change(wal::write_queue&)`, alone with the queue; `drain()` waits until
/// all that was issued is on disk, or has failed; `durable()`, `kept()`: the last write of this
/// life and the last own snapshot that are; `failed()`, `failure()`: whether a write did not reach
/// it, and the text; `note_commit(index)`; `begin_life()`; `files()`.
template <class Writer, std::size_t N = max_group_size>
class basic_file_log : public completes_writes {
 public:
  static constexpr std::size_t member_capacity = N;
  using membership = basic_membership<N>;
  using configuration = basic_configuration<N>;
  using snapshot_info = basic_snapshot_info<N>;
  using log_batch = basic_log_batch<N>;
  using recovered_log = basic_recovered_log<N>;

  /// `held` is what a directory holds: its log, its state and its snapshot are taken over.
  template <class Recovered>
  basic_file_log(Writer writer, Recovered&& held, std::size_t snapshot_part_bytes)
      : log_(std::move(held.log)),
        snapshots_(held.state.snapshot, std::move(held.slices), held.highest_snapshot,
                   snapshot_part_bytes),
        life_(held.state.life),
        hard_(held.state.hard),
        commit_(held.state.commit),
        incarnation_(held.header.incarnation),
        notes_(std::move(held.state.notes)),
        writer_(std::move(writer)) {
    partial_ = synod::detail::partial_snapshot::in(notes_);
    if (!snapshots_.take_over(partial_.id)) partial_.prefix = {};
  }

  /// For synod's nodes, before `recover`: keeps what has arrived of a snapshot, now and at the next
  /// start. Reads all of that.
  void resume_snapshot(synod::detail::received_prefix& kept) {
    notes_partial_ = true;
    is_resumed_ = partial_.prefix.bytes != 0 && sync().code == errc::ok &&
                  snapshots_.restage(partial_, writer_.files());
    if (is_resumed_) kept = partial_.prefix;
  }

  /// As of `log_store`. Waits for the disk. Errors: also `write_failed`.
  result<log_position> bootstrap(membership const& who) {
    if (error const wrong = check_founders(who); wrong.code != errc::ok) return wrong;
    if (is_founded() || life_ != life{}) {
      return error{errc::not_empty, "bootstrap: the store is not empty"};
    }
    log_position const founding{{1}, {0}};
    issue(0, [&](wal::write_queue& to) {
      append({founding, founding.index, entry_kind::configuration}, who, 0, {}, to);
    });
    if (auto const bad = sync(); bad.code != errc::ok) return bad;
    return founding;
  }

  /// As of `log_store`. Waits until what was written before is on disk, and the new life too.
  /// Errors: `write_failed`.
  result<recovered_log> recover() {
    if (auto const bad = sync(); bad.code != errc::ok) return bad;
    if (failure_) return failure_->why;
    snapshots_.adopt(writer_.kept());
    snapshots_.settle(issued_);
    life_ = next(life_);
    issue(0, [&](wal::write_queue& to) {
      if (!std::exchange(is_resumed_, false)) {
        snapshots_.drop_staged(to);
        note_partial({}, to);
      }
      to.records().add(wal::life_record{life_});
    });
    if (auto const bad = sync(); bad.code != errc::ok) return bad;
    writer_.begin_life();
    issued_ = handed_out_ = replacing_ = 0;
    log_index known = std::max(commit_, std::max(base().index, log_index{1}));
    if (auto const kept = snapshot()) known = std::max(known, kept->at.index);
    return recovered_log{
        life_, hard_, base(), log_.runs(), log_.configurations(), std::min(known, last())};
  }

  void write(log_batch const& batch, payload entries, write_id id) noexcept {
    SYNOD_EXPECTS(id.life == life_ && id.sequence == issued_ + 1,
                  "file_log: writes must be in order and carry the current boot count");
    issued_ = id.sequence;
    if (failure_) return;
    if (batch.chunk) {
      if (error const bad = snapshots_.check(*batch.chunk, entries.bytes); bad.code != errc::ok) {
        return fail({id, bad}, std::string(bad.what) + " (at " + std::to_string(bad.place) + ")");
      }
    }
    issue(id.sequence, [&](wal::write_queue& to) {
      if (batch.chunk) snapshots_.stage(*batch.chunk, entries.bytes, id.sequence, to);
      if (batch.chunk && batch.chunk->is_last()) install(*batch.chunk, batch.who, to);
      if (batch.truncate_from && *batch.truncate_from <= last()) {
        log_.truncate_from(*batch.truncate_from);
        replacing_ = issued_;
        to.records().add(wal::truncate_record{*batch.truncate_from});
      }
      if (batch.entries) append(*batch.entries, batch.who, batch.skip, entries, to);
      if (notes_partial_ && batch.chunk && !batch.chunk->is_last()) {
        note_partial(snapshots_.staged(*batch.chunk), to);
      } else if (partial_.id != 0 && (batch.chunk || batch.hard != hard_)) {
        note_partial({}, to);
      }
      hard_ = batch.hard;
      to.records().add(wal::hard_record{hard_});
    });
  }

  std::optional<completion> poll(instant) noexcept {
    snapshots_.adopt(writer_.kept());
    std::uint64_t const durable = writer_.durable();
    snapshots_.settle(durable);
    if (handed_out_ >= durable) return std::nullopt;
    return complete({life_, ++handed_out_});
  }
  /// At once, where a completion can be had; otherwise the writer tells.
  std::optional<instant> next_completion() const noexcept {
    if (handed_out_ < writer_.durable()) return instant{};
    return std::nullopt;
  }
  /// Writes that are not yet reported as durable.
  std::uint64_t outstanding() const noexcept { return issued_ - handed_out_; }

  std::optional<failed_write> failure() const noexcept {
    if (writer_.failed()) {
      return failed_write{{life_, writer_.durable() + 1},
                          {errc::write_failed, "file_log: a write failed", 0}};
    }
    return failure_;
  }
  /// The file and the system's words of the write that failed; empty where none did.
  std::string last_error() const { return writer_.failed() ? writer_.failure() : why_; }

  std::optional<entry_run> run_at(log_index i) const noexcept { return log_.run_at(i); }
  log_position base() const noexcept { return log_.base(); }
  log_index last() const noexcept { return log_.last(); }
  log_index fits(log_index first, log_index last, std::uint64_t bytes) const noexcept {
    return log_.fits(first, last, bytes);
  }
  std::uint64_t bytes_of(log_index first, log_index last) const noexcept {
    return log_.bytes_of(first, last);
  }
  std::optional<configuration> configuration_before(log_index i) const noexcept {
    return log_.configuration_before(i);
  }
  std::optional<payload> read(entry_run const& which) const noexcept { return log_.read(which); }
  hard_state const& hard() const noexcept { return hard_; }

  /// As of `snapshot_store`. Each part goes to disk behind all that was written before;
  /// `snapshot()` shows it from the `poll` on that finds all there. Without effect where the store
  /// has one as new.
  void keep_snapshot(snapshot_info const& info, std::span<std::byte const> bytes,
                     std::uint64_t offset = 0) noexcept {
    auto const newest = snapshot();
    if (newest && info.at.index <= newest->at.index) return;
    synod::detail::expect_framed_snapshot(info, bytes, offset);
    keep_snapshot(info, bytes, offset, {});
  }
  void keep_snapshot(snapshot_info const& info, std::span<std::byte const> bytes,
                     std::uint64_t offset, synod::detail::replaces_same_index) noexcept {
    if (auto const newest = snapshot(); newest && info.at.index < newest->at.index) return;
    if (failure_ || writer_.failed()) return;
    SYNOD_EXPECTS(bytes.size() <= info.bytes - offset, "file_log: a snapshot of another length");
    SYNOD_EXPECTS(log_.holds(info.at), "file_log: a snapshot of what is not in the log");
    issue(0, [&](wal::write_queue& to) { snapshots_.keep(info, bytes, offset, to); });
  }
  std::optional<snapshot_info> snapshot() const noexcept { return snapshots_.snapshot(); }
  /// Reads a file, in the caller's thread. Damage found there is a `failure`.
  std::optional<std::span<std::byte const>> read_snapshot(
      snapshot_chunk const& part) const noexcept {
    std::string damage;
    auto const bytes = snapshots_.read(part, writer_.files(), damage);
    if (!damage.empty() && !failure_) {
      fail(
          {{life_, issued_ + 1}, {errc::corrupt, "file_log: the snapshot is damaged", part.offset}},
          std::move(damage));
    }
    return bytes;
  }

  /// As of `snapshot_store`: none that the snapshot does not cover; without any snapshot all.
  void compact(log_index upto) noexcept {
    if (auto const kept = snapshot()) upto = std::min(upto, kept->at.index);
    if (!run_at(upto) || failure_ || writer_.failed()) return;
    issue(0, [&](wal::write_queue& to) {
      log_.compact(upto);
      describe_base(true, to);
    });
  }

  /// Everything up to `upto` is committed: written beside the next write, costs no sync, shortens
  /// what a start has to wait for.
  void committed(log_index upto) noexcept {
    commit_ = std::max(commit_, std::min(upto, last()));
    // The writer may put it into an earlier batch, beside entries that are yet to be replaced.
    if (writer_.durable() < replacing_) return;
    writer_.note_commit(commit_);
  }

  /// A few bytes that the host keeps beside the log, under a name of at most 255 bytes: on disk
  /// with whatever is written after it, within one sync.
  void put_note(std::string_view name, std::string_view text) {
    SYNOD_EXPECTS(name.size() <= 255 && text.size() <= 65536, "file_log: too long a note");
    notes_.insert_or_assign(std::string(name), std::string(text));
    if (failure_ || writer_.failed()) return;
    issue(0, [&](wal::write_queue& to) { to.records().add(wal::note_record{name, text}); });
  }
  std::optional<std::string> note(std::string_view name) const {
    auto const found = notes_.find(name);
    return found == notes_.end() ? std::nullopt : std::optional{found->second};
  }

  /// Waits until all that was written before is on disk. Error: `write_failed`.
  error sync() {
    writer_.drain();
    if (!writer_.failed()) return {};
    return {errc::write_failed, "file_log: a write failed", 0};
  }

  /// Drawn when the directory was founded: a wiped directory has another one.
  std::uint64_t incarnation() const noexcept { return incarnation_; }
  /// What is allocated for entries.
  std::uint64_t memory_bytes() const noexcept { return log_.memory_bytes(); }

 protected:
  Writer const& writer() const noexcept { return writer_; }
  Writer& writer() noexcept { return writer_; }

 private:
  template <class Change>
  void issue(std::uint64_t sequence, Change&& change) {
    writer_.issue([&](wal::write_queue& to) {
      change(to);
      to.complete(sequence);
    });
  }
  void fail(failed_write const& which, std::string&& why) const {
    failure_ = which;
    why_ = std::move(why);
  }
  void note_partial(synod::detail::partial_snapshot const& now, wal::write_queue& to) {
    if (std::exchange(partial_, now).id == 0 && now.id == 0) return;
    std::string const text = now.id != 0 ? now.text() : "";
    to.records().add(wal::note_record{synod::detail::partial_snapshot::note, text});
  }
  bool is_founded() const noexcept { return last() != log_index{}; }

  void append(entry_run const& added, std::optional<membership> const& who, std::uint32_t skip,
              payload entries, wal::write_queue& to) {
    log_.append(added, who, skip, entries);
    std::span<std::byte const> bytes;
    if (added.kind == entry_kind::payload) {
      payload_reader in(entries);
      std::byte const* const first = entries.bytes.data();
      std::byte const* begin = first;
      std::byte const* end = first;
      for (std::uint64_t i = 0; i < skip + added.length(); ++i) {
        auto const content = in.next();
        end = content.data() + content.size();
        if (i + 1 == skip) begin = end;
      }
      bytes = {begin, end};
    }
    bool const names_members = added.kind == entry_kind::configuration;
    wal::entries_record record;
    record.what = added;
    if (names_members) record.who = who;
    record.bytes = bytes;
    to.records().add(record);
  }
  void install(snapshot_chunk const& last_part, std::optional<membership> const& who,
               wal::write_queue& to) {
    SYNOD_EXPECTS(who.has_value(), "file_log: a snapshot without a configuration");
    bool const keeps = log_.holds(last_part.at);
    snapshots_.install({last_part.at, *who, last_part.total}, to);
    log_.install(last_part.at, *who);
    replacing_ = issued_;
    describe_base(keeps, to);
  }
  void describe_base(bool keeps, wal::write_queue& to) const {
    auto const configurations = log_.configurations();
    std::optional<configuration> before;
    if (!configurations.empty() && configurations.front().at.index <= base().index) {
      before = configurations.front();
    }
    to.records().add(wal::base_record{base(), before, keeps});
  }

  basic_log_table<N> log_;
  mutable wal::snapshot_files snapshots_;  // reading reuses its memory
  synod::life life_;
  hard_state hard_;
  log_index commit_;  // as far as it was told
  std::uint64_t incarnation_;
  std::map<std::string, std::string, std::less<>> notes_;
  mutable std::optional<failed_write> failure_;  // of a wrong snapshot
  mutable std::string why_;
  synod::detail::partial_snapshot partial_;  // as noted
  bool notes_partial_ = false;
  bool is_resumed_ = false;
  // Writes of this life: handed_out_ <= durable <= issued_.
  std::uint64_t issued_ = 0;
  std::uint64_t handed_out_ = 0;
  std::uint64_t replacing_ = 0;  // the last one that truncates, or installs a snapshot
  Writer writer_;                // last: its end needs nothing of the others
};

}  // namespace synod::inline SYNOD_ABI
