// SPDX-License-Identifier: BSL-1.0
// The part of a replica that takes proposals through the pacer and the batcher into the log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/batcher.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/replica/detail/history_entries.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/replica/detail/parts.hpp"
#include "synod/replica/detail/proposal_pacer.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The entries passed to a core step, their requesters, and the leading time entry, if any.
struct proposal_source {
  std::span<collected_proposal const> proposals;
  payload entries;
  std::uint32_t time_entries = 0;  // at the front of `entries`
  std::size_t time_bytes = 0;
};

/// Invariant: a proposed entry is in one place: the pacer's queue, the batcher, or the log with its
/// requester in the applier's waiting list. Otherwise it has been forwarded or answered. No command
/// enters the log before the initial state.
template <class Replica, class Machine>
class write_path {
 public:
  explicit write_path(replica_options const& options)
      : max_batch_bytes_(options.max_batch_bytes),
        max_burst_bytes_(options.max_waiting_bytes / 2),
        batcher_(make_part<decltype(batcher_)>(options)) {}

  /// The core's limits on one message, and on the entries that are not committed.
  void limit(std::uint64_t bytes, std::uint64_t entries) noexcept {
    if (bytes < max_batch_bytes_) max_batch_bytes_ = static_cast<std::size_t>(bytes);
    max_uncommitted_ = entries;
  }
  void save_initial_state(auto const& state) { history_.save_initial_state(state); }

  SYNOD_ALWAYS_INLINE void propose(Replica& node, requester const& who, payload entries,
                                   instant now) noexcept {
    if (!node.is_running()) return node.refuse(who, refusal::stopped);
    if (entries.entries == 0 || framed_size(entries) != entries.bytes.size())
      return node.refuse(who, refusal::impossible);
    if (node.is_blocked(entries)) return node.refuse(who, refusal::no_quorum);
    // Reserve room for a leading time entry.
    if (entries.bytes.size() > max_batch_bytes_ ||
        entries.entries > max_uncommitted_ - (Replica::moves_time ? 1 : 0)) {
      return node.refuse(who, refusal::too_large);
    }
    if (node.forward_unless_leader(forwarded_type::propose, who, entries.entries, entries.bytes,
                                   now)) {
      return;
    }
    if constexpr (Replica::logs_history) {
      if (node.applier_.awaits_initial_state()) {
        node.settle(now);
        if (history_.blocks_commands(node.machine())) return node.refuse(who, refusal::full);
      }
      if (node.applier_.awaits_first_snapshot(node.log())) return node.refuse(who, refusal::full);
    }
    if constexpr (Replica::moves_time) {
      if (node.time_.awaits_date(node) && who.is != requester::kind::nobody) [[unlikely]] {
        node.settle(now);
        if (node.time_.awaits_date(node)) return node.refuse(who, refusal::full);
      }
    }
    if constexpr (Replica::paces) {
      if (node.budget() != nullptr && who.flow.is_paced()) {
        pacer_.observe(node.core().commit(), node.applied(), now);
        if (!pacer_.admit(entries, pacer_view(node), now))
          return queue_proposal(node, who, entries, now);
      }
    }
    if constexpr (holds_bursts) {
      if (batcher_.waits_until() != instant{}) continue_burst(node, entries.bytes.size(), now);
    }
    append_or_batch(node, who, entries, now);
  }
  /// The quick way for one entry: the burst's first proposal has found this node a running leader.
  /// Returns false, with no effect, if `propose` is needed.
  SYNOD_ALWAYS_INLINE bool join_burst(requester const& who, payload const& entries) noexcept {
    if constexpr (holds_bursts) {
      std::size_t const bytes = entries.bytes.size();
      // `max_burst_bytes_` is below the batcher's limit.
      if (is_in_burst_ && entries.entries == 1 && bytes >= entry_header_bytes &&
          framed_bytes(framed_length(entries.bytes.data())) == bytes && bytes <= max_batch_bytes_ &&
          batcher_.queued_bytes() + bytes < max_burst_bytes_) [[likely]] {
        batcher_.push(who, entries);
        return true;
      }
    }
    return false;
  }
  void end_burst() noexcept {
    if constexpr (holds_bursts) is_in_burst_ = false;
  }
  /// Proposes what is held, if it is due.
  void release_burst([[maybe_unused]] Replica& node, [[maybe_unused]] instant now) noexcept {
    if constexpr (holds_bursts) {
      if (std::exchange(is_in_burst_, false)) node.settle(now);
    }
  }
  SYNOD_ALWAYS_INLINE void propose_to_core(Replica& node, proposal_source const& source,
                                           instant now) noexcept {
    node.step(synod::propose{{}, source.entries.entries, source.entries.bytes.size()}, source, now);
  }
  /// For one framed entry that nobody waits for. Returns whether the core appended it.
  bool propose_own(Replica& node, std::span<std::byte const> entry, instant now) noexcept {
    std::uint64_t const before = node.counters_.batches;
    propose_to_core(node, {{}, {entry, 1}}, now);
    return node.counters_.batches != before;
  }

  // --- each turn; both return whether more work may follow ---

  bool refill(Replica& node, instant now) noexcept {
    // The next batch is replicated while the machine works off its backlog.
    batcher_.applied(Replica::paces && node.is_behind() ? node.core().commit() : node.applied(),
                     now);
    bool more = false;
    if constexpr (Replica::paces) more |= release_proposals(node, now);
    if constexpr (Replica::logs_history) more |= log_history(node, now);
    return more;
  }
  bool flush_if_due(Replica& node, instant now) noexcept {
    bool const is_ready = is_batch_ready(now);
    if (is_ready) {
      flush(node, now);
    } else if constexpr (Replica::paces) {
      if (should_pipeline(node)) flush(node, now);
    }
    return is_ready;
  }

  // --- events ---

  void on_appended(Replica& node, proposal_source const& source, log_position first,
                   instant now) noexcept {
    ++node.counters_.batches;
    if constexpr (Replica::supports_follower_reads) node.follower_.on_append(node.core().commit());
    node.counters_.time_entries += source.time_entries;
    node.counters_.commands += source.entries.entries - source.time_entries;
    first.index.value += source.time_entries;
    if constexpr (Replica::paces) note_parts(source.proposals, first.index);
    first.index = node.applier_.waiting().add_all(source.proposals, first.index, first.ballot);
    if constexpr (Replica::collects)
      batcher_.appended(source.proposals.size(), previous(first.index), now);
    if constexpr (Replica::paces) {
      pacer_.on_append(source.proposals, previous(first.index));
      pacer_.window.on_append(previous(first.index),
                              previous(first.index).value - node.applied().value,
                              source.entries.bytes.size(), now);
    }
    if constexpr (Replica::moves_time) {
      if (source.time_entries != 0) node.time_.confirm();
    }
  }
  /// Handles a refusal by the core: forwards each proposal to the leader or reports the refusal.
  void on_refused(Replica& node, proposal_source const& source, refusal reason,
                  std::optional<node_id> leader, instant now) noexcept {
    if constexpr (Replica::moves_time) {
      if (source.time_entries != 0) node.time_.postpone(now);
    }
    std::size_t at = source.time_bytes;
    for (collected_proposal const& each : source.proposals) {
      node.forward_or_refuse(forwarded_type::propose, each.who, each.entries,
                             source.entries.bytes.subspan(at, each.bytes), reason, leader, now);
      at += each.bytes;
    }
  }
  /// For a proposal that the pacer has split.
  void on_part_answer(Replica& node, requester const& who, answer const& what) noexcept {
    pacer_.queue.on_answer(who, what, node.to_sender());
  }
  void on_query() noexcept { batcher_.on_query(); }
  /// Returns whether a batch is due now.
  bool on_waiters_changed(auto const& changes, instant now) noexcept {
    batcher_.waiters_changed(changes);
    return is_batch_ready(now);
  }
  void on_new_role([[maybe_unused]] Replica& node, [[maybe_unused]] instant now) noexcept {
    end_burst();
    batcher_.give_up();
    if constexpr (Replica::paces) {
      pacer_.window.begin_term();
      close_queue(node, refusal::not_leader, now);
    }
    if constexpr (Replica::logs_history) history_.begin_term();
  }
  void forget(node_id gone) noexcept {
    batcher_.for_each([gone](requester& who) { who.forget(gone); });
    if constexpr (Replica::paces) pacer_.queue.forget(gone);
  }
  void refuse_all(Replica& node) noexcept {
    batcher_.for_each([&](requester const& who) { node.refuse(who, refusal::stopped); });
    batcher_.clear();
    end_burst();
    batcher_.give_up();
    if constexpr (Replica::paces) close_queue(node, refusal::stopped, {});
  }

  auto const& batches() const noexcept { return batcher_; }
  /// On a leader: whether so many more entries may be uncommitted.
  bool has_room_for(Replica const& node, std::uint64_t entries) const noexcept {
    log_index const commit = node.core().commit();
    log_index const last = batcher_.under_way() ? std::max(batcher_.last(), commit) : commit;
    return last.value - commit.value + entries <= max_uncommitted_;
  }
  bool is_batch_ready(instant now) const noexcept { return batcher_.ready(now) && !holds_burst(); }
  bool awaits_urgent(log_index upto) const noexcept { return pacer_.awaits_urgent(upto); }
  void for_each_deadline(auto const& visit) const noexcept {
    visit(batcher_.due());
    if (holds_burst() && batcher_.due()) visit(instant{});
    if constexpr (Replica::paces) {
      if (!pacer_.queue.empty()) visit(pacer_.queue.next_expiry());
    }
  }

 private:
  // A core allows 64 outstanding writes, and a command batch with its time entry may need two. A
  // quarter of the 64 is reserved for writes that are already outstanding.
  static constexpr int max_batches_per_flush = 24;
  static constexpr duration burst_memory = milliseconds(100);
  // A node with a budget combines the calls of a turn before it proposes them.
  static constexpr bool holds_bursts = Replica::collects && !Replica::paces;

  void continue_burst(Replica& node, std::size_t bytes, instant now) noexcept {
    // What is held must not take the room of this proposal.
    if (batcher_.queued_bytes() + bytes >= max_burst_bytes_) return release_burst(node, now);
    if (now < batcher_.waits_until() + burst_memory) is_in_burst_ = true;
  }
  /// A burst is the proposals between two calls of `poll` or `receive`. While the batcher expects
  /// several proposals, a burst is held until such a call, so that it takes one round, not two.
  bool holds_burst() const noexcept {
    if constexpr (holds_bursts) return is_in_burst_;
    return false;
  }

  SYNOD_ALWAYS_INLINE void append_or_batch(Replica& node, requester const& who, payload entries,
                                           instant now) noexcept {
    if constexpr (Replica::collects) {
      if (!batcher_.may_bypass(now) || holds_burst()) {
        if (!batcher_.add(who, entries)) node.refuse(who, refusal::full);
        return;
      }
    }
    collected_proposal const one{who, entries.entries, entries.bytes.size()};
    propose_batch(node, {{&one, 1}, entries}, now);
  }
  /// Proposes the queued commands; any that would exceed the core's limits wait for the next batch.
  /// If the core is full anyway (e.g. the local disk lags by 64 writes), commands are refused.
  SYNOD_NOINLINE void flush(Replica& node, instant now) noexcept {
    for (int batches = 0; !batcher_.empty(); ++batches) {
      if (batches == max_batches_per_flush) return;
      // Leaves room for one time entry.
      std::uint64_t const used =
          1 + (batcher_.under_way() ? batcher_.last().value - node.applied().value : 0);
      std::uint64_t const room = max_uncommitted_ - std::min(used, max_uncommitted_);
      command_batch const batch = batcher_.front(max_batch_bytes_, room);
      if (batch.entries.entries > room && batcher_.under_way()) return;
      propose_batch(node, batch, now);
      batcher_.drop(batch);
    }
  }
  SYNOD_ALWAYS_INLINE void propose_batch(Replica& node, command_batch const& batch,
                                         instant now) noexcept {
    if constexpr (Replica::moves_time) {
      if (node.time_.propose_with(node, batch, max_batch_bytes_, now)) return;
    }
    propose_to_core(node, {batch.proposals, batch.entries}, now);
  }
  /// Returns whether it appended an entry.
  bool log_history(Replica& node, instant now) noexcept {
    history_.free_if_adopted(node.machine());
    if (!node.leads_ || !node.settings_.logs_initial_state ||
        !history_.is_due(node.machine(), batcher_.under_way() || node.is_behind()))
      return false;
    auto const entry = history_.next(node.machine(), max_batch_bytes_);
    if (!propose_own(node, entry, now)) return false;
    history_.appended();
    return true;
  }

  // --- pacing ---

  log_state<Machine> pacer_view(Replica& node) noexcept {
    log_index const last =
        std::max(node.applied(), batcher_.under_way() ? batcher_.last() : node.core().commit());
    bool is_held = false;
    if constexpr (requires { node.handler_->holds_proposals(); })
      is_held = node.handler_->holds_proposals();
    return {node.machine(),
            *node.budget(),
            node.applier_.pending(),
            node.core().commit(),
            last.value - node.applied().value + batcher_.queued_entries(),
            batcher_.queued_bytes(),
            is_held};
  }
  /// A large batch does not wait for the one in flight, or the links would idle meanwhile.
  bool should_pipeline(Replica const& node) const noexcept {
    return node.leads_ && pacer_.window.is_worth_a_batch(batcher_.queued_bytes());
  }
  void queue_proposal(Replica& node, requester const& who, payload entries, instant now) noexcept {
    if (pacer_.queue.bytes() > node.settings_.max_waiting_bytes)
      return node.refuse(who, refusal::overloaded);
    pacer_.queue.add(who, entries, now);
  }
  /// Moves queued proposals on while the log has room. Returns whether there were any.
  bool release_proposals(Replica& node, instant now) noexcept {
    pacer_.observe(node.core().commit(), node.applied(), now);
    if (pacer_.queue.empty()) return false;
    bool has_released = false;
    while (!pacer_.queue.empty() && node.is_running()) {
      auto const next = pacer_.release(pacer_view(node), now);
      if (!next) break;
      has_released = true;
      append_or_batch(node, next->who, next->entries, now);
    }
    pacer_.expire(now, node.to_sender());
    return has_released;
  }
  void close_queue(Replica& node, refusal reason, instant now) noexcept {
    auto const redirect = [&](requester const& who, payload entries) {
      node.forward_or_refuse(forwarded_type::propose, who, entries.entries, entries.bytes, reason,
                             node.leads_ ? std::nullopt : node.core().leadership().leader, now);
    };
    pacer_.queue.close(reason, redirect, node.to_sender());
  }
  void note_parts(std::span<collected_proposal const> proposals, log_index first) noexcept {
    if (pacer_.queue.empty()) return;
    for (collected_proposal const& each : proposals) {
      first.value += each.entries;
      if (each.who.is_part) pacer_.queue.on_appended(each.who, previous(first));
    }
  }

  std::size_t max_batch_bytes_;
  std::size_t max_burst_bytes_;
  std::uint64_t max_uncommitted_ = 0;
  bool is_in_burst_ = false;
  [[no_unique_address]] part_if<Replica::collects, batcher> batcher_;
  [[no_unique_address]] part_if<Replica::paces, proposal_pacer<>> pacer_;
  [[no_unique_address]] part_if<Replica::logs_history, history_entries<Machine>> history_;
};

}  // namespace synod::inline SYNOD_ABI::detail
