// SPDX-License-Identifier: BSL-1.0
// The disk reserve of a sharded node, and the quota of its shards.
//
// As in a plain service, nothing of this is replicated. A leader admits commands by the lowest
// quota of any connected node, and by the fullest disk among the shard's members.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/node/detail/proposal_filter.hpp"
#include "synod/node/detail/space_rules.hpp"
#include "synod/shard/detail/group_compactor.hpp"
#include "synod/shard/detail/group_reports.hpp"
#include "synod/shard/detail/group_storage.hpp"
#include "synod/shard/detail/shard_map.hpp"
#include "synod/shard/options.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

namespace space_rules = adapters::detail::space_rules;
using adapters::detail::space_report;

class group_space {
 public:
  /// The references outlive this object.
  group_space(sharded_options const& options, group_storage& storage, group_compactor& compactor,
              adapters::reporter reports)
      : options_(options),
        storage_(storage),
        compactor_(compactor),
        warnings_(std::move(reports)) {}

  space_report own_report() const noexcept { return {options_.quota_bytes, headroom_}; }
  /// Also for a peer that is down, with the default report.
  void receive(node_id peer, space_report const& report) {
    peers_.erase(peer);
    if (report != space_report{}) peers_[peer] = report;
    measure_at_ = {};
  }
  bool is_disk_full(node_id node) const { return headroom_of(node) == 0; }
  /// How much more log the disk can take.
  std::uint64_t slack() const noexcept { return slack_; }

  /// Returns the entries that the leader may propose, and responds to the others.
  payload admit(hosted_group const& group, ticket request, payload entries, auto const& respond) {
    if (quota_ == 0 && headroom_ == space_rules::ample && peers_.empty()) return entries;
    if (!group.leads()) return entries;
    usage& used = groups_[group.id()];
    std::uint64_t disk_room = space_rules::ample;
    for (group_member const& member : group.members().members)
      disk_room = std::min(disk_room, headroom_of(node_of(member.node)));
    // The backup of a full shard is above the quota.
    std::uint64_t const quota_room =
        group.state().is_restoring() ? space_rules::unlimited : quota_room_of(used);
    auto const verdict = [&](std::uint64_t bytes) {
      return space_rules::verdict(space_rules::minus(quota_room, used.in_flight),
                                  space_rules::minus(disk_room, in_flight_bytes_), bytes);
    };
    if (SYNOD_MUTANT(shards_ignore_space, verdict(entries.bytes.size()) != call_status::done,
                     false)) {
      entries = adapters::detail::filter_proposal(
          entries, group.replica().machine(),
          [&](byte_view command) { return group.state().allowed_when_full(command); },
          [&](std::uint64_t bytes) { return count(verdict(bytes)); }, respond);
    }
    if (entries.entries == 0) return entries;
    in_flight_[request] = {group.id(), entries.bytes.size()};
    used.in_flight += entries.bytes.size();
    in_flight_bytes_ += entries.bytes.size();
    return entries;
  }
  void on_answer(ticket request) noexcept {
    if (in_flight_.empty()) return;
    auto const found = in_flight_.extract(request);
    if (!found) return;
    auto const [id, bytes] = found.mapped();
    in_flight_bytes_ -= bytes;
    if (auto const group = groups_.find(id); group != groups_.end())
      group->second.in_flight -= std::min(group->second.in_flight, bytes);
  }

  /// Call it at the end of each turn in which the replica was used.
  void update(hosted_group& group, instant now) {
    usage& used = groups_[group.id()];
    if (auto const held = group.log().snapshot(); held && held->at.index != used.saved_index) {
      used.saved_index = held->at.index;
      used.state.saved_at = now;
      resize(used, held->bytes);
    }
    log_index const saved = std::max(used.saved_index, group.log().base().index);
    log_index const applied = group.replica().applied();
    unsaved_bytes_ -= std::exchange(
        used.state.unsaved, saved < applied ? group.log().bytes_of(next(saved), applied) : 0);
    unsaved_bytes_ += used.state.unsaved;
    used.state.is_being_sent = group.replica().core().sends_snapshot();
    if (quota_ != 0 || slack_ == 0) review(group.id(), used, now);
    if (quota_ != 0 && has_outgrown_its_log(group, used, now)) compactor_.request(group.id());
  }
  void forget(group_id id) {
    auto const found = groups_.find(id);
    if (found == groups_.end()) return;
    resize(found->second, 0);
    unsaved_bytes_ -= found->second.state.unsaved;
    groups_.erase(found);
    over_quota_.erase(id);
  }

  /// Call it after the `update`s of a turn. Returns whether `own_report` has changed.
  bool turn(instant now) {
    if (now < measure_at_ && unsaved_bytes_ < unsaved_at_measure_ + space_rules::mib) return false;
    measure_at_ = now + space_rules::update_interval;
    unsaved_at_measure_ = unsaved_bytes_;
    std::uint64_t const old_quota = std::exchange(quota_, options_.quota_bytes);
    for (auto const& each : peers_) quota_ = space_rules::lower_quota(quota_, each.second.quota);
    measure_disk();
    if (quota_ != old_quota || (is_waiting() && now >= review_at_)) {
      review_at_ = now + review_interval;
      for (auto& [id, used] : groups_) review(id, used, now);
    }
    std::uint64_t const old_headroom = std::exchange(headroom_, space_rules::headroom_of(slack_));
    report_changes(now);
    return headroom_ != old_headroom;
  }
  std::optional<instant> next_turn() const noexcept {
    if (!is_waiting()) return std::nullopt;
    return std::max(review_at_, measure_at_);
  }

  std::uint64_t state_bytes(group_id id) const {
    auto const found = groups_.find(id);
    return found != groups_.end() ? found->second.state.bytes : 0;
  }
  void add_metrics(metrics_text& out) const {
    limit_metrics const all = metrics();
    out.add("state_bytes", all.state_bytes);
    out.add("quota_bytes", all.quota_bytes);
    out.add("over_quota", all.is_over_quota ? 1 : 0);
    out.add("quota_rejections_total", quota_rejections_);
    out.add("disk_available_bytes", all.disk_available_bytes);
    out.add("disk_required_bytes", all.disk_required_bytes);
    out.add("disk_full", all.is_disk_full ? 1 : 0);
    out.add("disk_rejections_total", disk_rejections_);
  }

 private:
  static constexpr duration review_interval = milliseconds(500);
  static constexpr std::uint64_t max_probed_bytes = 8 * space_rules::mib;

  struct usage {
    space_rules::saved_state state;
    log_index saved_index;
    instant probe_at;
    std::uint64_t in_flight = 0;
  };

  std::uint64_t headroom_of(node_id node) const {
    if (node.value == options_.id) return headroom_;
    auto const found = peers_.find(node);
    return found != peers_.end() ? found->second.headroom : space_rules::ample;
  }
  std::uint64_t quota_room_of(usage const& used) const noexcept {
    return space_rules::quota_room(quota_, used.state.bytes, used.state.unsaved);
  }
  call_status count(call_status verdict) noexcept {
    quota_rejections_ += verdict == call_status::over_quota ? 1 : 0;
    disk_rejections_ += verdict == call_status::disk_full ? 1 : 0;
    return verdict;
  }
  void resize(usage& used, std::uint64_t bytes) {
    if (used.state.bytes != 0) sizes_.erase(sizes_.find(used.state.bytes));
    if (bytes != 0) sizes_.insert(bytes);
    state_bytes_ += bytes - std::exchange(used.state.bytes, bytes);
  }
  /// Whether small commands have added much to a small state. A node probes at most 50 MB a second.
  bool has_outgrown_its_log(hosted_group const& group, usage& used, instant now) {
    std::uint64_t const expected = used.state.bytes + used.state.unsaved;
    if (used.state.unsaved == 0 || used.state.is_being_sent || expected > max_probed_bytes ||
        now < std::max(used.probe_at, probe_at_))
      return false;
    used.probe_at = now + space_rules::update_interval;
    probe_at_ = now + duration{20 * expected};
    return !group.state().saves_within(2 * expected + space_rules::mib / 2);
  }
  /// For free space, or for a snapshot that time makes due.
  bool is_waiting() const noexcept { return slack_ == 0 || (quota_ != 0 && unsaved_bytes_ != 0); }

  /// Shards are saved one at a time, but all of them may have grown.
  void measure_disk() {
    if (options_.disk_reserve_bytes != 0) available_ = storage_.available_bytes();
    if (!available_) return;
    std::uint64_t const largest = sizes_.empty() ? 0 : *sizes_.rbegin();
    required_ =
        space_rules::required_bytes(options_.disk_reserve_bytes, largest, largest + unsaved_bytes_);
    slack_ = space_rules::minus(*available_, required_);
    // The shared log takes twice the size of its entries.
    compactor_.set_disk_budget(SYNOD_MUTANT(shared_log_outgrows_the_disk,
                                            space_rules::log_budget(largest, slack_ / 2),
                                            space_rules::unlimited));
    storage_.set_spare_bytes(slack_);
  }
  void review(group_id id, usage const& used, instant now) {
    bool const is_over_quota = id != metadata_group && quota_room_of(used) == 0;
    if (is_over_quota) {
      over_quota_.insert(id);
    } else {
      over_quota_.erase(id);
    }
    bool const fits = !available_ || *available_ > used.state.bytes + used.state.unsaved;
    if (fits && used.state.is_outdated(quota_, is_over_quota || slack_ == 0, now))
      compactor_.request(id);
  }

  /// 0 unless this node has room and a peer has none.
  node_id full_peer() const {
    for (auto const& [id, report] : peers_) {
      if (report.headroom == 0 && headroom_ != 0) return id;
    }
    return {};
  }
  limit_metrics metrics() const {
    return {.state_bytes = state_bytes_,
            .quota_bytes = quota_,
            .disk_available_bytes = available_.value_or(0),
            .disk_required_bytes = required_,
            .is_over_quota = !over_quota_.empty(),
            .is_disk_full = headroom_ == 0 || full_peer() != node_id{}};
  }
  void report_changes(instant now) {
    limit_metrics const all = metrics();
    auto const reason = [&] {
      return (all.is_over_quota ? group_label(*over_quota_.begin()) + ": " : "") +
             space_rules::reason(all, full_peer().value);
    };
    warnings_.update(space_rules::verdict(all.is_over_quota ? 0 : 1, all.is_disk_full ? 0 : 1, 0),
                     reason, now);
  }

  sharded_options const& options_;
  group_storage& storage_;
  group_compactor& compactor_;
  adapters::detail::space_warnings warnings_;
  std::map<node_id, space_report> peers_;  // connected ones with a quota or little room
  std::map<group_id, usage> groups_;
  std::multiset<std::uint64_t> sizes_;  // of the snapshots
  std::set<group_id> over_quota_;
  std::map<ticket, std::pair<group_id, std::uint64_t>> in_flight_;  // only near a limit
  std::uint64_t in_flight_bytes_ = 0;
  std::uint64_t state_bytes_ = 0;
  std::uint64_t unsaved_bytes_ = 0;
  std::uint64_t unsaved_at_measure_ = 0;
  std::uint64_t quota_ = 0;  // the lowest
  std::optional<std::uint64_t> available_;
  std::uint64_t required_ = 0;
  std::uint64_t slack_ = space_rules::unlimited;
  std::uint64_t headroom_ = space_rules::ample;
  instant measure_at_;
  instant review_at_;
  instant probe_at_;
  std::uint64_t quota_rejections_ = 0;
  std::uint64_t disk_rejections_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
