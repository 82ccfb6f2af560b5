// SPDX-License-Identifier: BSL-1.0
// CASPaxos: a register that a group of nodes agrees on, without a log and without a leader
// (Rystsov, "CASPaxos: Replicated State Machines without logs", 2018).
//
// Every change is a round of single-decree Paxos that does not end with the first value: who has
// the promises of a quorum takes the highest-numbered value that it is told, changes it, and has
// the result accepted. Reading is a change that changes nothing; it is written all the same, since
// a value that a node was told need not be chosen.
//
// An acceptor that accepts a proposal promises the next number of the same proposer with it. So a
// node that changes the register again needs one round trip, and each node one write, until another
// proposer comes between (the paper's one-round-trip optimisation).
//
// How the acceptors change, and how a register is erased, is told in configuration.hpp.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/reply.hpp"
#include "synod/base/result.hpp"
#include "synod/caspaxos/configuration.hpp"
#include "synod/caspaxos/detail/admission.hpp"
#include "synod/caspaxos/message.hpp"
#include "synod/caspaxos/record.hpp"
#include "synod/consensus/detail/host_hooks.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/detail/record_store.hpp"
#include "synod/consensus/log.hpp"
#include "synod/paxos/proposer.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI::caspaxos {

struct options {
  node_id self;
  membership who{};                          ///< the founders; the same at every start
  std::uint64_t seed = 0;                    ///< of the waits; another one at each node
  any_duration timeout = milliseconds(100);  ///< the least wait for the answers of a quorum
  any_duration backoff = milliseconds(5);    ///< the least wait after a conflict: a few round trips
  bool joins = false;  ///< it is no founder, and `who` are some nodes that it can ask
  /// Tells this register from erased ones of the same name, whose messages may still be on their
  /// way: higher than theirs, the same at all nodes, and for ever.
  std::uint64_t age = 0;

  friend bool operator==(options const&, options const&) = default;
};

/// What became of a change: done, with the value that it made; not done (`timed_out`, `overloaded`,
/// `not_running`); or unknown.
template <class Value>
struct changed {
  ticket id;
  reply<Value> answer;
};

/// The first event of a core from `bootstrap`, which then writes its record.
struct bootstrapped {};

/// One node of a register: a `protocol`. It begins as `Value{}`. `Change` is called with the value
/// and returns the next one; it may be called several times, and takes effect once at most. `Value`
/// and `Change` copy and work without an exception. A step is linear in the number of nodes.
///
/// It works on one change at a time; a second one is `overloaded`. `replicated_register` lets them
/// wait. It speaks to itself as to everyone else, through `send`.
template <std::regular Value, std::regular Change, class Quorum = majority>
  requires reflected<Value>
class core {
  using versioned = caspaxos::versioned<Value>;

 public:
  using message = caspaxos::message<Value>;
  using batch = record<Value>;
  using decision = changed<Value>;
  using options = caspaxos::options;
  using recovered = recovered_record<record<Value>>;
  struct request {
    ticket id;
    Change change{};
    instant until;  ///< when the client no longer waits
    /// In place of `change`: these voters become the acceptors. Nobody: the register is erased.
    std::optional<membership> members{};

    friend bool operator==(request const&, request const&) = default;
  };

  core() = default;

  /// Errors: `bad_option` (not all of `who` vote; a founder is not among them; no time-out or
  /// backoff), `bad_recovered` (no node can have written this; it is of another age; a founder
  /// `joins`; the store is empty, and the node does not join).
  static result<core> start(options const& o, recovered const& r, instant) noexcept {
    result<core> made = make(o, r);
    bool const is_lost = !o.joins && r.record == batch{};
    if (made && is_lost) return synod::detail::register_store_is_empty;
    return made;
  }
  /// In place of a founder's first `start`; follow it with `step(bootstrapped{})`. Errors: those of
  /// `start`, `bad_option` (the node joins) and `not_empty`.
  static result<core> bootstrap(options const& o, recovered const& r, instant) noexcept {
    if (o.joins) return error{errc::bad_option, "caspaxos: a node that joins calls `start`"};
    if (r.record != batch{})
      return error{errc::not_empty, "caspaxos: the store already has a register; call `start`"};
    return make(o, r);
  }

  template <effect_sink<core> Host>
  void step(bootstrapped, instant, Host& host) noexcept {
    if (is_running() && !writes_.full()) write(host);
  }

  template <effect_sink<core> Host>
  void step(request const& asked, instant now, Host& host) noexcept {
    SYNOD_EXPECTS(!asked.members || are_successors(*asked.members),
                  "caspaxos: all members must be voters");
    if (!is_running() || is_too_late_for(asked)) {
      return host.decided({asked.id, call_status::not_running});
    }
    if (change_) return host.decided({asked.id, call_status::overloaded});
    if (asked.until <= now) return host.decided({asked.id, call_status::timed_out});
    change_ = asked;
    bool const is_promised = proposer_.may_propose();
    if (is_promised && is_member() && !asked.members) return propose(now, host);
    prepare(now, host);
  }

  template <effect_sink<core> Host>
  void step(timer_expired, instant now, Host& host) noexcept {
    if (!is_running() || !change_) return;
    if (change_->until <= now) return finish(given_up(call_status::timed_out), host);
    if (retry_at_ <= now) prepare(now, host);
  }

  template <effect_sink<core> Host>
  void step(received<message> const& arrived, instant now, Host& host) noexcept {
    message const& m = arrived.message;
    node_id const from = arrived.from;
    if (!is_running() || !is_possible(m)) return;
    if (m.config.age != config_.age) return;
    if (m.config.epoch > config_.epoch) return catch_up(from, m, now, host);
    if (m.config.epoch < config_.epoch) send(from, own_epoch(), writes_.nothing(), host);
    if (m.config != config_) return;
    switch (m.phase) {
      case phase::prepare: return on_prepare(from, m, host);
      case phase::promise: return on_promise(from, m, now, host);
      case phase::accept: return on_accept(from, m, host);
      case phase::accepted: return on_accepted(config_.who.place_of(from), m, now, host);
      case phase::reject: return on_reject(m, now);
      case phase::epoch: return;
    }
  }

  template <effect_sink<core> Host>
  void step(persisted const& p, instant, Host&) noexcept {
    if (is_running()) writes_.persisted(p.done);
  }

  template <effect_sink<core> Host>
  void step(write_failed const&, instant, Host& host) noexcept {
    if (is_running()) stop({errc::write_failed, "caspaxos: a write failed"}, host);
  }

  /// Names the member that is wrong with the host.
  template <class Event, class Host>
    requires(!effect_sink<Host, core>)
  void step(Event const&, instant, Host&) noexcept {
    static_assert(sizeof(synod::detail::host_report<Host, core>) != 0);
  }

  std::optional<instant> next_deadline() const noexcept {
    return change_ ? std::optional{std::min(retry_at_, change_->until)} : std::nullopt;
  }
  durable const& durable_upto() const noexcept { return writes_.upto(); }
  char const* broken_invariant() const noexcept {
    bool const is_torn = acceptor_.accepted && acceptor_.accepted->number > acceptor_.promised;
    return is_torn ? "accepted above what was promised" : nullptr;
  }

  std::uint64_t fingerprint() const noexcept {
    std::uint64_t h = life().value;
    auto const fold = [&h](auto const&... part) {
      ((h = mix64(h + splitmix64::increment + synod::fingerprint(part))), ...);
    };
    fold(acceptor_, proposer_.number(), proposer_.promises().mask(), proposer_.highest());
    fold(written_, accepted_.yes().mask(), first_, changed_in_, answer_, highest_round_);
    fold(change_ ? change_->id.value : 0, change_.has_value(), is_written_, stopped_);
    fold(writes_.outstanding(), writes_.early(), config_, successors_heard_.mask());
    return h;
  }

  /// What it has promised and accepted, as of the last write issued.
  paxos::acceptor<versioned> const& acceptor_state() const& noexcept { return acceptor_; }
  paxos::acceptor<versioned> acceptor_state() const&& { return acceptor_; }
  /// The latest configuration that it has heard of.
  configuration const& config() const& noexcept { return config_; }
  configuration config() const&& { return config_; }
  /// Whether it works on a change.
  bool is_busy() const noexcept { return change_.has_value(); }

  friend bool operator==(core const&, core const&) = default;

 private:
  static result<core> make(options const& o, recovered const& r) noexcept {
    if (error const bad = synod::detail::check_register_start(o, r.record); bad.code != errc::ok)
      return bad;
    core made;
    made.acceptor_ = r.record.acceptor();
    made.config_ = r.record.config(o.who);
    if (made.config_.epoch == 0) made.config_ = {o.age, o.joins ? 0u : 1u, o.who};
    if (made.broken_invariant() != nullptr || !is_possible(made.config_, made.acceptor_.accepted)) {
      return error{errc::bad_recovered, "caspaxos: no node can have written this record"};
    }
    if (made.config_.age != o.age) {
      return error{errc::bad_recovered, "caspaxos: the record is of another age", made.config_.age};
    }
    made.options_ = o;
    made.writes_ = write_ledger{r.life};
    made.timeouts_ = paxos::retry_timer{o.timeout, synod::detail::seed_of_node(o.seed, o.self)};
    made.conflicts_ = paxos::retry_timer{o.backoff, ~synod::detail::seed_of_node(o.seed, o.self)};
    return made;
  }

  synod::life life() const noexcept { return writes_.latest().life; }
  bool is_running() const noexcept {
    SYNOD_EXPECTS(life() != synod::life{}, "caspaxos: a core that has not started was stepped");
    return !stopped_;
  }
  std::size_t members() const noexcept { return config_.who.members.size(); }
  bool is_member() const noexcept { return config_.who.find(options_.self) != nullptr; }
  static bool erases(request const& r) noexcept { return r.members && r.members->members.empty(); }
  bool is_too_late_for(request const& r) const noexcept { return config_.is_erased && !erases(r); }
  proposal_number next_number(std::uint64_t ahead) noexcept {
    highest_round_ = std::max(highest_round_, acceptor_.promised.round) + ahead;
    return {highest_round_, options_.self, life()};
  }
  void write(auto& host) noexcept {
    bool const is_implied = !options_.joins && config_ == configuration{0, 1, options_.who};
    host.write(batch::of(acceptor_, config_, is_implied), writes_.issue());
  }
  void send(node_id to, message m, write_id needs, auto& host) const noexcept {
    m.config = config_;
    host.send(to, {m, needs});
  }
  // To the acceptors, and to `others`.
  void send_all(message const& m, auto& host, membership const& others = {}) const noexcept {
    for (group_member const& one : config_.who.members) send(one.node, m, writes_.nothing(), host);
    for (group_member const& one : others.members) {
      if (config_.who.find(one.node) == nullptr) send(one.node, m, writes_.nothing(), host);
    }
  }

  void stop(error why, auto& host) noexcept {
    stopped_ = true;
    if (change_) finish(given_up(call_status::not_running), host);
    host.stopped(why);
  }

  // --- the proposer ---

  // A node that makes one change after another has a proposal on its way, and a promise for the
  // next one with it. This number is above both: otherwise the one with the higher id would nearly
  // always win.
  void prepare(instant now, auto& host) noexcept {
    proposer_ = {next_number(3), members()};
    await_answers(proposer_.number(), now);
    bool const is_outside = config_.epoch == 0 || (!is_member() && !change_->members);
    if (is_outside) return send_all(own_epoch(), host);  // a later epoch may have it
    successors_heard_ = {};
    send_all({phase::prepare, proposer_.number(), {}, acceptor_.accepted}, host,
             change_->members.value_or(membership{}));
  }

  void on_promise(node_id from, message const& m, instant now, auto& host) noexcept {
    if (std::size_t const place = config_.who.place_of(from); place < members()) {
      proposer_.promised(place, m.number, m.proposal);
    }
    if (!change_ || m.number != proposer_.number()) return;
    if (change_->members) successors_heard_.insert(change_->members->place_of(from));
    bool const is_ready = change_->members ? synod::detail::have_successors_answered<Quorum>(
                                                 config_.who, *change_->members, successors_heard_)
                                           : is_member();
    if (is_ready && proposer_.may_propose()) propose(now, host);
  }

  // The last value of an epoch is proposed as it is, and the change waits for the next epoch.
  void propose(instant now, auto& host) noexcept {
    proposal_number const number = proposer_.number();
    versioned latest = proposer_.highest() ? proposer_.highest()->value : versioned{};
    if (!latest.successors) {
      if (!change_->members) {
        apply_change(latest, number);
      } else {
        if (!config_.is_erased && change_->members != config_.who) {
          latest.successors = change_->members;
        }
        answer_ = latest.value;
      }
      if (first_.round == 0) first_ = number;
    }
    written_ = {number, latest};
    accepted_ = tally{commit_quorum<Quorum>(members())};
    is_written_ = true;
    proposer_ = {next_number(1), members()};
    await_answers(number, now);
    send_all({phase::accept, number, proposer_.number(), written_}, host);
  }

  // Changes the value, unless it has this change already: then an earlier proposal of this node
  // went further than it seemed, and its value only has to be accepted by a quorum.
  void apply_change(versioned& latest, proposal_number const& number) noexcept {
    proposal_number& changed_in = latest.changed_in[config_.who.place_of(options_.self)];
    bool const has_it = first_.round != 0 && changed_in >= first_ && changed_in.life == life();
    if (!has_it) {
      latest.value = change_->change(latest.value);
      changed_in = changed_in_ = number;
      answer_ = latest.value;
    } else if (changed_in != changed_in_) {
      answer_.reset();  // that of an earlier attempt, which nobody remembers
    }
  }

  // An acceptance is a promise for the next number as well.
  void on_accepted(std::size_t from, message const& m, instant now, auto& host) noexcept {
    if (from == members() || m.number != written_.number) return;
    proposer_.promised(from, m.next, written_);
    if (accepted_.vote(from, true) != verdict::won) return;
    if (written_.value.successors) return end_epoch(now, host);
    bool const needs_all = config_.is_erased;
    if (!is_written_ || (needs_all && accepted_.yes().size() < members())) return;
    finish(answer_ ? reply<Value>{*answer_} : call_status::unknown, host);
  }

  // Another proposer is ahead. The attempt may succeed all the same; if not, the next one begins
  // soon, and above that number.
  void on_reject(message const& m, instant now) noexcept {
    highest_round_ = std::max(highest_round_, m.number.round);
    bool const is_own = m.number.proposer == options_.self && m.number.life == life();
    if (is_own || m.number < attempt_) return;
    attempt_ = m.number;  // one conflict an attempt
    retry_at_ = std::min(retry_at_, conflicts_.next(now));
  }

  void await_answers(proposal_number const& attempt, instant now) noexcept {
    attempt_ = attempt;
    retry_at_ = timeouts_.next(now);
  }

  // Once a proposal has left, nobody can call it back.
  reply<Value> given_up(call_status not_done) const noexcept {
    bool const has_left = first_.round != 0;
    return has_left ? call_status::unknown : not_done;
  }

  void finish(reply<Value> const& answer, auto& host) noexcept {
    ticket const id = change_->id;
    change_.reset();
    answer_.reset();
    first_ = {};
    is_written_ = false;
    timeouts_.reset();
    conflicts_.reset();
    host.decided({id, answer});
  }

  // --- from one epoch to the next ---

  message own_epoch() const noexcept { return {phase::epoch, {}, {}, acceptor_.accepted}; }

  // Its last value is chosen.
  void end_epoch(instant now, auto& host) noexcept {
    if (config_.epoch == max_epoch) {
      return stop({errc::exhausted, "caspaxos: no epoch is left"}, host);
    }
    if (writes_.full()) return;
    configuration const ended = config_;
    enter(next_configuration(ended, *written_.value.successors),
          paxos::proposal<versioned>{{}, first_value(ended, written_.value)});
    write(host);
    send_all(own_epoch(), host, ended.who);
    resume(ended.epoch, now, host);
  }

  void catch_up(node_id from, message const& m, instant now, auto& host) noexcept {
    bool const asks = m.phase == phase::prepare || m.phase == phase::accept;
    if ((!asks && m.phase != phase::epoch) || writes_.full()) return;
    std::uint64_t const before = config_.epoch;
    if (before == 0 && !m.config.is_erased) {
      if (m.config.who.find(options_.self) != nullptr)
        return stop(synod::detail::register_member_lost_its_store, host);
      // Only `change_members` ends this state: a peer that lags behind does not know every member.
      if (m.phase != phase::prepare && !(change_ && change_->members)) return;
    }
    enter(m.config, m.proposal);
    // Each of the three writes the record: a request names a number above that of its proposal.
    if (m.phase == phase::prepare) on_prepare(from, m, host);
    if (m.phase == phase::accept) on_accept(from, m, host);
    if (m.phase == phase::epoch) write(host);
    resume(before, now, host);
  }

  // It has promised nothing there, so it may accept any proposal. What it was promised is void.
  void enter(configuration const& later,
             std::optional<paxos::proposal<versioned>> const& held) noexcept {
    config_ = later;
    acceptor_ = {};
    if (held) acceptor_.accept(*held);
    proposer_ = {};
    written_ = {};
  }

  // The change goes on in the new epoch, unless it might take effect twice: a value forgets the
  // changes of a node that leaves. For one of the members, what follows is the paper's identity
  // transition, after which the old acceptors are not needed.
  void resume(std::uint64_t epoch_before, instant now, auto& host) noexcept {
    if (!change_) return;
    bool const has_stayed = is_member() && config_.epoch == epoch_before + 1;
    bool const may_repeat = change_->members ? change_->members == config_.who : has_stayed;
    if (is_too_late_for(*change_) || (first_.round != 0 && !may_repeat && !erases(*change_))) {
      return finish(given_up(call_status::not_running), host);
    }
    prepare(now, host);
  }

  // --- the acceptor ---

  void on_prepare(node_id from, message const& m, auto& host) noexcept {
    if (rejects(from, m.number, host) || writes_.full()) return;
    if (m.number != acceptor_.promised) {
      acceptor_.prepare(m.number);
      write(host);
    }
    send(from, {phase::promise, m.number, {}, acceptor_.accepted}, writes_.latest(), host);
  }

  void on_accept(node_id from, message const& m, auto& host) noexcept {
    if (m.proposal != acceptor_.accepted || acceptor_.promised < m.next) {
      if (rejects(from, m.number, host) || writes_.full()) return;
      acceptor_.accept(*m.proposal);
      acceptor_.prepare(m.next);
      write(host);
    }
    send(from, {phase::accepted, m.number, m.next}, writes_.latest(), host);
  }

  bool rejects(node_id from, proposal_number const& n, auto& host) noexcept {
    if (n >= acceptor_.promised) return false;
    send(from, {phase::reject, acceptor_.promised}, writes_.nothing(), host);
    return true;
  }

  options options_;
  write_ledger writes_;
  paxos::acceptor<versioned> acceptor_;  // as of the last write issued
  configuration config_;

  paxos::proposer<versioned, Quorum> proposer_;         // of the next proposal
  paxos::proposal<versioned> written_;                  // the last one
  tally<decltype(commit_quorum<Quorum>(0))> accepted_;  // by whom
  bool is_written_ = false;                             // it has the change under way

  std::optional<request> change_;
  proposal_number first_;        // the first proposal that had it; none: nobody can know of it
  proposal_number changed_in_;   // the last one in which the value was changed
  std::optional<Value> answer_;  // what that made of it
  voter_set successors_heard_;   // in this attempt, by place in `change_->members`

  std::uint64_t highest_round_ = 0;  // that it has used or been told of
  proposal_number attempt_;          // what acceptors are asked for; or the higher one they told
  instant retry_at_;
  paxos::retry_timer timeouts_;
  paxos::retry_timer conflicts_;
  bool stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::caspaxos
