// SPDX-License-Identifier: BSL-1.0
// The cap on the logs of a node, and the quota that its memory allows (docs/capacity.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/reflect/detail/memory_overhead.hpp"
#include "synod/runtime/node/group_table.hpp"
#include "synod/runtime/node/memory_plan.hpp"
#include "synod/runtime/node/node_driver.hpp"
#include "synod/runtime/node/snapshot_throttle.hpp"
#include "synod/runtime/node/space_rules.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// One group's part of the totals.
struct memory_usage {
  std::uint64_t log = 0;      ///< what counts against the cap
  std::uint64_t applied = 0;  ///< the part of it that a snapshot can free
  std::uint64_t excused =
      0;  ///< without `memory_bytes`: logged while a transfer held snapshots back
  std::uint64_t overhead = 0;  ///< of the state, beyond its saved size
  instant count_at;
  std::uint64_t counted_after = 0;   ///< a value of `applied`
  std::uint64_t count_interval = 0;  ///< in bytes of log
  bool has_failed = false;           ///< since its last snapshot
};

/// At the cap, commands wait for the snapshot. They are rejected if that fails or takes too long.
class memory_watch {
 public:
  /// The references outlive this object.
  memory_watch(host_settings const& settings, node_driver const& driver) noexcept
      : settings_(settings), driver_(driver) {}

  bool has_limit() const noexcept { return settings_.memory_bytes != 0; }

  /// `saved` is the index of the group's snapshot.
  void update(auto& group, log_index saved, bool is_saved_anew, instant now) {
    if (group.disk) return;  // `disk_host` bounds its log, and its state is not in memory
    memory_usage& used = group.memory;
    forget(used);
    auto const& node = group.replica();
    auto const bytes_in = [&](log_index after, log_index last) -> std::uint64_t {
      constexpr std::uint64_t per_entry = 4;
      after = std::max(after, group.log().base().index);
      if (last <= after || !group.log().run_at(last)) return 0;
      return group.log().bytes_of(next(after), last) + per_entry * (last.value - after.value);
    };
    used.has_failed = node.snapshot_needs_retry() || (used.has_failed && !is_saved_anew);
    if (has_limit()) {
      used.applied = bytes_in({}, node.applied());
      used.log = used.applied + bytes_in(node.applied(), node.core().commit());
      count_overhead(node.machine().inner(), used, now);
    } else {
      std::uint64_t const unsaved = bytes_in(saved, node.applied());
      if (is_saved_anew) used.excused = 0;
      if constexpr (requires { node.core().sends_snapshot(); }) {
        if (!used.has_failed && node.core().sends_snapshot()) used.excused = unsaved;
      }
      used.log = used.applied = space_rules::minus(unsaved, used.excused);
    }
    if (is_saved_anew && at_cap_since_) at_cap_since_ = now;
    count(used, 1);
  }
  void forget(memory_usage const& used) noexcept { count(used, ~std::uint64_t{0}); }

  /// `state_bytes` covers all groups.
  void turn(std::uint64_t groups, std::uint64_t state_bytes, instant now) noexcept {
    groups_ = groups;
    std::uint64_t const shared =
        settings_.max_log_bytes < space_rules::unlimited / 16 ? 2 * settings_.max_log_bytes : 0;
    cap_ = has_limit()
               ? plan().limit(memory_plan::logs)
               : 64 * space_rules::mib + shared + (failed_ != 0 ? state_bytes / 2 : state_bytes);
    cap_ /= driver_.log_weight();
    if (log_ < cap_) {
      at_cap_since_.reset();
    } else if (!at_cap_since_) {
      at_cap_since_ = now;
    }
    is_full_ = at_cap_since_ &&
               (failed_ != 0 || now - *at_cap_since_ > space_rules::patience(state_bytes));
    is_throttled_ = throttle_.holds_while_sending(log_, now);
  }

  bool is_at_cap() const noexcept { return at_cap_since_.has_value(); }
  /// Whether this node, as a leader, keeps commands out of its log. While it rejects those that add
  /// data, the others get a further quarter.
  bool holds() const noexcept {
    return is_throttled_ || (is_at_cap() && (!is_full_ || log_ > cap_ + cap_ / 4));
  }
  bool is_full() const noexcept { return is_full_; }
  /// For `space_report::headroom`. Without a limit, one slow follower rarely holds up its leader.
  std::optional<std::uint64_t> signal() const noexcept {
    if (!is_at_cap() || (!has_limit() && failed_ == 0 && log_ / 4 < cap_)) return std::nullopt;
    return (is_full_ ? space_report::log_is_full : 0) | (holds() ? space_report::log_is_long : 0);
  }
  std::uint64_t cap() const noexcept { return cap_; }

  /// The only group sends a chunk. A new snapshot would restart the transfer, so commands slow
  /// down.
  void on_chunk(snapshot_chunk const& chunk, instant now) noexcept {
    if (!has_limit()) return;
    if (chunk.at.index != throttle_.snapshot()) throttle_ = runtime::snapshot_throttle{cap_};
    throttle_.on_chunk(chunk, now);
    if (throttle_.is_sending(now)) keeps_log_until_ = now + seconds(5);
  }
  /// The limit for a compactor that has `counted` so much, padding on disk included.
  std::uint64_t log_budget(std::uint64_t counted, instant now) const noexcept {
    if (!has_limit()) return is_at_cap() ? cap_ / 4 : space_rules::unlimited;
    return space_rules::minus(counted, applied_) +
           (now < keeps_log_until_ && !is_at_cap() ? cap_ : cap_ / 8 * 3);
  }

  /// For the saved states of all groups. It moves in steps, so that reports are rare.
  std::uint64_t total_quota() const noexcept {
    std::uint64_t const step = 1 + allowance() / 64;
    return space_rules::minus(allowance(), overhead() / step * step);
  }
  /// Leases, locks, registrations and receives are allowed at the quota, because consumers need
  /// them to free space. Beyond this reserve, they count as any command that adds data.
  bool has_reserve(std::uint64_t state_bytes) const noexcept {
    return !has_limit() || state_bytes + overhead() < allowance() / 4 * 5 + 4 * space_rules::mib;
  }
  /// For each of so many groups; 0: none. Each may cross it by one command, so their sum counts
  /// too.
  std::uint64_t quota(std::uint64_t groups, std::uint64_t state_bytes) const noexcept {
    if (!has_limit()) return 0;
    bool const is_exceeded = groups > 1 && state_bytes > total_quota() + total_quota() / 20;
    return is_exceeded ? 1 : std::max<std::uint64_t>(total_quota() / groups, 1);
  }

 private:
  memory_plan plan() const noexcept { return memory_plan{settings_.memory_bytes}; }
  std::uint64_t allowance() const noexcept {
    return plan().limit(memory_plan::state) / (settings_.has_disk ? 1 : 2);
  }
  std::uint64_t overhead() const noexcept {
    return overhead_ + memory_plan::replica_overhead(groups_);
  }
  /// The more elements a count visits, the later the next one is due.
  static void count_overhead(auto const& state, memory_usage& used, instant now) noexcept {
    synod::detail::overhead_count walk;
    if constexpr (requires { state.synod_memory_overhead(walk); }) {
      if (now < used.count_at && used.applied >= used.counted_after &&
          used.applied - used.counted_after < used.count_interval)
        return;
      used.overhead = state.synod_memory_overhead(walk);
      used.count_at = now + std::max(space_rules::update_interval, duration{4000 * walk.visits});
      used.counted_after = used.applied;
      used.count_interval = std::max<std::uint64_t>(64 << 10, 8 * walk.visits);
    }
  }
  void count(memory_usage const& used, std::uint64_t sign) noexcept {
    log_ += sign * used.log;
    applied_ += sign * used.applied;
    overhead_ += sign * used.overhead;
    failed_ += used.has_failed ? sign : 0;
  }

  host_settings const& settings_;
  node_driver const& driver_;
  std::uint64_t groups_ = 0;
  std::uint64_t log_ = 0;
  std::uint64_t applied_ = 0;
  std::uint64_t overhead_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t cap_ = space_rules::unlimited;
  std::optional<instant> at_cap_since_;
  runtime::snapshot_throttle throttle_;
  instant keeps_log_until_;
  bool is_full_ = false;
  bool is_throttled_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
