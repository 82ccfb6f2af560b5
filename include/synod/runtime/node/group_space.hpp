// SPDX-License-Identifier: BSL-1.0
// The disk reserve of a node, and the quota of its groups (docs/capacity.md).
//
// Each node reports its quota and its disk headroom to its peers. Commands are admitted by the
// lowest quota of any connected node, and by the fullest disk among the group's members. Nothing of
// this is replicated, so settings may differ, and a stopped node blocks nobody.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/replica/detail/snapshots.hpp"
#include "synod/runtime/calls/proposal_filter.hpp"
#include "synod/runtime/node/group_compactor.hpp"
#include "synod/runtime/node/memory_watch.hpp"
#include "synod/runtime/node/quota_pacer.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct space_usage {
  space_rules::saved_state saved;
  std::optional<std::uint64_t> reported;  ///< by a machine that knows its size
  log_index saved_index;
  log_index applied;
  instant probe_at;
  std::uint64_t cost_per_byte = 1;    ///< of `saves_within`, which also charges for elements
  std::uint64_t suspected_bytes = 0;  ///< what the last probe expects of the next snapshot
  std::uint64_t in_flight = 0;
  std::uint64_t sent_bytes = 0;  ///< of the snapshot, summed over the followers that receive it
  instant transfer_stalls_at;
  log_index measured_index;                     ///< of a size that was counted without a snapshot
  std::optional<std::uint64_t> measured_bytes;  ///< until the next `update`

  quota_pacer pacer;

  std::uint64_t bytes() const noexcept { return reported.value_or(saved.bytes); }
  /// An estimate.
  std::uint64_t next_snapshot() const noexcept {
    return reported.value_or(saved.bytes + saved.unsaved);
  }
};

/// `Group` is a `hosted_group`. The references outlive this object.
template <class Group>
class group_space {
 public:
  group_space(group_table<Group>& groups, host_environment& environment,
              host_settings const& settings, group_compactor<Group>& compactor,
              node_driver const& driver)
      : memory(settings, driver),
        groups_(groups),
        environment_(environment),
        settings_(settings),
        compactor_(compactor),
        warnings_([&environment](report_level level, std::string_view line) {
          environment.report(level, line);
        }) {}

  memory_watch memory;

  /// Also for a peer that is down, with the default report.
  void receive(node_id peer, space_report const& report) {
    peers_.erase(peer);
    if (report != space_report{}) peers_[peer] = report;
    measure_at_ = {};
  }
  bool is_disk_full(node_id node) const {
    if (node == settings_.self) return published_.headroom == 0;
    auto const found = peers_.find(node);
    return found != peers_.end() && found->second.headroom == 0;
  }
  /// How much more log the disk can take.
  std::uint64_t slack() const noexcept { return slack_; }
  bool has_room_for_snapshot(Group const& group) const noexcept {
    return !available_ || *available_ > group.space.next_snapshot();
  }

  // --- commands ---

  /// False while no limit is near: then commands need no check.
  bool is_tight(Group const& group) const {
    return std::min(quota_room(group), disk_room(group)) < space_rules::ample || is_log_full(group);
  }
  bool has_reserve() const noexcept {
    return keeps_stubs_ || memory.has_reserve(state_bytes_ + unsaved_bytes_);
  }
  /// Whether the group's leader must wait for a member's snapshot.
  bool holds_proposals(Group const& group) const {
    return memory.holds() || has_signal(group, space_report::log_is_long);
  }
  /// `done` if the state may grow, given further bytes in flight. Counts a rejection.
  call_status decide(Group const& group, std::uint64_t bytes) {
    call_status const status = verdict(group, bytes);
    quota_rejections_ += status == call_status::over_quota ? 1 : 0;
    disk_rejections_ += status == call_status::disk_full ? 1 : 0;
    log_rejections_ += status == call_status::log_full ? 1 : 0;
    return status;
  }
  bool may_grow(Group const& group, std::uint64_t bytes) const {
    return verdict(group, bytes) == call_status::done;
  }
  /// `filter_proposal`. `others`: bytes in flight that did not pass through here.
  payload admit(Group& group, ticket request, payload entries, auto const& is_allowed,
                auto const& respond, std::uint64_t others = 0) {
    if (!is_tight(group)) return entries;
    if (!may_grow(group, others + entries.bytes.size())) {
      entries = filter_proposal(
          entries, group.replica().machine(), is_allowed,
          [&](std::uint64_t bytes) { return decide(group, others + bytes); }, respond);
    }
    if (entries.entries == 0) return entries;
    in_flight_[request] = {group.id(), entries.bytes.size()};
    group.space.in_flight += entries.bytes.size();
    in_flight_bytes_ += entries.bytes.size();
    return entries;
  }
  /// The last step before a proposal, also for the node's own calls, which may have been admitted
  /// long ago. Returns the entries that `quota_pacer` lets pass, and responds to the others.
  payload pace(Group& group, ticket request, payload entries, flow_id flow, auto const& is_allowed,
               auto const& respond) {
    space_usage& used = group.space;
    if (!is_paced(group) || entries.entries == 0 || flow == flow_id::urgent() ||
        used.pacer.allowance(quota_, used.saved.bytes) > used.saved.unsaved + space_rules::ample)
      return entries;
    auto const& sessions = group.replica().machine();
    if (used.saved.bytes >= quota_) {
      return filter_proposal(
          entries, sessions, is_allowed, [&](std::uint64_t) { return decide(group, 0); }, respond);
    }
    // Each shard lets one command pass, of any size. Together they must not fill the node.
    bool const is_crowded =
        groups_.size() > 2 && memory.has_limit() &&
        (in_flight_bytes_ > entries.bytes.size() || compactor_.is_measuring()) &&
        state_bytes_ + unsaved_bytes_ + in_flight_bytes_ > memory.total_quota() / 8 * 9;
    payload passed{{}, 0};
    for (payload_reader each{entries}; !each.done(); ++passed.entries) {
      auto const entry = each.next();
      if ((is_crowded || !used.pacer.admits(quota_, used.saved, passed.bytes.size())) &&
          growing_request(entry, sessions, is_allowed))
        break;
      passed.bytes = entries.bytes.first(passed.bytes.size() + framed_bytes(entry.size()));
    }
    if (passed.entries == 0) {
      if (needs_measuring(group)) {
        used.pacer.on_deferred(group.now());
        compactor_.request_size(group.id());
      }
      on_answer(request);
      respond(refused(flow.is_paced() ? refusal::overloaded : refusal::full));
      return passed;
    }
    for (std::uint32_t offset = passed.entries; offset < entries.entries; ++offset)
      respond(answer{outcome::superseded, offset, {}, refusal::stopped, {}});
    proposal& noted = in_flight_[request];
    noted.group = group.id();
    used.pacer.in_flight += noted.paced_bytes = passed.bytes.size();
    return passed;
  }
  /// For every answer of a replica.
  void on_answer(ticket request) noexcept {
    if (in_flight_.empty()) return;
    auto const found = in_flight_.extract(request);
    if (!found) return;
    auto const [id, bytes, paced_bytes] = found.mapped();
    in_flight_bytes_ -= bytes;
    if (Group* const group = groups_.find(id)) {
      group->space.in_flight -= std::min(group->space.in_flight, bytes);
      group->space.pacer.in_flight -= std::min(group->space.pacer.in_flight, paced_bytes);
    }
  }

  // --- turns ---

  /// At the end of each turn in which the replica was used.
  void update(Group& group, instant now) {
    if (group.disk && settings_.disk_reserve_bytes != 0)
      database_available_ = group.disk->available_bytes();
    space_usage& used = group.space;
    log_index const applied = group.replica().applied();
    auto const held = group.log().snapshot();
    bool const is_saved_anew = held && held->at.index != used.saved_index;
    // An installed snapshot says nothing about the commands that this node has seen.
    bool const is_own =
        !is_saved_anew || (used.applied != log_index{} && group.log().base().index <= used.applied);
    auto size = std::exchange(used.measured_bytes, std::nullopt);
    if (std::exchange(used.applied, applied) == applied && !is_saved_anew && !size &&
        !memory.is_at_cap() && now < measure_at_)
      return;
    count(used, -1);
    if (is_saved_anew) {
      used.saved_index = held->at.index;
      if (held->at.index >= used.measured_index) size = held->bytes;
    }
    if constexpr (Group::takes_snapshots) {
      if (group.is_saveable()) memory.update(group, used.saved_index, is_saved_anew, now);
    }
    space_rules::saved_state const before = used.saved;
    if (size) {
      if (used.saved.bytes != 0) sizes_.erase(sizes_.find(used.saved.bytes));
      sizes_.insert(*size);
      used.saved = {*size, 0, now};
      if (*size < std::exchange(used.suspected_bytes, 0))
        used.cost_per_byte = std::min(2 * used.cost_per_byte, max_cost_per_byte);
      measure_at_ = {};
    }
    log_index const saved =
        std::max({used.saved_index, used.measured_index, group.log().base().index});
    used.saved.unsaved = saved < applied ? group.log().bytes_of(next(saved), applied) : 0;
    if (size) {
      used.pacer.on_measured(is_own ? space_rules::minus(*size, before.bytes) : 0,
                             space_rules::minus(before.unsaved, used.saved.unsaved));
    }
    if constexpr (requires { group.replica().machine().inner().state_bytes(); })
      used.reported = group.replica().machine().inner().state_bytes();
    count(used, 1);
    keeps_stubs_ = group.disk != nullptr;
    led_database_bytes_ = keeps_stubs_ && group.leads() ? used.bytes() : 0;
    if (quota_ != 0 || slack_ == 0) review(group, now);
    if (quota_ != 0 && has_outgrown_its_log(group, now)) save_or_measure(group, now);
    if (has_shrunk(group)) save_or_measure(group, now);
  }
  void forget(Group const& group) {
    memory.forget(group.memory);
    count(group.space, -1);
    if (group.space.saved.bytes != 0) sizes_.erase(sizes_.find(group.space.saved.bytes));
    over_quota_.erase(group.id());
  }
  /// After the `update`s of a turn. Asking the file system costs a system call.
  void turn(instant now) {
    bool const was_at_cap = memory.is_at_cap();
    memory.turn(groups_.size(), state_bytes_, now);
    std::uint64_t const own_quota = space_rules::lower_quota(
        settings_.quota_bytes,
        keeps_stubs_ ? 0
                     : memory.quota(std::max<std::size_t>(groups_.size(), 2) - 1, state_bytes_));
    if (now < measure_at_ && unsaved_bytes_ < unsaved_at_measure_ + space_rules::mib &&
        was_at_cap == memory.is_at_cap() && own_quota == published_.quota)
      return;
    unsaved_at_measure_ = unsaved_bytes_;
    std::uint64_t const old_quota = std::exchange(quota_, own_quota);
    for (auto const& [id, report] : peers_) {
      if (environment_.is_member(id)) quota_ = space_rules::lower_quota(quota_, report.quota);
    }
    compactor_.set_budget(std::min(measure_disk(), memory.log_budget(compactor_.log_bytes(), now)));
    if (quota_ != old_quota || (is_waiting() && now >= review_at_)) {
      review_at_ = now + review_interval;
      groups_.for_each(
          [&](Group& group) { review(memory.is_at_cap() ? groups_.touch(group) : group, now); });
    }
    measure_at_ = now + space_rules::update_interval;
    std::uint64_t const slack = std::min(slack_, database_slack());
    auto signal = memory.signal();
    if (quota_ != 0 && led_database_bytes_ >= quota_)
      signal = signal.value_or(0) | space_report::at_quota;
    space_report const own{own_quota,
                           slack == 0 ? 0 : signal.value_or(space_rules::headroom_of(slack))};
    if (std::exchange(published_, own) != own) environment_.publish(own);
    report_changes(now);
  }
  instant next_turn() const noexcept {
    return is_waiting() ? std::max(review_at_, measure_at_) : instant{UINT64_MAX};
  }

  /// Without the figures on sessions and clients.
  limit_metrics metrics() const {
    limit_metrics all;
    all.state_bytes = state_bytes_;
    all.quota_bytes = quota_;
    bool const is_by_database = database_slack() < slack_;
    all.disk_available_bytes = (is_by_database ? database_available_ : available_).value_or(0);
    all.disk_required_bytes = is_by_database ? settings_.disk_reserve_bytes : required_;
    all.is_over_quota = !over_quota_.empty();
    all.is_disk_full = published_.headroom == 0 || full_peer() != node_id{};
    all.quota_rejections = quota_rejections_;
    all.disk_rejections = disk_rejections_;
    all.is_log_full = memory.is_full() || peer_with(space_report::log_is_full) != node_id{};
    all.log_rejections = log_rejections_;
    return all;
  }

 private:
  struct proposal {
    group_id group = 0;
    std::uint64_t bytes = 0;
    std::uint64_t paced_bytes = 0;
  };

  static constexpr duration review_interval = milliseconds(500);
  static constexpr std::uint64_t max_probed_bytes = 8 * space_rules::mib;
  static constexpr std::uint64_t max_cost_per_byte = 128;

  /// Adds the group to the totals, or takes it out with a `sign` of -1.
  void count(space_usage const& used, int sign) noexcept {
    auto const factor = static_cast<std::uint64_t>(sign);
    state_bytes_ += factor * used.bytes();
    unsaved_bytes_ += factor * used.saved.unsaved;
    growth_ += factor * (used.next_snapshot() - used.saved.bytes);
  }
  std::uint64_t database_slack() const noexcept {
    return database_available_
               ? space_rules::minus(*database_available_, settings_.disk_reserve_bytes)
               : space_rules::unlimited;
  }
  std::uint64_t quota_room(Group const& group) const noexcept {
    space_usage const& used = group.space;
    if (quota_ == 0 || !group.has_quota()) return space_rules::unlimited;
    if (group.disk && !group.leads() && has_signal(group, space_report::at_quota)) return 0;
    return used.reported ? space_rules::minus(quota_, *used.reported)
                         : space_rules::quota_room(quota_, used.saved.bytes, used.saved.unsaved);
  }
  std::uint64_t disk_room(Group const& group) const {
    std::uint64_t room = published_.disk_room();
    for (auto const& [node, report] : peers_) {
      if (report.disk_room() < room && group.has_replica_on(node)) room = report.disk_room();
    }
    return room;
  }
  bool has_signal(Group const& group, std::uint64_t signal) const {
    for (auto const& [node, report] : peers_) {
      if (report.signals(signal) && group.has_replica_on(node)) return true;
    }
    return false;
  }
  bool is_log_full(Group const& group) const {
    return memory.is_full() || has_signal(group, space_report::log_is_full) ||
           (needs_measuring(group) &&
            group.space.pacer.is_overdue(group.space.saved.bytes, group.now()));
  }
  bool is_paced([[maybe_unused]] Group const& group) const noexcept {
    if constexpr (Group::takes_snapshots)
      return quota_ != 0 && !group.space.reported && group.has_quota() && group.is_saveable();
    return false;
  }
  bool needs_measuring(Group const& group) const noexcept {
    space_usage const& used = group.space;
    return is_paced(group) && used.saved.bytes < quota_ &&
           used.saved.unsaved > used.pacer.allowance(quota_, used.saved.bytes) / 2;
  }
  /// Then a snapshot is cheap, and frees a log that was sized for the former state.
  static bool has_shrunk(Group const& group) noexcept {
    space_usage const& used = group.space;
    return used.reported && !group.disk &&
           used.saved.unsaved > 16 * space_rules::mib + *used.reported &&
           *used.reported < used.saved.bytes / 2;
  }
  call_status verdict(Group const& group, std::uint64_t bytes) const {
    if (is_log_full(group)) return call_status::log_full;
    auto const less = [](std::uint64_t room, std::uint64_t taken) {
      return room < space_rules::ample ? space_rules::minus(room, taken) : room;
    };
    return space_rules::verdict(less(quota_room(group), group.space.in_flight),
                                less(disk_room(group), in_flight_bytes_), bytes);
  }

  /// Whether small commands have added much to a small state. A node probes at most 50 MB a second.
  bool has_outgrown_its_log(Group& group, instant now) {
    space_usage& used = group.space;
    std::uint64_t const expected = used.next_snapshot();
    if (used.reported || used.saved.unsaved == 0 || used.saved.is_being_sent ||
        expected > max_probed_bytes || now < std::max(used.probe_at, probe_at_))
      return false;
    used.probe_at = now + space_rules::update_interval;
    probe_at_ = now + duration{20 * expected};
    std::uint64_t const budget = 2 * expected * used.cost_per_byte + space_rules::mib / 2;
    if (synod::detail::saves_within(group.replica().machine(), budget, true)) return false;
    used.suspected_bytes = 2 * expected;
    return true;
  }
  /// For free space, or for a snapshot that time makes due.
  bool is_waiting() const noexcept {
    return slack_ == 0 || memory.is_at_cap() || memory.holds() ||
           (quota_ != 0 && unsaved_bytes_ != 0);
  }
  /// Groups are saved one at a time, but all of them may have grown. Returns how long the logs may
  /// be.
  std::uint64_t measure_disk() {
    if (settings_.disk_reserve_bytes != 0) available_ = environment_.available_bytes();
    if (!available_) return space_rules::unlimited;
    std::uint64_t const largest = sizes_.empty() ? 0 : *sizes_.rbegin();
    std::uint64_t const next = largest + growth_;
    required_ = space_rules::required_bytes(settings_.disk_reserve_bytes,
                                            keeps_stubs_ ? next : largest, next);
    slack_ = space_rules::minus(*available_, required_);
    std::uint64_t const budget = space_rules::log_budget(groups_.size() == 1 ? next : largest,
                                                         slack_ / settings_.log_overhead);
    return budget;
  }
  void review(Group& group, instant now) {
    space_usage& used = group.space;
    bool const is_over_quota = quota_room(group) == 0;
    if (is_over_quota ? over_quota_.insert(group.id()).second : over_quota_.erase(group.id()) != 0)
      measure_at_ = {};
    bool const is_sending = has_live_transfer(group, now);
    // Sessions make a snapshot larger than the state, so the last test can hold right after one.
    bool const is_outdated =
        !used.reported ? used.saved.is_outdated(quota_, is_over_quota || slack_ == 0, now)
                       : used.saved.unsaved != 0 && slack_ == 0 && used.saved.has_paused(1, now) &&
                             *used.reported < used.saved.bytes / 8 * 7;
    bool const is_overdue = slack_ == 0 && !is_sending && used.measured_index > used.saved_index;
    if ((is_outdated || is_overdue) && has_room_for_snapshot(group)) save_or_measure(group, now);
    if (needs_measuring(group)) compactor_.request_size(group.id());
  }
  /// A new snapshot would restart a transfer, which might then never end.
  void save_or_measure(Group& group, instant now) {
    if (!has_live_transfer(group, now)) return compactor_.request(group.id());
    if (!group.space.reported) compactor_.request_size(group.id());
  }
  static bool has_live_transfer([[maybe_unused]] Group& group, [[maybe_unused]] instant now) {
    if constexpr (requires { group.replica().core().sends_snapshot(); }) {
      space_usage& used = group.space;
      auto const& state = group.replica().core().observe();
      std::uint64_t sent = 0;
      for (std::size_t place = 0; place < state.member_count(); ++place) {
        progress const& peer = state.peers[place];
        if (peer.state == replication_state::snapshot && peer.has_replied)
          sent += 1 + peer.snapshot_offset();
      }
      if (std::exchange(used.sent_bytes, sent) < sent) used.transfer_stalls_at = now + seconds(15);
      bool const sends = group.replica().core().sends_snapshot();
      bool const is_live = sends && sent != 0 && now < used.transfer_stalls_at;
      used.saved.is_being_sent = sends && !is_live;
      return is_live;
    }
    return false;
  }
  /// 0 unless this node has room and a peer has none.
  node_id full_peer() const { return peer_with(0); }
  node_id peer_with(std::uint64_t signal) const {
    for (auto const& [id, report] : peers_) {
      if (report.signals(signal) && !published_.signals(signal) && environment_.is_member(id))
        return id;
    }
    return {};
  }
  void report_changes(instant now) {
    limit_metrics const all = metrics();
    auto const reason = [&] {
      if (all.is_log_full)
        return space_rules::log_reason(memory.cap(), peer_with(space_report::log_is_full).value);
      if (!all.is_over_quota && database_slack() == 0)
        return std::string{"the database's volume has less free space than `disk_reserve_bytes`"};
      return (all.is_over_quota ? environment_.prefix_of(*over_quota_.begin()) : "") +
             space_rules::reason(all, full_peer().value,
                                 memory.has_limit() && quota_ != settings_.quota_bytes);
    };
    warnings_.update(all.is_log_full ? call_status::log_full
                                     : space_rules::verdict(all.is_over_quota ? 0 : 1,
                                                            all.is_disk_full ? 0 : 1, 0),
                     reason, now);
  }

  group_table<Group>& groups_;
  host_environment& environment_;
  host_settings const& settings_;
  group_compactor<Group>& compactor_;
  space_warnings warnings_;
  space_report published_;
  std::map<node_id, space_report> peers_;  // connected ones with a quota or little room
  std::multiset<std::uint64_t> sizes_;     // of the snapshots
  std::set<group_id> over_quota_;
  std::map<ticket, proposal> in_flight_;  // only near a limit
  std::uint64_t in_flight_bytes_ = 0;
  std::uint64_t state_bytes_ = 0;
  std::uint64_t unsaved_bytes_ = 0;
  std::uint64_t growth_ = 0;  // since the snapshots; modulo 2^64, since a state may shrink
  std::uint64_t unsaved_at_measure_ = 0;
  std::uint64_t quota_ = 0;  // the lowest
  std::optional<std::uint64_t> available_;
  std::optional<std::uint64_t> database_available_;
  std::uint64_t led_database_bytes_ = 0;
  std::uint64_t required_ = 0;
  std::uint64_t slack_ = space_rules::unlimited;
  bool keeps_stubs_ = false;  // so that no full snapshot succeeds another
  instant measure_at_;
  instant review_at_;
  instant probe_at_;
  std::uint64_t quota_rejections_ = 0;
  std::uint64_t disk_rejections_ = 0;
  std::uint64_t log_rejections_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
