// SPDX-License-Identifier: BSL-1.0
// Decides which group takes or loads a snapshot next, and bounds the log memory of a node.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/shard/detail/background_snapshot.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

class group_compactor {
 public:
  class owner {
   public:
    /// Also schedules a turn, which passes the group to `update`.
    virtual hosted_group& touch(group_id) = 0;
    virtual group_sessions initial_machine(group_id) = 0;

   protected:
    ~owner() = default;
  };

  group_compactor(owner& groups, std::uint64_t max_log_bytes, background_workers const& workers)
      : owner_(groups),
        max_log_bytes_(max_log_bytes),
        background_(workers, [this] { owner_.touch(background_.group()->id()); }) {}

  std::uint64_t log_bytes() const noexcept { return total_; }

  void set_disk_budget(std::uint64_t bytes) noexcept { limit_ = std::min(max_log_bytes_, bytes); }
  /// Takes a snapshot soon, whatever the thresholds are.
  void request(group_id id) {
    if (background_.group() != nullptr && background_.group()->id() == id) return;
    due_.insert(id);
    requested_.insert(id);
  }

  void update(hosted_group& group) {
    measure(group);
    if (background_.group() == &group || due_.contains(group.id())) return;
    if (group.replica().snapshot_due() || group.replica().snapshot_to_restore())
      due_.insert(group.id());
  }
  void forget(hosted_group const& group) {
    total_ -= sizes_[group.id()];
    sizes_.erase(group.id());
    due_.erase(group.id());
    requested_.erase(group.id());
    if (background_.group() == &group) background_.cancel();
  }

  /// Does a bounded amount of work.
  void turn(instant now) {
    if (background_.can_step()) {
      hosted_group& group = owner_.touch(background_.group()->id());
      background_.step(now);
      if (background_.group() == nullptr) {
        trim(group);
        measure(group);  // or the selection below would save it again
      }
    }
    if (needs_selection() && now >= next_selection_) select_longest(now);
    for (int served = 0; served < groups_per_turn && can_serve(); ++served) {
      auto const after = due_.upper_bound(last_served_);
      last_served_ = due_.extract(after == due_.end() ? due_.begin() : after).value();
      serve(owner_.touch(last_served_), now);
    }
  }
  std::optional<instant> next_turn(instant now) const noexcept {
    if (background_.can_step() || can_serve()) return now + milliseconds(1);
    if (needs_selection()) return next_selection_;
    return std::nullopt;
  }

 private:
  static constexpr int groups_per_turn = 8;

  bool can_serve() const noexcept { return !due_.empty() && background_.group() == nullptr; }
  bool needs_selection() const noexcept {
    return total_ > limit_ && due_.empty() && background_.group() == nullptr;
  }
  std::uint64_t target() const noexcept { return limit_ - limit_ / 4; }

  void measure(hosted_group const& group) {
    std::uint64_t& bytes = sizes_[group.id()];
    total_ -= std::exchange(bytes, group.log_bytes());
    total_ += bytes;
  }
  void select_longest(instant now) {
    next_selection_ = now + milliseconds(50);
    std::vector<std::pair<std::uint64_t, group_id>> by_size;
    by_size.reserve(sizes_.size());
    for (auto const& [group, bytes] : sizes_) by_size.emplace_back(bytes, group);
    std::sort(by_size.begin(), by_size.end());
    for (std::uint64_t left = total_; left > target(); by_size.pop_back()) {
      left -= by_size.back().first;
      due_.insert(by_size.back().second);
    }
  }

  void serve(hosted_group& group, instant now) {
    auto& member = group.replica();
    bool const is_due = requested_.erase(group.id()) != 0 || member.snapshot_due();
    if (auto const stored = member.snapshot_to_restore()) {
      return background_.restore(group, *stored, owner_.initial_machine(group.id()));
    }
    if (!is_due && compaction_limit(group) <= group.log().base().index) return;
    if (background_.suits(group)) {
      background_.save(group);
    } else {
      member.take_snapshot(now);
    }
    trim(group);
  }
  /// When memory is short, drops the entries that a replica keeps behind its snapshot.
  void trim(hosted_group& group) const {
    auto const stored = group.log().snapshot();
    if (stored && total_ > target())
      group.log().compact(std::min(stored->at.index, compaction_limit(group)));
  }
  /// Followers that are catching up may hold the logs at up to twice the limit.
  log_index compaction_limit(hosted_group const& group) const {
    log_index upto = group.replica().applied();
    if (!group.leads() || total_ / 2 > limit_) return upto;
    for (std::size_t place = 0; place < group.raft_state().member_count(); ++place) {
      progress const& peer = group.raft_state().peers[place];
      if (peer.has_replied) upto = std::min(upto, peer.match_index);
    }
    return upto;
  }

  owner& owner_;
  std::uint64_t max_log_bytes_;
  std::uint64_t limit_ = max_log_bytes_;
  background_snapshot background_;
  std::map<group_id, std::uint64_t> sizes_;
  std::uint64_t total_ = 0;
  std::set<group_id> due_;
  std::set<group_id> requested_;
  group_id last_served_ = 0;
  instant next_selection_;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
