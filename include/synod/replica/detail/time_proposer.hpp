// SPDX-License-Identifier: BSL-1.0
// The part of a replica that proposes the entries which advance replicated time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/machine_features.hpp"
#include "synod/replica/batcher.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/inherited_time.hpp"
#include "synod/replica/detail/replicated_time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Invariant: only a leader proposes, and a time counts as proposed only once the core has appended
/// it.
template <class Replica, class Machine>
class time_proposer {
 public:
  void on_new_role(Replica& node, instant now) noexcept {
    entries_.for_reads = {};
    entries_.proposed_date = 0;
    retries_at_ = Replica::never;
    is_catching_up_ = node.leads_;
    if (!node.leads_) return inherited_.on_resigned(term_, entries_.clock.ahead(now), now);
    entries_.clock.begin(node.machine().now(), now);
    term_ = node.core().leadership().ballot;
    credit_ = inherited_.take(now);
    elected_at_ = now;
  }
  /// After the core has handled a message.
  void on_message(Replica& node, node_id from, auto const& message, bool has_entries,
                  instant now) noexcept {
    if (node.leads_) {
      // A successor's entries may already include what this node has not logged.
      if (has_entries && !node.core().leadership().leads) entries_.clock.begin({}, now);
      // It may have restarted, and then knows nothing of the time since the last entry.
      if (away_ != 0 && (away_ & bit_of(from)) != 0) away_ &= ~bit_of(from), owes_entry_ = true;
      return;
    }
    if (has_entries) inherited_.on_entries(now);
    leadership const known = node.core().leadership();
    bool hands_over = false;
    if constexpr (requires { message.type == decltype(message.type)::timeout_now; })
      hands_over = message.type == decltype(message.type)::timeout_now;
    if (hands_over) return inherited_.on_handover(now);
    if (known.leader == from) inherited_.on_leader(known.ballot, now);
  }
  /// A follower knows by other means that its leader is still there.
  void on_leader_alive(Replica const& node, instant now) noexcept {
    if (!node.leads_) inherited_.on_leader(node.core().leadership().ballot, now);
  }
  void on_disconnected(node_id peer) noexcept { away_ |= bit_of(peer); }
  /// A new member will know nothing of the time since the last entry.
  void on_member_change() noexcept { owes_entry_ = true; }

  /// In each round of a leader.
  void observe(Replica const& node, instant now) noexcept {
    entries_.clock.observe(node.machine().now(), now);
    if (is_catching_up_) [[unlikely]]
      catch_up(node);
  }
  /// Whether a leader must hold requests, because it is to log a date but does not know it yet.
  bool awaits_date(Replica const& node) const noexcept {
    return date_use_in(node) != date_use::none && node.leads_ && date_of(node) == 0U;
  }
  bool lacks_date(Replica const& node) const noexcept {
    return date_use_in(node) != date_use::none && date_of(node).value_or(0) == 0;
  }
  bool dates_queries(Replica const& node) const noexcept {
    return date_use_in(node) == date_use::queries;
  }
  instant estimate(instant now) const noexcept { return entries_.clock.estimate(now); }
  /// The core has appended the last entry, or refused it.
  void confirm() noexcept {
    entries_.appended();
    credit_ = {};  // the machine's time may now include time of this term
  }
  void postpone(instant now) noexcept { entries_.clock.refused(now); }

  /// Proposes an entry if replicated time would advance by `replicated_clock::granularity` or more.
  /// Returns whether the batch went into the same proposal, or was rejected.
  bool propose_with(Replica& node, command_batch const& batch, std::size_t max_bytes,
                    instant now) noexcept {
    credit_ = {};  // time must not jump after a command, which may have granted a lease
    if (!node.leads_ || !lags(node, entries_.clock.granularity, now)) return false;
    std::size_t const size = entries_.template make<Machine>(now, date_of(node, now).value_or(0));
    if (size + batch.entries.bytes.size() > std::min(max_bytes, max_joined_bytes)) {
      // Or each retry of a rejected batch would take more of the room that it lacks.
      if (!node.writes_.has_room_for(node, batch.entries.entries + 1)) {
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
    if (owes_entry_ || date_use_in(node) != date_use::none) [[unlikely]] {
      if (propose_if_owed(node, now)) return true;
    }
    instant const due = machine_deadline(node);
    if (due == Replica::never || now < due) return false;
    propose_alone(node, now);
    return true;
  }
  /// Proposes an entry if replicated time would advance by `least` or more.
  void propose_if_behind(Replica& node, duration least, instant now) noexcept {
    if (node.leads_ && entries_.clock.ahead(now) >= least && !node.writes_.batches().under_way() &&
        entries_.clock.may_retry(now))
      propose_alone(node, now);
  }
  /// Returns when to propose a time entry, or `never`.
  instant next_deadline(Replica const& node) const noexcept {
    instant const due = machine_deadline(node);
    return retries_at_ < due && !node.writes_.batches().under_way() ? retries_at_ : due;
  }
  /// The same, so that the machine reaches its next deadline. The entry is postponed while the
  /// batcher waits for client commands: proposed alone, it would delay them by a whole disk write.
  instant machine_deadline(Replica const& node) const noexcept {
    if (!node.leads_ || node.writes_.batches().under_way()) return Replica::never;
    instant deadline = node.machine().next_deadline().value_or(Replica::never);
    if (deadline == Replica::never) return Replica::never;
    // A command may set a deadline in the past. Deadlines fire only when a time entry is applied.
    if (deadline <= node.machine().now()) {
      deadline = node.machine().now() + replicated_clock::retry_pause;
    }
    instant const due = entries_.clock.due(deadline).value_or(Replica::never);
    return std::max(due, node.writes_.batches().waits_until());
  }
  /// Called before a read. Proposes a time entry if the machine has a deadline and the latest
  /// proposed time lags by `time_resolution` or more. Returns the index that the read must wait
  /// for, or 0. Reads share that entry until it is applied: with a new entry per read, commits
  /// slower than the resolution would never catch up.
  log_index refresh(Replica& node, instant now) noexcept {
    if (!node.leads_ || (!dates_queries(node) && !node.machine().next_deadline()) ||
        !lags(node, node.settings_.time_resolution, now)) {
      return node.leads_ && date_use_in(node) != date_use::none ? entries_.for_reads : log_index{};
    }
    if (entries_.for_reads <= node.applied()) {
      propose_alone(node, now);
      entries_.for_reads =
          node.writes_.batches().under_way() ? node.writes_.batches().last() : log_index{};
    }
    return entries_.for_reads;
  }

 private:
  /// Copying more behind the time entry would cost more than a proposal of its own.
  static constexpr std::size_t max_joined_bytes = std::size_t{512} << 10;

  /// Less than this is not worth an entry of its own.
  static constexpr duration tolerated_loss = seconds(1);
  /// The date runs ahead of replicated time after an outage. Less than this is jitter.
  static constexpr std::uint64_t date_jump_ms = 100;

  static std::uint64_t bit_of(node_id peer) noexcept {
    return std::uint64_t{1} << mix64(peer.value) % 64;
  }

  static date_use date_use_in([[maybe_unused]] Replica const& node) noexcept {
    if constexpr (keeps_dates<Machine> && requires { node.handler_->synod_date(instant{}); })
      return node.handler_->synod_date_use();
    return date_use::none;
  }
  /// 0: not known yet. Empty: no date is logged, perhaps because some node could not read it.
  std::optional<std::uint64_t> date_of([[maybe_unused]] Replica const& node,
                                       [[maybe_unused]] instant now = {}) const noexcept {
    if constexpr (keeps_dates<Machine> && requires { node.handler_->synod_date(instant{}); }) {
      if (date_use_in(node) == date_use::none) return std::nullopt;
      // The rest of the log may tell whether all nodes read dates.
      if (is_catching_up_ && node.machine().unix_ms() == 0) return 0;
      return node.handler_->synod_date(now);
    }
    return std::nullopt;
  }
  bool has_date_jumped([[maybe_unused]] Replica const& node,
                       [[maybe_unused]] instant now) const noexcept {
    if constexpr (keeps_dates<Machine>) {
      std::uint64_t const date = date_of(node, now).value_or(0);
      if (date == 0) return false;
      std::uint64_t const logged = std::max(entries_.proposed_date, node.machine().unix_ms());
      // Each instant is rounded alone, so that the result does not change as time passes.
      std::uint64_t const ahead = entries_.clock.ahead(now).ns;
      std::uint64_t const since_ms =
          ahead / 1'000'000 + (now.ns % 1'000'000 < ahead % 1'000'000 ? 1 : 0);
      return date > logged + since_ms + date_jump_ms;
    }
    return false;
  }
  bool lags(Replica const& node, duration least, instant now) const noexcept {
    return entries_.clock.ahead(now) >= least || has_date_jumped(node, now);
  }

  /// Adds the inherited time, once the machine has the time of the last entry.
  void catch_up(Replica const& node) noexcept {
    if constexpr (requires { node.core().observe().term_start; }) {
      if (next(node.applied()) < node.core().observe().term_start) return;
      if (credit_ != duration{}) entries_.clock.inherit(node.machine().now(), credit_, elected_at_);
      owes_entry_ = credit_ >= tolerated_loss;
    }
    is_catching_up_ = false;
  }
  SYNOD_NOINLINE bool propose_if_owed(Replica& node, instant now) noexcept {
    if (!node.leads_) return owes_entry_ = false;
    if (is_catching_up_ || node.writes_.batches().under_way()) return false;
    if (retries_at_ != Replica::never && now < retries_at_) return false;
    retries_at_ = Replica::never;
    owes_entry_ = owes_entry_ && entries_.clock.ahead(now) >= tolerated_loss;
    if (!owes_entry_ && !has_date_jumped(node, now)) return false;
    propose_alone(node, now);
    if (!node.writes_.batches().under_way()) {
      retries_at_ = now + replicated_clock::retry_pause;
      return false;
    }
    entries_.for_reads = node.writes_.batches().last();
    owes_entry_ = false;
    return true;
  }
  void propose_alone(Replica& node, instant now) noexcept {
    std::size_t const size = entries_.template make<Machine>(now, date_of(node, now).value_or(0));
    node.writes_.propose_to_core(node, {{}, entries_.alone(), 1, size}, now);
  }

  time_entries entries_;
  inherited_time inherited_;
  ballot term_;      // in which this node led last
  duration credit_;  // the inherited time, until the log is applied
  instant elected_at_;
  instant retries_at_ = Replica::never;  // the core has refused an entry that is owed
  std::uint64_t away_ = 0;               // has the bits of the peers that have disconnected
  bool is_catching_up_ = false;
  bool owes_entry_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
