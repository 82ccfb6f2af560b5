// SPDX-License-Identifier: BSL-1.0
// A plain node's connections to its peers, its identity among them, and changes of the members.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/runtime/node/fence_error.hpp"
#include "synod/runtime/plain/history_guard.hpp"
#include "synod/runtime/plain/member_registry.hpp"
#include "synod/runtime/plain/peer_table.hpp"
#include "synod/runtime/plain/plain_group.hpp"
#include "synod/runtime/plain/protocol_agreement.hpp"
#include "synod/runtime/plain/reconfiguration.hpp"
#include "synod/runtime/plain/space_exchange.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The handler of the node's `peer_table`. It passes what arrives on to the group.
class plain_peers final : private group_links {
 public:
  /// The references outlive this object.
  plain_peers(node_settings const& settings, core_kind const& kind, alarm_queue& alarms,
              plain_group& group, turn_trigger& turns)
      : settings_(settings), kind_(kind), alarms_(alarms), group_(group), turns_(turns) {
    group.attach(*this);
  }

  /// The node must stop: it is of a second cluster, or its directory is an old copy.
  std::function<void(service_error const&)> on_fenced;
  /// An operator has finalized an upgrade, and this node is taken for the leader.
  std::function<void()> on_finalize;

  // --- start and stop ---

  /// Before the group starts, because its entries may change the members.
  error open_members() { return members_.open(kind_.changes_members, settings_.own_location().at); }
  /// After the group has recovered.
  void resume_members() {
    if (group_.disk) members_.resume_at(group_.replica().applied());
  }
  /// `version` is the newest protocol that this node offers. Returns the error, if any.
  maybe_error listen(cluster_history history, std::uint32_t version, adapters::encryption* tls) {
    adapters::peer_identity who = own_identity();
    adapters::peer_options chosen;
    chosen.seed = alarms_.driver().random_bits();
    chosen.encryption = tls;
    chosen.snapshot_bytes_per_second = settings_.snapshot_bytes_per_second;
    table_.emplace(alarms_, std::move(who), chosen, settings_.nodes, *this, version);
    is_open_ = true;
    guard_.emplace(
        settings_, std::move(history), kind_.quorums, group_.replica(), *table_, log(), members_,
        [this](adapters::peer_refusal const& why) {
          on_fenced(fence_error(why, !is_unused(log())));
        },
        [this] { group_.replica().synod_campaign(now()), turns_.turn(); });
    if (maybe_error failed = table_->listen(settings_.listen)) return failed;
    if (!guard_->takes_part()) reports_.info(guard_->unready());
    if (kind_.changes_members)
      changes_.emplace(settings_, kind_.max_members, group_.replica(), *table_, log(), reports_);
    if (tells_nodes(log())) table_->follow_log();
    table_->begin();
    return std::nullopt;
  }
  void stop() noexcept {
    changes_.reset();
    if (guard_) guard_->stop();
    if (std::exchange(is_open_, false)) table_->stop();
  }

  // --- the phases of a turn, while the group runs ---

  /// Proposes a later protocol version, or else the cluster's ID, if either is due.
  void agree(instant at) noexcept {
    auto const hello_of = [this](node_id node) { return table_->protocol_of(node); };
    auto entry = agreement_.due(group_.core(), group_.state(), nodes(), hello_of, at);
    if (entry.empty()) entry = guard_->serve(at, alarms_.driver());
    group_.propose_here(entry);
    if (!entry.empty()) turns_.turn();
  }
  void change_members(instant at) noexcept {
    if (changes_) changes_->serve(at, record_members(at));
  }
  void report_news() {
    reports_.leads(group_.core().leadership(), group_.core().campaigns());
    reports_.snapshots(group_.replica().counters(), group_.replica().applied());
  }
  void exchange_space(instant at) { space_.serve(*table_, at); }
  void exchange_clock(instant at) {
    auto const unix_ms = group_.read_clock(at);
    if (!unix_ms) return;
    for (node_id const peer : table_->connected_peers()) send_clock(peer, *unix_ms);
  }

  // --- how it stands ---

  /// Who the service is to have, and where: as the log says, or else as the options do.
  node_list const& nodes() const noexcept { return changes_ ? changes_->nodes() : settings_.nodes; }
  node_reports const& reports() const noexcept { return reports_; }
  /// False while this node may have another history than its cluster.
  bool takes_part() const noexcept { return guard_ && guard_->takes_part(); }
  /// Empty if it takes part.
  std::string unready() const { return guard_ && !takes_part() ? guard_->unready() : ""; }
  std::uint64_t cluster_id() const noexcept { return guard_ ? guard_->cluster_id() : 0; }
  bool is_connected(node_id node) const noexcept { return lanes_to(node) != nullptr; }
  std::uint32_t protocol_of(node_id peer) const { return table_->protocol_of(peer); }
  std::string address_of(node_id node) const { return table_->address_of(node); }
  std::string about(node_id node) const { return is_open_ ? table_->about(node) : ""; }
  char const* broken_invariant() const noexcept {
    if (!is_open_) return changes_ ? "peers: it changes members without connections" : nullptr;
    if (!guard_ || !group_.has_replica()) return "peers: it listens without a guard or a replica";
    if (changes_.has_value() != kind_.changes_members)
      return "peers: exactly a reconfigurable core changes its members";
    if (is_connected(settings_.self)) return "peers: it is connected to itself";
    return nullptr;
  }

  // --- group_links ---

  bool is_open() const noexcept override { return is_open_; }
  std::size_t connected() const noexcept override { return is_open_ ? table_->connected() : 0; }
  bool send(node_id to, forwarded_request const& what,
            std::span<std::byte const> bytes) noexcept override {
    return is_open_ && table_->send(to, what, bytes);
  }

  // --- for the `peer_table`: open links ---

  void on_message(node_id from, plain_message const& message, payload entries) noexcept {
    if (group_.lacks_room_for(message, alarms_.driver().log_weight()) ||
        !guard_->accepts(from, message))
      return;
    group_.receive(from, message, entries);
    turns_.turn();
  }
  void on_forwarded(node_id from, forwarded_request const& what,
                    std::span<std::byte const> bytes) noexcept {
    switch (what.type) {
      case forwarded_type::history: return receive_claim(from, bytes);
      case forwarded_type::access:
        return guard_->access().receive(*table_, from, what, bytes, nodes());
      case forwarded_type::state_check:
        group_.services().receive(group_, from, bytes, now());
        return turns_.poll_soon();
      case forwarded_type::hand_over: group_.hand_over({what.number}); return turns_.poll_soon();
      case forwarded_type::clock:
        group_.note_clock(from, what.number);
        // A program without a calendar sends its clock only to one that needs it.
        if (!group_.uses_dates()) send_clock(from, alarms_.driver().unix_ms());
        return turns_.poll_soon();
      case forwarded_type::finalize_upgrade: return on_finalize();
      case forwarded_type::space:
        group_.services().space.receive(from, space_exchange::read(what));
        return turns_.turn();
      default: break;
    }
    if (!is_between_hosts(what.type)) {
      group_.replica().receive(from, what, bytes, now());
    } else if (changes_ && group_.is_running()) {
      changes_->receive(from, what, bytes, now());
    }
    // Responses come in bursts, which share a turn.
    what.type == forwarded_type::answer ? turns_.poll_soon() : turns_.turn();
  }
  void on_connected(node_id peer, life in) noexcept {
    guard_->connected(table_->hello_of(peer).from);
    reports_.connected(peer, in);
    group_.check.is_unchecked = true;  // the peer may have missed the last check
    space_.connected(peer);
    if (group_.uses_dates()) send_clock(peer, alarms_.driver().unix_ms());
    if (changes_) changes_->connected(peer);
    turns_.poll_soon();
  }
  void on_disconnected(node_id peer, adapters::parting how, std::string_view why) noexcept {
    members_.disconnected(peer);
    group_.services().space.receive(peer, {});
    reports_.disconnected(peer, how, why);
    group_.on_disconnected(peer);
    turns_.turn();
  }
  void on_unreachable(node_id peer, std::string_view why) noexcept {
    reports_.unreachable(peer, why);
  }
  void on_unmet(std::span<node_id const> unmet) noexcept {
    reports_.unmet(unmet, settings_.own_location());
  }

  // --- for the `peer_table`: the handshake ---

  bool has_leader() const noexcept { return group_.has_leader(); }
  /// Older programs are rejected.
  std::uint32_t protocol() const noexcept { return group_.protocol(); }
  bool has_entries() const { return !is_unused(log()); }
  void on_refused(std::string_view who, std::string_view why) noexcept {
    reports_.refused(who, why);
  }
  void on_rejection(adapters::peer_refusal const& why, node_id dialed) noexcept {
    guard_->rejected(why, dialed);
  }
  std::vector<std::byte> hello_extension(node_id to) const { return guard_->claim_for(to); }
  std::optional<adapters::peer_refusal> inspect_hello(adapters::peer_hello const& hello,
                                                      std::vector<disk_sighting> seen,
                                                      std::span<std::byte const> extension) {
    return guard_->inspect(hello, std::move(seen), extension);
  }
  void on_listed(adapters::peer_location const& node) { guard_->access().add(*table_, node); }
  std::optional<adapters::peer_refusal> check_access(peer_link const& link, node_id node) {
    return guard_->access().check(link, node);
  }
  bool succeeds(std::span<std::byte const> extension) const { return guard_->succeeds(extension); }
  void on_rejected_hello(adapters::peer_hello const& hello, std::span<std::byte const> extension,
                         adapters::hello_refusal why) {
    guard_->rejects(hello, extension, why);
  }
  std::optional<std::uint64_t> incarnation_of(node_id peer) noexcept {
    // A log that has failed still shows notes that it could not store.
    return log().failure() ? std::nullopt : noted_incarnation(log(), peer);
  }
  bool record_incarnation(node_id peer, std::uint64_t incarnation) noexcept {
    return note_incarnation(log(), peer, incarnation).code == errc::ok;
  }

 private:
  using table = peer_table<plain_message, plain_peers>;

  any_log& log() const noexcept { return group_.log(); }
  instant now() const noexcept { return alarms_.now(); }

  adapters::peer_identity own_identity() const {
    adapters::peer_identity who;
    who.cluster = settings_.cluster;
    who.node = settings_.self;
    who.life = log().current_life();
    who.incarnation = log().incarnation();
    who.process = alarms_.driver().random_bits();
    who.about = settings_.tuning.about;
    who.agrees_by = kind_.name;
    who.founders = log().note(founders_note).value_or(std::string(adapters::any_founders));
    SYNOD_EXPECTS(who.founders.size() <= adapters::max_peer_text,
                  "service: the initial members take more than 64 characters");
    return who;
  }
  void send_clock(node_id to, std::uint64_t unix_ms) {
    forwarded_request what;
    what.type = forwarded_type::clock;
    what.number = unix_ms;
    if (protocol_of(to) >= evolution_version) (void)send(to, what, {});
  }
  void receive_claim(node_id from, std::span<std::byte const> bytes) {
    std::uint64_t const before = members_.changes();
    guard_->receive_claim(from, bytes);
    if (before != members_.changes() || members_.is_applicant(from)) turns_.poll_soon();
  }
  /// A leader logs vacancies and assigns IDs. Returns the table, unless the log has none.
  member_table const* record_members(instant at) noexcept {
    using history = plain_state::history_access;
    auto const& core = group_.core().observe();
    bool const is_in_force = history::is_in_force(group_.state());
    bool const leads = group_.leads() && group_.replica().applied() >= core.term_start &&
                       !history::awaits_initial_state(group_.state());
    if (leads && is_in_force) {
      group_.propose_here(members_.lead(changes_->logged_nodes(), core.in_force,
                                        {core.commit, core.term}, at, settings_.election_timeout));
    }
    guard_->announce_members();
    return is_in_force ? &members_.table() : nullptr;
  }

  bool send(node_id to, plain_message const& message, payload entries) noexcept override {
    return is_open_ && guard_->may_send_to(to) && table_->send(to, message, entries, true);
  }
  link_lanes const* lanes_to(node_id peer) const noexcept override {
    peer_link const* const link = is_open_ ? table_->link_to(peer) : nullptr;
    return link != nullptr ? &link->lanes() : nullptr;
  }
  std::uint32_t oldest_protocol() const override {
    std::uint32_t oldest = group_.state().limits().known_protocol;
    if (!is_open_) return oldest;
    for (node_id const peer : connected_peers()) oldest = std::min(oldest, protocol_of(peer));
    return oldest;
  }
  std::vector<node_id> connected_peers() const override { return table_->connected_peers(); }
  bool may_campaign(any_core const& core) const noexcept override {
    return guard_ && guard_->may_campaign(core);
  }
  void on_applied(std::span<std::byte const> command) noexcept override {
    members_.applied(command);
  }
  void publish(space_report const& own) override { space_.set(own); }

  node_settings const& settings_;
  core_kind kind_;
  alarm_queue& alarms_;
  plain_group& group_;
  turn_trigger& turns_;
  node_reports reports_{settings_.reports};
  member_registry members_{settings_.self, group_.log()};
  space_exchange space_;
  protocol_agreement agreement_{settings_.self, seconds(1)};
  // These two exist from `listen` on. They outlive `stop`, which one of their events may call.
  std::optional<table> table_;
  std::optional<history_guard<table>> guard_;
  std::optional<reconfiguration<table>> changes_;  // while open, if the core can change members
  bool is_open_ = false;                           // while it is, the group has a replica
};

}  // namespace synod::inline SYNOD_ABI::runtime
