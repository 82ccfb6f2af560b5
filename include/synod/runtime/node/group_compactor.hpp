// SPDX-License-Identifier: BSL-1.0
// Decides which group takes or loads a snapshot next, and bounds the logs of a node.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/group_table.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct log_usage {
  std::uint64_t bytes = 0;
  log_index trimmed_at;
};

/// `Group` is a `hosted_group`. One at a time has work in the background.
template <class Group>
class group_compactor {
 public:
  group_compactor(group_table<Group>& groups, std::uint64_t max_log_bytes)
      : groups_(groups), max_log_bytes_(max_log_bytes) {}

  std::uint64_t log_bytes() const noexcept { return total_; }
  bool is_measuring() const noexcept { return !due_.empty() || busy_; }
  void set_budget(std::uint64_t bytes) noexcept { limit_ = std::min(max_log_bytes_, bytes); }

  /// Takes a snapshot soon, whatever the thresholds are.
  void request(group_id id) {
    if (busy_ == id) return;
    due_.insert(id);
    requested_.insert(id);
  }
  /// Counts the bytes of a snapshot soon, without keeping it.
  void request_size(group_id id) {
    if (busy_ == id) return;
    due_.insert(id);
    to_measure_.insert(id);
  }
  /// Begins one now. False as `replica::take_snapshot`, or if the group's worker is busy.
  bool take_snapshot([[maybe_unused]] Group& group, [[maybe_unused]] instant now) {
    if constexpr (Group::takes_snapshots) {
      snapshot_worker* const worker = group.replica().saves_in_place() ? nullptr : group.worker();
      if (worker == nullptr) return group.replica().take_snapshot(now);
      bool const has_begun = worker->begin_snapshot();
      if (worker->is_busy()) busy_ = group.id();
      return has_begun;
    }
    return false;
  }
  /// At the end of each turn in which the replica was used.
  void update([[maybe_unused]] Group& group) {
    if constexpr (Group::takes_snapshots) {
      if (!group.is_saveable()) return;
      measure(group);
      if (total_ > target()) trim(group);
      if (busy_ != group.id() && (group.replica().snapshot_due() || needs_worker(group)))
        due_.insert(group.id());
    }
  }
  void forget(Group const& group) {
    total_ -= group.logged.bytes;
    due_.erase(group.id());
    requested_.erase(group.id());
    to_measure_.erase(group.id());
    if (busy_ == group.id()) busy_.reset();
  }

  /// Does a bounded amount of work.
  void turn([[maybe_unused]] instant now) {
    if constexpr (Group::takes_snapshots) {
      if (busy_) continue_work(groups_.touch(groups_.at(*busy_)));
      if (needs_selection() && now >= next_selection_) select_longest(now);
      for (int served = 0; served < groups_per_turn && can_serve(); ++served) {
        auto const after = due_.upper_bound(last_served_);
        last_served_ = due_.extract(after == due_.end() ? due_.begin() : after).value();
        serve(groups_.touch(groups_.at(last_served_)), now);
      }
    }
  }
  instant next_turn(instant now) const noexcept {
    if (busy_) return now + milliseconds(20);
    if (can_serve()) return now + milliseconds(1);
    return needs_selection() ? next_selection_ : instant{UINT64_MAX};
  }

 private:
  static constexpr int groups_per_turn = 8;

  bool can_serve() const noexcept { return !due_.empty() && !busy_; }
  bool needs_selection() const noexcept { return total_ > limit_ && due_.empty() && !busy_; }
  std::uint64_t target() const noexcept { return limit_ - limit_ / 4; }
  static bool needs_worker(Group const& group) noexcept {
    return group.replica().snapshot_to_restore() || (group.disk && group.disk->needs_worker()) ||
           group.replica().snapshot_needs_retry();
  }
  void measure(Group& group) {
    total_ -= std::exchange(group.logged.bytes, group.log_bytes());
    total_ += group.logged.bytes;
  }
  void select_longest(instant now) {
    next_selection_ = now + milliseconds(50);
    std::vector<std::pair<std::uint64_t, group_id>> by_size;
    by_size.reserve(groups_.size());
    groups_.for_each([&](Group const& one) { by_size.emplace_back(one.logged.bytes, one.id()); });
    std::sort(by_size.begin(), by_size.end());
    for (std::uint64_t left = total_; left > target(); by_size.pop_back()) {
      left -= by_size.back().first;
      due_.insert(by_size.back().second);
    }
  }
  void serve(Group& group, instant now) {
    bool const is_due = requested_.erase(group.id()) != 0 || group.replica().snapshot_due();
    bool const needs_size = to_measure_.erase(group.id()) != 0 && !is_due;
    if (!group.is_saveable()) return;
    if (needs_worker(group)) return continue_work(group);
    // Measurements must not displace the snapshot that a long log needs, which measures too.
    bool const is_long = total_ > limit_ && group.logged.bytes >= limit_ / groups_.size() &&
                         compaction_limit(group) > group.log().base().index;
    if (needs_size && is_long && take_snapshot(group, now)) return;
    if (needs_size) return group.measure_state() ? void(busy_ = group.id()) : void();
    if (is_due || compaction_limit(group) > group.log().base().index) take_snapshot(group, now);
  }
  void continue_work(Group& group) {
    snapshot_worker* const worker = group.worker();
    if (worker != nullptr) worker->serve();
    // A log in memory must not grow while the system refuses threads and processes.
    if (Group::keeps_log_in_memory && group.replica().snapshot_needs_retry())
      group.replica().take_snapshot(group.now());
    busy_ = worker != nullptr && worker->is_busy() ? std::optional{group.id()} : std::nullopt;
    if (!busy_) update(group);  // or the selection would save it again
  }
  /// When space is short, drops the entries that a replica keeps behind its snapshot.
  void trim(Group& group) {
    auto const stored = group.log().snapshot();
    log_index const upto =
        stored ? std::min(stored->at.index, compaction_limit(group)) : log_index{};
    if (upto <= group.logged.trimmed_at) return;
    group.log().compact(group.logged.trimmed_at = upto);
    measure(group);
  }
  /// Followers that are catching up may hold the logs at up to twice the limit.
  log_index compaction_limit(Group const& group) const {
    return total_ / 2 > limit_ ? group.replica().applied() : group.needed_by_none();
  }

  group_table<Group>& groups_;
  std::uint64_t max_log_bytes_;
  std::uint64_t limit_ = max_log_bytes_;
  std::uint64_t total_ = 0;
  std::set<group_id> due_;
  std::set<group_id> requested_;
  std::set<group_id> to_measure_;
  std::optional<group_id> busy_;
  group_id last_served_ = 0;
  instant next_selection_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
