// SPDX-License-Identifier: BSL-1.0
// The Raft core: events in, effects out.
//
// Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014; the section
// numbers are those of the extended version), and Ongaro's dissertation. This file dispatches
// events. The data types are defined in with.hpp (`Config`), options.hpp, hard_state.hpp,
// message.hpp, quorums.hpp, state.hpp, step_context.hpp and consensus/detail/progress.hpp; the
// rules, to be read in this order, in failover.hpp, role.hpp, lease.hpp, removal.hpp, snapshot.hpp,
// append.hpp, vote.hpp, read_index.hpp, detail/follower_read.hpp, transfer.hpp, members.hpp (after
// quorum/membership.hpp), heartbeat.hpp and detail/admission.hpp. Startup is in recovery.hpp;
// detail/reports.hpp, invariants.hpp, print.hpp and description.hpp only inspect a state or a
// message. An event's effects are emitted in the order of docs/contract.md: a write, answers to
// requests, messages, decisions (a new commit index), reports. Words are explained in
// docs/glossary.md.
//
// Short names in all these files: `s` is the state, `node` a `step_context` (or a `node_id`, where
// declared so), `f` a message, `who` a membership or a set of voters, and `System` the quorum
// system, pair or rule (by default the majority). `place` is an index into the member list; `life`
// numbers the starts of a node on its disk.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/fingerprint.hpp"
#include "synod/consensus/detail/host_hooks.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/system.hpp"
#include "synod/raft/append.hpp"
#include "synod/raft/detail/admission.hpp"
#include "synod/raft/detail/follower_read.hpp"
#include "synod/raft/detail/host_checks.hpp"
#include "synod/raft/detail/print.hpp"
#include "synod/raft/detail/reports.hpp"
#include "synod/raft/detail/steady_state.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/raft/heartbeat.hpp"
#include "synod/raft/invariants.hpp"
#include "synod/raft/members.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/options.hpp"
#include "synod/raft/read_index.hpp"
#include "synod/raft/recovery.hpp"
#include "synod/raft/removal.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/snapshot.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"
#include "synod/raft/transfer.hpp"
#include "synod/raft/vote.hpp"
#include "synod/raft/with.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// The leader of term `at.ballot` has committed up to `at.index`.
struct commit_notice {
  log_position at;
};
/// The host's `may_commit()` has become true.
struct commit_allowed {};

/// A Raft node: a `log_protocol` of `Config`, a set of options (raft/with.hpp).
template <class Config>
class core {
 public:
  static constexpr std::size_t member_capacity = member_capacity_of<Config>;

 private:
  static_assert(sizeof(typename detail::log_reader_finding<typename Config::storage>::report) != 0);

  using own_message = basic_message<member_capacity>;
  using messages = typename checked<Config>::messages;
  using system = typename checked<Config>::quorum;
  /// The election rules: Raft's (vote.hpp), or those of Paxos or Zab, which share this core.
  using elections = typename sized_elections<typename Config::elections, member_capacity>::type;
  /// A group with a `quorum_pair` (Flexible Paxos) cannot change its members. Its election quorums
  /// need not intersect: a ballot has one leader only because the ballots are assigned to the
  /// members round-robin, by their index in the member list (paxos/phase_one.hpp), and a change
  /// shifts these indexes.
  static constexpr bool changes_members = !quorum_pair<typename Config::quorum>;

 public:
  using options = raft::options;
  using recovered = basic_recovered_log<member_capacity>;
  using storage = typename checked<Config>::storage;
  using message = typename messages::message;
  using batch = basic_log_batch<member_capacity>;
  using decision = log_index;
  using request = propose;
  using commit_notice = raft::commit_notice;
  using commit_allowed = raft::commit_allowed;
  /// The protocol's name. All nodes of a group must run the same protocol.
  static constexpr char const* name = elections::name;
  /// Reads end in the order of their arrival, unless they are rejected at once.
  using synod_orders_reads = void;
  template <class Base>
  using as_temporary = detail::temporary_core<Base>;

  /// Constructs a node that has not started: it has no deadline, and must not be stepped.
  core() = default;

  /// Starts as a follower, from the recovered state. Errors: bad_option, also if the quorums of the
  /// group would not be safe; bad_recovered, with a log index.
  static result<core> start(options const& chosen, recovered const& stored, instant now) noexcept {
    if (error const bad = check(chosen); bad.code != errc::ok) return bad;
    if (error const bad = check(stored, chosen.joins); bad.code != errc::ok) return bad;
    if (!stored.configurations.empty() &&
        !is_safe<system>(stored.configurations.back().who, checked<Config>::elections_meet)) {
      return error{errc::bad_option, "raft: no safe quorums are known for the nodes of this group",
                   0};
    }
    core started;
    started.s_ = restore<system>(chosen, stored);
    randomize_election_timeout(started.s_);
    reset_election_timer(started.s_, now);
    bool const is_alone = started.s_.member_count() == 1 && started.s_.is_voter();
    if (is_alone) started.s_.deadline = now;  // nobody else can lead
    return started;
  }

  /// For synod's nodes, right after `start`. These bytes came from the leader of the stored term.
  void resume_snapshot(synod::detail::received_prefix const& kept) noexcept {
    s_.receiving = {kept.at, kept.total, kept.bytes};
  }

  /// A leader sends heartbeats; any other voter starts an election (sections 5.1 and 5.2). A voter
  /// with 64 writes not yet on disk (`writes.full()`) waits for another time-out instead.
  template <log_host<core> Host>
  SYNOD_NOINLINE void step(timer_expired, instant now, Host& host) noexcept {
    if (!is_running()) return;
    step_context<Config, Host> node{s_, host, now};
    [[maybe_unused]] auto const report = detail::report_changes(s_, host);
    // An election that is due stays so, because a step must write before it answers requests.
    if (s_.waits_for_read_index()) return retry_follower_reads(node);
    if (now < *s_.deadline) return;
    if (s_.role == role::leader) {
      send_heartbeats(node);
    } else if (may_campaign(node)) {
      elections_.begin(node);
    } else if (s_.role == role::follower && s_.quick_elections != 0 && !s_.writes.full()) {
      postpone_failover(s_, now);
    } else {
      forget_leader(s_, now);
    }
  }

  template <log_host<core> Host>
  void step(campaign_now, instant now, Host& host) noexcept {
    [[maybe_unused]] auto const report = detail::report_changes(s_, host);
    step_context<Config, Host> node{s_, host, now};
    if (is_running() && !leads() && may_campaign(node)) elections_.begin(node);
  }

  template <log_host<core> Host>
  void step(entries_fetched, instant now, Host& host) noexcept {
    static_assert(detail::fetches_entries<storage> || sizeof(Host) == 0,
                  "raft: storage lacks: bool fetch_entries(entry_run const&) const noexcept");
    step_context<Config, Host> node{s_, host, now};
    if (is_running() && leads()) replicate_to_all(node);
  }

  /// Handles a message, which may be stale, duplicated or from any sender. While 64 writes are
  /// outstanding, a message that would need a write is dropped, as if lost.
  template <log_host<core> Host>
  SYNOD_ALWAYS_INLINE void step(received<message> const& event, instant now, Host& host) noexcept {
    if (!is_running()) [[unlikely]]
      return;
    if (auto const& read = messages::read(event.message)) [[likely]] {
      [[maybe_unused]] auto const report = detail::report_changes(s_, host);
      if (detail::try_steady_state(step_context<Config, Host>{s_, host, now}, event, *read))
          [[likely]]
        return;
    }
    handle_message({event.from, event.message, event.entries, event.bytes}, now, host);
  }

  /// Handles a completed write, which counts as this node's own acknowledgement, or as its own
  /// vote.
  template <log_host<core> Host>
  SYNOD_ALWAYS_INLINE void step(persisted const& event, instant now, Host& host) noexcept {
    if (!is_running() || !s_.writes.persisted(event.done)) [[unlikely]]
      return;
    [[maybe_unused]] auto const report = detail::report_changes(s_, host);
    // Completed writes make more entries durable.
    bool const rose = s_.on_disk.advance_to(s_.writes.upto(), s_.writes.latest().life);
    if (s_.role == role::leader) {
      s_.last_contact[s_.own_place()] = now;
      step_context<Config, Host> node{s_, host, now};
      if (rose && may_commit(host) && advance_commit(s_, s_.on_disk.last())) announce_commit(node);
      schedule_change(node);
    } else if (s_.role == role::candidate && s_.term_is_durable() && !s_.writes.full())
        [[unlikely]] {
      count_own_vote(step_context<Config, Host>{s_, host, now});
    }
  }

  /// Stops the node permanently: its in-memory state no longer matches its disk.
  template <log_host<core> Host>
  void step(write_failed const& event, instant now, Host& host) noexcept {
    if (!is_running() || event.which.life != s_.writes.latest().life) return;
    detail::revert_rejected_snapshot(s_, host.storage());
    step_context<Config, Host>{s_, host, now}.stop(
        {errc::write_failed, "raft: a write failed (its number)", event.which.sequence});
  }

  /// A follower that loses the connection to its leader starts a pre-vote without waiting for the
  /// election time-out. If pre-vote is disabled it waits, since a real election could disrupt the
  /// group. A leader does not count the disconnected node as live for a membership change until
  /// that node replies again.
  template <log_host<core> Host>
  void step(connection_lost const& event, instant now, Host& host) noexcept {
    [[maybe_unused]] auto const report = detail::report_changes(s_, host);
    std::size_t const place = s_.in_force.who.place_of(event.with);
    if (leads() && place < s_.member_count()) s_.peers[place].has_replied = false;
    if constexpr (Config::pre_vote) {
      if (!is_running() || s_.role != role::follower) return;
      if (s_.leader != event.with) return;
      if (s_.is_voter()) start_failover(s_, now);
    }
  }

  /// A leader appends the entries; any other node refuses and reports the leader, if known.
  template <log_host<core> Host>
  SYNOD_ALWAYS_INLINE void step(propose const& proposal, instant now, Host& host) noexcept {
    SYNOD_EXPECTS(proposal.count != 0, "raft: a proposal of no entries");
    expect_started();
    if (auto const* const no = detail::rejection_of(s_, proposal)) [[unlikely]]
      return refuse(host, proposal.id, *no);
    detail::append_proposal(step_context<Config, Host>{s_, host, now}, proposal);
  }

  /// A leader begins a membership change; it or a later leader completes it (members.hpp). If
  /// newcomers of an earlier change are still catching up, the two changes are merged.
  template <log_host<core> Host>
    requires changes_members
  void step(basic_change_members<member_capacity> const& asked, instant now, Host& host) noexcept {
    expect_started();
    auto const next = first_configuration(s_.in_force.who, asked);
    if (auto const no = detail::rejection_of(s_, asked, next, checked<Config>::elections_meet, now))
      return refuse(host, asked.id, *no);
    [[maybe_unused]] auto const report = detail::report_changes(s_, host);
    step_context<Config, Host> node{s_, host, now};
    configure(node, *next);
    host.appended(asked.id, s_.in_force.at);
    replicate_to_all(node);
  }

  /// A leader starts a leadership transfer to the voter `order.to` or, if that is 0, to the
  /// responsive voter with the longest log.
  template <log_host<core> Host>
    requires changes_members
  void step(transfer_leadership const& order, instant now, Host& host) noexcept {
    expect_started();
    auto const no = detail::try_transfer(s_, order.to, now);
    if (no && order.id) refuse(host, *order.id, *no);
  }

  /// Reports the read index once a quorum has confirmed that the leader still led after the read
  /// arrived. Any other member asks its leader.
  template <log_host<core> Host>
    requires read_host<Host>
  void step(read_index const& read, instant now, Host& host) noexcept {
    auto const* const no = !is_running() ? &detail::rejections::has_stopped
                           : !s_.leader  ? &detail::rejections::lost_leader
                           : !s_.reads.waiting.push_back(read.id)
                               ? &detail::rejections::too_many_tickets
                               : nullptr;
    if (no != nullptr) return detail::refuse_read(host, read.id, *no, s_.leader);
    step_context<Config, Host> node{s_, host, now};
    leads() ? start_read(node) : start_follower_read(node);
  }

  /// A follower that has this entry shares the leader's log up to it, so it need not wait for the
  /// next append to commit it.
  template <log_host<core> Host>
  void step(commit_notice const& notice, instant now, Host& host) noexcept {
    if (!is_running() || s_.role != role::follower || notice.at.ballot != s_.term) return;
    [[maybe_unused]] auto const report = detail::report_changes(s_, host);
    step_context<Config, Host> node{s_, host, now};
    learn_commit(node, notice.at);
  }

  template <log_host<core> Host>
  void step(commit_allowed, instant now, Host& host) noexcept {
    [[maybe_unused]] auto const report = detail::report_changes(s_, host);
    step_context<Config, Host> node{s_, host, now};
    if (is_running() && leads() && advance_commit(s_, s_.log.last_index())) announce_commit(node);
  }

  /// Names the member that is wrong with the host.
  template <class Event, class Host>
    requires(!log_host<Host, core> || (std::same_as<Event, read_index> && !read_host<Host>))
  void step(Event const&, instant, Host&) noexcept {
    static_assert(sizeof(detail::log_host_report<Host, core>) != 0);
  }

  std::optional<instant> next_deadline() const noexcept { return s_.next_deadline(); }

  /// Returns a hash of the state. It omits the options other than `self`, the random generator, all
  /// times, the `has_replied` flags and the ReadIndex round number, and counts writes from the
  /// oldest outstanding one.
  std::uint64_t fingerprint() const noexcept {
    fingerprint_visitor visitor;
    visit(s_, visitor);
    elections_.visit(visitor, s_.role);
    return visitor.value();
  }

  char const* broken_invariant() const noexcept { return raft::broken_invariant(s_); }
  durable const& durable_upto() const& noexcept { return s_.writes.upto(); }
  durable durable_upto() const&& noexcept { return s_.writes.upto(); }

  log_index commit() const noexcept { return s_.commit; }
  bool leads() const noexcept { return s_.leads(); }
  /// Whether this node is a candidate or pre-candidate.
  bool campaigns() const noexcept { return s_.campaigns(); }
  /// Returns the latest configuration in the log, committed or not.
  basic_configuration<member_capacity> const& members() const& noexcept { return s_.in_force; }
  basic_configuration<member_capacity> members() const&& noexcept { return s_.in_force; }
  /// Returns the target of this leader's leadership transfer, or 0 if there is none.
  node_id successor() const noexcept { return leads() ? s_.successor : node_id{}; }
  /// Whether this node leads, had a reply from `node` within an election time-out, and has sent it
  /// all committed entries.
  bool keeps_up(node_id node, instant now) const noexcept {
    std::size_t const place = s_.in_force.who.place_of(node);
    return leads() && place < s_.member_count() && is_heard(s_, place, now) &&
           has_caught_up(s_, place);
  }
  /// Returns what a leader knows about each other member; nothing on other nodes.
  fixed_vector<follower_status, member_capacity> followers() const noexcept {
    return detail::followers_of(s_);
  }
  /// Whether this node leads but lacks a commit quorum of members for which `reaches(node)` holds.
  bool is_cut_off(auto const& reaches) const noexcept {
    return leads() && !synod_is_commit_quorum(s_.places_where([&](std::size_t place) {
             return place == s_.own_place() || reaches(s_.in_force.who.members[place].node);
           }));
  }
  /// For synod's nodes. `places` has one bit for each member.
  bool synod_is_commit_quorum(std::uint64_t places) const noexcept {
    auto const counts = [places](std::size_t place) { return log_index{places >> place & 1}; };
    return reached_by_quorum(s_, counts(s_.own_place()), counts) != log_index{};
  }
  synod::leadership leadership() const noexcept { return {s_.term, s_.leader, leads()}; }
  /// Whether a follower is being brought up to date by a snapshot: a newer snapshot would restart
  /// the transfer.
  bool sends_snapshot() const noexcept { return s_.sends_snapshot(); }
  /// Returns the full state, for observers and debugging.
  state<system, member_capacity> const& observe() const& noexcept { return s_; }
  state<system, member_capacity> observe() const&& noexcept { return s_; }

  /// Returns the run of entries whose payload must be sent with `m`, if any.
  static std::optional<entry_run> payload_of(message const& m) noexcept {
    auto const& read = messages::read(m);
    if (!read) return std::nullopt;
    return payload_in<member_capacity>(*read, elections::entries_also_in);
  }

  /// Returns the snapshot chunk whose bytes must be sent with `m`, if any.
  static std::optional<snapshot_chunk> chunk_of(message const& m) noexcept {
    auto const& read = messages::read(m);
    if (!read || read->type != message_type::snapshot) return std::nullopt;
    return chunk_in(*read);
  }

  /// For a forced recovery (service/go_on_alone.hpp): returns a stopped node's next term, and a
  /// hard state with that term and no vote.
  static entered_ballot next_ballot(hard_state const& stored) noexcept {
    ballot const term = next(term_and_vote::of(stored).term);
    return {term, term_and_vote{term, std::nullopt}.to_hard_state()};
  }

  friend bool operator==(core const&, core const&) = default;

  /// `id 2, follower of 1, term 5, log 3..17, commit 12`
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, core const& node) {
    out << node.s_;
    return out;
  }

 private:
  void expect_started() const noexcept {
    SYNOD_EXPECTS(s_.options.self != node_id{}, "raft: a step on a core that has not started");
  }
  bool is_running() const noexcept {
    expect_started();
    return s_.deadline.has_value();
  }
  SYNOD_NOINLINE void refuse(auto& host, ticket id, detail::rejection const& no) const noexcept {
    detail::refuse(host, id, no, detail::whom_to_ask(s_));
  }

  template <class Host>
  SYNOD_NOINLINE void handle_message(received<message> const& event, instant now,
                                     Host& host) noexcept {
    auto const& read = messages::read(event.message);
    auto const drop = [&](errc code, char const* what) {
      detail::report_drop(host, event.from, {code, what});
    };
    if (!read) [[unlikely]]
      return drop(errc::unknown, "raft: the message policy cannot read the message");
    if (event.from == s_.options.self) [[unlikely]]
      return drop(errc::duplicate, "raft: the sender has this node's ID");
    own_message const& f = *read;
    if (!plausible(f, event.entries, event.bytes, elections::entries_also_in)) [[unlikely]] {
      if (!detail::needs_no_omitted_field(f, event.entries, event.bytes, elections::entries_also_in,
                                          snapshot_reader<storage>))
        return drop(errc::refused, "raft: the message is malformed, or does not match its payload");
    }
    [[maybe_unused]] auto const report = detail::report_changes(s_, host);
    step_context<Config, Host> node{s_, host, now};
    bool const asks = f.type == message_type::vote || f.type == message_type::pre_vote;
    if (asks && !is_by_transfer(f) && in_lease(node)) return reject_vote(node, event.from, f);
    if (!snapshot_reader<storage> && f.type == message_type::snapshot)
      return drop(errc::refused, "raft: the storage cannot install a snapshot");
    if (s_.writes.full() && (f.term > s_.term || detail::needs_write(s_, f.type))) [[unlikely]]
      return detail::report_drop(host, event.from, detail::rejections::too_many_writes.why);
    if (f.term > s_.term && !names_next_term(f)) [[unlikely]]
      enter_term(node, f.term);
    if (f.type == message_type::append) return handle_append(node, event.from, f);
    if (is_reply(f.type)) return handle_reply(node, event.from, f);
    handle_request(node, event.from, f);
  }

  SYNOD_NOINLINE void count_own_vote(auto&& node) noexcept { elections_.on_persisted(node); }

  /// Handles all requests except appends. They are rare, so they are kept off the hot path.
  SYNOD_NOINLINE void handle_request(auto& node, node_id from, own_message const& f) noexcept {
    switch (f.type) {
      case message_type::pre_vote: return elections_.on_pre_vote(node, from, f);
      case message_type::vote: return elections_.on_vote(node, from, f);
      case message_type::confirm: return handle_confirm(node, from, f);
      case message_type::snapshot: return handle_snapshot(node, from, f);
      case message_type::read_index: return handle_read_index(node, from, f);
      default: return handle_timeout_now(node, from, f, elections_);
    }
  }

  /// A reply with a higher term only makes this node step down. A leader handles only current-term
  /// replies from members; late vote and pre-vote replies do not count for check-quorum.
  void handle_reply(auto& node, node_id from, own_message const& f) noexcept {
    if (node.hard_state_dirty) return node.write_hard_state();  // the reply had a higher term
    if (s_.role != role::leader) [[unlikely]]
      return handle_reply_to_follower(node, from, f);
    std::size_t const place = s_.in_force.who.place_of(from);
    if (f.term != s_.term || place == s_.member_count()) return;
    if (f.type == message_type::vote_reply || f.type == message_type::pre_vote_reply) return;
    s_.last_contact[place] = node.now;
    if (f.type == message_type::confirm_reply) s_.peers[place].resume_transfer();
    if (!s_.peers[place].has_replied) [[unlikely]] {
      // It may have restarted without entries that it had acknowledged.
      if (synod::detail::rejects_acknowledged(f, s_.peers[place])) s_.peers[place].match_index = {};
      s_.peers[place].has_replied = true;
    }
    if (f.type == message_type::append_reply) [[likely]] {
      handle_append_reply(node, place, f);
      return schedule_change(node);
    }
    if (f.type == message_type::snapshot_reply) return handle_snapshot_reply(node, place, f);
    if (f.type == message_type::confirm_reply) handle_confirm_reply(node, place, f);
  }

  SYNOD_NOINLINE void handle_reply_to_follower(auto& node, node_id from,
                                               own_message const& f) noexcept {
    if (f.type == message_type::read_index_reply) return handle_read_index_reply(node, f);
    if (!tells_of_removal(node, f)) return elections_.on_reply(node, from, f);
    node.stop({errc::removed, "this node was removed from its group", f.position.index.value});
  }

  state<system, member_capacity> s_;
  [[no_unique_address]] elections elections_;
};

}  // namespace synod::inline SYNOD_ABI::raft
