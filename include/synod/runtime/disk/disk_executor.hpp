// SPDX-License-Identifier: BSL-1.0
// Executes the log on a database, in the database's thread (docs/internals.md).
//
// Commands accumulate in the transaction. A checkpoint commits them with the index and the
// sessions, so a restart resumes there.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/disk/disk_formats.hpp"
#include "synod/runtime/disk/disk_holder.hpp"
#include "synod/runtime/disk/disk_loader.hpp"
#include "synod/runtime/disk/guarded_database.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Invariant: the open transaction and `state()` show the log up to `at()`, except during a load or
/// a migration. Every commit records which of the two it interrupts.
class disk_executor {
  using bytes = std::span<std::byte const>;

 public:
  using sessions = disk_state::sessions;

  /// `incarnation` is that of the log.
  disk_executor(guarded_database& database, sessions initial, std::uint64_t incarnation,
                std::size_t response_bytes)
      : database_(database),
        state_(std::move(initial)),
        incarnation_(incarnation),
        buffer_(response_bytes) {
    holder().host = nullptr;
  }

  sessions const& state() const noexcept { return state_; }
  disk_holder& holder() const noexcept { return disk_holder::of(state_.inner()); }
  log_position at() const noexcept { return at_; }
  /// From any thread.
  std::size_t checkpoint_bytes() const noexcept { return checkpoint_bytes_; }

  /// The database has this state, as the payload of a stub gives it.
  bool resume(bytes saved, log_position position) {
    auto restored = state_.restored(saved);
    if (!restored) return database_.check(restored.error());
    state_ = std::move(restored).value();
    at_ = position;
    committed_ = position.index;
    uncommitted_bytes_ = 0;
    return true;
  }
  /// After `resume` or `load`.
  disk_outcome describe() {
    disk_outcome state;
    state.index = at_.index;
    auto const dated = state_.synod_date_scope();
    holder().record_state(state, true);
    database_.measure();
    return state;
  }

  /// Afterwards, call `finish` until it returns true.
  void execute(log_position position, bytes entry, disk_outcome& into) {
    wake_recorder const wakes{into};
    std::uint64_t const origin = holder().origin;
    database_.recording = &into;
    state_.apply(position.index, entry, buffer());
    database_.recording = nullptr;
    if (database_.check(state_.halted())) expect_origin(origin, holder().origin);
    into.index = position.index;
    at_ = position;
    std::uint64_t const before =
        std::exchange(uncommitted_bytes_, uncommitted_bytes_ + entry.size() + entry_cost);
    if (before / measured_bytes != uncommitted_bytes_ / measured_bytes) database_.measure();
  }
  /// Runs and commits one step of the migration that the entry has begun, if any.
  bool finish(disk_outcome& into) {
    auto const dated = state_.synod_date_scope();
    if (!database_.migration || database_.has_failed()) return holder().record_state(into), true;
    database_.migrate();
    holder().record_state(into);  // the step may have changed a limit
    write_checkpoint();
    return false;
  }
  /// For entries without a payload.
  void skip_to(log_position position) noexcept { at_ = position; }

  disk_outcome query(bytes question) {
    disk_outcome said;
    said.index = at_.index;
    wake_recorder const waits{said};
    std::size_t const size = state_.query(question, buffer());
    said.record_response(buffer_, size);
    return said;
  }

  bool is_commit_due() const noexcept {
    return uncommitted_bytes_ >= std::max<std::uint64_t>(max_uncommitted_bytes, 2 * saved_.size());
  }
  void commit() {
    uncommitted_bytes_ = 0;
    if (at_.index > committed_ && !database_.is_loading &&
        !sessions::history_access::awaits_initial_state(state_))
      write_checkpoint();
  }
  void write_checkpoint() {
    saved_.clear();
    state_.save(saved_);
    checkpoint_bytes_ = saved_.size();
    disk_checkpoint point{incarnation_, at_, saved_};
    point.migration = database_.migration;
    database_.attempt("commit", [&] { database_.machine().commit(text_in(point.encode())); });
    database_.measure();
    committed_ = at_.index;
  }

  /// Writes what the loader has read.
  void load(disk_loader& loader) {
    if (!database_.is_loading) {
      auto const next = state_.restored(loader.state());
      if (!next) return void(database_.check(next.error()));
      // Adopted records that the cluster never had may exist nowhere else.
      if (holder().origin != 0)
        expect_origin(holder().origin, disk_holder::of(next->inner()).origin);
    }
    database_.is_loading = true;
    loader.write(database_);
    database_.measure_volume();
    if (!loader.is_done()) return;
    database_.is_loading = false;
    resume(loader.state(), loader.snapshot().at);
  }

 private:
  static constexpr std::uint64_t max_uncommitted_bytes = std::uint64_t{2} << 20;
  static constexpr std::uint64_t measured_bytes = std::uint64_t{128} << 10;  // for the quota
  static constexpr std::uint64_t entry_cost = 256;

  /// The log may raise the limit of responses.
  std::span<std::byte> buffer() {
    buffer_.resize(std::max(buffer_.size(), state_.max_response_bytes()));
    return buffer_;
  }
  void expect_origin(std::uint64_t own, std::uint64_t logged) {
    if (own == logged) return;
    auto const text = [](std::uint64_t origin) {
      return origin == 0 ? "no records" : "records with the hash " + std::to_string(origin);
    };
    (void)database_.fail(
        errc::not_empty,
        "the databases differ: this one has " + text(own) + ", but the cluster was founded on " +
            text(logged) +
            ". This one is unchanged. Founding nodes need the same copy; a node that joins or is "
            "restored needs an empty database (docs/disk-machines.md)");
  }

  guarded_database& database_;
  sessions state_;
  std::uint64_t incarnation_;
  std::vector<std::byte> buffer_;
  std::vector<std::byte> saved_;
  std::atomic<std::size_t> checkpoint_bytes_{0};
  log_position at_;
  log_index committed_;
  std::uint64_t uncommitted_bytes_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
