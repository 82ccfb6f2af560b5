// SPDX-License-Identifier: BSL-1.0
// One member of a group: a replica with its log and its peers. It does no I/O of its own.
// long because it is one class.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/protocol_version.hpp"
#include "synod/raft/description.hpp"
#include "synod/replica/replica.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/plain/group_turn.hpp"
#include "synod/runtime/plain/history_guard.hpp"
#include "synod/runtime/plain/member_peers.hpp"
#include "synod/runtime/plain/peer_table.hpp"
#include "synod/runtime/plain/protocol_agreement.hpp"
#include "synod/runtime/plain/reconfiguration.hpp"
#include "synod/runtime/plain/replica_host_options.hpp"
#include "synod/runtime/plain/sole_group.hpp"
#include "synod/runtime/plain/wide_log.hpp"
#include "synod/service/any_log.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/raft_on_any_log.hpp"
#include "synod/text.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `Owner` receives the outcomes of requests (`on_answer`), and `happened()` after a message, a
/// timer or a completed write. After `happened` and after its own requests, it runs a turn:
/// `begin_turn`, its work, `end_turn`. After `on_final_refusal(peer_refusal)` it must end the
/// member.
template <class Machine, class Owner, log_protocol Core = raft::core<raft_on_any_log>>
class cluster_member {
  using message = typename Core::message;

  using peers = member_peers<cluster_member>;
  using transport = peer_table<message, peers>;
  friend peers;

 public:
  using group_type = sole_group<cluster_member, Core, Machine>;

 private:
  friend group_type;
  using running = typename group_type::replica_type;
  /// Whether the log assigns IDs to disks, once all programs know that.
  static constexpr bool records_members = reconfigurable<Core> &&
                                          synod::detail::keeps_history<Machine> &&
                                          requires(Core const& core) { core.observe().term_start; };

 public:
  /// The host and the owner outlive it.
  cluster_member(alarm_queue& host, replica_host_options chosen, Owner& owner)
      : options_(std::move(chosen)), owner_(owner), host_(host), reports_(options_.reports) {}
  virtual ~cluster_member() = default;

  /// Takes a log over, and founds it where it is empty: true, it was. Errors: those of the log,
  /// which `last_error` tells in full.
  result<bool> open(any_log log) {
    log_ = runtime::wide_log{std::move(log)};
    if (options_.bootstrap == bootstrap_policy::never && !options_.joins &&
        members_in(log_).empty()) {
      return error{errc::bad_option,
                   "the log is empty, and `bootstrap` is never. Check the volume; replace a node "
                   "that lost its disk by one with a new ID",
                   0};
    }
    auto const founded =
        found_if_empty(log_, options_.nodes, options_.joins, name_of_protocol<Core>());
    if (!founded) return founded;
    auto history = open_history(log_, options_.self, options_.joins);
    if (!history) return history.error();
    opened_history_ = std::move(history).value();
    if (error const why = group_host_.check.open(group_.id()); why.code != errc::ok) return why;
    return founded;
  }

  /// Recovers, and takes part as soon as it listens.
  error start(Machine initial) {
    typename Core::options protocol;
    protocol.self = options_.self;
    protocol.heartbeat = options_.heartbeat;
    protocol.max_message_bytes = options_.replica.max_batch_bytes;
    if constexpr (requires { protocol.joins; }) protocol.joins = options_.joins;
    if constexpr (requires { protocol.election_timeout; }) {
      protocol.seed = host_.driver().random_bits();
      protocol.election_timeout = options_.election_timeout;
    }
    replica_options chosen = options_.replica;
    chosen.max_response_bytes =
        std::max(initial.max_response_bytes(), options_.least_response_bytes);
    chosen.max_apply_entries = std::min<std::uint64_t>(chosen.max_apply_entries, 512);
    chosen.logs_initial_state = true;
    chosen.follower_reads = true;
    history_.start(initial);
    version_ = std::min(protocol_version, initial.limits().known_protocol);
    error failed = members_.open(records_members, own_location().at);
    if (failed.code != errc::ok) return failed;
    if (group_host_.check.is_enabled()) {
      group_.check.hasher = make_hasher();
      group_.check.describe_format(initial.inner());
    }
    failed = group_.start_replica(protocol, chosen, std::move(initial), now());
    if (failed.code != errc::ok) return failed;
    if (group_.disk) members_.resume_at(replica_->applied());
    if (!log_.note(protocol_note)) log_.put_note(protocol_note, name_of_protocol<Core>());
    group_.check.is_unchecked = true;
    group_host_.add(group_);
    group_host_.space.update(group_, now());
    group_host_.space.turn(now());
    is_restart_ = !is_unused(log_);
    return {};
  }
  /// Listens at its own address among the nodes. Returns the error, if any.
  [[nodiscard]] std::optional<std::string> listen() {
    adapters::peer_identity who;
    who.cluster = options_.cluster;
    who.node = options_.self;
    who.life = log_.current_life();
    who.incarnation = log_.incarnation();
    who.process = host_.driver().random_bits();
    who.about = options_.about;
    who.agrees_by = name_of_protocol<Core>();
    who.founders = log_.note(founders_note).value_or(std::string(adapters::any_founders));
    adapters::peer_options chosen;
    chosen.seed = host_.driver().random_bits();
    chosen.encryption = options_.tls.get();
    chosen.snapshot_bytes_per_second = options_.snapshot_bytes_per_second;
    SYNOD_EXPECTS(who.cluster.size() <= adapters::max_peer_text &&
                      who.about.size() <= adapters::max_peer_text &&
                      who.founders.size() <= adapters::max_peer_text,
                  "replica_host: a text of more than 64 characters");
    table_ = std::make_unique<transport>(host_, who, chosen, options_.nodes, peers_, version_);
    transport_ = table_.get();
    guard_.emplace(
        options_, opened_history_, *replica_, *table_, log_, members_,
        [this](adapters::peer_refusal const& why) { owner_.on_final_refusal(why); },
        [this] { replica_->synod_campaign(now()), owner_.happened(); });
    if (auto const failed = transport_->listen(listen_address())) return failed->what();
    if (!guard_->takes_part()) reports_.info(guard_->unready());
    if constexpr (reconfigurable<Core>) {
      changes_.emplace(reconfiguration_options{options_.self, options_.nodes, options_.replaces,
                                               options_.election_timeout},
                       *replica_, *transport_, log_, reports_);
    }
    if (tells_nodes(log_)) transport_->follow_log();
    transport_->begin();
    return std::nullopt;
  }
  adapters::peer_address listen_address() const {
    return options_.peer_listen.value_or(own_location().at);
  }
  /// Answers what waits, and closes the connections.
  void end() noexcept {
    alarm_.cancel();
    group_.end_background_work();
    if (replica_) replica_->abandon();
    changes_.reset();
    if (guard_) guard_->stop();
    if (transport_) std::exchange(transport_, nullptr)->stop();
  }
  /// After `end`: closes the log. What was written is on disk.
  void close() noexcept {
    group_.end_background_work();
    replica_.reset();
    if (group_.disk) group_.disk->close();
    log_ = {};
  }

  // --- requests, answered by `on_answer` of the owner, perhaps before the call returns ---

  void propose(ticket id, payload entries, flow_id flow = {}) noexcept {
    if (!replica_) return owner_.on_answer(id, refused(refusal::stopped));
    may_be_cut_off_ = may_be_cut_off_ && is_cut_off();
    if (may_be_cut_off_) return owner_.on_answer(id, refused(refusal::full));
    replica_->propose(id, entries, now(), flow);
  }
  /// One framed entry, or none. Nobody is answered, and it is lost unless this node leads.
  void propose_here(std::span<std::byte const> entry) noexcept {
    if (!entry.empty() && replica_) replica_->propose(payload{entry, 1}, now());
  }
  void query(ticket id, std::span<std::byte const> question) noexcept {
    if (!replica_) return owner_.on_answer(id, refused(refusal::stopped));
    replica_->query(id, question, now());
  }
  /// Of a large machine in the background, if the driver can; after `end`, before it returns.
  bool take_snapshot() noexcept {
    return replica_ && group_host_.compactor.take_snapshot(group_, now());
  }
  /// Drops all entries that the snapshot covers.
  void compact_log() noexcept {
    if (auto const held = log_.snapshot()) log_.compact(held->at.index);
  }
  void set_spare_disk(std::uint64_t bytes) noexcept { group_.spare_disk = bytes; }
  /// Before `start`. See `service_options`.
  void set_space_limits(std::uint64_t quota, std::uint64_t reserve) noexcept {
    group_host_.settings.quota_bytes = quota;
    group_host_.settings.disk_reserve_bytes = reserve;
  }
  host_settings& settings() noexcept { return group_host_.settings; }
  group_type& group() noexcept { return group_; }
  group_type const& group() const noexcept { return group_; }
  group_space<group_type>& space() noexcept { return group_host_.space; }
  group_space<group_type> const& space() const noexcept { return group_host_.space; }
  /// Whether this node has entered its cluster with an empty log.
  bool has_joined() const {
    return log_.note(synod::detail::members_note) || log_.note(joined_at_note);
  }
  /// False if the peer is not connected.
  bool send_to_peer(node_id to, forwarded_request const& what) noexcept {
    return transport_ && transport_->send(to, what, std::span<std::byte const>{});
  }

  /// Drops all entries that the snapshot covers, so that no other node is sent them, unless this
  /// log was last started with as many retired calls.
  void compact_for(std::size_t retired_calls) {
    std::string const count = std::to_string(retired_calls);
    bool const is_new = log_.note(retired_calls_note).value_or("0") != count;
    if (SYNOD_MUTANT(compacts_at_every_start, !is_new, retired_calls == 0)) return;
    compact_log();
    log_.put_note(retired_calls_note, count);
  }

  /// Where this node leads, another one is to lead: that one, or any. `hands_over` until it does,
  /// or cannot.
  void hand_over([[maybe_unused]] node_id to = {}) noexcept {
    if constexpr (reconfigurable<Core>) {
      if (is_running()) replica_->transfer_leadership(to, now());
    }
  }
  bool hands_over() const noexcept {
    if constexpr (reconfigurable<Core>) {
      return is_running() && is_connected(replica_->core().successor());
    }
    return false;
  }

  // --- turns of the loop ---

  /// Finds out where the loop stood still.
  void begin_turn() noexcept {
    instant const at = now();
    agree_on_protocol(at);
    if (!is_running() || !transport_) return;
    group_host_.begin_turn(at);
    if (is_running()) history_.turn(*this, log_, reports_);
  }
  /// Reports what is new, and sees to it that what is due is not forgotten.
  void end_turn() noexcept {
    if (!is_running() || !transport_) return;
    instant const at = now();
    if constexpr (reconfigurable<Core>) changes_->serve(at, record_members(at));
    reports_.leads(replica_->core().leadership(), campaigns());
    reports_.snapshots(replica_->counters(), replica_->applied());
    if (is_restart_ && connected() != 0 && has_leader())
      group_host_.check.update(group_, at, std::exchange(is_restart_, false));
    group_host_.groups.touch(group_);
    group_host_.end_turn(at, [this](group_type const&) { return is_running(); });
    group_host_.disk.turn(replica_->core(), at);
    space_reports_.serve(*transport_, at);
    if (instant const due = group_host_.next_turn(at); due != group_timers::never) alarm_.set(due);
  }
  /// Schedules a poll, for example because the log has completed a write.
  void wake() noexcept {
    if (transport_) alarm_.set({});
  }
  /// A log that is done at once needs no timer. True: it was, and there may be more to do.
  bool complete_writes() noexcept {
    if (!is_running()) return false;
    instant const at = now();
    auto const due = log_.next_completion();
    if (!due || *due > at) return false;
    replica_->poll(at, false);
    return true;
  }

  // --- how it stands ---

  /// False where it has stopped by itself, too.
  bool is_running() const noexcept { return replica_ && replica_->stopped().code == errc::ok; }
  bool has_leader() const noexcept {
    return replica_ && replica_->core().leadership().leader.has_value();
  }
  bool takes_part() const noexcept { return guard_ && guard_->takes_part(); }
  /// Whether it asks to lead; from `start` to `end`.
  bool campaigns() const noexcept {
    if constexpr (requires { replica_->core().campaigns(); }) return replica_->core().campaigns();
    return false;
  }
  /// The `protocol_version` that all nodes have agreed on; 0: none yet. What is new in a later one
  /// is not to be sent, or written, before.
  std::uint32_t protocol() const noexcept { return replica_ ? replica_->machine().protocol() : 0; }
  /// Why this node is not as good as the others yet, for `/readyz`; empty: it is. It knows a
  /// leader, and has applied what was committed when it heard of that one.
  std::string unready() const {
    if (guard_ && !guard_->takes_part()) return guard_->unready();
    if (std::string why = group_host_.unready(now()); !why.empty()) return why;
    if (is_cut_off()) return "not connected to a majority";
    return replica_ ? group_.catch_up().unready(*replica_, now()) : "no leader";
  }
  /// Classifies the error that stopped the replica.
  failure_kind stop_kind() const noexcept {
    errc const why = replica_->stopped().code;
    if (has_diverged() || why == errc::not_empty) return failure_kind::data;
    if (why == errc::write_failed || why == errc::corrupt) return failure_kind::disk;
    return why == errc::removed ? failure_kind::removed : failure_kind::internal;
  }
  /// An error with what the log says of it.
  std::string in_words(error const& what) const {
    if (has_diverged()) return divergence()->explanation();
    std::string const more = log_.last_error();
    return what.what + (more.empty() ? "" : ": " + more);
  }
  bool is_connected(node_id node) const { return transport_ && transport_->is_connected(node); }
  std::uint32_t protocol_of(node_id peer) const { return transport_->protocol_of(peer); }
  std::string address_of(node_id node) const { return transport_->address_of(node); }
  /// The other nodes that are connected.
  std::size_t connected() const { return transport_ ? transport_->connected() : 0; }
  std::string about(node_id node) const {
    return transport_ ? transport_->about(node) : std::string{};
  }
  /// Who the service is to have, and where: as the log says, or else as it was told.
  std::vector<adapters::peer_location> const& nodes() const noexcept {
    return changes_ ? changes_->nodes() : options_.nodes;
  }
  /// From `start` to `end`. `calls`: those that wait in this process.
  service_metrics metrics(std::size_t calls) const {
    synod::detail::wide_membership who;
    if constexpr (reconfigurable<Core>) who = replica_->core().members().who;
    return {replica_->core().leadership(),
            connected(),
            who,
            replica_->core().commit(),
            replica_->applied(),
            log_.base().index,
            calls,
            replica_->counters(),
            protocol(),
            0,
            guard_ ? guard_->cluster_id() : 0,
            divergence() ? divergence()->verified() : log_index{},
            divergence() ? divergence()->diverged() : log_index{},
            {},
            group_host_.load()};
  }
  instant now() const noexcept { return host_.now(); }
  std::uint64_t random_bits() { return host_.driver().random_bits(); }
  any_log const& log() const noexcept { return log_; }
  /// From `start` to `end`.
  running const& operator*() const noexcept { return *replica_; }
  running const* operator->() const noexcept { return &*replica_; }

 protected:
  using state_type = typename group_type::state_type;
  static constexpr bool takes_snapshots = running::takes_snapshots;

  void poll() noexcept {
    if (!transport_) return;
    instant const at = now();
    bool const has_output = log_.next_completion().value_or(group_timers::never) <= at;
    replica_->poll(at, false);
    group_host_.fire_timers(at, has_output);
    owner_.happened();
  }
  virtual std::unique_ptr<state_hasher<state_type>> make_hasher() {
    return std::make_unique<state_hasher<state_type>>();
  }
  virtual std::unique_ptr<snapshot_worker> make_worker(snapshot_target<Machine>&) { return {}; }

  replica_host_options options_;
  Owner& owner_;
  runtime::wide_log log_;
  group_type group_{*this, log_};
  std::optional<running>& replica_ = group_.slot();

 private:
  adapters::peer_location const& own_location() const noexcept {
    return *find_node(options_.nodes, options_.self);
  }
  /// A leader without connections to a quorum refuses commands: once they are in its log, nobody
  /// can tell their outcome.
  bool is_cut_off() const noexcept {
    auto const reaches = [this](node_id node) { return is_connected(node); };
    if constexpr (requires { replica_->core().is_cut_off(reaches); }) {
      return is_running() && replica_->core().is_cut_off(reaches);
    }
    return false;
  }

  divergence_guard const* divergence() const noexcept {
    return group_host_.check.guard_of(group_.id());
  }
  bool has_diverged() const noexcept { return divergence() && divergence()->is_fenced(); }

  void received(node_id from, message const& what, payload beside) noexcept {
    if (!replica_ || !guard_->accepts(from, what)) return;
    instant const at = now();
    replica_->receive(from, what, beside, at);
    group_.catch_up().received(*replica_, what, at);
    owner_.happened();
  }
  void forwarded(node_id from, forwarded_request const& what,
                 std::span<std::byte const> bytes) noexcept {
    if (!replica_) return;
    replica_->receive(from, what, bytes, now());
    if (what.type == forwarded_type::answer) return wake();  // they come in bursts: one turn
    owner_.happened();
  }
  void received_for_host([[maybe_unused]] node_id from,
                         [[maybe_unused]] forwarded_request const& what,
                         [[maybe_unused]] std::span<std::byte const> bytes) noexcept {
    if constexpr (reconfigurable<Core>) {
      if (is_running()) changes_->receive(from, what, bytes, now());
      owner_.happened();
    }
  }
  void connected(node_id peer, life in) noexcept {
    guard_->connected(table_->hello_of(peer).from);
    reports_.connected(peer, in);
    group_.check.is_unchecked = true;  // the peer may have missed the last check
    space_reports_.connected(peer);
    if constexpr (reconfigurable<Core>) {
      if (changes_) changes_->connected(peer);
    }
    wake();
  }
  void disconnected(node_id peer, adapters::parting how, std::string_view why) noexcept {
    members_.disconnected(peer);
    group_host_.space.receive(peer, {});
    if (!replica_) return;
    reports_.disconnected(peer, how, why);
    may_be_cut_off_ = SYNOD_MUTANT(appends_when_cut_off, true, false);
    replica_->disconnected(peer, now());
    owner_.happened();
  }

  void agree_on_protocol(instant at) noexcept {
    if (!is_running() || !transport_) return;
    auto const hello_of = [this](node_id node) { return transport_->protocol_of(node); };
    if (raise_protocol(agreement_, *this, replica_->machine(), hello_of, at))
      return owner_.happened();
    auto const entry = guard_->serve(at, host_.driver());
    propose_here(entry);
    if (!entry.empty()) owner_.happened();
  }
  /// A leader logs vacancies and assigns IDs. Returns the table, unless the log has none.
  member_table const* record_members([[maybe_unused]] instant at) noexcept {
    if constexpr (records_members) {
      auto const& state = replica_->core().observe();
      using history = typename Machine::history_access;
      bool const is_in_force = history::is_in_force(replica_->machine());
      bool const leads = group_.leads() && replica_->applied() >= state.term_start &&
                         !history::awaits_initial_state(replica_->machine());
      if (leads && is_in_force) {
        propose_here(members_.lead(changes_->logged_nodes(), state.in_force,
                                   {state.commit, state.term}, at, options_.election_timeout));
      }
      guard_->announce_members();
      if (is_in_force) return &members_.table();
    }
    return nullptr;
  }

  alarm_queue& host_;
  node_reports reports_;
  alarm_queue::alarm alarm_{host_, [this] { poll(); }};
  peers peers_{*this};
  std::unique_ptr<transport> table_;  // outlives `end`, which may be called from one of its events
  transport* transport_ = nullptr;    // from `listen` to `end`
  cluster_history opened_history_;
  std::optional<history_guard<running, transport>> guard_;      // from `listen` on
  std::optional<reconfiguration<running, transport>> changes_;  // where the core allows them
  member_registry members_{options_.self, log_};
  group_host<group_type> group_host_{
      host_.driver(),
      group_,
      {options_.self, options_.heartbeat, options_.election_timeout, options_.state_check_percent}};
  space_exchange space_reports_;
  protocol_agreement agreement_{options_.self, seconds(1)};
  history_watch<Machine> history_;
  std::uint32_t version_ = protocol_version;  // the newest that this node offers
  bool is_restart_ = false;                   // its state check does not wait
  bool may_be_cut_off_ = false;  // a connection has ended, and no command was accepted since
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
