// SPDX-License-Identifier: BSL-1.0
// Decides when a database commits, and which kind of snapshot its log has (docs/internals.md).
// The log is compacted only up to a synced checkpoint.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/disk_machine.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/disk/disk_formats.hpp"
#include "synod/runtime/disk/disk_loader.hpp"
#include "synod/runtime/disk/disk_pipeline.hpp"
#include "synod/runtime/disk/guarded_database.hpp"
#include "synod/runtime/node/snapshot_throttle.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class disk_host final : public disk_pipeline {
 public:
  using disk_pipeline::disk_pipeline;
  ~disk_host() override { disk_pipeline::close(); }

  std::function<void()> on_sync;  ///< for a simulation

  static disk_host& of(any_machine const& on_disk) noexcept {
    return static_cast<disk_host&>(*on_disk.disk());
  }

  result<log_index> resume(sessions& state, any_log& log, std::uint64_t max_log_bytes,
                           std::size_t response_bytes) override {
    max_log_bytes_ = max_log_bytes;
    throttle_ = snapshot_throttle{max_log_bytes};
    return start(state, log, response_bytes);
  }

  std::unique_ptr<worker> make_worker(
      target& replica, std::function<std::unique_ptr<worker>(target&)> const& make_inner) override;

  error settle(instant now) noexcept override {
    // After a pause of the whole process, the database has had no time either.
    bool const has_paused = now - std::exchange(now_, now) > call_patience;
    std::uint64_t const steps = thread.steps();
    if (std::exchange(last_steps_, steps) != steps || !thread.is_busy() || has_paused)
      returned_at_ = now;
    std::uint64_t const scanned = database.scanned_bytes;
    if (std::exchange(last_settled_, applied_) != applied_ || last_scanned_ != scanned ||
        !wants_full_ || (has_entries() && !hangs()))
      advanced_at_ = now;
    if (std::exchange(last_scanned_, scanned) != scanned || !writes_full_at_) scanned_at_ = now;
    discard(replay_.view);
    if (is_replaced()) discard_entries();
    if (is_replaced() || !wants_full_) lift_barrier();
    schedule_commit();
    if (database.hooks.available_bytes != nullptr && now >= measures_at_) {
      measures_at_ = {UINT64_MAX};
      post([this] {
        database.measure_volume();
        return thread.reply([this] { measures_at_ = now_ + measure_interval; }), true;
      });
    }
    return database.failure();
  }

  std::string unready() const override {
    if (!hangs() || is_replaced()) return {};
    return "a call of the database has not returned for " +
           std::to_string((now_ - returned_at_).ns / seconds(1).ns) + " s";
  }
  std::string take_news() override {
    std::uint32_t const done = database.migrated_to;
    std::uint32_t const begun = database.migrates_to;
    if (std::exchange(reported_end_, done) != done)
      return "migrated the database to version " + std::to_string(done);
    if (std::exchange(reported_begin_, begun) == begun || begun == done) return {};
    return "migrating the database to version " + std::to_string(begun) + "; calls wait";
  }
  std::string take_warning() override {
    if (now_ < warns_at_) return {};
    std::string why = database.take_query_failure();
    if (!why.empty()) warns_at_ = now_ + warning_interval;
    return why;
  }
  std::optional<std::uint64_t> available_bytes() const noexcept override {
    if (hangs()) return std::nullopt;  // or its last figure might block all writes for ever
    std::uint64_t const free = database.available_bytes;
    return free != guarded_database::unknown_space ? std::optional{free} : std::nullopt;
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
    if (writes_full_at_.has_value())
      return throttle_.holds_while_writing(logged_after(*writes_full_at_), database.scanned_bytes,
                                           database.size_bytes);
    return throttle_.is_sending(now_) &&
           throttle_.holds_while_sending(logged_after(throttle_.snapshot()), now_);
  }

  bool is_stalled() const noexcept override {
    if (hangs()) return true;
    if (wants_full_ && syncs_since_ && now_ - *syncs_since_ > scan_patience) return true;
    return writes_full_at_ && now_ - scanned_at_ > scan_patience && holds_proposals();
  }

  bool is_full_overdue() const noexcept override {
    return wants_full_ && now_ - advanced_at_ > scan_patience;
  }

  void pin_snapshot(bool is_pinned) noexcept override { is_pinned_ = is_pinned; }
  void set_open_transfer(bool is_open) noexcept override { has_open_transfer_ = is_open; }
  void cancel_work() noexcept override {
    database.is_stopping = true;
    has_open_transfer_ = false;
  }

 private:
  class disk_worker;

  static constexpr duration commit_interval = milliseconds(100);
  static constexpr duration scan_patience = seconds(5);
  static constexpr duration call_patience = seconds(10);
  static constexpr duration measure_interval = milliseconds(50);
  static constexpr duration warning_interval = seconds(10);
  static constexpr duration transfer_patience = seconds(600);
  /// Longer than a core waits before it repeats a chunk, with the default heartbeat.
  static constexpr duration keep_full_for = seconds(20);

  bool hangs() const noexcept { return now_ - returned_at_ > call_patience; }

  void schedule_commit() {
    if (commits_at_ && now_ >= *commits_at_) {
      commits_at_.reset();
      committed_ = applied_;
      is_committing_ = true;
      post([this] {
        executor->commit();
        return thread.reply([this] { is_committing_ = false; }), true;
      });
    } else if (!commits_at_ && !is_committing_ && applied_ > committed_) {
      // Each checkpoint has all sessions, so that many of them make it rarer.
      commits_at_ = now_ + commit_interval + microseconds(executor->checkpoint_bytes());
    }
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

  bool has_outgrown_full() const {
    return applied_ > inspected_ && log_->bytes_of(next(inspected_), applied_) > max_log_bytes_;
  }
  bool keeps_snapshot() {
    return is_pinned_ || (has_open_transfer_ && now_ < keeps_full_until_ + transfer_patience &&
                          has_full_snapshot() && !has_outgrown_full());
  }
  bool is_full_unneeded() {
    if (keeps_snapshot() || !has_full_snapshot() || applied_ <= inspected_) return false;
    return now_ >= keeps_full_until_ || has_outgrown_full();
  }

  std::uint64_t max_log_bytes_ = 0;
  std::uint32_t reported_begin_ = 0;  // of a migration
  std::uint32_t reported_end_ = 0;
  std::uint64_t last_steps_ = 0;
  log_index last_settled_;
  log_index committed_;
  log_index inspected_;  // the snapshot that `is_full_` describes
  std::uint64_t last_scanned_ = 0;
  instant returned_at_;  // when the database was last seen to be idle, or to advance
  instant measures_at_;
  instant warns_at_;
  instant scanned_at_;
  instant advanced_at_;
  instant keeps_full_until_;
  std::optional<instant> commits_at_;
  std::optional<instant> syncs_since_;  // for a stub, which a full snapshot must wait for
  std::optional<log_index> writes_full_at_;
  snapshot_throttle throttle_;
  bool is_full_ = false;
  bool wants_full_ = false;
  bool needs_entry_ = false;
  bool is_pinned_ = false;
  bool has_open_transfer_ = false;
  bool is_committing_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
