// SPDX-License-Identifier: BSL-1.0
// Measures how much a group may still grow, and keeps the log small when the disk is tight.
//
// Each node reports its quota and its disk headroom to its peers, and admits commands by the lowest
// values. Nothing of this is replicated, so settings may differ, and a stopped node blocks nobody.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/reply.hpp"
#include "synod/base/time.hpp"
#include "synod/node/call_limits.hpp"
#include "synod/node/detail/space_rules.hpp"
#include "synod/node/node_reports.hpp"
#include "synod/replica/forwarded_request.hpp"
#include "synod/service/any_log.hpp"
#include "synod/service/metrics.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// `Member` is a `cluster_member`, which outlives the guard.
template <class Member>
class space_guard {
 public:
  space_guard(Member& node, std::uint64_t quota, std::uint64_t reserve, reporter reports)
      : node_(node), own_quota_(quota), reserve_(reserve), warnings_(std::move(reports)) {}

  /// False while no limit is near: then commands need no check.
  bool is_tight() const noexcept { return std::min(quota_room_, disk_room_) < ample; }
  /// `done` if the state may grow, given the bytes of the commands in flight.
  call_status verdict(std::uint64_t in_flight) const noexcept {
    return space_rules::verdict(quota_room_, disk_room_, in_flight);
  }
  limit_metrics const& metrics() const noexcept { return metrics_; }

  void receive(node_id from, forwarded_request const& report, instant now) {
    peer_state& peer = peers_[from.value];
    peer.received = {report.number, report.entries};
    peer.expires_at = now + report_ttl;
    update_at_ = {};
  }

  /// In every turn, while the member runs.
  void serve(instant now) {
    if (now < update_at_ && (!is_tight() || node_->applied() == applied_)) return;
    applied_ = node_->applied();
    measure_state(now);
    // Asking the file system costs a system call.
    if (now >= update_at_ || unsaved_bytes_ >= unsaved_at_update_ + mib) {
      update_at_ = now + space_rules::update_interval;
      unsaved_at_update_ = unsaved_bytes_;
      measure_disk();
    }
    std::uint64_t const required =
        space_rules::required_bytes(reserve_, snapshot_bytes_, next_snapshot_bytes_);
    std::uint64_t const slack = available_ ? space_rules::minus(*available_, required) : unlimited;
    metrics_.disk_available_bytes = available_.value_or(0);
    metrics_.disk_required_bytes = available_ ? required : 0;
    exchange_reports(space_rules::headroom_of(slack), now);
    measure_quota();
    if (SYNOD_MUTANT(log_outgrows_the_disk, available_.has_value(), false)) trim_log(slack);
    if (is_snapshot_outdated(slack == 0, now)) take_snapshot();
    warnings_.update(
        verdict(0), [this] { return space_rules::reason(metrics_, fullest_peer_); }, now);
  }

  /// False if it would not fit, or if the member takes none.
  bool take_snapshot() {
    return (!available_ || *available_ > next_snapshot_bytes_) && node_.take_snapshot();
  }

 private:
  static constexpr std::uint64_t mib = space_rules::mib;
  static constexpr std::uint64_t unlimited = space_rules::unlimited;
  static constexpr std::uint64_t ample = space_rules::ample;
  static constexpr duration report_interval = seconds(1);
  static constexpr duration report_ttl = seconds(10);
  /// Otherwise the size of the state is known only from snapshots.
  static constexpr bool knows_size =
      requires(Member& node) { node->machine().inner().state_bytes(); };

  struct peer_state {
    space_report received;
    space_report sent;
    instant expires_at;
    instant resend_at;
  };

  std::uint64_t log_bytes_after(log_index index) const noexcept {
    index = std::max(index, node_.log().base().index);
    return index < applied_ ? node_.log().bytes_of({index.value + 1}, applied_) : 0;
  }

  void measure_state(instant now) {
    if (auto const held = node_.log().snapshot(); held && held->at.index != snapshot_at_) {
      snapshot_at_ = held->at.index;
      snapshot_bytes_ = held->bytes;
      snapshot_time_ = now;
      syncs_at_snapshot_ = node_->counters().syncs;
      update_at_ = {};
    }
    unsaved_bytes_ = log_bytes_after(snapshot_at_);
    if constexpr (knows_size) {
      metrics_.state_bytes = next_snapshot_bytes_ = node_->machine().inner().state_bytes();
    } else {
      metrics_.state_bytes = snapshot_bytes_;
      next_snapshot_bytes_ = snapshot_bytes_ + unsaved_bytes_;
    }
  }
  void measure_disk() {
    if (reserve_ == 0) return;
    auto const before = std::exchange(available_, node_.log().available_bytes());
    // `required_bytes` covers a snapshot that is being written: do not count it twice.
    if (before && available_) {
      *available_ += std::min(space_rules::minus(*before, *available_),
                              node_.log().unfinished_snapshot_bytes());
    }
  }
  void measure_quota() noexcept {
    std::uint64_t const quota = metrics_.quota_bytes;
    quota_room_ = knows_size && quota != 0
                      ? space_rules::minus(quota, metrics_.state_bytes)
                      : space_rules::quota_room(quota, metrics_.state_bytes, unsaved_bytes_);
    metrics_.is_over_quota = quota_room_ == 0;
  }

  void exchange_reports(std::uint64_t headroom, instant now) {
    space_report const own{own_quota_, headroom};
    std::uint64_t quota = own_quota_;
    disk_room_ = headroom;
    fullest_peer_ = 0;
    for (auto const& each : node_.nodes()) peers_.try_emplace(each.node.value);
    for (auto& [id, peer] : peers_) {
      if (!node_.is_connected({id})) {
        peer = {};
        continue;
      }
      if (peer.sent != own || (own != space_report{} && now >= peer.resend_at))
        send(own, {id}, peer, now);
      if (SYNOD_MUTANT(ignores_space_of_peers, now >= peer.expires_at, true)) continue;
      space_report const& theirs = peer.received;
      quota = space_rules::lower_quota(quota, theirs.quota);
      if (theirs.headroom < disk_room_) {
        disk_room_ = theirs.headroom;
        fullest_peer_ = id;
      }
    }
    metrics_.quota_bytes = quota;
    metrics_.is_disk_full = disk_room_ == 0;
  }
  void send(space_report const& own, node_id to, peer_state& peer, instant now) {
    forwarded_request message;
    message.type = forwarded_type::space;
    message.number = own.quota;
    message.entries = static_cast<std::uint32_t>(own.headroom);
    if (!node_.send_to_peer(to, message, limits_version)) return;
    peer.sent = own;
    peer.resend_at = now + report_interval;
  }

  /// Log segments are reused but never deleted, so the log must not grow into the reserve.
  void trim_log(std::uint64_t slack) {
    constexpr std::uint64_t padding = 4096;  // each sync starts a new disk block
    log_index const base = node_.log().base().index;
    std::uint64_t const syncs = std::min(space_rules::minus(applied_.value, base.value),
                                         node_->counters().syncs - syncs_at_trim_);
    std::uint64_t const budget = space_rules::log_budget(next_snapshot_bytes_, slack);
    node_.set_spare_disk(slack);
    if (log_bytes_after(base) + syncs * padding < budget) return;
    if (snapshot_at_ <= std::max(base, trimmed_at_)) {
      take_snapshot();
      return;
    }
    node_.compact_log();
    trimmed_at_ = snapshot_at_;
    syncs_at_trim_ = syncs_at_snapshot_;
  }
  /// Whether a snapshot would free disk space, or is needed to measure the state.
  bool is_snapshot_outdated(bool is_own_disk_full, instant now) const noexcept {
    space_rules::saved_state saved{snapshot_bytes_, unsaved_bytes_, snapshot_time_};
    if constexpr (requires { node_->core().sends_snapshot(); })
      saved.is_being_sent = node_->core().sends_snapshot();
    if (!knows_size)
      return saved.is_outdated(metrics_.quota_bytes, is_own_disk_full || metrics_.is_over_quota,
                               now);
    // Sessions make a snapshot larger than the state, so this can hold right after one.
    return unsaved_bytes_ != 0 && is_own_disk_full &&
           next_snapshot_bytes_ < snapshot_bytes_ / 8 * 7 && saved.has_paused(1, now);
  }

  Member& node_;
  std::uint64_t own_quota_;
  std::uint64_t reserve_;
  space_warnings warnings_;
  limit_metrics metrics_;
  std::map<std::uint64_t, peer_state> peers_;
  std::uint64_t fullest_peer_ = 0;  // 0: this node
  std::uint64_t quota_room_ = unlimited;
  std::uint64_t disk_room_ = ample;

  instant update_at_;
  log_index applied_;
  std::optional<std::uint64_t> available_;
  std::uint64_t unsaved_bytes_ = 0;  // of the entries applied since the snapshot
  std::uint64_t unsaved_at_update_ = 0;
  std::uint64_t next_snapshot_bytes_ = 0;  // an estimate

  log_index snapshot_at_;
  instant snapshot_time_;
  std::uint64_t snapshot_bytes_ = 0;
  std::uint64_t syncs_at_snapshot_ = 0;
  log_index trimmed_at_;
  std::uint64_t syncs_at_trim_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
