// SPDX-License-Identifier: BSL-1.0
// A node's log and notes on a simulated disk that can lose power, fill up and be copied.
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
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/store/detail/crashable.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// A `node_store`. Notes reach the disk in order with the writes.
class node_disk : public crashable<memory_log> {
 public:
  node_disk(std::uint64_t incarnation, duration sync_delay)
      : crashable(memory_log{sync_delay, 1024}), incarnation_(incarnation) {}

  bool is_nearly_full = false;              ///< less than any reserve is free
  bool is_full = false;                     ///< the next write or sync fails
  instant hung_until;                       ///< on the node's clock: no write completes before
  std::function<void(payload)> on_entries;  ///< sees written entries and snapshot chunks

  void write(log_batch const& batch, payload entries, write_id id) noexcept {
    fail_if_full(id);
    issued_ = id;
    crashable::write(batch, entries, id);
    if (on_entries && (batch.entries || batch.chunk)) on_entries(entries);
  }
  /// Stores only the commit index that a restore sets. Nodes must cope without any other.
  void committed(log_index upto) noexcept {
    if (upto.value == max_index) restored_commit_ = live().last();
  }
  auto recover() {
    auto held = crashable::recover();
    if (held) held->commit = std::max(held->commit, restored_commit_);
    return held;
  }
  /// As in a log on files, each read overwrites the bytes of the previous one.
  std::optional<std::span<std::byte const>> read_snapshot(
      snapshot_chunk const& part) const noexcept {
    auto const held = crashable::read_snapshot(part);
    if (!held) return std::nullopt;
    last_read_.assign(held->begin(), held->end());
    return last_read_;
  }
  std::optional<synod::completion> poll(instant now) noexcept {
    if (failure_ || now < hung_until) return std::nullopt;
    auto const done = crashable::poll(now);
    if (done) settle_notes(done->id().sequence);
    return done;
  }
  std::optional<instant> next_completion() const noexcept {
    auto const due = failure_ ? std::nullopt : crashable::next_completion();
    return due ? std::optional{std::max(*due, hung_until)} : std::nullopt;
  }
  std::optional<failed_write> failure() const noexcept {
    return failure_ ? failure_ : crashable::failure();
  }
  std::optional<std::uint64_t> available_bytes() const noexcept {
    return std::uint64_t{1} << (is_nearly_full ? 12 : 40);
  }
  std::string last_error() const { return {}; }

  std::uint64_t incarnation() const noexcept { return incarnation_; }
  std::optional<std::string> note(std::string_view name) const {
    for (auto each = unsynced_.rbegin(); each != unsynced_.rend(); ++each) {
      if (each->name == name) return each->text;
    }
    auto const found = notes_.find(name);
    return found == notes_.end() ? std::nullopt : std::optional{found->second};
  }
  void put_note(std::string_view name, std::string_view text) {
    unsynced_.push_back({issued_.sequence, std::string(name), std::string(text)});
  }
  error sync() {
    fail_if_full({issued_.life, issued_.sequence + 1});
    if (failure_) return failure_->why;
    settle(outstanding());
    for (unsynced_note const& each : unsynced_) notes_[each.name] = each.text;
    unsynced_.clear();
    settled_ = issued_.sequence;
    return {};
  }

  /// Only the oldest `keep` of the outstanding operations survive.
  void power_off(std::size_t keep) {
    settle_notes(settled_ + crash(failure_ ? std::min(keep, before_failure_) : keep));
    unsynced_.clear();
    failure_.reset();
    issued_ = {};
    settled_ = 0;
    on_entries = nullptr;
  }

 private:
  struct unsynced_note {
    std::uint64_t after_write = 0;
    std::string name;
    std::string text;
  };

  void fail_if_full(write_id id) noexcept {
    if (!is_full || failure_) return;
    failure_ = failed_write{id, error{errc::write_failed, "no space left on device", 0}};
    before_failure_ = outstanding();
  }
  void settle_notes(std::uint64_t durable_write) {
    settled_ = std::max(settled_, durable_write);
    while (!unsynced_.empty() && unsynced_.front().after_write < settled_) {
      notes_[unsynced_.front().name] = unsynced_.front().text;
      unsynced_.erase(unsynced_.begin());
    }
  }

  mutable std::vector<std::byte> last_read_;
  std::uint64_t incarnation_;
  std::map<std::string, std::string, std::less<>> notes_;
  std::vector<unsynced_note> unsynced_;
  log_index restored_commit_;
  write_id issued_;
  std::uint64_t settled_ = 0;
  std::optional<failed_write> failure_;
  std::size_t before_failure_ = 0;  // operations that were outstanding
};

static_assert(node_store<node_disk>);

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
