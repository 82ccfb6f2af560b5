// SPDX-License-Identifier: BSL-1.0
// The part of a replica that proposes the entries which advance replicated time.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/time.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/batcher.hpp"
#include "synod/replica/replicated_time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Invariant: only a leader proposes, and a time counts as proposed only once the core has appended
/// it.
template <class Replica, class Machine>
class time_proposer {
 public:
  void on_new_role(Replica& node, instant now) noexcept {
    if (node.leads_) entries_.clock.begin(node.machine().now(), now);
    if (SYNOD_MUTANT(reads_wait_for_lost_time, true, false)) entries_.for_reads = {};
  }
  void observe(instant replicated, instant now) noexcept {
    entries_.clock.observe(replicated, now);
  }
  instant estimate(instant now) const noexcept { return entries_.clock.estimate(now); }
  /// The core has appended the last entry, or refused it.
  void confirm() noexcept { entries_.appended(); }
  void postpone(instant now) noexcept { entries_.clock.refused(now); }

  /// Proposes an entry if replicated time would advance by `replicated_clock::granularity` or more.
  /// Returns whether the batch went into the same proposal, or was rejected.
  bool propose_with(Replica& node, command_batch const& batch, std::size_t max_bytes,
                    instant now) noexcept {
    bool const moves_on = SYNOD_MUTANT(
        time_with_no_command, entries_.clock.ahead(now) >= entries_.clock.granularity, false);
    if (!node.leads_ || !moves_on) return false;
    std::size_t const size = entries_.template make<Machine>(now);
    if (SYNOD_MUTANT(time_overruns_the_batch, size, 0) + batch.entries.bytes.size() >
        std::min(max_bytes, max_joined_bytes)) {
      // Or each retry of a rejected batch would take more of the room that it lacks.
      if (SYNOD_MUTANT(rejections_leave_time_entries,
                       !node.writes_.has_room_for(node, batch.entries.entries + 1), false)) {
        node.writes_.on_refused(node, {batch.proposals, batch.entries}, refusal::full,
                                node.core().leadership().leader, now);
        return true;
      }
      node.writes_.propose_to_core(node, {{}, entries_.alone(), 1, size}, now);
      return false;
    }
    node.writes_.propose_to_core(node, {batch.proposals, entries_.before(batch.entries), 1, size},
                                 now);
    return true;
  }
  bool propose_if_due(Replica& node, instant now) noexcept {
    instant const due = next_deadline(node);
    if (due == Replica::never || now < due) return false;
    propose_alone(node, now);
    return true;
  }
  /// Returns when to propose a time entry so that the machine reaches its next deadline, or
  /// `never`. The entry is postponed while the batcher waits for client commands: proposed alone,
  /// it would delay them by a whole disk write.
  instant next_deadline(Replica const& node) const noexcept {
    if (!node.leads_ || node.writes_.batches().under_way()) return Replica::never;
    instant deadline = node.machine().next_deadline().value_or(Replica::never);
    if (SYNOD_MUTANT(time_stands_when_idle, deadline == Replica::never, true))
      return Replica::never;
    // A command may set a deadline in the past. Deadlines fire only when a time entry is applied.
    if (SYNOD_MUTANT(past_deadlines_stop_the_time, deadline <= node.machine().now(), false)) {
      deadline = node.machine().now() + replicated_clock::retry_pause;
    }
    instant const due = entries_.clock.due(deadline).value_or(Replica::never);
    return SYNOD_MUTANT(time_splits_batches, std::max(due, node.writes_.batches().waits_until()),
                        due);
  }
  /// Called before a read. Proposes a time entry if the machine has a deadline and the latest
  /// proposed time lags by `time_resolution` or more. Returns the index that the read must wait
  /// for, or 0. Reads share that entry until it is applied: with a new entry per read, commits
  /// slower than the resolution would never catch up.
  log_index refresh(Replica& node, instant now) noexcept {
    if (!node.leads_ || !node.machine().next_deadline() ||
        entries_.clock.ahead(now) < node.settings_.time_resolution) {
      return {};
    }
    if (SYNOD_MUTANT(reads_chase_the_time, entries_.for_reads <= node.applied(), true)) {
      propose_alone(node, now);
      entries_.for_reads =
          node.writes_.batches().under_way() ? node.writes_.batches().last() : log_index{};
    }
    return entries_.for_reads;
  }

 private:
  /// Copying more behind the time entry would cost more than a proposal of its own.
  static constexpr std::size_t max_joined_bytes = std::size_t{512} << 10;

  void propose_alone(Replica& node, instant now) noexcept {
    std::size_t const size = entries_.template make<Machine>(now);
    node.writes_.propose_to_core(node, {{}, entries_.alone(), 1, size}, now);
  }

  time_entries entries_;
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
