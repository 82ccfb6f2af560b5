// SPDX-License-Identifier: BSL-1.0
// One replica on a sharded node, and the rules by which it sleeps and wakes.
//
// A leader sleeps once it is idle and every connected member has its whole log. Its last heartbeat
// tells the followers, which then trust it for as long as its node stays connected. A replica
// without a leader sleeps while it could not win an election. A sleeping replica handles all events
// as usual; only its Raft timer is stopped.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/random.hpp"
#include "synod/node/detail/catch_up_watch.hpp"
#include "synod/node/detail/state_check_formats.hpp"
#include "synod/replica/replica.hpp"
#include "synod/shard/detail/group_core.hpp"
#include "synod/shard/detail/group_machine.hpp"
#include "synod/shard/detail/group_messages.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

/// None of these may call the group.
class group_owner {
 public:
  /// True for the node itself.
  virtual bool is_up(node_id node) const = 0;
  /// Whether a program from before `history_version` may still get a replica.
  virtual bool has_older_peers() const = 0;
  virtual void send(group_message const&) = 0;
  virtual void on_answer(ticket, answer const&) noexcept = 0;
  /// The replica has just applied a marker of the state check. It may still be starting.
  virtual void on_marker(group_id, log_index, std::uint64_t token, group_sessions const&) = 0;

 protected:
  ~group_owner() = default;
};

class hosted_group {
  struct sender {
    hosted_group* group;
    void send(node_id to, raft::message const& body, payload attached) const noexcept {
      group->send(to, body, attached);
    }
  };
  struct events {
    hosted_group* group;
    void on_answer(ticket id, answer const& what) const noexcept {
      group->owner_.on_answer(id, what);
    }
    void applied(log_index index, byte_view command, group_sessions const& state) const noexcept {
      if (!command.empty()) group->on_applied(index, command, state);
    }
    bool has_older_peers() const { return group->owner_.has_older_peers(); }
    void restored(log_index, group_sessions const&) const noexcept { group->check.is_due = true; }
  };

 public:
  using replica_type = synod::replica<group_core, sender, group_sessions, events>;

  /// For the `group_checker`.
  struct check_status {
    bool is_due = false;              ///< the state may have changed since it was last hashed
    ballot requested_in;              ///< the term whose leader was asked for a marker
    std::optional<instant> deadline;  ///< of the state that was hashed
  } check;

  hosted_group(group_id group, group_log& stored, group_owner& owner) noexcept
      : id_(group), log_(stored), owner_(owner) {}
  hosted_group(hosted_group const&) = delete;
  hosted_group& operator=(hosted_group const&) = delete;

  /// A preferred leader campaigns as soon as a quorum is connected, until it has seen a leader.
  error start(raft::options const& core, replica_options const& options, group_sessions initial,
              bool is_preferred, instant now) {
    auto started = replica_type::start({core, &controls_}, log_, {this}, std::move(initial),
                                       events_, now, options);
    if (!started) return started.error();
    replica_.emplace(std::move(started).value());
    is_preferred_ = is_preferred;
    update_sleep(now);
    return {};
  }

  group_id id() const noexcept { return id_; }
  replica_type& replica() noexcept { return *replica_; }
  replica_type const& replica() const noexcept { return *replica_; }
  group_state const& state() const noexcept { return replica_->machine().inner().state(); }
  group_log& log() noexcept { return log_; }
  auto const& raft_state() const noexcept { return replica_->core().observe(); }
  membership const& members() const noexcept { return raft_state().in_force.who; }
  node_id self() const noexcept { return raft_state().options.self; }
  bool leads() const noexcept { return replica_->core().leads(); }
  bool is_asleep() const noexcept { return controls_.clock.is_paused(); }
  bool has_applied_all() const noexcept {
    return replica_->applied() == raft_state().log.last_index();
  }
  std::uint64_t log_bytes() const noexcept {
    return log_.base().index < log_.last() ? log_.bytes_of(next(log_.base().index), log_.last())
                                           : 0;
  }
  bool sends_snapshot_to(node_id member) const noexcept {
    std::size_t const place = members().place_of(member);
    return leads() && place < members().members.size() && is_up(member) &&
           raft_state().peers[place].state == replication_state::snapshot;
  }

  bool reaches_majority() const {
    int margin = 0;
    for (group_member const& member : members().members) {
      if (member.incoming) margin += is_up(member.node) ? 1 : -1;
    }
    return margin > 0;
  }
  /// Why this voter has not been able to serve since it started, or for longer than an election
  /// takes; empty if it has.
  std::string unready(instant now) const {
    if (!unready_from_ || now < *unready_from_ || !raft_state().is_voter()) return {};
    return catch_up_.unready(*replica_, now);
  }

  /// Call it before a request. A leader stays awake for at least `span`.
  void wake(duration span, instant now) {
    if (leads()) awake_until_ = now + span;
    ask_for_heartbeat();
    is_quiesced_ = false;
    update_sleep(now);
  }

  void receive(group_message const& message, instant now) {
    if (message.signal == sleep_signal::wake) {
      is_quiesced_ = false;
      return update_sleep(now);
    }
    raft::message const& body = message.body;
    if (outranks(message)) return;
    if (body.type == raft::message_type::pre_vote || body.type == raft::message_type::vote) {
      end_restart_lease(now);
      ask_for_heartbeat();
    }
    replica_->receive(message.from, body, message.attached, now);
    catch_up_.received(*replica_, body, controls_.clock.read(now));
    if (!is_reply(body.type) && (leads() || raft_state().leader == message.from)) {
      is_quiesced_ = message.signal == sleep_signal::sleep && body.term == raft_state().term &&
                     body.position.index == raft_state().commit;
    }
    update_sleep(now);
  }

  /// Returns whether the node has a member of this group.
  bool on_peer_change(node_id node, instant now) {
    if (SYNOD_MUTANT(sleeper_ignores_lost_leader, false, is_quiesced_ && !leads())) return false;
    bool is_member = raft_state().leader && node_of(*raft_state().leader) == node;
    for (group_member const& member : members().members) {
      if (node_of(member.node) != node) continue;
      is_member = true;
      check.requested_in = {};  // the request may have been lost
      if (is_up(member.node)) continue;
      controls_.lost = member.node;
      replica_->poll(now);
    }
    if (is_member) update_sleep(now);
    return is_member;
  }

  void on_timer(instant now) {
    std::optional<instant> const heartbeat = replica_->core().next_deadline();
    is_announcing_sleep_ =
        leads() && heartbeat && *heartbeat <= now && awake_until_ <= now && is_idle(now);
    if (is_announcing_sleep_) is_quiesced_ = true;
    replica_->poll(now);
    is_announcing_sleep_ = false;
    update_sleep(now);
  }

  /// A leader logs that all nodes know `history_version`, and then an era unless `floor` is 0.
  void advance_history(std::uint64_t floor, instant now) {
    group_sessions const& state = replica_->machine();
    bool const is_old = state.protocol() < history_version;
    if ((!is_old && floor <= state.era_floor()) || !leads() || owner_.has_older_peers() ||
        group_sessions::history_access::awaits_initial_state(state))
      return;
    if (!has_applied_all() && now < repeat_history_at_) return;
    repeat_history_at_ = now + seconds(1);
    auto const entry = is_old ? machine::framed_command(machine::session_protocol{history_version})
                              : machine::framed_command(machine::detail::session_era{floor});
    replica_->propose({entry, 1}, now);
  }

  /// Call it at the end of each turn in which the replica was used.
  void end_turn(instant now, std::uint64_t spare_disk) {
    catch_up_.set_spare_disk(spare_disk);
    catch_up_.turn(*replica_, controls_.clock.read(now));
    if (catch_up_.is_ready(*replica_)) {
      unready_from_.reset();
    } else if (!unready_from_) {
      unready_from_ = now + duration{2 * raft_state().options.election_timeout.ns};
    }
    update_sleep(now);
  }

 private:
  bool is_up(node_id member) const { return owner_.is_up(node_of(member)); }

  void on_applied(log_index index, byte_view command, group_sessions const& state) noexcept {
    auto const verb = static_cast<machine::session_verb>(command.front());
    if (verb == machine::session_verb::request || verb == machine::session_verb::era) {
      check.is_due = true;
    } else if (verb == machine::session_verb::advance) {
      if (check.deadline && *check.deadline <= state.now()) check.is_due = true;
    } else if (auto const token = adapters::detail::marker_token(command)) {
      check.requested_in = {};
      owner_.on_marker(id_, index, *token, state);
    }
  }

  void send(node_id to, raft::message const& body, payload attached) {
    if (!is_up(to)) return;
    bool const is_heartbeat = body.type == raft::message_type::append && body.count == 0;
    if (!is_reply(body.type) && !is_announcing_sleep_) is_quiesced_ = false;
    auto const signal =
        is_announcing_sleep_ && is_heartbeat ? sleep_signal::sleep : sleep_signal::none;
    owner_.send({id_, self(), to, signal, body, attached});
  }

  /// A sleeping follower restarts its election timer, and its leader must show that it still leads.
  void ask_for_heartbeat() {
    if (!is_quiesced_ || leads() || !raft_state().leader) return;
    is_quiesced_ = false;
    owner_.send({id_, self(), *raft_state().leader, sleep_signal::wake, {}, {}});
  }

  void update_sleep(instant now) {
    auto const& s = raft_state();
    is_quiesced_ = is_quiesced_ && s.leader && (leads() ? is_idle(now) : is_up(*s.leader));
    if (s.leader) is_preferred_ = false;
    bool const sleeps = s.leader ? is_quiesced_ : !could_win();
    if (is_preferred_ && is_asleep() && !sleeps && s.deadline) {
      controls_.clock.skip(*s.deadline - controls_.clock.read(now), now);
    }
    controls_.clock.set_paused(sleeps, now);
  }

  /// Whether a leader's heartbeats would achieve nothing.
  bool is_idle(instant now) const {
    auto const& s = raft_state();
    log_index const last = s.log.last_index();
    if (s.commit != last || s.writes.outstanding() != 0 || !s.reads.waiting.empty() ||
        s.successor != node_id{})
      return false;
    for (std::size_t place = 0; place < s.member_count(); ++place) {
      if (place == s.own_place() || !is_up(members().members[place].node)) continue;
      if (!s.peers[place].has_replied || s.peers[place].match_index != last) return false;
    }
    if (!s.all_vote && raft::next_configuration(s, controls_.clock.read(now))) return false;
    return !replica_->core().is_cut_off([this](node_id member) { return is_up(member); });
  }

  bool could_win() const { return reaches_majority() && raft_state().is_voter(); }

  /// A restarted core refuses votes for an election timeout, which never ends on a stopped clock.
  void end_restart_lease(instant now) {
    auto const& s = raft_state();
    if (!s.has_restarted || !s.deadline) return;
    duration const left = (*s.deadline + s.options.election_timeout) -
                          (controls_.clock.read(now) + s.randomized_election_timeout);
    controls_.clock.skip(left, now);
  }

  /// When many groups fail over at once, a turn outlasts the delay that separates the followers'
  /// pre-votes. Of two that cross, only one is granted, or the vote would split.
  bool outranks(group_message const& rival) const {
    auto const& s = raft_state();
    return rival.body.type == raft::message_type::pre_vote && s.role == raft::role::pre_candidate &&
           s.quick_elections != 0 && rival.body.term == next(s.term) &&
           rival.body.position == s.log.last() && !is_asleep() &&
           mix64(mix64(id_) ^ self().value) > mix64(mix64(id_) ^ rival.from.value);
  }

  group_id id_;
  group_log& log_;
  group_owner& owner_;
  events events_{this};
  core_controls controls_;
  std::optional<replica_type> replica_;
  adapters::detail::catch_up_watch catch_up_;
  std::optional<instant> unready_from_ = instant{};
  instant awake_until_;
  instant repeat_history_at_;  // a proposal may be dropped
  bool is_preferred_ = false;
  bool is_quiesced_ = false;  // the leader's last request was a heartbeat with `sleep`
  bool is_announcing_sleep_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
