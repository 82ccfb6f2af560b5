// SPDX-License-Identifier: BSL-1.0
// One member of a group: a replica with its log and its peers. It does no I/O of its own.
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
#include "synod/node/detail/catch_up_watch.hpp"
#include "synod/node/detail/cluster_node.hpp"
#include "synod/node/detail/disk_watch.hpp"
#include "synod/node/detail/group_turn.hpp"
#include "synod/node/detail/history_guard.hpp"
#include "synod/node/detail/history_watch.hpp"
#include "synod/node/detail/peer_table.hpp"
#include "synod/node/detail/replica_events.hpp"
#include "synod/node/detail/state_check.hpp"
#include "synod/node/node_notes.hpp"
#include "synod/node/node_reports.hpp"
#include "synod/node/reconfiguration.hpp"
#include "synod/node/replica_host_options.hpp"
#include "synod/raft/description.hpp"
#include "synod/replica/replica.hpp"
#include "synod/replica/stall_watch.hpp"
#include "synod/service/any_log.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/protocol_agreement.hpp"
#include "synod/service/raft_on_any_log.hpp"
#include "synod/text.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// `Owner` receives the outcomes of requests (`on_answer`), and `happened()` after a message, a
/// timer or a completed write. After `happened` and after its own requests, it runs a turn:
/// `begin_turn`, its work, `end_turn`. After `on_final_refusal(peer_refusal)` it must end the
/// member.
template <class Machine, class Owner, log_protocol Core = raft::core<raft_on_any_log>>
class cluster_member {
  using message = typename Core::message;

  /// What the transport tells.
  struct peers {
    cluster_member& host;

    bool has_leader() const noexcept { return host.has_leader(); }
    std::uint32_t protocol() const noexcept { return host.protocol(); }
    void on_message(node_id from, message const& m, payload entries) noexcept {
      host.received(from, m, entries);
    }
    void on_forwarded(node_id from, forwarded_request const& what,
                      std::span<std::byte const> bytes) noexcept {
      if (what.type == forwarded_type::history) return host.guard_->receive_claim(from, bytes);
      if (what.type == forwarded_type::state_check) {
        host.check_.receive(from, bytes);
        return host.wake();
      }
      if constexpr (requires { host.owner_.on_space_report(from, what); }) {
        if (what.type == forwarded_type::space) return host.owner_.on_space_report(from, what);
      }
      if (!is_between_hosts(what.type)) return host.forwarded(from, what, bytes);
      if constexpr (reconfigurable<Core>) {
        if (host.is_running()) host.changes_->receive(from, what, bytes, host.now());
        host.owner_.happened();
      }
    }
    void on_connected(node_id peer, life in) noexcept {
      host.guard_->connected(host.table_->identity_of(peer));
      host.reports_.connected(peer, in);
      host.check_.connected();
      if constexpr (reconfigurable<Core>) {
        if (host.changes_) host.changes_->connected(peer);
      }
      host.wake();
    }
    void on_disconnected(node_id peer, parting how, std::string_view why) noexcept {
      host.disconnected(peer, how, why);
    }
    void on_unreachable(node_id peer, std::string_view why) noexcept {
      host.reports_.unreachable(peer, why);
    }
    void on_unmet(std::span<node_id const> nodes) noexcept {
      host.reports_.unmet(nodes, host.own_location());
    }
    void on_refused(std::string_view who, std::string_view why) noexcept {
      host.reports_.refused(who, why);
    }
    void on_refusal(peer_refusal const& why) noexcept { host.guard_->rejected(why); }
    std::vector<std::byte> hello_extension(node_id to) const { return host.guard_->claim_for(to); }
    std::optional<peer_refusal> inspect_hello_extension(std::span<std::byte const> bytes) {
      return host.guard_->inspect(bytes);
    }
    std::optional<std::uint64_t> incarnation_of(node_id peer) noexcept {
      return noted_incarnation(host.log_, peer);
    }
    bool record_incarnation(node_id peer, std::uint64_t incarnation) noexcept {
      return note_incarnation(host.log_, peer, incarnation).code == errc::ok;
    }
  };

  using transport = peer_table<message, peers>;

  /// The transport says hello with the life of the node, which the replica's start gives.
  class endpoint {
   public:
    explicit endpoint(cluster_member& from) noexcept : from_(&from) {}
    bool send(node_id to, message const& m, payload entries) noexcept {
      return from_->transport_ && from_->guard_->takes_part() &&
             from_->transport_->send(to, m, entries);
    }
    bool send(node_id to, forwarded_request const& what,
              std::span<std::byte const> bytes) noexcept {
      return from_->transport_ && from_->transport_->send(to, what, bytes);
    }

   private:
    cluster_member* from_;
  };
  using inner_machine = std::remove_cvref_t<decltype(std::declval<Machine const&>().inner())>;
  using events = replica_events<Owner, state_check<inner_machine>>;
  using running = replica<Core, endpoint, Machine, events>;

 public:
  /// The host and the owner outlive it.
  cluster_member(cluster_node& host, replica_host_options chosen, Owner& owner)
      : options_(std::move(chosen)),
        owner_(owner),
        host_(host),
        reports_(options_.reports),
        stalls_(now(), std::max(duration{options_.election_timeout.ns / 4}, milliseconds(50)),
                milliseconds(20)) {}
  virtual ~cluster_member() = default;

  /// Takes a log over, and founds it where it is empty: true, it was. Errors: those of the log,
  /// which `last_error` tells in full.
  result<bool> open(any_log log) {
    log_ = std::move(log);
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
    if (error const why = divergence_.open(check_.is_enabled()); why.code != errc::ok) return why;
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
    chosen.max_response_bytes = initial.max_response_bytes();
    chosen.max_apply_entries = std::min<std::uint64_t>(chosen.max_apply_entries, 512);
    chosen.logs_initial_state = true;
    history_.start(initial);
    check_.start(initial.inner(), hasher());
    auto started =
        running::start(protocol, log_, endpoint{*this}, std::move(initial), events_, now(), chosen);
    if (!started) return started.error();
    replica_.emplace(std::move(started).value());
    if (!log_.note(protocol_note)) log_.put_note(protocol_note, name_of_protocol<Core>());
    return {};
  }
  /// Listens at its own address among the nodes. Gives what is wrong, in words, and otherwise
  /// nothing.
  [[nodiscard]] std::optional<std::string> listen() {
    peer_identity who;
    who.cluster = options_.cluster;
    who.node = options_.self;
    who.life = log_.current_life();
    who.incarnation = log_.incarnation();
    who.process = host_.driver().random_bits();
    who.about = options_.about;
    who.agrees_by = name_of_protocol<Core>();
    who.founders = log_.note(founders_note).value_or(std::string(any_founders));
    peer_options chosen;
    chosen.seed = host_.driver().random_bits();
    chosen.encryption = options_.tls.get();
    SYNOD_EXPECTS(who.cluster.size() <= max_peer_text && who.about.size() <= max_peer_text &&
                      who.founders.size() <= max_peer_text,
                  "replica_host: a text of more than 64 characters");
    table_ = std::make_unique<transport>(host_, who, chosen, options_.nodes, peers_);
    transport_ = table_.get();
    guard_.emplace(options_, opened_history_, *replica_, *table_, log_,
                   [this](peer_refusal const& why) { owner_.on_final_refusal(why); });
    if (auto wrong = transport_->listen(listen_address())) return wrong;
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
  peer_address listen_address() const { return options_.peer_listen.value_or(own_location().at); }
  /// Answers what waits, and closes the connections.
  void end() noexcept {
    alarm_.cancel();
    if (replica_) replica_->abandon();
    changes_.reset();
    if (transport_) std::exchange(transport_, nullptr)->stop();
  }
  /// After `end`: closes the log. What was written is on disk.
  void close() noexcept {
    replica_.reset();
    log_ = {};
  }

  // --- requests, answered by `on_answer` of the owner, perhaps before the call returns ---

  void propose(ticket id, payload entries) noexcept {
    if (!replica_) return owner_.on_answer(id, refused(refusal::stopped));
    may_be_cut_off_ = may_be_cut_off_ && is_cut_off();
    if (may_be_cut_off_) return owner_.on_answer(id, refused(refusal::full));
    replica_->propose(id, entries, now());
  }
  /// One framed entry, or none. Nobody is answered, and it is lost unless this node leads.
  void propose_here(std::span<std::byte const> entry) noexcept {
    if (!entry.empty() && replica_) replica_->propose(payload{entry, 1}, now());
  }
  void query(ticket id, std::span<std::byte const> question) noexcept {
    if (!replica_) return owner_.on_answer(id, refused(refusal::stopped));
    replica_->query(id, question, now());
  }
  bool take_snapshot() noexcept { return replica_ && replica_->take_snapshot(now()); }
  /// Drops all entries that the snapshot covers.
  void compact_log() noexcept {
    if (auto const held = log_.snapshot()) log_.compact(held->at.index);
  }
  void set_spare_disk(std::uint64_t bytes) noexcept { catch_up_.set_spare_disk(bytes); }
  /// False if the peer is not connected, or its protocol version is below `since`.
  bool send_to_peer(node_id to, forwarded_request const& what, std::uint32_t since) noexcept {
    return transport_ && transport_->protocol_of(to) >= since &&
           transport_->send(to, what, std::span<std::byte const>{});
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
    stalls_.turn(at);
    agree_on_protocol(at);
    check_state(at);
    if (replica_) catch_up_.turn(*replica_, at);
    if (is_running()) history_.turn(*this, log_, reports_);
  }
  /// Reports what is new, and sees to it that what is due is not forgotten.
  void end_turn() noexcept {
    if (!is_running() || !transport_) return;
    if constexpr (reconfigurable<Core>) changes_->serve(now());
    reports_.leads(replica_->core().leadership(), campaigns());
    reports_.snapshots(replica_->counters(), replica_->applied());
    disk_.turn(replica_->core(), now());
    arm();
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
    if (divergence_.is_raised() && check_.is_enabled()) return divergence_.headline();
    if (std::string why = disk_.unready(now()); !why.empty()) return why;
    if (is_cut_off()) return "not connected to a majority";
    return replica_ ? catch_up_.unready(*replica_, now()) : "no leader";
  }
  /// Classifies the error that stopped the replica.
  failure_kind stop_kind() const noexcept {
    if (divergence_.is_fenced()) return failure_kind::data;
    errc const why = replica_->stopped().code;
    if (why == errc::write_failed || why == errc::corrupt) return failure_kind::disk;
    return why == errc::removed ? failure_kind::removed : failure_kind::internal;
  }
  /// An error with what the log says of it.
  std::string in_words(error const& what) const {
    if (divergence_.is_fenced()) return divergence_.explanation();
    std::string const more = log_.last_error();
    return what.what + (more.empty() ? "" : ": " + more);
  }
  bool is_connected(node_id node) const { return transport_ && transport_->is_connected(node); }
  /// The other nodes that are.
  std::size_t connected() const { return transport_ ? transport_->connected() : 0; }
  std::string about(node_id node) const {
    return transport_ ? transport_->about(node) : std::string{};
  }
  /// Who the service is to have, and where: as the log says, or else as it was told.
  std::vector<peer_location> const& nodes() const noexcept {
    return changes_ ? changes_->nodes() : options_.nodes;
  }
  /// From `start` to `end`. `calls`: those that wait in this process.
  service_metrics metrics(std::size_t calls) const {
    membership who;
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
            divergence_.verified(),
            divergence_.diverged()};
  }
  instant now() const noexcept { return host_.now(); }
  any_log const& log() const noexcept { return log_; }
  /// From `start` to `end`.
  running const& operator*() const noexcept { return *replica_; }
  running const* operator->() const noexcept { return &*replica_; }

 protected:
  using state_type = inner_machine;
  static constexpr bool takes_snapshots = running::takes_snapshots;

  void poll() noexcept {
    if (!transport_) return;
    before_poll();
    instant const at = now();
    replica_->poll(at, stalls_.may_fire_timers(at));
    owner_.happened();
  }
  virtual void before_poll() noexcept {}
  virtual state_hasher<state_type>& hasher() noexcept { return in_place_hasher_; }

  replica_host_options options_;
  Owner& owner_;
  any_log log_;
  std::optional<running> replica_;

 private:
  /// This node, and where it listens.
  peer_location const& own_location() const noexcept {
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

  void arm() {
    auto due = replica_->next_deadline();
    if (due && stalls_.timers_held_until()) due = std::max(*due, *stalls_.timers_held_until());
    if (due) alarm_.set(*due);
    if (auto const check = check_.next_deadline()) alarm_.set(*check);
    if (auto const verdict = divergence_.next_deadline()) alarm_.set(*verdict);
  }

  void received(node_id from, message const& what, payload beside) noexcept {
    if (!replica_ || !guard_->accepts(from, what)) return;
    instant const at = now();
    replica_->receive(from, what, beside, at);
    catch_up_.received(*replica_, what, at);
    owner_.happened();
  }
  void forwarded(node_id from, forwarded_request const& what,
                 std::span<std::byte const> bytes) noexcept {
    if (!replica_) return;
    replica_->receive(from, what, bytes, now());
    if (what.type == forwarded_type::answer) return wake();  // they come in bursts: one turn
    owner_.happened();
  }
  void disconnected(node_id peer, parting how, std::string_view why) noexcept {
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
  void check_state(instant at) noexcept {
    if (!is_running() || !transport_) return;
    auto const marker = check_.serve(*replica_, *transport_, at);
    divergence_.serve(at, [this](node_id node) { return is_connected(node); });
    if (divergence_.is_fenced()) return replica_->stop(divergence_.failure(), at);
    propose_here(marker);
    if (!marker.empty()) owner_.happened();
  }

  cluster_node& host_;
  node_reports reports_;
  cluster_node::alarm alarm_{host_, [this] { poll(); }};
  peers peers_{*this};
  std::unique_ptr<transport> table_;  // outlives `end`, which may be called from one of its events
  transport* transport_ = nullptr;    // from `listen` to `end`
  cluster_history opened_history_;
  std::optional<history_guard<running, transport>> guard_;  // from `listen` on
  stall_watch stalls_;
  std::optional<reconfiguration<running, transport>> changes_;  // where the core allows them
  catch_up_watch catch_up_;
  disk_watch disk_;
  protocol_agreement agreement_{options_.self, seconds(1)};
  divergence_guard divergence_{options_.self, log_, reports_};
  state_hasher<state_type> in_place_hasher_;
  state_check<state_type> check_{options_, host_.driver(), log_, reports_, divergence_};
  events events_{owner_, check_, [this] { return transport_ && has_older_peers(*transport_); }};
  history_watch<Machine> history_;
  bool may_be_cut_off_ = false;  // a connection has ended, and no command was accepted since
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
