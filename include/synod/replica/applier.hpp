// SPDX-License-Identifier: BSL-1.0
// Applies committed entries to the machine, answers the clients that wait for them, and restores
// the machine from snapshots.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/apply_costs.hpp"
#include "synod/replica/detail/history_entries.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/replica/detail/parts.hpp"
#include "synod/replica/detail/snapshots.hpp"
#include "synod/replica/detail/turn_budget.hpp"
#include "synod/replica/detail/waiting_list.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI {

/// Applies each entry once, in order, and answers waiting requesters through `tell(who, answer)`.
/// If an `observer` defines them, `applied(index, command, machine)` is called after each entry
/// (`command` is empty if the entry has none), and `restored(index, machine)` after each restore
/// from a snapshot. If it has a `budget()`, `apply` stops when that is spent.
template <class Store, class Machine>
class applier {
  static constexpr bool shares_buffer = requires(Machine const& m) { m.inner().response_buffer(); };

 public:
  using snapshot_info = basic_snapshot_info<member_capacity_of<Store>>;

  /// True if both the store and the machine's type support snapshots. A type-erased machine may
  /// still lack them: then none is taken or restored, and the log is never compacted.
  static constexpr bool takes_snapshots = snapshot_store<Store> && saveable<Machine>;

  applier(Machine initial, replica_options const& o)
      : machine_(std::move(initial)),
        response_(make_buffer(machine_, o)),
        in_place_bytes_(o.snapshot_in_place_bytes),
        logs_history_(o.logs_initial_state),
        snapshots_(detail::make_part<decltype(snapshots_)>(o)) {}

  Machine const& machine() const noexcept { return machine_; }
  log_index applied() const noexcept { return applied_; }
  /// The number of commands applied from the log, excluding those covered by a restored snapshot.
  std::uint64_t commands() const noexcept { return commands_; }
  /// Whether the machine is still the constructor's argument, which the log is going to replace.
  bool awaits_initial_state() const noexcept {
    if constexpr (detail::keeps_history<Machine>) {
      return logs_history_ && Machine::history_access::awaits_initial_state(machine_);
    }
    return false;
  }
  /// A recovery of a log without an initial state has made the constructor's argument part of the
  /// history. Until a snapshot has it, a restart with another argument would change the results.
  bool awaits_first_snapshot([[maybe_unused]] Store const& store) const noexcept {
    if constexpr (detail::keeps_history<Machine> && takes_snapshots) {
      auto const& history = Machine::history_access::of(machine_);
      return history.era_floor != 0 && history.initial_hash == 0 && logs_history_ &&
             store.base().index == log_index{} && is_saveable();
    }
    return false;
  }
  waiting_list<requester>& waiting() noexcept { return waiting_; }
  detail::pending_work& pending() noexcept { return pending_; }

  /// Applies stored entries up to `upto`. Returns an error if the machine has halted, or could not
  /// be restored from the snapshot that replaces compacted entries.
  template <class Tell, class Observer>
  SYNOD_ALWAYS_INLINE error apply(log_index upto, Store const& store, Tell&& tell,
                                  Observer& observer) noexcept {
    while (applied_ < upto && !must_yield(observer)) {
      log_index const first = next(applied_);
      std::optional<entry_run> stored = store.run_at(first);
      if constexpr (takes_snapshots) {
        if (!stored && is_saveable()) {
          if (snapshot_to_restore(store)) return {};
          if (error const bad = install(store, tell, observer); bad.code != errc::ok) return bad;
          continue;
        }
      }
      SYNOD_EXPECTS(stored.has_value(), "replica: a decided entry is not in the store");
      // `one_piece` limits the run to the entries that the store can return in one read.
      entry_run piece = one_piece(
          store, {{first, stored->first.ballot}, std::min(stored->last, upto), stored->kind});
      if (piece.kind == entry_kind::payload) [[likely]] {
        if (error const why = apply_payload(piece, store, tell, observer); why.code != errc::ok) {
          return why;
        }
      } else {
        pass_over(first, piece.last, piece.first.ballot, tell, observer);
      }
      applied_ = piece.last;
      fit_buffer();
    }
    return {};
  }

  /// Runs a query on the machine. The response is valid until the next `ask` or `apply`.
  answer ask(std::span<std::byte const> question) noexcept
    requires queryable<Machine>
  {
    std::size_t const size = machine_.query(question, response_);
    return size == no_answer_yet ? no_answer() : response(0, size);
  }

  // --- snapshots ---

  /// Restores the machine from the store's snapshot, if there is one. Called at startup.
  template <class Observer>
  error restore(Store const& store, Observer& observer)
    requires takes_snapshots
  {
    auto const nobody = [](requester const&, answer const&) {};
    if (!is_saveable() || !store.snapshot()) return {};
    error const bad = install(store, nobody, observer);
    installed_ = 0;  // a restore at start does not count as an install
    return bad;
  }
  /// In place of `restore`, for a machine that has kept its state up to `at`.
  void resume(log_index at, Store const& store) noexcept
    requires takes_snapshots
  {
    applied_ = at;
    fit_buffer();
    if (auto const held = store.snapshot()) snapshots_.restored(held->at.index, held->bytes);
    if (snapshots_.at() < at) snapshots_.applied(store.bytes_of(next(snapshots_.at()), at));
  }

  bool snapshot_is_due(bool sending, Store const& store) const noexcept
    requires takes_snapshots
  {
    if (hold_.keeps_snapshot || awaits_initial_state()) return false;
    bool const is_needed = snapshots_.at() < last_unrepeatable() && !snapshots_.in_progress();
    return (is_needed || snapshots_.due(applied_, sending && !has_hold_)) &&
           applied_ >= store.base().index && is_saveable();
  }
  /// Whether the machine is small enough to be saved in the replica's thread. A `freezable` machine
  /// is cheap to save in another thread, so its size estimate also includes the commands applied
  /// since the last snapshot. A typed machine is also measured: one command can add any amount.
  bool saves_in_place() const noexcept
    requires takes_snapshots
  {
    if (in_place_bytes_ == ~std::uint64_t{0}) return true;
    bool const is_freezable = detail::features_of(machine_).is_freezable;
    return snapshots_.bytes() + (is_freezable ? snapshots_.since() : 0) <= in_place_bytes_ &&
           detail::saves_within(machine_, in_place_bytes_, true);
  }
  /// Begins a snapshot; `add_to_snapshot` supplies its bytes. Returns false if nothing was applied
  /// since the last snapshot, or if another is still being written or waiting to be installed.
  bool begin_snapshot(Store& store) noexcept
    requires takes_snapshots
  {
    compact(store);
    if (snapshots_.in_progress() || (applied_ == snapshots_.at() && !has_failed_)) return false;
    if (!is_saveable() || awaits_initial_state()) return false;
    if (applied_ < store.base().index) return false;  // a snapshot waits to be installed
    has_failed_ = false;
    snapshots_.began(info_of(applied_, store));
    return true;
  }
  /// Appends a chunk to a snapshot of `total` bytes. Returns false if the snapshot was cancelled.
  bool add_to_snapshot(std::span<std::byte const> bytes, std::uint64_t total, Store& store) noexcept
    requires takes_snapshots
  {
    if (!snapshots_.awaits_bytes()) return false;
    std::uint64_t const offset = snapshots_.add_bytes(bytes.size(), total);
    snapshot_info whole = snapshots_.info();
    whole.bytes = total;
    store.keep_snapshot(whole, bytes, offset);
    if (!snapshots_.awaits_bytes()) {
      ++taken_;
      compact(store);
    }
    return true;
  }
  /// Cancels the snapshot in progress. Called if the machine could not be saved.
  void give_up_snapshot() noexcept
    requires takes_snapshots
  {
    if (!snapshots_.awaits_bytes()) return;
    snapshots_.ended();
    has_failed_ = true;
    ++failed_;
  }
  bool snapshot_needs_retry() const noexcept { return has_failed_ && !hold_.keeps_snapshot; }
  /// Replaces the hold, and completes a compaction that only the previous hold prevented.
  void hold_log(log_hold const& hold, Store& store) noexcept
    requires takes_snapshots
  {
    hold_ = hold;
    has_hold_ = true;
    if (compact_to_ != log_index{} && compact_to_ <= hold.after) compact_unheld(store);
  }
  /// Compacts the log once the snapshot in progress is on disk. Keeps a tail of the covered entries
  /// for slow followers.
  void compact(Store& store) noexcept
    requires takes_snapshots
  {
    compact_unrepeatable(store);
    if (!snapshots_.in_progress()) return;
    std::optional<snapshot_info> const newest = store.snapshot();
    if (!newest || newest->at.index < snapshots_.at()) return;
    snapshots_.ended();
    compact_to_ = snapshots_.compaction_index(store);
    compact_unheld(store);
  }
  /// Returns the snapshot waiting to be installed, if it is too large to restore in this thread,
  /// or the machine that it replaces is too large to destroy here.
  std::optional<snapshot_info> snapshot_to_restore(Store const& store) const noexcept
    requires takes_snapshots
  {
    if (applied_ >= store.base().index || store.run_at(next(applied_))) return std::nullopt;
    std::optional<snapshot_info> const whole = store.snapshot();
    if (!whole || !is_saveable() || in_place_bytes_ == ~std::uint64_t{0}) return std::nullopt;
    bool const is_small =
        whole->bytes <= in_place_bytes_ && detail::saves_within(machine_, in_place_bytes_, true);
    return is_small ? std::nullopt : whole;
  }
  /// Replaces the machine with `saved`, and returns the old one.
  template <class Tell, class Observer>
  Machine install_machine(Machine saved, snapshot_info const& info, Tell&& tell,
                          Observer& observer) noexcept
    requires takes_snapshots
  {
    std::swap(machine_, saved);
    fit_buffer();
    applied_ = info.at.index;
    ++installed_;
    has_failed_ = false;
    snapshots_.restored(applied_, info.bytes);
    if constexpr (requires { observer.restored(applied_, machine_); }) {
      observer.restored(applied_, std::as_const(machine_));
    }
    waiting_.skipped(
        info.at, [&](requester const& who) { tell(who, answer{}); },
        [&](requester const& who, std::uint32_t offset, bool) { tell(who, superseded(offset)); });
    return saved;
  }
  std::uint64_t snapshots_taken() const noexcept { return taken_; }
  std::uint64_t snapshots_installed() const noexcept { return installed_; }
  std::uint64_t snapshots_failed() const noexcept { return failed_; }
  std::uint64_t catch_ups_abandoned() const noexcept { return abandoned_; }

 private:
  bool is_saveable() const noexcept { return detail::features_of(machine_).is_saveable; }

  /// Replicas in one thread can share a buffer, which their machines provide.
  static auto make_buffer([[maybe_unused]] Machine const& initial,
                          [[maybe_unused]] replica_options const& o) {
    if constexpr (shares_buffer) {
      return initial.inner().response_buffer();
    } else {
      return std::vector<std::byte>(o.max_response_bytes);
    }
  }

  /// The log may raise the machine's limits.
  void fit_buffer() {
    if constexpr (detail::keeps_history<Machine> && !shares_buffer) {
      if (logs_history_ && response_.size() < machine_.max_response_bytes())
        response_.resize(machine_.max_response_bytes());
    }
  }

  log_index last_unrepeatable() const noexcept {
    if constexpr (detail::keeps_history<Machine>) {
      if (logs_history_) return Machine::history_access::last_unrepeatable(machine_);
    }
    return {};
  }
  void compact_unrepeatable(Store& store) noexcept
    requires takes_snapshots
  {
    log_index const last = last_unrepeatable();
    if (last == log_index{} || last <= store.base().index || !is_saveable()) return;
    std::optional<snapshot_info> const newest = store.snapshot();
    if (newest && last <= newest->at.index) store.compact(last);
  }
  void compact_unheld(Store& store) noexcept
    requires takes_snapshots
  {
    log_index const upto = hold_.after < compact_to_ ? hold_.after : compact_to_;
    if (upto == compact_to_) compact_to_ = {};
    if (upto <= store.base().index) return;
    store.compact(upto);
    if (hold_.is_exceeded) ++abandoned_;
  }

  /// Returns the metadata for a snapshot at `applied`, with the length unset.
  static snapshot_info info_of(log_index applied, Store const& store) noexcept {
    std::optional<entry_run> const stored = store.run_at(applied);
    return {{applied, stored ? stored->first.ballot : store.base().ballot},
            store.configuration_before(next(applied))->who};
  }

  static bool must_yield(auto& observer) noexcept {
    turn_budget const* const budget = detail::budget_of(observer);
    return budget != nullptr && budget->is_spent();
  }

  struct cursor {
    payload_reader reader;
    log_index index;                 // of the next command
    std::size_t response_bytes = 0;  // of the latest one
    std::size_t bytes = 0;           // of all so far, if there is a budget
    error halt = {};
  };

  /// Shortens `piece` to what the budget allowed. If the machine halts, its response is dropped:
  /// other nodes may have executed the command.
  template <class Tell, class Observer>
  SYNOD_ALWAYS_INLINE error apply_payload(entry_run& piece, Store const& store, Tell& tell,
                                          Observer& observer) noexcept {
    std::optional<payload> entries = store.read(piece);
    if constexpr (fallible_store<Store>) {
      if (!entries && store.failure()) return store.failure()->why;
    }
    SYNOD_EXPECTS(entries.has_value(), "replica: a decided payload is not in the store");
    if (turn_budget* const budget = detail::budget_of(observer)) budget->begin_steps();
    cursor at{payload_reader(*entries), piece.first.index};
    if (!waiting_.empty()) answer_commands(at, piece.last, piece.first.ballot, tell, observer);
    while (has_more(at, observer)) apply_next(at, observer);
    if (may_halt<Machine> && at.halt.code != errc::ok) return at.halt;
    piece.last = previous(at.index);
    commands_ += piece.length();
    if constexpr (takes_snapshots)
      snapshots_.applied(detail::budget_of(observer) != nullptr ? at.bytes : entries->bytes.size());
    return {};
  }
  /// Applies commands of `term` for as long as proposals wait.
  template <class Tell, class Observer>
  SYNOD_ALWAYS_INLINE void answer_commands(cursor& at, log_index last, ballot term, Tell& tell,
                                           Observer& observer) noexcept {
    struct completer {  // a lambda cannot be forced inline
      applier& self;
      cursor& at;
      Tell& tell;
      Observer& observer;

      SYNOD_ALWAYS_INLINE bool operator()(requester const& who, std::uint32_t offset) const {
        if (must_yield(observer) || !self.apply_next(at, observer)) return false;
        tell(who, self.response(offset, at.response_bytes));
        return true;
      }
    };
    while (has_more(at, observer) && !waiting_.empty()) {
      waiting_.complete_run(at.index, last, term, completer{*this, at, tell, observer},
                            answer_with(0, tell));
      if (!has_more(at, observer) || !apply_next(at, observer)) [[likely]]
        return;
      answer_waiting(previous(at.index), term, at.response_bytes, tell);
    }
  }
  SYNOD_ALWAYS_INLINE static bool has_more(cursor const& at, auto& observer) noexcept {
    return !at.reader.done() && at.halt.code == errc::ok && !must_yield(observer);
  }
  /// Returns false if the machine has halted.
  template <class Observer>
  SYNOD_ALWAYS_INLINE bool apply_next(cursor& at, Observer& observer) noexcept {
    std::span<std::byte const> const command = at.reader.next();
    at.response_bytes = machine_.apply(at.index, command, response_);
    if constexpr (may_halt<Machine>) at.halt = machine_.halted();
    if (at.halt.code != errc::ok) return false;
    if constexpr (detail::has_budget<Observer>) {
      if (turn_budget* const budget = observer.budget()) {
        std::size_t const kind = detail::call_kind(machine_, command);
        duration took = budget->end_step(command);
        if constexpr (requires { observer.synod_database(); }) {
          if (auto const* const database = observer.synod_database())
            took.ns += database->cost_of_next().ns;
        }
        budget->costs().add(kind, took, budget->last_step_end());
        pending_.on_applied(kind);
        at.bytes += framed_bytes(command.size());
      }
    }
    notify_applied(at.index, command, observer);
    at.index = next(at.index);
    return true;
  }
  /// For entries without a command.
  template <class Tell, class Observer>
  SYNOD_NOINLINE void pass_over(log_index first, log_index last, ballot term, Tell tell,
                                Observer& observer) noexcept {
    for (log_index i = first; i <= last; i = next(i)) {
      notify_applied(i, {}, observer);
      answer_waiting(i, term, 0, tell);
    }
  }

  template <class Observer>
  void notify_applied([[maybe_unused]] log_index i,
                      [[maybe_unused]] std::span<std::byte const> command,
                      Observer& observer) noexcept {
    if constexpr (requires { observer.applied(i, command, machine_); }) {
      observer.applied(i, command, std::as_const(machine_));
    }
  }
  template <class Tell>
  auto answer_with(std::size_t response_bytes, Tell const& tell) const noexcept {
    return
        [this, response_bytes, tell](requester const& who, std::uint32_t offset, bool same_entry) {
          tell(who, same_entry ? response(offset, response_bytes) : superseded(offset));
        };
  }
  template <class Tell>
  SYNOD_NOINLINE void answer_waiting(log_index i, ballot term, std::size_t response_bytes,
                                     Tell tell) noexcept {
    waiting_.applied({i, term}, answer_with(response_bytes, tell));
  }
  static answer superseded(std::uint32_t offset) noexcept {
    return {outcome::superseded, offset, {}, refusal::stopped, {}};
  }
  /// Builds the answer from `response_`, or `response_too_large` if the response did not fit.
  answer response(std::uint32_t offset, std::size_t bytes) const noexcept {
    answer what;
    what.what = bytes <= response_.size() ? outcome::response : outcome::response_too_large;
    what.offset = offset;
    if (bytes <= response_.size()) what.response = {response_.data(), bytes};
    return what;
  }

  /// Restores the machine from the store's snapshot. Proposals that it covers end as `unknown`.
  template <class Tell, class Observer>
  error install(Store const& store, Tell& tell, Observer& observer) noexcept
    requires takes_snapshots
  {
    std::optional<snapshot_info> const info = store.snapshot();
    SYNOD_EXPECTS(info && info->at.index > applied_,
                  "replica: a decided entry is not in the store");
    result<Machine> saved = [&] {
      if constexpr (requires { typename Observer::snapshot_loader; }) {
        return Observer::snapshot_loader::load(store, *info, machine_);
      } else {
        return machine_in(store, *info, machine_);
      }
    }();
    if (!saved) return saved.error();
    install_machine(std::move(saved).value(), *info, tell, observer);
    return {};
  }

  Machine machine_;
  log_index applied_;
  waiting_list<requester> waiting_;
  std::conditional_t<shares_buffer, std::span<std::byte>, std::vector<std::byte>> response_;
  detail::pending_work pending_;
  std::uint64_t commands_ = 0;
  std::uint64_t taken_ = 0;
  std::uint64_t installed_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t abandoned_ = 0;
  std::uint64_t in_place_bytes_;
  bool logs_history_;
  log_hold hold_;
  log_index compact_to_;     // of a compaction that the hold delays; otherwise 0
  bool has_hold_ = false;    // `hold_log` is in use
  bool has_failed_ = false;  // the last snapshot was given up
  [[no_unique_address]] detail::part_if<takes_snapshots, snapshot_watch> snapshots_;
};

}  // namespace synod::inline SYNOD_ABI
