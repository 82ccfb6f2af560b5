// SPDX-License-Identifier: BSL-1.0
// One replica on a sharded node, and the rules by which it sleeps and wakes.
//
// A leader sleeps once it is idle and every connected member has its whole log. Its last heartbeat
// tells the followers, which then trust it for as long as its node stays connected. A replica
// without a leader sleeps while it could not win an election. A sleeping replica handles all events
// as usual; only its Raft timer is stopped.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/replica/replica.hpp"
#include "synod/runtime/node/hosted_group.hpp"
#include "synod/runtime/shard/machine/group_machine.hpp"
#include "synod/runtime/shard/node/group_core.hpp"
#include "synod/runtime/shard/node/group_messages.hpp"
#include "synod/runtime/shard/node/shard_workers.hpp"
#include "synod/runtime/shard/node/version_proposer.hpp"
#include "synod/runtime/wire/peer_frames.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// None of these may call the group.
class group_owner {
 public:
  /// True for the node itself.
  virtual bool is_up(node_id node) const = 0;
  virtual void send(group_message const&) = 0;
  virtual runtime::link_lanes const* link_to(node_id node) const = 0;
  virtual void on_answer(ticket, answer const&) noexcept = 0;
  /// A background worker has changed the replica.
  virtual void on_progress(group_id) = 0;
  virtual instant now() const = 0;
  virtual cluster_clock const& clock() const = 0;
  /// See `version_goal`.
  virtual bool has_left_old_releases() const = 0;
  virtual std::unique_ptr<runtime::state_hasher<group_machine>> make_hasher() = 0;
  virtual std::unique_ptr<runtime::snapshot_worker> make_worker(
      group_id, runtime::snapshot_target<group_sessions>&) = 0;

 protected:
  ~group_owner() = default;
};

class shard_replica final
    : public runtime::hosted_group<shard_replica, group_core, group_sessions> {
 public:
  shard_replica(group_id group, group_log& stored, group_owner& owner) noexcept
      : hosted_group(group, stored), owner_(owner) {}

  // As last told to the node.
  std::optional<log_index> known_applied;
  ballot led_term;
  std::optional<std::uint64_t> checked_era;
  version_proposer versions;

  /// A preferred leader campaigns as soon as a quorum is connected, until it has seen a leader.
  error start(raft::options const& core, replica_options const& options, group_sessions initial,
              bool is_preferred, instant now) {
    error const failed = start_replica({core, &clock_}, options, std::move(initial), now);
    is_preferred_ = is_preferred;
    if (failed.code == errc::ok) update_sleep(now);
    return failed;
  }

  group_state const& state() const noexcept { return replica_->machine().inner().state(); }
  auto const& raft_state() const noexcept { return replica_->core().observe(); }
  membership const& members() const noexcept { return raft_state().in_force.who; }
  node_id self() const noexcept { return raft_state().options.self; }
  bool is_asleep() const noexcept { return clock_.is_paused(); }
  bool has_applied_all() const noexcept {
    return replica_->applied() == raft_state().log.last_index();
  }
  std::uint64_t log_bytes() const noexcept {
    log_index const base = log().base().index;
    return base < log().last() ? log().bytes_of(next(base), log().last()) : 0;
  }
  /// The shared log is in memory, so a follower that is catching up holds it.
  log_index needed_by_none() const noexcept {
    log_index upto = replica_->applied();
    for (std::size_t place = 0; leads() && place < raft_state().member_count(); ++place) {
      progress const& peer = raft_state().peers[place];
      if (peer.has_replied) upto = std::min(upto, peer.match_index);
    }
    return upto;
  }
  /// Whether it accepts queries as a follower.
  bool serves_reads() const noexcept {
    return replica_->settings().follower_reads && raft_state().is_voter() &&
           catch_up_.is_ready(*replica_);
  }
  bool sends_snapshot_to(node_id member) const noexcept {
    std::size_t const place = members().place_of(member);
    return leads() && place < members().members.size() && is_up(member) &&
           raft_state().peers[place].state == replication_state::snapshot;
  }

  bool reaches_majority() const {
    return has_quorum(members(), [this](node_id member) { return is_up(member); });
  }
  /// Why this voter has not been able to serve since it started, or for longer than an election
  /// takes; empty if it has.
  std::string unready(instant now) const {
    if (!unready_from_ || now < *unready_from_ || !raft_state().is_voter()) return {};
    return catch_up_.unready(*replica_, now);
  }

  /// Call it before a request. A leader stays awake for at least `span`.
  void wake(duration span, instant now) {
    note_sleeping_leader(now);
    if (leads()) awake_until_ = now + span;
    ask_for_heartbeat();
    is_quiesced_ = false;
    update_sleep(now);
  }

  void receive(group_message const& message, instant now) {
    note_sleeping_leader(now);
    if (message.signal == sleep_signal::wake) {
      is_quiesced_ = false;
      return update_sleep(now);
    }
    if (message.signal == sleep_signal::forwarded) return receive_forwarded(message, now);
    raft::message const& body = message.body;
    if (outranks(message)) return;
    if (body.type == raft::message_type::pre_vote || body.type == raft::message_type::vote) {
      end_restart_lease(now);
      ask_for_heartbeat();
    }
    // A leader resends what was acknowledged only if the first reply on a connection rejects it.
    if (shows_lost_entries(message)) replica_->disconnected(message.from, now);
    replica_->receive(message.from, body, message.attached, now);
    catch_up_.received(*replica_, body, now);
    if (!raft::is_reply(body.type) && (leads() || raft_state().leader == message.from)) {
      is_quiesced_ = message.signal == sleep_signal::sleep && body.term == raft_state().term &&
                     body.position.index == raft_state().commit;
    }
    update_sleep(now);
  }

  /// Returns whether the node has a member of this group.
  bool on_peer_change(node_id node, instant now) {
    note_sleeping_leader(now);
    bool is_member = raft_state().leader && node_of(*raft_state().leader) == node;
    for (group_member const& member : members().members) {
      if (node_of(member.node) != node) continue;
      is_member = true;
      if (!is_up(member.node)) replica_->disconnected(member.node, now);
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

  /// A leader logs the `stored_protocol`, and then an era unless `floor` is 0.
  void advance_history(std::uint64_t floor, instant now) {
    group_sessions const& state = replica_->machine();
    if ((state.has_protocol() && floor <= state.era_floor()) || !leads() ||
        group_sessions::history_access::awaits_initial_state(state))
      return;
    if (!has_applied_all() && now < repeat_history_at_) return;
    repeat_history_at_ = now + seconds(1);
    auto const entry = state.has_protocol()
                           ? machine::framed_command(machine::detail::session_era{floor})
                           : machine::framed_command(machine::session_protocol{stored_protocol});
    replica_->propose({entry, 1}, now);
  }

  // --- for `hosted_group` and its host ---

  void settle(instant now, std::uint64_t spare_disk) {
    hosted_group::settle(now, clock_.read(now), spare_disk);
    replica_->set_follower_reads(id() != metadata_group);
    if (catch_up_.is_ready(*replica_)) {
      unready_from_.reset();
    } else if (!unready_from_) {
      unready_from_ = now + duration{2 * raft_state().options.election_timeout.ns};
    }
    update_sleep(now);
  }

  static constexpr bool keeps_log_in_memory = true;
  static bool is_typed() noexcept { return true; }
  static detail::date_use date_use_of(group_sessions const& initial) noexcept {
    any_machine const* const user = initial.inner().state().user();
    return user != nullptr ? user->synod_features().dates : detail::date_use::none;
  }
  bool serves_under_alarm(byte_view request) const { return state().serves_under_alarm(request); }
  static node_id node_of(node_id member) noexcept { return sharding::node_of(member); }
  /// The backup of a full shard is above the quota.
  bool has_quota() const noexcept {
    return id() != metadata_group && !state().is_restoring() && !state().awaits_restore();
  }
  bool has_replica_on(node_id node) const noexcept {
    return std::ranges::any_of(members().members,
                               [&](group_member const& one) { return node_of(one.node) == node; });
  }
  bool transmit(node_id to, raft::message const& body, payload attached) noexcept {
    if (!is_up(to)) return false;
    bool const is_heartbeat = body.type == raft::message_type::append && body.count == 0;
    if (!raft::is_reply(body.type) && !is_announcing_sleep_) is_quiesced_ = false;
    auto const signal =
        is_announcing_sleep_ && is_heartbeat ? sleep_signal::sleep : sleep_signal::none;
    owner_.send({id(), self(), to, signal, body, attached});
    return true;
  }
  bool transmit(node_id to, forwarded_request const& what, byte_view bytes) noexcept {
    if (!is_up(to)) return false;
    std::vector<std::byte> all(detail::open_size(what));
    detail::byte_writer out{all.data()};
    detail::put_open(out, what);
    all.insert(all.end(), bytes.begin(), bytes.end());
    owner_.send({id(), self(), to, sleep_signal::forwarded, {}, {all, 0}});
    return true;
  }
  auto const* link_to(node_id member) const { return owner_.link_to(node_of(member)); }
  void on_answer(ticket request, answer const& what) noexcept { owner_.on_answer(request, what); }
  instant now() const { return owner_.now(); }
  cluster_clock const& clock() const { return owner_.clock(); }
  bool may_log_dates() const { return owner_.has_left_old_releases(); }
  void on_progress() { owner_.on_progress(id()); }
  auto make_hasher() { return owner_.make_hasher(); }
  auto make_worker(runtime::snapshot_target<group_sessions>& target) {
    return owner_.make_worker(id(), target);
  }
  bool knows_state_check() const noexcept { return replica_->machine().has_protocol(); }
  bool has_peers() const noexcept {
    return std::ranges::any_of(members().members, [this](group_member const& one) {
      return one.node != self() && is_up(one.node);
    });
  }
  std::vector<node_id> peers() const {
    std::vector<node_id> all;
    for (group_member const& one : members().members) {
      if (one.node != self()) all.push_back(one.node);
    }
    return all;
  }
  bool send_check(node_id to, byte_view bytes) {
    if (is_up(to)) owner_.send({id(), self(), to, sleep_signal::state_check, {}, {bytes, 0}});
    return true;
  }

 private:
  bool is_up(node_id member) const { return owner_.is_up(node_of(member)); }
  /// After a revert that no mark has revealed. A link keeps the order of a follower's replies.
  bool shows_lost_entries(group_message const& reply) const noexcept {
    if (reply.body.yes || !leads() || reply.body.term != raft_state().term) return false;
    std::size_t const place = members().place_of(reply.from);
    return place < raft_state().member_count() &&
           detail::rejects_acknowledged(reply.body, raft_state().peers[place]);
  }
  void receive_forwarded(group_message const& message, instant now) {
    auto const in = adapters::read_forwarded(message.attached.bytes);
    if (!in) return;
    if (leads()) is_quiesced_ = false;
    update_sleep(now);
    replica_->receive(message.from, in->what, in->bytes, now);
  }
  /// Its node has been connected until now, so a successor inherits the time of the sleep.
  void note_sleeping_leader(instant now) {
    if (is_quiesced_) replica_->synod_leader_is_alive(now);
  }
  /// A sleeping follower restarts its election timer, and its leader must show that it still leads.
  void ask_for_heartbeat() {
    if (!is_quiesced_ || leads() || !raft_state().leader) return;
    is_quiesced_ = false;
    owner_.send({id(), self(), *raft_state().leader, sleep_signal::wake, {}, {}});
  }

  void update_sleep(instant now) {
    auto const& s = raft_state();
    is_quiesced_ = is_quiesced_ && s.leader && (leads() ? is_idle(now) : is_up(*s.leader));
    if (s.leader) is_preferred_ = false;
    bool const sleeps = s.leader ? is_quiesced_ : !could_win();
    if (is_preferred_ && is_asleep() && !sleeps && s.deadline) {
      clock_.skip(*s.deadline - clock_.read(now), now);
    }
    clock_.set_paused(sleeps, now);
  }

  /// Whether a leader's heartbeats would achieve nothing.
  bool is_idle(instant now) const {
    auto const& s = raft_state();
    log_index const last = s.log.last_index();
    if (s.commit != last || s.writes.outstanding() != 0 || !s.reads.waiting.empty() ||
        s.successor != node_id{} || is_lagging())
      return false;
    for (std::size_t place = 0; place < s.member_count(); ++place) {
      if (place == s.own_place() || !is_up(members().members[place].node)) continue;
      progress const& peer = s.peers[place];
      if (!peer.has_replied || peer.is_lagging || peer.match_index != last) return false;
    }
    if (!s.all_vote && raft::next_configuration(s, clock_.read(now))) return false;
    return !replica_->core().is_cut_off([this](node_id member) { return is_up(member); });
  }

  bool could_win() const { return reaches_majority() && raft_state().is_voter(); }

  /// A restarted core refuses votes for an election timeout, which never ends on a stopped clock.
  void end_restart_lease(instant now) {
    auto const& s = raft_state();
    if (!s.has_restarted || !s.deadline) return;
    duration const left = (*s.deadline + s.options.election_timeout) -
                          (clock_.read(now) + s.randomized_election_timeout);
    clock_.skip(left, now);
  }

  /// When many groups fail over at once, a turn outlasts the delay that separates the followers'
  /// pre-votes. Of two that cross, only one is granted, or the vote would split.
  bool outranks(group_message const& rival) const {
    auto const& s = raft_state();
    return rival.body.type == raft::message_type::pre_vote && s.role == raft::role::pre_candidate &&
           s.quick_elections != 0 && rival.body.term == next(s.term) &&
           rival.body.position == s.log.last() && !is_asleep() &&
           mix64(mix64(id()) ^ self().value) > mix64(mix64(id()) ^ rival.from.value);
  }

  group_owner& owner_;
  pausable_clock clock_;
  std::optional<instant> unready_from_ = instant{};
  instant awake_until_;
  instant repeat_history_at_;  // a proposal may be dropped
  bool is_preferred_ = false;
  bool is_quiesced_ = false;  // the leader's last request was a heartbeat with `sleep`
  bool is_announcing_sleep_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
