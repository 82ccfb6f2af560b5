// SPDX-License-Identifier: BSL-1.0
// Catching up: a leader keeps the log for it, and a follower is not ready until it is done.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/replica/log_retention.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A follower measures its lag as the time it takes to apply up to a commit index that it has
/// received. The thresholds for becoming ready and unready are far apart, so that bursts of writes
/// do not make readiness flap.
class catch_up_watch {
 public:
  /// See `log_retention::set_spare_disk`.
  void set_spare_disk(std::uint64_t bytes) noexcept { retention_.set_spare_disk(bytes); }

  /// Call this after the replica has handled the message.
  template <class Replica>
  void received(Replica const& node, auto const& message, instant now) noexcept {
    leadership const known = node.core().leadership();
    if (!known.leader) return;
    if (message.term < known.ballot) return;
    auto const chunk = Replica::core_type::chunk_of(message);
    if (chunk && chunk->at.index > node.applied()) {
      commit_ = std::max(commit_, chunk->at.index);
      phase_ = phase::snapshot;
      is_far_behind_ = true;
    }
    if (message.commit == log_index{}) return;
    commit_ = std::max(commit_, message.commit);
    if (!knows_commit()) {
      phase_ = phase::behind;
      is_far_behind_ = is_far_behind_ || node.core().commit() < commit_;
      take_sample(now);
    }
    measure(node, now);
  }
  void turn(auto& node, instant now) noexcept { turn(node, now, now); }
  /// The clock of a sleeping core stands still, but its backlog ages.
  void turn(auto& node, instant now, instant core_time) noexcept {
    retention_.turn(node, core_time);
    if (!node.core().leadership().leader) phase_ = phase::no_leader;
    if (node.core().leadership().leads) is_far_behind_ = has_inherited_backlog(node);
    measure(node, now);
  }
  /// Whether new entries would wait behind a snapshot that is loading, or behind a long backlog.
  bool is_lagging(auto const& node) const noexcept {
    if (node.applied() < node.log().base().index) return true;
    if (!is_far_behind_) return false;
    // The entries of the backlog may still be on their way.
    leadership const known = node.core().leadership();
    return node.applied() < node.core().commit() ||
           (known.leader && !known.leads && node.applied() < commit_);
  }
  bool is_ready(auto const& node) const noexcept {
    leadership const known = node.core().leadership();
    // A node can win an election while it still restores a snapshot.
    if (known.leads) return node.applied() >= node.log().base().index;
    return known.leader && phase_ == phase::current;
  }
  /// Empty if the node is ready.
  std::string unready(auto const& node, instant) const {
    if (is_ready(node)) return {};
    leadership const known = node.core().leadership();
    if (!known.leads && (!known.leader || phase_ == phase::no_leader)) return "no leader";
    return "catching up: entry " + std::to_string(node.applied().value) + " of " +
           std::to_string(std::max(commit_, node.core().commit()).value);
  }

 private:
  enum class phase : std::uint8_t { no_leader, snapshot, behind, current };

  static constexpr duration ready_lag = milliseconds(100);
  static constexpr duration caught_up_lag = milliseconds(500);
  static constexpr duration unready_lag = seconds(3);

  static bool has_inherited_backlog(auto const& node) noexcept {
    return node.applied() < node.core().observe().term_start;
  }

  /// Snapshot chunks do not carry the leader's commit index.
  bool knows_commit() const noexcept { return phase_ == phase::behind || phase_ == phase::current; }
  void take_sample(instant now) noexcept {
    sample_ = commit_;
    sampled_at_ = now;
  }
  void measure(auto const& node, instant now) noexcept {
    if (!knows_commit()) return;
    duration const lag = now - sampled_at_;
    if (node.applied() >= sample_) {
      if (lag <= ready_lag || node.applied() >= commit_) phase_ = phase::current;
      if (lag <= caught_up_lag || node.applied() >= commit_) is_far_behind_ = false;
      take_sample(now);
    } else {
      is_far_behind_ = is_far_behind_ || lag > caught_up_lag;
      if (lag > unready_lag) phase_ = phase::behind;
    }
  }

  log_retention retention_;
  phase phase_ = phase::no_leader;
  log_index commit_;  // the highest index known to be committed
  log_index sample_;  // `commit_` as of `sampled_at_`
  instant sampled_at_;
  bool is_far_behind_ = true;  // unlike the phase, it outlasts the leader
};

}  // namespace synod::inline SYNOD_ABI::runtime
