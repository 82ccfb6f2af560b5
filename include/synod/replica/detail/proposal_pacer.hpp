// SPDX-License-Identifier: BSL-1.0
// Decides when a leader's proposals enter its log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/replica/detail/log_window.hpp"
#include "synod/replica/detail/proposal_queue.hpp"
#include "synod/replica/detail/turn_budget.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// What the pacer reads of its replica.
template <class Machine>
struct log_state {
  Machine const& machine;
  turn_budget& budget;
  pending_work& pending;
  log_index commit;
  std::uint64_t entries = 0;  ///< in the log or the batcher, and not yet applied
  std::uint64_t batched_bytes = 0;
  bool is_held = false;  ///< by the handler
};

template <int Lazy = 0>
class proposal_pacer {
  using queue_type = proposal_queue<Lazy>;

 public:
  log_window window;
  queue_type queue;

  void observe(log_index commit, log_index applied, instant now) noexcept {
    window.age(now);
    window.on_commit(commit, now);
    if (applied == applied_) return;
    applied_ = applied;
    applied_at_ = now;
  }
  void on_append(auto const& proposals, log_index last) noexcept {
    for (auto const& each : proposals) {
      if (each.who.flow == flow_id::urgent()) last_urgent_ = last;
    }
  }
  bool awaits_urgent(log_index applied) const noexcept { return applied < last_urgent_; }
  /// Returns whether the proposal may skip the queue.
  bool admit(payload entries, auto const& log, instant now) noexcept {
    if (!queue.empty()) return false;
    typename queue_type::room const free = room(log, now);
    if (!free.takes_one() || entries.entries > free.entries) return false;
    if (entries.entries != 1) {
      duration work;
      for (payload_reader each{entries}; !each.done();) work.ns += cost_of(each.next(), log).ns;
      if (work > free.work || entries.bytes.size() > free.bytes) return false;
    }
    count(entries, {}, log);
    return true;
  }
  /// The next proposal, or part of one, for which the log has room.
  std::optional<typename queue_type::released> release(auto const& log, instant now) {
    if (queue.empty()) return std::nullopt;
    auto const next = queue.release(room(log, now), log.commit,
                                    [&](auto entry) { return last_cost_ = cost_of(entry, log); });
    if (next) count(next->entries, now - next->since, log);
    return next;
  }
  void expire(instant now, auto const& tell) {
    queue.expire(window.max_wait(last_cost_), applied_at_, now, tell);
  }

 private:
  typename queue_type::room room(auto const& log, instant now) const noexcept {
    if (log.is_held) return {};
    if (log.entries == 0) log.pending.clear();  // some were refused or superseded
    auto const minus = [](std::uint64_t a, std::uint64_t b) { return a > b ? a - b : 0; };
    std::uint64_t const sharers = std::max<std::uint64_t>(log.budget.busy_replicas(), 1);
    std::uint64_t const work = window.max_work().ns / sharers;
    std::uint64_t const entries = window.max_entries();
    std::uint64_t const bytes = window.uncommitted_bytes() + log.batched_bytes;
    return {minus(entries, log.entries),
            {minus(work, log.pending.total(log.budget.costs()).ns)},
            minus(window.max_bytes(now), bytes),
            bytes == 0};
  }
  static duration cost_of(std::span<std::byte const> entry, auto const& log) noexcept {
    return log.budget.costs().of(call_kind(log.machine, entry));
  }
  static void count(payload entries, duration waited, auto const& log) noexcept {
    for (payload_reader each{entries}; !each.done();)
      log.pending.add(call_kind(log.machine, each.next()));
    log.budget.on_queue_wait(waited, entries.entries);
  }

  log_index applied_;
  log_index last_urgent_;
  instant applied_at_;
  duration last_cost_;
};

}  // namespace synod::inline SYNOD_ABI::detail
