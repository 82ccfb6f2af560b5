// SPDX-License-Identifier: BSL-1.0
// Keeps a user's database and a node's log consistent (docs/decisions/0034).
//
// Commands accumulate in the database's transaction. A checkpoint commits them with the index and
// the sessions, so a restart resumes there. The log is compacted only up to a synced checkpoint.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/error.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/result.hpp"
#include "synod/base/time.hpp"
#include "synod/machine/disk_machine.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/node/detail/disk_formats.hpp"
#include "synod/node/detail/disk_loader.hpp"
#include "synod/node/detail/disk_state.hpp"
#include "synod/node/detail/guarded_database.hpp"
#include "synod/node/detail/snapshot_throttle.hpp"
#include "synod/service/any_log.hpp"
#include "synod/service/any_typed_machine.hpp"

namespace synod::inline SYNOD_ABI::detail {

class disk_host final : public disk_state {
 public:
  explicit disk_host(std::unique_ptr<disk_machine> machine) noexcept
      : database(std::move(machine)) {}

  guarded_database database;
  std::function<void()> on_sync;  ///< for a simulation

  static disk_host& of(any_typed_machine const& on_disk) noexcept {
    return static_cast<disk_host&>(*on_disk.disk());
  }

  std::uint64_t size_bytes() const noexcept { return size_bytes_; }

  result<log_index> resume(sessions& state, any_log& log, std::uint64_t max_log_bytes) override {
    log_ = &log;
    max_log_bytes_ = max_log_bytes;
    throttle_ = snapshot_throttle{max_log_bytes};
    std::string stored;
    if (!database.attempt("checkpoint", [&] { stored = database.machine().checkpoint(); }))
      return database.failure();
    auto const found = read_own(stored);
    if (!found) return found.error();
    auto const held = log.wide().snapshot();
    if (held && found->at.index < held->at.index) return load_at_start(state, *held, found->at);
    if (!stored.empty() && !holds(found->at)) {
      return database.fail(errc::corrupt,
                           "the database is at index " + std::to_string(found->at.index.value) +
                               ", which the log lacks: one of them is an old copy" + advice);
    }
    if (!stored.empty()) {
      auto restored = state.restored(found->state);
      if (!restored) return restored.error();
      state = std::move(restored).value();
    }
    return reached(found->at.index);
  }

  std::unique_ptr<worker> make_worker(
      target& replica, std::function<std::unique_ptr<worker>(target&)> const& make_inner) override;

  void applied(log_index index, std::size_t bytes, sessions const& state) noexcept override {
    applied_ = index;
    uncommitted_bytes_ += bytes + entry_cost;
    if (uncommitted_bytes_ >= std::max<std::uint64_t>(max_uncommitted_bytes, 2 * state_.size()))
      checkpoint(index, state);
  }

  void checkpoint(log_index index, sessions const& state) noexcept override {
    if (index <= committed_ || database.is_loading ||
        sessions::history_access::awaits_initial_state(state))
      return;
    database.attempt("commit", [&] {
      state_.clear();
      state.save(state_);
      auto const run = log_->run_at(index);
      log_position const at{index, run ? run->first.ballot : log_->base().ballot};
      database.machine().commit(text_in(disk_checkpoint{log_->incarnation(), at, state_}.encode()));
      size_bytes_ = database.machine().size_bytes();
    });
    committed_ = index;
    uncommitted_bytes_ = 0;
    commits_at_.reset();
  }

  error settle(log_index applied, sessions const& state, instant now) noexcept override {
    now_ = now;
    applied_ = applied;
    std::uint64_t const scanned = database.scanned_bytes;
    if (std::exchange(last_settled_, applied) != applied || last_scanned_ != scanned ||
        !wants_full_)
      advanced_at_ = now;
    if (std::exchange(last_scanned_, scanned) != scanned || !writes_full_at_) scanned_at_ = now;
    if (commits_at_ && now >= *commits_at_) {
      commits_at_.reset();
      checkpoint(applied, state);
    } else if (!commits_at_ && applied > committed_) {
      // Each checkpoint has all sessions, so that many of them make it rarer.
      commits_at_ = now + commit_interval + microseconds(state_.size());
    }
    return database.failure();
  }

  std::optional<instant> next_deadline() const noexcept override {
    if (commits_at_ || now_ >= keeps_full_until_) return commits_at_;
    return keeps_full_until_;
  }

  bool needs_worker() noexcept override { return wants_full_ || is_full_unneeded(); }

  bool take_need_for_entry() noexcept override { return std::exchange(needs_entry_, false); }

  bool request_full_snapshot() noexcept override {
    keeps_full_until_ = now_ + keep_full_for;
    wants_full_ = !has_full_snapshot();
    return !wants_full_;
  }

  void on_chunk(snapshot_chunk const& chunk) noexcept override { throttle_.on_chunk(chunk, now_); }

  bool holds_proposals() const noexcept override {
    auto const logged_after = [this](log_index index) {
      return applied_ > index && index >= log_->base().index ? log_->bytes_of(next(index), applied_)
                                                             : 0;
    };
    if (SYNOD_MUTANT(commands_outrun_the_snapshot, writes_full_at_.has_value(), false))
      return throttle_.holds_while_writing(logged_after(*writes_full_at_), database.scanned_bytes,
                                           size_bytes_);
    return throttle_.is_sending(now_) &&
           throttle_.holds_while_sending(logged_after(throttle_.snapshot()), now_);
  }

  bool is_stalled() const noexcept override {
    return writes_full_at_ && now_ - scanned_at_ > scan_patience && holds_proposals();
  }

  bool is_full_overdue() const noexcept override {
    return wants_full_ && now_ - advanced_at_ > scan_patience;
  }

  void pin_snapshot(bool is_pinned) noexcept override { is_pinned_ = is_pinned; }
  void cancel_scans() noexcept override { database.cancels_scans = true; }
  void close() noexcept override { database.close(); }

 private:
  class disk_worker;

  static constexpr duration commit_interval = milliseconds(100);
  static constexpr duration scan_patience = seconds(5);
  static constexpr std::uint64_t max_uncommitted_bytes = std::uint64_t{2} << 20;
  static constexpr std::uint64_t entry_cost = 256;
  /// Longer than a core waits before it repeats a chunk, with the default heartbeat.
  static constexpr duration keep_full_for = seconds(20);
  static constexpr char const* advice =
      ". Start with the right directories, or replace the node (docs/disk-machines.md)";

  /// An empty checkpoint counts as index 0.
  result<disk_checkpoint> read_own(std::string const& stored) {
    if (stored.empty()) {
      bool has_records = false;
      database.attempt("scan", [&] {
        database.machine().freeze()->scan([&](auto, auto) { return has_records = true, false; });
      });
      if (has_records) {
        return database.fail(errc::not_empty,
                             "the database has records but no checkpoint: begin with an empty one, "
                             "and import its data with commands");
      }
      if (database.failure().code != errc::ok) return database.failure();
      return disk_checkpoint{};
    }
    auto const found = disk_checkpoint::decode(bytes_in(stored));
    if (!found) {
      return database.fail(errc::corrupt,
                           std::string{"the database's checkpoint is damaged, or from a newer "
                                       "version of synod: "} +
                               found.error().what);
    }
    if (found->incarnation == log_->incarnation()) return found;
    return database.fail(errc::not_empty,
                         std::string{"the database belongs to another node, or to an earlier log "
                                     "of this one"} +
                             advice);
  }

  bool holds(log_position at) const noexcept {
    auto const run = log_->run_at(at.index);
    return at.index != log_index{} && (run ? run->first.ballot == at.ballot : at == log_->base());
  }

  result<log_index> load_at_start(sessions& state, wide_snapshot_info const& held,
                                  log_position found) {
    auto const trailer = read_trailer(*log_, held);
    if (trailer && !trailer->is_full) {
      return database.fail(errc::corrupt,
                           "the database is at index " + std::to_string(found.index.value) +
                               ", behind the log's snapshot at " +
                               std::to_string(held.at.index.value) +
                               ": it is new or an old copy, or lost a sync" + advice);
    }
    auto loader = disk_loader::open(*log_, held);
    if (!loader) return loader.error();
    auto restored = state.restored(loader->state());
    if (!restored) return restored.error();
    while (!loader->is_done() && database.failure().code == errc::ok) {
      if (!loader->read(*log_)) return unreadable_snapshot;
      loader->write(database);
    }
    state = std::move(restored).value();
    return reached(held.at.index);
  }

  /// The database has committed exactly this index.
  result<log_index> reached(log_index index) {
    applied_ = committed_ = index;
    uncommitted_bytes_ = 0;
    if (database.attempt("size_bytes", [&] { size_bytes_ = database.machine().size_bytes(); }))
      return index;
    return database.failure();
  }

  bool has_full_snapshot() {
    auto const held = log_->wide().snapshot();
    if (held && held->at.index != inspected_) {
      auto const trailer = read_trailer(*log_, *held);
      is_full_ = trailer && trailer->is_full;
      if (trailer) inspected_ = held->at.index;
    }
    return held && is_full_;
  }

  bool is_full_unneeded() {
    if (is_pinned_ || !has_full_snapshot() || applied_ <= inspected_) return false;
    return now_ >= keeps_full_until_ || log_->bytes_of(next(inspected_), applied_) > max_log_bytes_;
  }

  any_log* log_ = nullptr;
  std::uint64_t max_log_bytes_ = 0;
  std::uint64_t size_bytes_ = 0;
  std::uint64_t uncommitted_bytes_ = 0;
  std::vector<std::byte> state_;  // as last saved
  log_index applied_;
  log_index last_settled_;
  log_index committed_;
  log_index inspected_;  // the snapshot that `is_full_` describes
  std::uint64_t last_scanned_ = 0;
  instant now_;
  instant scanned_at_;
  instant advanced_at_;
  instant keeps_full_until_;
  std::optional<instant> commits_at_;
  std::optional<log_index> writes_full_at_;
  snapshot_throttle throttle_;
  bool is_full_ = false;
  bool wants_full_ = false;
  bool needs_entry_ = false;
  bool is_pinned_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
