// SPDX-License-Identifier: BSL-1.0
// A running node: a consensus core, its log store, a transport and a state machine.
//
// This class drives the core and the machine, and routes requests and answers. Its parts in detail/
// are write_path, read_path, time_proposer, leader_lease and follower_reads; see
// docs/internals.md. The embedding program can use stall_watch, frozen_snapshot and
// log_retention. record_host runs cores without a log.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/replica/applier.hpp"
#include "synod/replica/batcher.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/counters.hpp"
#include "synod/replica/detail/follower_reads.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/replica/detail/handler_hooks.hpp"
#include "synod/replica/detail/history_entries.hpp"
#include "synod/replica/detail/leader_lease.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/replica/detail/parts.hpp"
#include "synod/replica/detail/pending_queries.hpp"
#include "synod/replica/detail/read_path.hpp"
#include "synod/replica/detail/replicated_time.hpp"
#include "synod/replica/detail/time_proposer.hpp"
#include "synod/replica/detail/turn_budget.hpp"
#include "synod/replica/detail/write_path.hpp"
#include "synod/replica/forwarding.hpp"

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
/// loop, and requests with a `flow_id` are queued fairly (docs/capacity.md).
template <log_protocol Core, class Transport, class Machine, class Handler>
class replica {
  static_assert(
      sizeof(typename detail::replica_finding<Core, Transport, Machine, Handler>::report) != 0);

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

  /// Recovers the store and starts a replica on it. `initial` is the machine in its initial state;
  /// it is restored from the store's snapshot, if any, and later committed entries are applied.
  /// Returns any error from the options, store, core or snapshot, or bad_recovered if the store has
  /// compacted entries that no snapshot covers.
  static result<replica> start(typename Core::options const& options, store_type& store,
                               Transport net, Machine initial, Handler& handler, instant now,
                               replica_options const& chosen = {}) {
    static_assert(
        sizeof(
            detail::hook_report<detail::wrong_handler_hook<Handler, Core, Machine>(), Handler>) !=
        0);
    if (error const bad = check(chosen); bad.code != errc::ok) return bad;
    std::uint64_t max_uncommitted = ~std::uint64_t{0};
    if constexpr (requires { options.max_uncommitted; }) max_uncommitted = options.max_uncommitted;
    if (moves_time && max_uncommitted == 1) {
      return error{errc::bad_option, "max_uncommitted: 1 leaves no room beside a time entry"};
    }
    if constexpr (logs_history) Machine::history_access::replay_stored_log(initial);
    result<typename Core::recovered> stored = store.recover();
    if (!stored) return stored.error();
    log_index resumed;  // of a machine on disk
    if constexpr (requires { handler.resume_from_disk(initial); }) {
      result<log_index> const at = handler.resume_from_disk(initial);
      if (!at) return at.error();
      resumed = *at;
      stored->commit = std::max(stored->commit, resumed);
    }
    typename Core::options own = options;
    if constexpr (requires { own.broadcasts_commits; })
      own.broadcasts_commits |= chosen.broadcasts_commits;
    result<Core> core = Core::start(own, *stored, now);
    if (!core) return core.error();
    if constexpr (requires { core->resume_snapshot(handler.partial_snapshot()); })
      core->resume_snapshot(handler.partial_snapshot());
    replica started({std::move(core).value(), store, std::move(net)}, {std::move(initial), chosen},
                    handler, chosen, stored->life);
    std::uint64_t max_bytes = ~std::uint64_t{0};
    if constexpr (requires { options.max_message_bytes; }) max_bytes = options.max_message_bytes;
    started.writes_.limit(max_bytes, max_uncommitted);
    if (error const bad = started.restore(stored->base.index, resumed); bad.code != errc::ok)
      return bad;
    return started;
  }

  /// Proposes a sequence of length-prefixed entries. Answers arrive through `on_answer(id, ...)`.
  SYNOD_ALWAYS_INLINE void propose(ticket id, payload const& entries, instant now,
                                   flow_id flow = {}) noexcept {
    detail::no_reentry const in(busy_);
    if (writes_.join_burst(requester::client(id).with(flow), entries)) [[likely]]
      return;
    start_proposal(id, {entries.bytes.data(), entries.bytes.size()}, entries.entries, now, flow);
  }

  /// Proposes without requesting an answer. The proposal is silently dropped if this node is not
  /// the leader or refuses it.
  void propose(payload entries, instant now) noexcept {
    detail::no_reentry const in(busy_);
    writes_.propose(*this, requester::nobody(), entries, now);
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
    if (!is_running() || applied() < log().base().index || has_unrecorded_state() || is_held() ||
        context_index(applied()) < min_index)
      return query_until_cancelled(id, question, now, flow);
    detail::no_reentry const in(busy_);
    auto const who = requester::client(id).with(flow).with(detail::query_mode::until_cancelled);
    reads_.add_stale(*this, who, question, now);
    settle(now);
  }

  /// The query still gets an answer, usually `pending` within half of `answer_timeout`. Unlike the
  /// other functions, this one may be called from the handler.
  void cancel_query(ticket id) noexcept
    requires answers_questions
  {
    reads_.queries().cancel(id);
  }
  /// Answers with an empty response once this node has applied everything that is committed now.
  /// Refused by a node that would forward a query.
  void read_barrier(ticket id, instant now) noexcept
    requires answers_questions
  {
    start_query(requester::client(id).with(detail::query_mode::read_index), {}, now);
  }
  /// For synod's nodes: starts an election without waiting for the timeout.
  void synod_campaign(instant now) noexcept {
    detail::no_reentry const in(busy_);
    if (!is_running()) return;
    // Another core may lack that event, and then waits for its timeout.
    if constexpr (requires { typename Core::commit_allowed; }) step(campaign_now{}, {}, now);
    settle(now);
  }
  /// Changes `replica_options::follower_reads`, for example after a rolling upgrade.
  void set_follower_reads(bool is_on) noexcept { settings_.follower_reads = is_on; }

  /// Handles an incoming message. `beside` holds the bytes attached to it: length-prefixed entries
  /// or a snapshot chunk.
  SYNOD_NOINLINE void receive(node_id from, message const& m, payload const& beside,
                              instant now) noexcept {
    detail::no_reentry const in(busy_);
    if (!is_running()) [[unlikely]]
      return;
    writes_.end_burst();
    if constexpr (forwards) forwarding_.heard(from);
    host_.step(received<message>{from, m, beside.entries, beside.bytes.size()}, beside, now,
               sink{*this, no_proposal, now});
    if constexpr (moves_time) time_.on_message(*this, from, m, !beside.bytes.empty(), now);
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
          writes_.propose(*this, requester::node(from, what.number).with(flow_id{what.offset}),
                          *entries, now);
        }
        break;
      case forwarded_type::query:
        if constexpr (answers_questions) {
          ++counters_.served_for_others;
          reads_.add(*this, requester::node(from, what.number).with(flow_id{what.offset}), bytes,
                     now);
        }
        break;
      case forwarded_type::answer:
        if constexpr (supports_follower_reads) {
          // That answer may be newer than the machine, and ordered queries must not go back.
          if (forwarding_.is_query(what.number)) reads_.queries().confirm_again();
        }
        forwarding_.answered(from, what, bytes, to_client());
        if (is_oldest) forwarding_.restart_oldest(now);
        break;
      default: break;
    }
    if constexpr (supports_follower_reads)
      follower_.receive(*this, reads_.queries(), from, what, bytes, now);
    settle(now);
  }

  /// Handles a broken connection to node `gone`. Requests it forwarded here get no answer. Commands
  /// forwarded to it end as `unknown`; queries are refused. If it was the leader, fail-over begins.
  /// (Without a forwarding transport, the election time-out detects a lost leader.)
  void disconnected(node_id gone, instant now) noexcept
    requires forwards
  {
    detail::no_reentry const in(busy_);
    applier_.waiting().for_each([gone](requester& who) { who.forget(gone); });
    if constexpr (collects) writes_.forget(gone);
    if constexpr (answers_questions) reads_.queries().forget(gone);
    forwarding_.lost(gone, to_client());
    if constexpr (moves_time) time_.on_disconnected(gone);
    if constexpr (hears_of_connections<Core>) step(connection_lost{gone}, {}, now);
    settle(now);
  }

  /// Reports completed writes to the core, sends the messages that waited for them, and fires due
  /// timers. Pass false for `time_passes` while messages that arrived during an event loop stall
  /// are still unread (see `stall_watch`): the core's timer then does not fire, and no forwarded
  /// request times out.
  SYNOD_NOINLINE void poll(instant now, bool time_passes = true) noexcept {
    detail::no_reentry const in(busy_);
    writes_.end_burst();
    if (is_running() && backlog_ != 0) [[unlikely]] {
      if constexpr (answers_questions && detail::has_budget<Handler>)
        reads_.run_before_commands(*this, now);
      apply();
    }
    if (!is_running()) [[unlikely]]
      return settle(now);
    counters_.syncs += host_.complete_writes(now, sink{*this, no_proposal, now}) ? 1 : 0;
    if (time_passes && is_running() && core().next_deadline().value_or(never) <= now) [[unlikely]] {
      step(timer_expired{}, no_proposal, now);
    }
    if constexpr (forwards) {
      if (time_passes) forwarding_.expire(now, to_client());
    }
    if constexpr (supports_follower_reads) {
      if (time_passes) follower_.expire(reads_.queries(), now);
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

  /// @cond
  /// For a node whose alarm or limit on applying has changed (runtime/node/hosted_group.hpp).
  void synod_resume(instant now) noexcept {
    detail::no_reentry const in(busy_);
    if constexpr (answers_questions) reads_.queries().keyed().wake_all();
    if (is_running()) apply();
    settle(now);
  }
  /// @endcond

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
    writes_.release_burst(*this, now);
    if (!is_running()) return refusal::stopped;
    if (changes.size() > member_capacity_of<Core>) return refusal::impossible;
    basic_change_members<member_capacity_of<Core>> asked{{}, {}, leave};
    for (membership_change const one : changes) asked.changes.push_back(one);
    std::optional<refusal> refused;
    host_.step(asked, {}, now, change_sink{*this, refused});
    if constexpr (moves_time) time_.on_member_change();
    settle(now);
    return refused;
  }
  /// Transfers leadership to voter `to` or, if 0, to the `best_successor` (raft/transfer.hpp).
  /// Has no effect unless this node is the leader.
  void transfer_leadership(node_id to, instant now) noexcept
    requires reconfigurable<Core>
  {
    detail::no_reentry const in(busy_);
    writes_.release_burst(*this, now);
    if (!is_running()) return;
    if constexpr (has_leases) lease_.revoke(*this, now);
    if constexpr (moves_time) time_.propose_if_behind(*this, replicated_clock::granularity, now);
    step(synod::transfer_leadership{to}, {}, now);
    settle(now);
  }

  /// @cond
  /// A leader logs the replicated time, if that has advanced by `least` since it last did.
  void synod_log_time(duration least, instant now) noexcept
    requires moves_time
  {
    if (!leads_ || !is_running() || time_.estimate(now) - machine().now() < least) return;
    detail::no_reentry const in(busy_);
    time_.propose_if_behind(*this, least, now);
    settle(now);
  }
  /// Whether the machine reads the calendar, and a command that is proposed now would get no date.
  bool synod_lacks_date() const noexcept
    requires moves_time
  {
    return time_.lacks_date(*this);
  }
  /// For a follower that gets no heartbeats, but knows that its leader still runs.
  void synod_leader_is_alive(instant now) noexcept
    requires moves_time
  {
    time_.on_leader_alive(*this, now);
  }
  /// @endcond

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
    if constexpr (moves_time) due = time_.next_deadline(*this);
    auto const or_at = [&](std::optional<instant> const& other) {
      if (other && *other < due) due = *other;
    };
    or_at(core().next_deadline());
    or_at(host_.store().next_completion());
    if constexpr (collects) writes_.for_each_deadline(or_at);
    if constexpr (answers_questions) or_at(reads_.queries().held_until());
    if constexpr (forwards) or_at(forwarding_.next_deadline());
    if constexpr (has_leases) {
      if (leads_) or_at(lease_.next_deadline(core().leadership().ballot));
    }
    if constexpr (supports_follower_reads) follower_.for_each_deadline(or_at);
    if (due == never) return std::nullopt;
    return due;
  }

  /// Whether committed entries or confirmed queries wait for the next `poll`.
  bool has_backlog() const noexcept {
    if constexpr (answers_questions) return backlog_ != 0 || reads_.queries().has_backlog();
    return backlog_ != 0;
  }
  /// Whether a proposal of `flow_id::urgent()` is in the log and not yet applied.
  bool has_urgent_backlog() const noexcept {
    if constexpr (paces) return leads_ && writes_.awaits_urgent(applied());
    return false;
  }

  Core const& core() const& noexcept { return host_.core(); }
  Core core() const&& { return host_.core(); }
  store_type const& log() const noexcept { return host_.store(); }
  replica_options const& settings() const& noexcept { return settings_; }
  replica_options settings() const&& { return settings_; }
  Machine const& machine() const& noexcept { return applier_.machine(); }
  Machine machine() const&& { return applier_.machine(); }
  log_index applied() const noexcept { return applier_.applied(); }
  /// Returns the error that stopped the node, or errc::ok while it is running.
  error const& stopped() const& noexcept { return host_.stopped(); }
  error stopped() const&& { return host_.stopped(); }
  replica_counters counters() const noexcept {
    replica_counters all = counters_;
    all.applied = applier_.commands();
    all.snapshots_taken = applier_.snapshots_taken();
    all.snapshots_installed = applier_.snapshots_installed();
    all.snapshots_failed += applier_.snapshots_failed();
    all.catch_ups_abandoned = applier_.catch_ups_abandoned();
    if constexpr (answers_questions) {
      all.keyed_queries = reads_.queries().keyed().size();
      all.keyed_overflows = reads_.queries().keyed_overflows();
    }
    return all;
  }

 private:
  static constexpr bool logs_history = collects && detail::keeps_history<Machine>;
  static constexpr bool has_leases =
      logs_history && moves_time && requires { typename Core::commit_allowed; };
  // If that is not null, another thread executes entries and queries (runtime/node/disk_state.hpp).
  static constexpr bool may_have_database = requires(Handler& one) { one.synod_database(); };
  // The node may reject calls, and hold the machine before an entry.
  static constexpr bool is_hosted = requires(Handler& one) { one.synod_apply_limit(log_index{}); };
  static constexpr bool paces = collects && detail::has_budget<Handler>;
  // Used instead of an empty optional, which g++ copies slowly (a store-forwarding stall).
  static constexpr instant never{~std::uint64_t{0}};

  // Each part owns its state, and gets the replica as an argument, because a replica is movable.
  using write_path = detail::write_path<replica, Machine>;
  using read_path = detail::read_path<replica>;
  using time_proposer = detail::time_proposer<replica, Machine>;
  using leader_lease = detail::leader_lease<replica, Machine>;
  using follower_reads = detail::follower_reads<replica>;
  friend write_path;
  friend read_path;
  friend time_proposer;
  friend leader_lease;
  friend follower_reads;
  using proposal_source = detail::proposal_source;
  static constexpr proposal_source no_proposal{};

  /// Receives the outcomes of proposals and ReadIndex requests from the core.
  struct sink {
    replica& self;
    proposal_source const& source;
    instant now;

    SYNOD_ALWAYS_INLINE void stepped() noexcept { self.stepped(); }
    bool may_campaign() const noexcept {
      if constexpr (requires { self.handler_->may_campaign(self.core()); })
        return self.handler_->may_campaign(self.core());
      return true;
    }
    bool may_commit() const noexcept {
      if constexpr (has_leases)
        return self.lease_.is_off(self) || self.lease_.may_commit(self, now);
      return true;
    }
    void appended(log_position first) noexcept {
      self.writes_.on_appended(self, source, first, now);
    }
    void refused(refusal reason, std::optional<node_id> leader) noexcept {
      self.writes_.on_refused(self, source, reason, leader, now);
    }
    void read_ready(ticket round, log_index index) noexcept {
      if constexpr (has_leases) self.lease_.end_round(round, true);
      if constexpr (answers_questions) self.reads_.queries().ready(round, index);
    }
    void read_failed(ticket round, refusal reason, std::optional<node_id> leader) noexcept {
      if constexpr (has_leases) self.lease_.end_round(round, false);
      if constexpr (answers_questions) self.reads_.queries().failed(round, reason, leader);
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
        settings_(o),
        writes_(o),
        reads_(detail::make_part<decltype(reads_)>(o)),
        forwarding_(detail::make_part<decltype(forwarding_)>(of, o)),
        follower_(detail::make_part<decltype(follower_)>(of, o)) {}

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
    } while (backlog_ != 0 || drain_database());
    if constexpr (logs_history) {
      if (applier_.awaits_initial_state()) writes_.save_initial_state(machine());
    }
    return stopped();
  }

  bool is_running() const noexcept { return host_.is_running(); }
  bool has_unrecorded_state() const noexcept {
    return applier_.awaits_initial_state() || applier_.awaits_first_snapshot(log());
  }
  /// Whether the log has an entry that the node does not let the machine execute yet.
  bool is_held() const noexcept {
    if constexpr (is_hosted) {
      log_index const limit = handler_->synod_apply_limit(applied());
      return limit.value != max_index && log().run_at(next(limit));
    }
    return false;
  }
  /// Whether the divergence alarm forbids these entries, or this query.
  bool is_blocked([[maybe_unused]] auto const& request) const noexcept {
    if constexpr (is_hosted) return handler_->synod_blocks(request);
    return false;
  }
  turn_budget* budget() const noexcept { return detail::budget_of(*handler_); }
  bool is_budget_spent() const noexcept { return budget() != nullptr && budget()->is_spent(); }

  template <class Event>
  SYNOD_NOINLINE void step(Event const& event, proposal_source const& source,
                           instant now) noexcept {
    host_.step(event, source.entries, now, sink{*this, source, now});
  }

  SYNOD_NOINLINE void start_proposal(ticket id, std::span<std::byte const> bytes,
                                     std::uint32_t entries, instant now, flow_id flow) noexcept {
    writes_.propose(*this, requester::client(id).with(flow), {bytes, entries}, now);
    settle(now);
  }

  SYNOD_ALWAYS_INLINE void stepped() noexcept {
    if constexpr (requires { handler_->stepped(core()); }) handler_->stepped(core());
    // A non-leader applies no more than this step committed, and leaves the backlog to `poll`:
    // otherwise a burst of messages would apply all of it.
    if (!is_running()) [[unlikely]]
      return;
    if (applied() < applicable()) {
      apply(backlog_);
    }
  }
  /// A database must not get ahead of this node's log.
  log_index applicable() const noexcept {
    log_index end = core().commit();
    if constexpr (is_hosted) end = std::min(end, handler_->synod_apply_limit(applied()));
    if constexpr (may_have_database) {
      if (auto* const database = handler_->synod_database()) {
        if constexpr (requires { core().observe().on_disk.last().value; }) {
          end = std::min(end, core().observe().on_disk.last());
        }
        return database->executed(end);
      }
    }
    return end;
  }

  /// Applies committed entries within the budget; a non-leader also leaves at least `keep_backlog`
  /// of them for later.
  SYNOD_NOINLINE void apply(std::uint64_t keep_backlog = 0) noexcept {
    log_index const end = applicable();
    log_index upto = end;
    if constexpr (collects) {
      std::uint64_t const due = upto > applied() ? upto.value - applied().value : 0;
      if ((due > settings_.max_apply_entries || keep_backlog != 0) && !core().leadership().leads)
          [[unlikely]] {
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
  SYNOD_ALWAYS_INLINE bool may_have_work([[maybe_unused]] instant now) const noexcept {
    if constexpr (collects && !paces && !forwards && !moves_time && !answers_questions &&
                  !takes_snapshots) {
      batcher const& batches = writes_.batches();
      if (!is_running() || core().leadership().leads != leads_) [[unlikely]]
        return true;
      return batches.under_way() ? applied() >= batches.last() : writes_.is_batch_ready(now);
    }
    return true;
  }
  SYNOD_NOINLINE void do_work(instant now) noexcept {
    for (bool more = true; more && is_running();) {
      more = serve_database();
      if constexpr (may_have_database) {
        if (!is_running()) break;
      }
      if constexpr (collects) {
        if (core().leadership().leads != leads_) leadership_changed(now);
        if constexpr (forwards) {
          if (auto leader = core().leadership().leader) forwarding_.follows(*leader, now);
        }
        if constexpr (moves_time) {
          if (leads_) time_.observe(*this, now);
        }
        more |= writes_.refill(*this, now);
        if constexpr (has_leases)
          more |= leads_ && !lease_.is_off(*this) && lease_.serve(*this, now);
        more |= writes_.flush_if_due(*this, now);
        if constexpr (moves_time) more |= time_.propose_if_due(*this, now);
      }
      if constexpr (answers_questions) more |= reads_.serve(*this, now);
      if constexpr (answers_questions && collects) {
        if (auto const changes = reads_.queries().take_waiter_changes();
            changes.woken + changes.held != 0) {
          more |= writes_.on_waiters_changed(changes, now);
        }
      }
      if constexpr (takes_snapshots) {
        // A machine that has halted in this round may hold half of an entry.
        if (snapshot_is_due() && is_running() && applier_.saves_in_place()) take_snapshot_now();
      }
    }
    if (!is_running()) end_all();
  }

  void leadership_changed(instant now) noexcept {
    leads_ = core().leadership().leads;
    if constexpr (moves_time) time_.on_new_role(*this, now);
    if constexpr (answers_questions) {
      if (!leads_) reads_.queries().ask_again();
    }
    writes_.on_new_role(*this, now);
    if constexpr (supports_follower_reads) follower_.forget_subscribers();
    if constexpr (has_leases) lease_.reset();
  }

  // --- a machine on disk ---

  /// Applies the outcomes that have arrived. Returns whether more may be waiting.
  bool serve_database() noexcept {
    if constexpr (may_have_database) {
      if (handler_->synod_database() == nullptr) return false;
      log_index const before = applied();
      if (before < applicable() && backlog_ == 0) apply();
      if constexpr (answers_questions) {
        if (is_running() && reads_.take_answers(*this)) return true;
      }
      return applied() != before;
    }
    return false;
  }
  /// At startup. Returns whether there are new outcomes.
  bool drain_database() noexcept {
    if constexpr (may_have_database) {
      if (handler_->synod_database() == nullptr || !is_running()) return false;
      (void)applicable();
      error const why = handler_->synod_database()->drain();
      if (why.code != errc::ok) host_.stop(why);
      return is_running() && applied() < applicable();
    }
    return false;
  }
  /// Whether the machine has more committed entries than it applies in one turn.
  bool is_behind() const noexcept {
    if constexpr (may_have_database) {
      if (auto const* const database = handler_->synod_database())
        return backlog_ != 0 || database->is_behind();
    }
    return backlog_ != 0;
  }

  // --- forwarding ---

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
          forwarding_.take_back();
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
      return detail::wake_relay{reads_.queries().keyed()};
    } else {
      return nullptr;
    }
  }
  void start_query(requester const& who, std::span<std::byte const> question, instant now) noexcept
    requires answers_questions
  {
    detail::no_reentry const in(busy_);
    reads_.add(*this, who, question, now);
    settle(now);
  }

  log_index context_index(log_index at) const noexcept {
    if constexpr (logs_history) at.value += Machine::history_access::of(machine()).index_offset;
    return at;
  }

  bool reports_index(answer const& what) const noexcept {
    return logs_history && settings_.reports_indexes && what.index == log_index{} &&
           what.what == outcome::response;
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
      if constexpr (is_hosted) {
        // To a caller, a response that it cannot read leaves the outcome unknown.
        if (handler_->synod_withholds_response() && what.what == outcome::response) [[unlikely]]
          return tell(who, {outcome::response, what.offset, {}, refusal::stopped, {}});
      }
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
        return writes_.on_part_answer(*this, who, what);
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
        return follower_.send_commit(*this, who.from, who.number, what.what == outcome::response);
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
    applier_.waiting().abandon([&](requester const& who) { tell(who, answer{}); });
    if constexpr (collects) writes_.refuse_all(*this);
    if constexpr (answers_questions) {
      auto const stop = [&](requester const& who) { refuse(who, refusal::stopped); };
      reads_.queries().abandon(stop);
    }
    if constexpr (forwards) forwarding_.abandon(to_client());
    host_.drop_messages();
  }

  host_type host_;
  applier_type applier_;
  Handler* handler_;
  bool busy_ = false;
  bool leads_ = false;
  std::uint64_t backlog_ = 0;  // committed entries deferred by `max_apply_entries` or the budget
  replica_counters counters_;
  replica_options settings_;
  write_path writes_;
  [[no_unique_address]] detail::part_if<answers_questions, read_path> reads_;
  [[no_unique_address]] detail::part_if<forwards, forwarding> forwarding_;
  [[no_unique_address]] detail::part_if<moves_time, time_proposer> time_;
  [[no_unique_address]] detail::part_if<supports_follower_reads, follower_reads> follower_;
  [[no_unique_address]] detail::part_if<has_leases, leader_lease> lease_;
};

}  // namespace synod::inline SYNOD_ABI
