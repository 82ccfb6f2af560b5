// SPDX-License-Identifier: BSL-1.0
// A running node: a consensus core, its log store, a transport and a state machine.
//
// Each part is defined in its own file. Read them in this order: options, answer, transport, parts,
// core_host, waiting_list, snapshots, applier, forwarded_request, forwarding, batcher,
// pending_queries, replicated_time. The embedding program can use stall_watch, frozen_snapshot and
// log_retention. record_host runs cores without a log. Statistics, printing and serialization are
// in counters, print and description.
//
// long because it puts all parts together (other files have at most 500 lines)
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/result.hpp"
#include "synod/base/time.hpp"
#include "synod/consensus/log_protocol.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/state_machine.hpp"
#include "synod/replica/answer.hpp"
#include "synod/replica/applier.hpp"
#include "synod/replica/batcher.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/replica/counters.hpp"
#include "synod/replica/detail/commit_notices.hpp"
#include "synod/replica/detail/follower_round.hpp"
#include "synod/replica/detail/history_entries.hpp"
#include "synod/replica/detail/hook_checks.hpp"
#include "synod/replica/detail/proposal_pacer.hpp"
#include "synod/replica/detail/read_lease.hpp"
#include "synod/replica/forwarded_request.hpp"
#include "synod/replica/forwarding.hpp"
#include "synod/replica/options.hpp"
#include "synod/replica/parts.hpp"
#include "synod/replica/pending_queries.hpp"
#include "synod/replica/replicated_time.hpp"
#include "synod/replica/turn_budget.hpp"

namespace synod::inline SYNOD_ABI {

/// Single-threaded; driven by any event loop. Call `receive` for incoming messages, `propose` and
/// `query` for client requests, and `poll` at `next_deadline` or when the store may have completed
/// a write. Entries are applied once, in order. A message is sent only after the writes it depends
/// on are durable. The store and the answer handler must outlive the replica. In steady state, once
/// its queues have grown, the replica allocates only for queries that `wait_on` keys.
///
/// Other features depend on the template arguments. The replica batches commands if the core
/// reports the leader, serves queries ("questions" in identifiers) if core and machine support
/// them, takes and installs snapshots if store and machine support them, and forwards requests to
/// the leader if the transport can carry them. If the machine keeps time, the replica proposes time
/// entries: log entries that only advance that replicated time.
///
/// The handler may also observe the node by defining any of `stepped(core)` (called after each core
/// step), `applied(index, command, machine)` and `restored(index, machine)`; see `applier`. If it
/// defines `may_campaign(core)`, the node starts no election while that returns false. If it
/// defines `budget()`, which returns a `turn_budget*`, commands and queries yield to the event
/// loop, and requests with a `flow_id` are queued fairly (docs/load.md).
template <log_protocol Core, class Transport, state_machine Machine, class Handler>
class replica {
  static_assert(answer_handler<Handler>,
                "replica: the handler lacks: void on_answer(ticket, answer const&) noexcept");

  using host_type = core_host<Core, typename Core::storage, Transport>;
  using applier_type = applier<typename Core::storage, Machine>;

 public:
  using core_type = Core;
  using store_type = typename Core::storage;
  using message = typename Core::message;
  using snapshot_info = basic_snapshot_info<member_capacity_of<Core>>;

  static constexpr bool collects = tells_leadership<Core>;
  static constexpr bool answers_questions = linearizable_reads<Core> && queryable<Machine>;
  static constexpr bool takes_snapshots = applier_type::takes_snapshots;
  static constexpr bool moves_time = collects && keeps_time<Machine>;
  static constexpr bool forwards = forwards_requests<Transport>;
  /// Whether `replica_options::follower_reads` has an effect.
  static constexpr bool supports_follower_reads =
      collects && answers_questions && forwards && detail::takes_commit_notices<Core>;
  [[deprecated("use forwards")]] static constexpr bool hands_on = forwards;

  /// Recovers the store and starts a replica on it. `initial` is the machine in its initial state;
  /// it is restored from the store's snapshot, if any, and later committed entries are applied.
  /// Returns any error from the options, store, core or snapshot, or bad_recovered if the store has
  /// compacted entries that no snapshot covers.
  static result<replica> start(typename Core::options const& options, store_type& store,
                               Transport net, Machine initial, Handler& handler, instant now,
                               replica_options const& chosen = {}) {
    detail::check_handler_hooks<Handler, Core, Machine>();
    if (error const bad = check(chosen); bad.code != errc::ok) return bad;
    std::uint64_t max_uncommitted = ~std::uint64_t{0};
    if constexpr (requires { options.max_uncommitted; }) max_uncommitted = options.max_uncommitted;
    if (moves_time && max_uncommitted == 1) {
      return error{errc::bad_option, "max_uncommitted: 1 leaves no room beside a time entry"};
    }
    result<typename Core::recovered> stored = store.recover();
    if (!stored) return stored.error();
    log_index resumed;  // of a machine on disk
    if constexpr (requires { handler.resume_from_disk(initial); }) {
      result<log_index> const at = handler.resume_from_disk(initial);
      if (!at) return at.error();
      resumed = *at;
      stored->commit = std::max(stored->commit, resumed);
    }
    result<Core> core = Core::start(options, *stored, now);
    if (!core) return core.error();
    replica started({std::move(core).value(), store, std::move(net)}, {std::move(initial), chosen},
                    handler, chosen, stored->life);
    if constexpr (requires { options.max_message_bytes; }) {
      if (options.max_message_bytes < started.max_batch_bytes_) {
        started.max_batch_bytes_ = static_cast<std::size_t>(options.max_message_bytes);
      }
    }
    started.max_uncommitted_ = max_uncommitted;
    if (error const bad = started.restore(stored->base.index, resumed); bad.code != errc::ok)
      return bad;
    return started;
  }

  /// Proposes a sequence of length-prefixed entries. Answers arrive through `on_answer(id, ...)`.
  void propose(ticket id, payload entries, instant now, flow_id flow = {}) noexcept {
    detail::no_reentry const in(busy_);
    propose_for(requester::client(id).with(flow), entries, now);
    settle(now);
  }

  /// Proposes without requesting an answer. The proposal is silently dropped if this node is not
  /// the leader or refuses it.
  void propose(payload entries, instant now) noexcept {
    detail::no_reentry const in(busy_);
    propose_for(requester::nobody(), entries, now);
    settle(now);
  }

  /// Runs a linearizable read-only query on the machine.
  void query(ticket id, std::span<std::byte const> question, instant now,
             flow_id flow = {}) noexcept
    requires answers_questions
  {
    start_query(requester::client(id).with(flow), question, now);
  }
  /// Like `query`, but one that waits on keys may be held without a time limit. Call `cancel_query`
  /// when nobody waits for it any more.
  void query_until_cancelled(ticket id, std::span<std::byte const> question, instant now,
                             flow_id flow = {}) noexcept
    requires answers_questions
  {
    start_query(requester::client(id).with(flow).with(detail::query_mode::until_cancelled),
                question, now);
  }
  /// Runs the query on this node's state, which may be out of date, if that has reached the
  /// `context::index` `min_index`. Otherwise it is like `query_until_cancelled`.
  void query_stale(ticket id, std::span<std::byte const> question, log_index min_index, instant now,
                   flow_id flow = {}) noexcept
    requires answers_questions
  {
    if (!is_running() || applied() < log().base().index || has_unrecorded_state() ||
        SYNOD_MUTANT(stale_reads_ignore_the_index, context_index(applied()) < min_index, false))
      return query_until_cancelled(id, question, now, flow);
    detail::no_reentry const in(busy_);
    auto const who = requester::client(id).with(flow).with(detail::query_mode::until_cancelled);
    ++counters_.stale_queries;
    if (!queries_.add_stale(who, question, now))
      refuse(who, question.size() > queries_.max_bytes() ? refusal::too_large : lack_of_room(who));
    settle(now);
  }

  /// The query still gets an answer, usually `pending` within half of `answer_timeout`. Unlike the
  /// other functions, this one may be called from the handler.
  void cancel_query(ticket id) noexcept
    requires answers_questions
  {
    queries_.cancel(id);
  }
  /// Answers with an empty response once this node has applied everything that is committed now.
  /// Refused by a node that would forward a query.
  void read_barrier(ticket id, instant now) noexcept
    requires answers_questions
  {
    start_query(requester::client(id).with(detail::query_mode::read_index), {}, now);
  }
  /// Changes `replica_options::follower_reads`, for example after a rolling upgrade.
  void set_follower_reads(bool is_on) noexcept { settings_.follower_reads = is_on; }

  /// Handles an incoming message. `beside` holds the bytes attached to it: length-prefixed entries
  /// or a snapshot chunk.
  void receive(node_id from, message const& m, payload beside, instant now) noexcept {
    detail::no_reentry const in(busy_);
    if (!is_running()) return;
    if constexpr (forwards) forwarding_.heard(from);
    step(received<message>{from, m, beside.entries, beside.bytes.size()}, {{}, beside}, now);
    settle(now);
  }

  /// Handles a forwarded request or its answer. A malformed request is dropped and times out.
  void receive(node_id from, forwarded_request const& what, std::span<std::byte const> bytes,
               instant now) noexcept
    requires forwards
  {
    detail::no_reentry const in(busy_);
    forwarding_.heard(from);
    bool const is_oldest = paces && forwarding_.is_oldest(what.number);
    switch (what.type) {
      case forwarded_type::propose:
        if (auto const entries = parse_payload(bytes);
            entries && entries->entries != 0 && entries->entries == what.entries) {
          ++counters_.served_for_others;
          propose_for(requester::node(from, what.number).with(flow_id{what.offset}), *entries, now);
        }
        break;
      case forwarded_type::query:
        if constexpr (answers_questions) {
          ++counters_.served_for_others;
          query_for(requester::node(from, what.number).with(flow_id{what.offset}), bytes, now);
        }
        break;
      case forwarded_type::answer:
        if constexpr (supports_follower_reads) {
          // That answer may be newer than the machine, and ordered queries must not go back.
          if (forwarding_.is_query(what.number)) queries_.confirm_again();
        }
        forwarding_.answered(from, what, bytes, to_client());
        if (is_oldest) forwarding_.restart_oldest(now);
        break;
      default: break;
    }
    if constexpr (supports_follower_reads) receive_for_reads(from, what, bytes, now);
    settle(now);
  }

  /// Handles a broken connection to node `gone`. Requests it forwarded here get no answer. Commands
  /// forwarded to it end as `unknown`; queries are refused. If it was the leader, fail-over begins.
  /// (Without a forwarding transport, the election time-out detects a lost leader.)
  void disconnected(node_id gone, instant now) noexcept
    requires forwards
  {
    detail::no_reentry const in(busy_);
    auto const forget = [&](requester& who) { who.forget(gone); };
    applier_.waiting().for_each(forget);
    if constexpr (collects) batcher_.for_each(forget);
    if constexpr (paces) pacer_.queue.forget(gone);
    if constexpr (answers_questions) queries_.forget(gone);
    forwarding_.lost(gone, to_client());
    if constexpr (hears_of_connections<Core>) step(connection_lost{gone}, {}, now);
    settle(now);
  }

  /// Reports completed writes to the core, sends the messages that waited for them, and fires due
  /// timers. Pass false for `time_passes` while messages that arrived during an event loop stall
  /// are still unread (see `stall_watch`): the core's timer then does not fire, and no forwarded
  /// request times out.
  void poll(instant now, bool time_passes = true) noexcept {
    detail::no_reentry const in(busy_);
    if (is_running() && backlog_ != 0) apply_backlog(now);
    if (!is_running()) return settle(now);
    static constexpr proposal_source nothing{};
    counters_.syncs += host_.complete_writes(now, sink{*this, nothing, now}) ? 1 : 0;
    if (time_passes && is_running() && core().next_deadline().value_or(never) <= now) {
      step(timer_expired{}, nothing, now);
    }
    if constexpr (forwards) {
      if (time_passes) forwarding_.expire(now, to_client());
    }
    if constexpr (supports_follower_reads) {
      if (time_passes) follower_round_.expire(queries_, now);
    }
    if constexpr (takes_snapshots) applier_.compact(host_.store());
    settle(now);
  }

  /// Reports a failed store write to the core, which stops the node.
  void fail(write_id which, instant now) noexcept {
    detail::no_reentry const in(busy_);
    if (!is_running()) return;
    step(write_failed{which}, {}, now);
    settle(now);
  }

  /// Stops the node because of a fatal error that the embedding program detected.
  void stop(error why, instant now) noexcept {
    detail::no_reentry const in(busy_);
    if (is_running()) host_.stop(why);
    settle(now);
  }

  /// Takes a snapshot now, ignoring the thresholds. Returns false if nothing was applied since the
  /// last snapshot, a snapshot is being written or awaits installation, or the node has stopped.
  bool take_snapshot(instant) noexcept
    requires takes_snapshots
  {
    detail::no_reentry const in(busy_);
    return is_running() && take_snapshot_now();
  }

  // A machine larger than `replica_options::snapshot_in_place_bytes` is saved and restored by the
  // embedding program, in another process or thread, while the replica keeps running.

  /// Returns whether the embedding program should take a snapshot (one at a time). If so, call
  /// `begin_snapshot` and, before any other call to the replica, start saving `machine()` as
  /// `snapshot_of` does. Pass the bytes to `add_to_snapshot`, in chunks of any length.
  bool snapshot_due() const noexcept
    requires takes_snapshots
  {
    return is_running() && snapshot_is_due() && !applier_.saves_in_place();
  }
  bool saves_in_place() const noexcept
    requires takes_snapshots
  {
    return applier_.saves_in_place();
  }
  /// Returns false in the same cases as `take_snapshot`.
  bool begin_snapshot() noexcept
    requires takes_snapshots
  {
    detail::no_reentry const in(busy_);
    return is_running() && applier_.begin_snapshot(host_.store());
  }
  /// Appends to a snapshot of `total` bytes. Returns false if the snapshot is no longer needed.
  bool add_to_snapshot(std::span<std::byte const> bytes, std::uint64_t total) noexcept
    requires takes_snapshots
  {
    detail::no_reentry const in(busy_);
    return is_running() && applier_.add_to_snapshot(bytes, total, host_.store());
  }
  /// Aborts a snapshot that could not be saved. `snapshot_due` waits for the next threshold;
  /// retry earlier, after a pause, while `snapshot_needs_retry`.
  void give_up_snapshot() noexcept
    requires takes_snapshots
  {
    detail::no_reentry const in(busy_);
    applier_.give_up_snapshot();
  }
  bool snapshot_needs_retry() const noexcept { return applier_.snapshot_needs_retry(); }
  /// Counts a failed attempt to restore `snapshot_to_restore`, which remains due.
  void give_up_restore() noexcept { ++counters_.snapshots_failed; }
  /// Limits compaction and automatic snapshots until the next call; see `log_retention`.
  void hold_log(log_hold const& hold) noexcept
    requires takes_snapshots
  {
    detail::no_reentry const in(busy_);
    if (is_running()) applier_.hold_log(hold, host_.store());
  }

  /// Returns the stored snapshot that the machine must be restored from, or nullopt if none. The
  /// embedding program decodes it with `machine_of` and calls `install_machine`.
  std::optional<snapshot_info> snapshot_to_restore() const noexcept
    requires takes_snapshots
  {
    return is_running() ? applier_.snapshot_to_restore(host_.store()) : std::nullopt;
  }
  /// Replaces the machine with `saved`, or stops the node if `saved` is an error. Does neither if
  /// the snapshot's index is already applied. Returns whichever machine is now unused, so that the
  /// caller can destroy it elsewhere: destroying a large machine is slow.
  result<Machine> install_machine(result<Machine> saved, snapshot_info const& info,
                                  instant now) noexcept
    requires takes_snapshots
  {
    detail::no_reentry const in(busy_);
    if (!is_running() || info.at.index <= applied()) return saved;
    if (saved) {
      saved = applier_.install_machine(std::move(saved).value(), info, to_requester(), *handler_);
      apply();
    } else {
      host_.stop(saved.error());
    }
    settle(now);
    return saved;
  }

  /// Leader only: starts a membership change. Returns nullopt if the change was accepted (follow
  /// its progress in `core().members()`), or else the reason it was refused.
  std::optional<refusal> change_members(std::span<membership_change const> changes, instant now,
                                        leave_joint leave = leave_joint::automatically) noexcept
    requires reconfigurable<Core>
  {
    detail::no_reentry const in(busy_);
    if (!is_running()) return refusal::stopped;
    if (changes.size() > member_capacity_of<Core>) return refusal::impossible;
    basic_change_members<member_capacity_of<Core>> asked{{}, {}, leave};
    for (membership_change const one : changes) asked.changes.push_back(one);
    std::optional<refusal> refused;
    host_.step(asked, {}, now, change_sink{*this, refused});
    settle(now);
    return refused;
  }
  /// Transfers leadership to voter `to` or, if 0, to the `best_successor` (raft/transfer.hpp).
  /// Has no effect unless this node is the leader.
  void transfer_leadership(node_id to, instant now) noexcept
    requires reconfigurable<Core>
  {
    detail::no_reentry const in(busy_);
    if (!is_running()) return;
    if constexpr (has_leases) {  // so that the successor need not wait
      if (leads_ && may_log_lease() && logged_lease() != duration{}) log_lease({}, now);
    }
    step(synod::transfer_leadership{to}, {}, now);
    settle(now);
  }

  /// Shuts down cleanly: outstanding requests end as `unknown` if they may be in a log, and are
  /// refused otherwise. A replica destroyed without this call answers no requests, like a killed
  /// process. Afterwards, call only const members and `take_snapshot`.
  void abandon() noexcept {
    detail::no_reentry const in(busy_);
    end_all();
  }

  /// Returns the time by which `poll` must next be called, or nullopt if there is no deadline.
  std::optional<instant> next_deadline() const noexcept {
    if (!is_running()) return std::nullopt;
    if (has_backlog()) return instant{};
    instant due = never;
    if constexpr (moves_time) due = SYNOD_MUTANT(time_has_no_deadline, time_due(), never);
    auto const or_at = [&](std::optional<instant> const& other) {
      if (other && *other < due) due = *other;
    };
    or_at(core().next_deadline());
    or_at(host_.store().next_completion());
    if constexpr (collects) or_at(batcher_.due());
    if constexpr (paces) {
      if (!pacer_.queue.empty()) or_at(pacer_.queue.next_expiry());
    }
    if constexpr (answers_questions) or_at(queries_.held_until());
    if constexpr (forwards) or_at(forwarding_.next_deadline());
    if constexpr (has_leases) {
      if (leads_) or_at(lease_.next_deadline(core().leadership().ballot));
    }
    if constexpr (supports_follower_reads) {
      or_at(follower_round_.next_deadline());
      or_at(notices_.next_deadline());
    }
    if (due == never) return std::nullopt;
    return due;
  }

  /// Whether committed entries or confirmed queries wait for the next `poll`.
  bool has_backlog() const noexcept {
    if constexpr (answers_questions) return backlog_ != 0 || queries_.has_backlog();
    return backlog_ != 0;
  }
  /// Whether a proposal of `flow_id::urgent()` is in the log and not yet applied.
  bool has_urgent_backlog() const noexcept {
    if constexpr (paces) return leads_ && pacer_.awaits_urgent(applied());
    return false;
  }

  Core const& core() const noexcept { return host_.core(); }
  store_type const& log() const noexcept { return host_.store(); }
  replica_options const& settings() const noexcept { return settings_; }
  Machine const& machine() const noexcept { return applier_.machine(); }
  log_index applied() const noexcept { return applier_.applied(); }
  /// Returns the error that stopped the node, or errc::ok while it is running.
  error const& stopped() const noexcept { return host_.stopped(); }
  replica_counters counters() const noexcept {
    replica_counters all = counters_;
    all.applied = applier_.commands();
    all.snapshots_taken = applier_.snapshots_taken();
    all.snapshots_installed = applier_.snapshots_installed();
    all.snapshots_failed += applier_.snapshots_failed();
    all.catch_ups_abandoned = applier_.catch_ups_abandoned();
    if constexpr (answers_questions) {
      all.keyed_queries = queries_.keyed().size();
      all.keyed_overflows = queries_.keyed_overflows();
    }
    return all;
  }

 private:
  static constexpr bool logs_history = collects && detail::keeps_history<Machine>;
  static constexpr bool has_leases =
      logs_history && moves_time && requires { typename Core::commit_allowed; };
  static constexpr bool paces = collects && detail::has_budget<Handler>;
  // Used instead of an empty optional, which g++ copies slowly (a store-forwarding stall).
  static constexpr instant never{~std::uint64_t{0}};
  // A core allows 64 outstanding writes, and a command batch with its time entry may need two. A
  // quarter of the 64 is reserved for writes that are already outstanding.
  static constexpr int max_batches_per_flush = 24;

  /// The entries passed to a core step, their requesters, and the leading time entry, if any.
  struct proposal_source {
    std::span<collected_proposal const> proposals;
    payload entries;
    std::uint32_t time_entries = 0;  // at the front of `entries`
    std::size_t time_bytes = 0;
  };
  /// Receives the outcomes of proposals and ReadIndex requests from the core.
  struct sink {
    replica& self;
    proposal_source const& source;
    instant now;

    void stepped() noexcept { self.stepped(); }
    bool may_campaign() const noexcept {
      if constexpr (requires { self.handler_->may_campaign(self.core()); })
        return self.handler_->may_campaign(self.core());
      return true;
    }
    bool may_commit() const noexcept {
      if constexpr (has_leases) return self.may_commit(now);
      return true;
    }
    void appended(log_position first) noexcept { self.appended(source, first, now); }
    void refused(refusal reason, std::optional<node_id> leader) noexcept {
      self.forward_or_refuse(source, reason, leader, now);
    }
    void read_ready(ticket round, log_index index) noexcept {
      if constexpr (has_leases) self.lease_.end_round(round, true);
      if constexpr (answers_questions) self.queries_.ready(round, index);
    }
    void read_failed(ticket round, refusal reason, std::optional<node_id> leader) noexcept {
      if constexpr (has_leases) self.lease_.end_round(round, false);
      if constexpr (answers_questions) self.queries_.failed(round, reason, leader);
    }
  };

  /// The sink for `change_members`: it records a refusal.
  struct change_sink {
    replica& self;
    std::optional<refusal>& refused_for;

    void stepped() noexcept { self.stepped(); }
    void appended(log_position) noexcept {}
    void refused(refusal reason, std::optional<node_id>) noexcept { refused_for = reason; }
    void read_ready(ticket, log_index) noexcept {}
    void read_failed(ticket, refusal, std::optional<node_id>) noexcept {}
  };

  replica(host_type made, applier_type machine, Handler& handler, replica_options const& o, life of)
      : host_(std::move(made)),
        applier_(std::move(machine)),
        handler_(&handler),
        max_batch_bytes_(o.max_batch_bytes),
        settings_(o),
        batcher_(detail::make_part<decltype(batcher_)>(o)),
        queries_(detail::make_part<decltype(queries_)>(o)),
        forwarding_(detail::make_part<decltype(forwarding_)>(of, o)),
        follower_round_(detail::make_part<decltype(follower_round_)>(of, o)),
        notices_(detail::make_part<decltype(notices_)>(o)) {}

  /// Rebuilds the machine from the snapshot and the entries known to be committed.
  error restore(log_index compacted, [[maybe_unused]] log_index resumed) noexcept {
    if constexpr (takes_snapshots) {
      if (resumed != log_index{}) {
        applier_.resume(resumed, host_.store());
      } else if (error const bad = applier_.restore(host_.store(), *handler_);
                 bad.code != errc::ok) {
        return bad;
      }
    }
    if (compacted > applied()) {
      return {errc::bad_recovered, "replica: the store lacks the first entries (up to)",
              compacted.value};
    }
    do {
      if (budget() != nullptr) budget()->renew();
      apply();
    } while (backlog_ != 0);
    if constexpr (logs_history) {
      if (applier_.awaits_initial_state()) history_.save_initial_state(machine());
    }
    return stopped();
  }

  bool is_running() const noexcept { return host_.is_running(); }
  bool has_unrecorded_state() const noexcept {
    return applier_.awaits_initial_state() || applier_.awaits_first_snapshot(log());
  }
  turn_budget* budget() const noexcept { return detail::budget_of(*handler_); }
  bool is_budget_spent() const noexcept { return budget() != nullptr && budget()->is_spent(); }

  template <class Event>
  void step(Event const& event, proposal_source const& source, instant now) noexcept {
    host_.step(event, source.entries, now, sink{*this, source, now});
  }

  SYNOD_ALWAYS_INLINE void stepped() noexcept {
    if constexpr (requires { handler_->stepped(core()); }) handler_->stepped(core());
    // A non-leader applies no more than this step committed, and leaves the backlog to `poll`:
    // otherwise a burst of messages would apply all of it.
    if (is_running() && applied() < applicable()) {
      apply(SYNOD_MUTANT(every_step_applies_the_backlog, backlog_, 0));
    }
  }
  /// A database must not get ahead of this node's log.
  log_index applicable() const noexcept {
    if constexpr (requires { handler_->is_on_disk() && core().observe().on_disk.last().value; }) {
      if (SYNOD_MUTANT(database_overtakes_the_log, handler_->is_on_disk(), false))
        return std::min(core().commit(), core().observe().on_disk.last());
    }
    return core().commit();
  }

  /// Commands and queries take turns at going first.
  void apply_backlog([[maybe_unused]] instant now) noexcept {
    if constexpr (answers_questions && detail::has_budget<Handler>) {
      if (queries_.has_backlog() && !is_budget_spent()) {
        queries_go_first_ = !queries_go_first_;
        if (SYNOD_MUTANT(commands_starve_queries, queries_go_first_, false)) run_queries(now);
      }
    }
    apply();
  }
  /// Applies committed entries within the budget; a non-leader also leaves at least `keep_backlog`
  /// of them for later.
  SYNOD_NOINLINE void apply(std::uint64_t keep_backlog = 0) noexcept {
    log_index const end = applicable();
    log_index upto = end;
    if constexpr (collects) {
      std::uint64_t const due = upto > applied() ? upto.value - applied().value : 0;
      if ((due > settings_.max_apply_entries || keep_backlog != 0) && !core().leadership().leads) {
        upto = {applied().value + std::min(due - keep_backlog, settings_.max_apply_entries)};
      }
    }
    [[maybe_unused]] auto const relay = relay_wakes();
    error const bad = applier_.apply(upto, host_.store(), to_requester(), *handler_);
    bool const has_more = (upto <= applied() || is_budget_spent()) && applied() < end;
    backlog_ = has_more ? end.value - applied().value : 0;
    if (bad.code != errc::ok) host_.stop(bad);
    // A store may remember this, so that a restart applies up to this index without a leader.
    if constexpr (requires { host_.store().committed(applied()); }) {
      host_.store().committed(applied());
    }
  }

  /// Proposes commands, serves queries and takes snapshots until no work is left.
  SYNOD_ALWAYS_INLINE void settle(instant now) noexcept {
    if (may_have_work(now)) do_work(now);
  }
  /// A quick test, for a replica whose only optional part is the batcher.
  bool may_have_work([[maybe_unused]] instant now) const noexcept {
    if constexpr (collects && !paces && !forwards && !moves_time && !answers_questions &&
                  !takes_snapshots) {
      return !is_running() || core().leadership().leads != leads_ ||
             (batcher_.under_way() ? applied() >= batcher_.last() : batcher_.ready(now));
    }
    return true;
  }
  SYNOD_NOINLINE void do_work(instant now) noexcept {
    for (bool more = true; more && is_running();) {
      more = false;
      if constexpr (collects) {
        if (core().leadership().leads != leads_) leadership_changed(now);
        if constexpr (forwards) {
          if (auto leader = core().leadership().leader) forwarding_.follows(*leader, now);
        }
        if constexpr (moves_time) {
          if (leads_) time_.clock.observe(machine().now(), now);
        }
        // The next batch is replicated while the machine works off its backlog.
        batcher_.applied(paces && backlog_ != 0 ? core().commit() : applied(), now);
        if constexpr (paces) more |= release_proposals(now);
        if constexpr (logs_history) more |= log_history(now);
        if constexpr (has_leases) more |= leads_ && serve_lease(now);
        if (batcher_.ready(now)) {
          flush(now);
          more = true;
        } else if constexpr (paces) {
          if (should_pipeline()) flush(now);
        }
        if constexpr (moves_time) {
          if (instant const due = time_due(); due != never && due <= now) {
            propose_time(now);
            more = true;
          }
        }
      }
      if constexpr (answers_questions) more |= serve_questions(now);
      if constexpr (answers_questions && collects) {
        if (auto const changes = queries_.take_waiter_changes();
            changes.woken + changes.held != 0) {
          batcher_.waiters_changed(changes);
          more |= batcher_.ready(now);
        }
      }
      if constexpr (takes_snapshots) {
        if (snapshot_is_due() && applier_.saves_in_place()) take_snapshot_now();
      }
    }
    if (!is_running()) end_all();
  }

  void leadership_changed(instant now) noexcept {
    leads_ = core().leadership().leads;
    if (SYNOD_MUTANT(batch_of_an_old_term, true, false)) batcher_.give_up();
    if constexpr (moves_time) {
      if (leads_) time_.clock.begin(machine().now(), now);
      if (SYNOD_MUTANT(reads_wait_for_lost_time, true, false)) time_.for_reads = {};
    }
    if constexpr (answers_questions) {
      if (!leads_) queries_.ask_again();
    }
    if constexpr (paces) {
      pacer_.window.begin_term();
      close_queue(refusal::not_leader, now);
    }
    if constexpr (supports_follower_reads) notices_.clear();
    if constexpr (logs_history) history_.begin_term();
    if constexpr (has_leases) {
      lease_.give_up();
      lease_.logged_at = {};
    }
  }

  /// Returns whether it appended an entry.
  bool log_history(instant now) noexcept
    requires logs_history
  {
    history_.free_if_adopted(machine());
    if (!leads_ || !settings_.logs_initial_state ||
        !history_.is_due(machine(), batcher_.under_way() || backlog_ != 0))
      return false;
    bool has_older_peers = false;
    if constexpr (requires { handler_->has_older_peers(); })
      has_older_peers = handler_->has_older_peers();
    auto const entry = history_.next(machine(), max_batch_bytes_, has_older_peers);
    std::uint64_t const before = counters_.batches;
    propose_to_core({{}, {entry, 1}}, now);
    if (counters_.batches != before) history_.appended();
    return counters_.batches != before;
  }

  // --- commands ---

  void propose_for(requester const& who, payload entries, instant now) noexcept {
    if (!is_running()) return refuse(who, refusal::stopped);
    if (entries.entries == 0 || detail::framed_size(entries) != entries.bytes.size())
      return refuse(who, refusal::impossible);
    // Reserve room for a leading time entry.
    if (entries.bytes.size() > max_batch_bytes_ ||
        entries.entries > max_uncommitted_ - (moves_time ? 1 : 0)) {
      return refuse(who, refusal::too_large);
    }
    if (forward_unless_leader(forwarded_type::propose, who, entries.entries, entries.bytes, now)) {
      return;
    }
    if constexpr (logs_history) {
      if (applier_.awaits_initial_state()) {
        settle(now);
        if (history_.blocks_commands(machine())) return refuse(who, refusal::full);
      }
      if (applier_.awaits_first_snapshot(log())) return refuse(who, refusal::full);
    }
    if constexpr (paces) {
      if (budget() != nullptr &&
          SYNOD_MUTANT(renewals_wait_for_the_log, who.flow.is_paced(), who.flow != flow_id{})) {
        pacer_.observe(core().commit(), applied(), now);
        if (!pacer_.admit(entries, log_state(), now)) return queue_proposal(who, entries, now);
      }
    }
    append_or_batch(who, entries, now);
  }
  SYNOD_ALWAYS_INLINE void append_or_batch(requester const& who, payload entries,
                                           instant now) noexcept {
    if constexpr (collects) {
      if (!batcher_.may_bypass(now)) {
        if (!batcher_.add(who, entries)) refuse(who, refusal::full);
        return;
      }
    }
    collected_proposal const one{who, entries.entries, entries.bytes.size()};
    propose_batch({{&one, 1}, entries}, now);
  }

  detail::log_state<Machine> log_state() noexcept
    requires paces
  {
    log_index const last =
        std::max(applied(), batcher_.under_way() ? batcher_.last() : core().commit());
    bool is_held = false;
    if constexpr (requires { handler_->holds_proposals(); }) is_held = handler_->holds_proposals();
    return {machine(),
            *budget(),
            applier_.pending(),
            core().commit(),
            last.value - applied().value + batcher_.queued_entries(),
            batcher_.queued_bytes(),
            is_held};
  }
  /// A large batch does not wait for the one in flight, or the links would idle meanwhile.
  bool should_pipeline() const noexcept
    requires paces
  {
    return SYNOD_MUTANT(batches_never_overlap, leads_, false) &&
           pacer_.window.is_worth_a_batch(batcher_.queued_bytes());
  }
  void queue_proposal(requester const& who, payload entries, instant now) noexcept
    requires paces
  {
    if (pacer_.queue.bytes() > settings_.max_waiting_bytes) return refuse(who, refusal::overloaded);
    pacer_.queue.add(who, entries, now);
  }
  /// Moves queued proposals on while the log has room. Returns whether there were any.
  bool release_proposals(instant now) noexcept
    requires paces
  {
    pacer_.observe(core().commit(), applied(), now);
    bool has_released = false;
    while (!pacer_.queue.empty() && is_running()) {
      auto const next = pacer_.release(log_state(), now);
      if (!next) break;
      has_released = true;
      append_or_batch(next->who, next->entries, now);
    }
    pacer_.expire(now, to_sender());
    return has_released;
  }
  void close_queue(refusal reason, instant now) noexcept
    requires paces
  {
    auto const redirect = [&](requester const& who, payload entries) {
      forward_or_refuse(forwarded_type::propose, who, entries.entries, entries.bytes, reason,
                        leads_ ? std::nullopt : core().leadership().leader, now);
    };
    pacer_.queue.close(reason, redirect, to_sender());
  }

  /// Proposes the queued commands; any that would exceed the core's limits wait for the next batch.
  /// If the core is full anyway (e.g. the local disk lags by 64 writes), commands are refused.
  SYNOD_NOINLINE void flush(instant now) noexcept
    requires collects
  {
    for (int batches = 0; !batcher_.empty(); ++batches) {
      if (SYNOD_MUTANT(batches_overrun_the_writes, batches == max_batches_per_flush, false)) return;
      // Leaves room for one time entry.
      std::uint64_t const used =
          1 + (batcher_.under_way() ? batcher_.last().value - applied().value : 0);
      std::uint64_t const room = max_uncommitted_ - std::min(used, max_uncommitted_);
      command_batch const batch = batcher_.front(max_batch_bytes_, room);
      if (batch.entries.entries > room && batcher_.under_way()) return;
      propose_batch(batch, now);
      if (SYNOD_MUTANT(batch_kept_once_more, true, counters_.batches % 16 != 0)) {
        batcher_.drop(batch);
      }
    }
  }

  /// Proposes a command batch, preceded by a time entry if replicated time would advance by
  /// `replicated_clock::granularity` (1 ms) or more.
  void propose_batch(command_batch const& batch, instant now) noexcept {
    if constexpr (moves_time) {
      bool const moves_on = SYNOD_MUTANT(time_with_no_command,
                                         time_.clock.ahead(now) >= time_.clock.granularity, false);
      if (leads_ && moves_on) {
        std::size_t const size = time_.template make<Machine>(now);
        if (SYNOD_MUTANT(time_overruns_the_batch, size, 0) + batch.entries.bytes.size() <=
            max_batch_bytes_) {
          return propose_to_core({batch.proposals, time_.before(batch.entries), 1, size}, now);
        }
        propose_to_core({{}, time_.alone(), 1, size}, now);
      }
    }
    propose_to_core({batch.proposals, batch.entries}, now);
  }
  void propose_time(instant now) noexcept
    requires moves_time
  {
    std::size_t const size = time_.template make<Machine>(now);
    propose_to_core({{}, time_.alone(), 1, size}, now);
  }
  void propose_to_core(proposal_source const& source, instant now) noexcept {
    step(synod::propose{{}, source.entries.entries, source.entries.bytes.size()}, source, now);
  }

  void appended(proposal_source const& source, log_position first, instant now) noexcept {
    ++counters_.batches;
    if constexpr (supports_follower_reads) notices_.carried(core().commit());
    counters_.time_entries += source.time_entries;
    counters_.commands += source.entries.entries - source.time_entries;
    first.index.value += SYNOD_MUTANT(time_entry_not_counted, source.time_entries, 0);
    if constexpr (paces) note_parts(source.proposals, first.index);
    first.index = applier_.waiting().add_all(source.proposals, first.index, first.ballot);
    if constexpr (collects) batcher_.appended(source.proposals.size(), previous(first.index), now);
    if constexpr (paces) {
      pacer_.on_append(source.proposals, previous(first.index));
      pacer_.window.on_append(previous(first.index), previous(first.index).value - applied().value,
                              source.entries.bytes.size(), now);
    }
    if constexpr (moves_time) {
      if (source.time_entries != 0) time_.appended();
    }
  }
  void note_parts(std::span<collected_proposal const> proposals, log_index first) noexcept
    requires paces
  {
    if (pacer_.queue.empty()) return;
    for (collected_proposal const& each : proposals) {
      first.value += each.entries;
      if (each.who.is_part) pacer_.queue.on_appended(each.who, previous(first));
    }
  }

  /// If the core reports that this node is not the leader, forwards or refuses the request and
  /// returns true.
  bool forward_unless_leader(forwarded_type type, requester const& who, std::uint32_t entries,
                             std::span<std::byte const> bytes, instant now) noexcept {
    if constexpr (collects) {
      leadership const known = core().leadership();
      if (known.leads) return false;
      forward_or_refuse(type, who, entries, bytes, refusal::not_leader, known.leader, now);
      return true;
    }
    return false;
  }

  /// Handles a refusal by the core: forwards each proposal to the leader or reports the refusal.
  void forward_or_refuse(proposal_source const& source, refusal reason,
                         std::optional<node_id> leader, instant now) noexcept {
    if constexpr (moves_time) {
      if (source.time_entries != 0) time_.clock.refused(now);
    }
    std::size_t at = source.time_bytes;
    for (collected_proposal const& each : source.proposals) {
      forward_or_refuse(forwarded_type::propose, each.who, each.entries,
                        source.entries.bytes.subspan(at, each.bytes), reason, leader, now);
      at += each.bytes;
    }
  }
  void forward_or_refuse(forwarded_type type, requester const& who, std::uint32_t entries,
                         std::span<std::byte const> bytes, refusal reason,
                         std::optional<node_id> leader, instant now) noexcept {
    if constexpr (forwards) {
      if (who.is == requester::kind::client && reason == refusal::not_leader && leader &&
          !who.is_part && who.mode != detail::query_mode::read_index &&
          !forwarding_.has_gone(*leader)) {
        if (!forwarding_.has_room(bytes.size())) return refuse(who, lack_of_room(who), leader);
        forwarded_request request =
            forwarding_.add(type, {who.number}, *leader, entries, bytes.size(), now);
        request.offset = who.flow.value;
        if (who.flow.is_paced()) forwarding_.extend_newest(detail::time_to_transfer(bytes.size()));
        if (!send_forwarded(host_.net(), *leader, request, bytes)) {
          SYNOD_MUTANT(forwarding_keeps_the_unsent, forwarding_.take_back(), void());
          return refuse(who, lack_of_room(who), leader);
        }
        ++counters_.forwarded;
        return;
      }
    }
    refuse(who, reason, leader);
  }

  // --- queries ---

  auto relay_wakes() noexcept {
    if constexpr (answers_questions) {
      return detail::wake_relay{queries_.keyed()};
    } else {
      return nullptr;
    }
  }
  void start_query(requester const& who, std::span<std::byte const> question, instant now) noexcept
    requires answers_questions
  {
    detail::no_reentry const in(busy_);
    query_for(who, question, now);
    settle(now);
  }
  void query_for(requester const& who, std::span<std::byte const> question, instant now) noexcept
    requires answers_questions
  {
    if (!is_running()) return refuse(who, refusal::stopped);
    if (question.size() > queries_.max_bytes()) return refuse(who, refusal::too_large);
    bool const runs_here = who.is == requester::kind::client && reads_as_follower();
    if (!runs_here && forward_unless_leader(forwarded_type::query, who, 0, question, now)) return;
    if constexpr (collects) batcher_.on_query();
    if (!queries_.add(who, question)) refuse(who, lack_of_room(who));
  }

  /// Answers ready queries. Returns true if it started a ReadIndex round, so more work may follow.
  bool serve_questions(instant now) noexcept
    requires answers_questions
  {
    if constexpr (supports_follower_reads) serve_follower_reads(now);
    if (std::exchange(installs_seen_, applier_.snapshots_installed()) !=
        applier_.snapshots_installed()) {
      SYNOD_MUTANT(snapshot_wakes_nobody, queries_.keyed().wake_all(), void());
    }
    if (queries_.has_failed()) {
      queries_.take_failed([&](requester const& who, std::span<std::byte const> question,
                               refusal reason, std::optional<node_id> leader) {
        forward_or_refuse(forwarded_type::query, who, 0, question, reason, leader, now);
      });
    }
    run_queries(now);
    queries_.release(now, [&](requester const& who) { tell(who, no_answer()); });
    queries_.release_if_stale([&](requester const& who) { refuse(who, refusal::not_leader); });
    if (!queries_.wants_round() || (leads_ && has_unrecorded_state())) return false;
    // Another round would raise the index that the confirmed queries wait for, again and again.
    if (SYNOD_MUTANT(reads_chase_the_backlog, leads_ && backlog_ != 0, false) &&
        queries_.has_confirmed())
      return false;
    ++counters_.read_rounds;
    if constexpr (supports_follower_reads) {
      if (reads_as_follower()) {
        request_read_index(now);
        return true;
      }
    }
    log_index at_least;
    if constexpr (has_leases) {
      if (leads_ && settings_.read_lease != duration{} && lease_.is_held(lease_clock(now))) {
        // A time entry would cost the round trip that the lease saves.
        if (machine().next_deadline().value_or(never) <= time_.clock.estimate(now))
          at_least = refresh_time(now);
        ++counters_.leased_rounds;
        queries_.ready(queries_.begin_round(at_least), core().commit());
        return true;
      }
    }
    if constexpr (moves_time) at_least = refresh_time(now);
    step(read_index{queries_.begin_round(at_least)}, {}, now);
    return true;
  }

  void run_queries(instant now) noexcept
    requires answers_questions
  {
    auto const run = [&](requester const& who, std::span<std::byte const> question) {
      return run_query(who, question);
    };
    queries_.serve(applied(), now, run, budget());
    if (SYNOD_MUTANT(deferred_queries_never_expire, budget() != nullptr, false)) {
      queries_.expire(budget()->last_step(), now,
                      [&](requester const& who) { refuse(who, refusal::overloaded); });
    }
  }
  /// Returns false if the query has to wait.
  bool run_query(requester const& who, std::span<std::byte const> question) noexcept
    requires answers_questions
  {
    if (who.mode == detail::query_mode::read_index) {
      tell(who, {outcome::response, 0, {}, refusal::stopped, {}});
      return true;
    }
    answer said = applier_.ask(question);
    if (reports_index(said)) said.index = context_index(applied());
    bool const is_blocked = said.what == outcome::pending;
    ++(is_blocked ? counters_.blocked_runs : counters_.questions);
    if (is_blocked) return false;
    if constexpr (forwards) {
      if (who.is == requester::kind::node) {
        send_forwarded(host_.net(), who.from, detail::answer_to_query(who.number, said, who.flow),
                       said.response);
        return true;
      }
    }
    tell(who, said);
    return true;
  }

  log_index context_index(log_index at) const noexcept {
    if constexpr (logs_history) at.value += Machine::history_access::of(machine()).index_offset;
    return at;
  }

  bool reports_index(answer const& what) const noexcept {
    return logs_history && settings_.reports_indexes && what.index == log_index{} &&
           what.what == outcome::response;
  }

  // --- lease reads ---

  duration logged_lease() const noexcept {
    return Machine::history_access::of(machine()).read_lease;
  }

  instant lease_clock(instant now) const noexcept {
    if constexpr (requires { handler_->lease_clock(); }) return handler_->lease_clock();
    return now;
  }

  bool may_commit(instant now) noexcept {
    return lease_.may_commit(core().leadership().ballot, now, [&]() -> std::optional<duration> {
      if (applied() < log().base().index) return std::nullopt;
      return detail::last_logged_lease(log(), applied(), logged_lease());
    });
  }

  /// Whether earlier leases have ended, and `logged_lease` is the last one in the log.
  bool may_log_lease() const noexcept {
    return applied() >= std::max(core().observe().term_start, lease_.logged_at) &&
           core().observe().successor == node_id{} &&
           Machine::history_access::allows_read_lease(machine());
  }

  void log_lease(duration span, instant now) noexcept {
    lease_.give_up();
    auto const entry = detail::framed_lease(span);
    std::uint64_t const before = counters_.batches;
    propose_to_core({{}, {entry, 1}}, now);
    if (counters_.batches != before) {
      lease_.logged_at = batcher_.last();
    } else {
      lease_.pause_until(now + replicated_clock::retry_pause);
    }
  }

  /// On the leader. Returns whether it stepped the core.
  bool serve_lease(instant now) noexcept {
    if (!may_commit(now)) return false;
    if (lease_.is_waiting()) {
      lease_.end_wait();
      step(typename Core::commit_allowed{}, {}, now);
      return true;
    }
    duration const own = settings_.read_lease;
    if (!lease_.is_due(now)) return false;
    lease_.pause_until({});
    if ((own == duration{} && logged_lease() == own) || !may_log_lease()) return false;
    if (logged_lease() != own) {
      log_lease(own, now);
    } else {
      step(read_index{lease_.begin_round(own, lease_clock(now), now)}, {}, now);
    }
    return true;
  }

  // --- follower reads ---

  /// The leader, if it is another node and connected.
  std::optional<node_id> remote_leader() const noexcept
    requires supports_follower_reads
  {
    leadership const known = core().leadership();
    if (known.leads || !known.leader || forwarding_.has_gone(*known.leader)) return std::nullopt;
    return known.leader;
  }
  bool reads_as_follower() const noexcept {
    if constexpr (supports_follower_reads) {
      return settings_.follower_reads && remote_leader() && !follower_round_.is_lagging(applied());
    }
    return false;
  }
  void request_read_index(instant now) noexcept
    requires supports_follower_reads
  {
    node_id const leader = *remote_leader();
    forwarded_request const request = follower_round_.begin(queries_.begin_round({}), leader,
                                                            queries_.has_active_waiters(now), now);
    if (!send_forwarded(host_.net(), leader, request, {})) follower_round_.fail(queries_, leader);
  }
  void serve_follower_reads(instant now) noexcept
    requires supports_follower_reads
  {
    if (settings_.broadcasts_commits && leads_) broadcast_commit();
    notices_.serve(core().commit(), now, [&](node_id to) { send_commit(to, 0, true); });
    std::optional<node_id> const leader = remote_leader();
    follower_round_.serve(queries_, applied(), leader);
    if (std::exchange(subscribed_to_, leader) != leader && leader) queries_.probe();
  }
  void broadcast_commit() noexcept
    requires supports_follower_reads
  {
    if constexpr (reconfigurable<Core>) {
      if (!notices_.broadcast(core().commit())) return;
      auto const who = core().members().who;
      for (group_member const& one : who.members) {
        if (one.node != core().leadership().leader) send_commit(one.node, 0, true);
      }
    }
  }
  /// In reply to a read round, the commit index is at least the read index and its time entry.
  void send_commit(node_id to, std::uint64_t number, bool is_granted) noexcept
    requires supports_follower_reads
  {
    leadership const known = core().leadership();
    auto const bytes = detail::encode_commit({core().commit(), known.ballot});
    forwarded_request notice;
    notice.type = forwarded_type::commit_index;
    notice.number = number;
    send_forwarded(host_.net(), to, notice,
                   {bytes.data(), is_granted && known.leads ? bytes.size() : 0});
  }
  void receive_for_reads(node_id from, forwarded_request const& what,
                         std::span<std::byte const> bytes, instant now) noexcept
    requires supports_follower_reads
  {
    if (what.type == forwarded_type::read_index) {
      if (leads_) notices_.subscribe(from, what.entries != 0, core().commit(), now);
      query_for(requester::node(from, what.number).with(detail::query_mode::read_index), {}, now);
    } else if (what.type == forwarded_type::commit_index) {
      std::optional<log_position> const at = detail::decode_commit(bytes);
      if (at && is_running() && remote_leader() == from)
        step(typename Core::commit_notice{*at}, {}, now);
      if (!follower_round_.awaits(from, what.number)) return;
      at ? follower_round_.confirmed(at->index, now) : follower_round_.fail(queries_, from);
    } else if (what.type == forwarded_type::answer && follower_round_.is_confirmed()) {
      // That answer may be newer than the read index, and ordered queries must not go back.
      follower_round_.fail(queries_, remote_leader());
    }
  }

  // --- time ---

  /// Returns when to propose a time entry so that the machine reaches its next deadline, or
  /// `never`. The entry is postponed while the batcher waits for client commands: proposed alone,
  /// it would delay them by a whole disk write.
  instant time_due() const noexcept
    requires moves_time
  {
    if (!leads_ || batcher_.under_way()) return never;
    instant deadline = machine().next_deadline().value_or(never);
    if (SYNOD_MUTANT(time_stands_when_idle, deadline == never, true)) return never;
    // A command may set a deadline in the past. Deadlines fire only when a time entry is applied.
    if (SYNOD_MUTANT(past_deadlines_stop_the_time, deadline <= machine().now(), false)) {
      deadline = machine().now() + replicated_clock::retry_pause;
    }
    instant const due = time_.clock.due(deadline).value_or(never);
    return SYNOD_MUTANT(time_splits_batches, std::max(due, batcher_.waits_until()), due);
  }
  /// Called before a read. Proposes a time entry if the machine has a deadline and the latest
  /// proposed time lags by `time_resolution` or more. Returns the index that the read must wait
  /// for, or 0. Reads share that entry until it is applied: with a new entry per read, commits
  /// slower than the resolution would never catch up.
  log_index refresh_time(instant now) noexcept
    requires moves_time
  {
    if (!leads_ || !machine().next_deadline() ||
        time_.clock.ahead(now) < settings_.time_resolution) {
      return {};
    }
    if (SYNOD_MUTANT(reads_chase_the_time, time_.for_reads <= applied(), true)) {
      propose_time(now);
      time_.for_reads = batcher_.under_way() ? batcher_.last() : log_index{};
    }
    return time_.for_reads;
  }

  // --- snapshots ---

  /// Returns whether a snapshot is due. Thresholds are higher while sending one to a follower.
  bool snapshot_is_due() const noexcept
    requires takes_snapshots
  {
    if (!applier_.snapshot_is_due(false, host_.store())) return false;
    if constexpr (requires { core().sends_snapshot(); }) {
      return applier_.snapshot_is_due(core().sends_snapshot(), host_.store());
    }
    return true;
  }
  bool take_snapshot_now() noexcept
    requires takes_snapshots
  {
    if (!applier_.begin_snapshot(host_.store())) return false;
    std::vector<std::byte> const bytes = snapshot_of(machine());
    return applier_.add_to_snapshot(bytes, bytes.size(), host_.store());
  }

  // --- answers ---

  auto to_requester() noexcept {
    return [this](requester const& who, answer const& what) {
      if (!reports_index(what)) return tell(who, what);
      answer indexed = what;
      indexed.index = context_index(core().commit());
      tell(who, indexed);
    };
  }
  auto to_sender() noexcept {
    return [this](requester const& who, answer const& what) { tell_sender(who, what); };
  }
  void tell(requester const& who, answer const& what) noexcept {
    if constexpr (paces) {
      if (who.is_part && who.is != requester::kind::nobody)
        return pacer_.queue.on_answer(who, what, to_sender());
    }
    tell_sender(who, what);
  }
  void tell_sender(requester const& who, answer const& what) noexcept {
    if (who.is == requester::kind::nobody) return;
    if constexpr (detail::has_budget<Handler>) {
      if (what.reason == refusal::overloaded && budget() != nullptr) budget()->on_overload();
    }
    if constexpr (supports_follower_reads) {
      if (who.is == requester::kind::node && who.mode == detail::query_mode::read_index) {
        return send_commit(who.from, who.number, what.what == outcome::response);
      }
    }
    if constexpr (forwards) {
      if (who.is == requester::kind::node) {
        send_forwarded(host_.net(), who.from, answer_to(who.number, what, who.flow), what.response);
        return;
      }
    }
    if constexpr (answer_handler<Handler>) handler_->on_answer({who.number}, what);
  }
  void refuse(requester const& who, refusal reason, std::optional<node_id> leader = {}) noexcept {
    tell(who, refused(reason, leader));
  }
  static refusal lack_of_room(requester const& who) noexcept {
    return who.flow.is_paced() ? refusal::overloaded : refusal::full;
  }
  auto to_client() noexcept {
    return [this](ticket id, answer const& a) { tell(requester::client(id), a); };
  }

  // --- shutdown ---

  SYNOD_NOINLINE void end_all() noexcept {
    auto const stop = [&](requester const& who) { refuse(who, refusal::stopped); };
    applier_.waiting().abandon([&](requester const& who) {
      tell(who, SYNOD_MUTANT(stop_refuses_the_written, answer{}, refused(refusal::stopped)));
    });
    if constexpr (collects) {
      batcher_.for_each(stop);
      batcher_.clear();
      batcher_.give_up();
    }
    if constexpr (paces) close_queue(refusal::stopped, {});
    if constexpr (answers_questions)
      SYNOD_MUTANT(stop_forgets_questions, queries_.abandon(stop), void());
    if constexpr (forwards) forwarding_.abandon(to_client());
    host_.drop_messages();
  }

  host_type host_;
  applier_type applier_;
  Handler* handler_;
  bool busy_ = false;
  bool leads_ = false;
  bool queries_go_first_ = false;
  std::uint64_t backlog_ = 0;  // committed entries deferred by `max_apply_entries` or the budget
  replica_counters counters_;
  std::size_t max_batch_bytes_;
  std::uint64_t max_uncommitted_ = 0;
  replica_options settings_;
  [[no_unique_address]] detail::part_if<collects, batcher> batcher_;
  [[no_unique_address]] detail::part_if<paces, detail::proposal_pacer<>> pacer_;
  [[no_unique_address]] detail::part_if<answers_questions, pending_queries> queries_;
  [[no_unique_address]] detail::part_if<forwards, forwarding> forwarding_;
  [[no_unique_address]] detail::part_if<moves_time, time_entries> time_;
  [[no_unique_address]] detail::part_if<supports_follower_reads, detail::follower_round>
      follower_round_;
  [[no_unique_address]] detail::part_if<supports_follower_reads, detail::commit_notices> notices_;
  [[no_unique_address]] detail::part_if<logs_history, detail::history_entries<Machine>> history_;
  [[no_unique_address]] detail::part_if<has_leases, detail::read_lease> lease_;
  std::optional<node_id> subscribed_to_;  // for commit notices
  std::uint64_t installs_seen_ = 0;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
