// SPDX-License-Identifier: BSL-1.0
// Brings a running group to the list of nodes in its log; lets newcomers into that list; and hands
// leadership to the node of the highest priority.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/plain/member_table.hpp"
#include "synod/runtime/plain/plain_group.hpp"
#include "synod/runtime/plain/required_versions.hpp"
#include "synod/service/detail/recovery_notes.hpp"
#include "synod/text.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// For a core that can change its members. All that it is given outlives it.
template <class Transport>
class reconfiguration {
 public:
  reconfiguration(node_settings const& settings, std::size_t max_members, plain_replica& node,
                  Transport& net, any_log& log, node_reports const& reports)
      : options_(settings),
        max_members_(max_members),
        replica_(node),
        transport_(net),
        log_(log),
        reports_(reports),
        last_members_(members().who),
        asks_to_join_(last_members_.members.empty()) {}

  /// Who the group is to have, and where: as the log says, or else as this node was told.
  node_list const& nodes() const noexcept { return wanted_.empty() ? options_.nodes : wanted_; }
  /// The list that this node has applied last; empty until the log has one. A node that only the
  /// options name must get no record in the member table, where it would count as removed.
  node_list const& logged_nodes() {
    read_wanted();
    return wanted_;
  }

  /// At the end of every turn of the loop. `table`: null unless the log assigns IDs to disks.
  void serve(instant now, runtime::member_table const* table) {
    table_ = table;
    read_wanted();
    if (compares_peers_) compare_peers();
    watch_newcomers(now);
    if (leader()) asks_to_join_ = false;
    if (replica_.core().leadership().leads) {
      if (has_applied_inherited()) wanted_.empty() ? log_initial_nodes(now) : change_members(now);
      prefer_leader(now);
    } else {
      preferred_ = {};
      if (leader() == transferred_to_) transfers_ = 0;
      if (now >= asks_next_) ask_others(now);
    }
    if (members_at_ != members().at) members_changed();
  }
  /// Another node can be asked. If it leads, its answer comes before its entries.
  void connected(node_id peer) {
    asks_next_ = {};
    if (has_versions() && members().who.members.empty()) ask_to_join(peer, true);
  }

  /// What hosts say to each other (`is_between_hosts`).
  void receive(node_id from, forwarded_request const& what, std::span<std::byte const> bytes,
               instant now) {
    switch (what.type) {
      case forwarded_type::join:
        if (what.entries != 0) return send_required_versions(from);
        return handle_join(from, as_text(bytes), {what.number}, now);
      case forwarded_type::required_versions: return handle_required_versions(from, bytes, now);
      case forwarded_type::join_reply: return handle_join_reply(as_text(bytes));
      case forwarded_type::check_member: return handle_check_member(from);
      default: return handle_not_member({what.number}, now);
    }
  }

 private:
  bool has_versions() const noexcept { return replica_.machine().inner().is_typed(); }

  auto const& members() const noexcept { return replica_.core().members(); }
  std::size_t capacity() const noexcept {
    if (table_ == nullptr) return max_group_size;
    return std::min(max_members_, log_.max_members());
  }
  bool has_room_for(next_change const& next) const noexcept {
    std::size_t size = members().who.members.size();
    for (membership_change const each : next.changes) {
      group_member const* const member = members().who.find(each.node);
      if (member == nullptr) ++size;
      if (member != nullptr && member->learner && each.role == role_change::removed) --size;
    }
    return size <= std::max(capacity(), members().who.members.size());
  }
  adapters::peer_location const& own() const noexcept {
    return *find_node(options_.nodes, options_.self);
  }
  std::optional<node_id> leader() const noexcept { return replica_.core().leadership().leader; }
  static std::string_view as_text(std::span<std::byte const> bytes) noexcept {
    return {reinterpret_cast<char const*>(bytes.data()), bytes.size()};
  }
  void send(node_id to, forwarded_type type, std::uint64_t number, std::string_view text = {}) {
    forwarded_request what;
    what.type = type;
    what.number = number;
    transport_.send(to, what, std::as_bytes(std::span{text}));
  }

  // --- following the list ---

  /// Whether this leader has applied an entry of its own term.
  bool has_begun_term() const noexcept {
    return replica_.applied() >= replica_.core().observe().term_start;
  }
  /// Until then, a new leader's list may be older than its configuration.
  bool has_applied_inherited() const noexcept {
    return has_begun_term() || replica_.core().commit() <= replica_.applied();
  }

  void read_wanted() {
    std::string_view const text = as_text(replica_.machine().nodes());
    if (text == read_) return;
    read_ = text;
    if (adapters::parse_peers(text, wanted_, adapters::max_service_nodes))
      wanted_.clear();  // from a newer version
    for (adapters::peer_location const& each : wanted_) transport_.meet(each);
    adapters::peer_location const* const listed = find_node(wanted_, options_.self);
    if (listed != nullptr && listed->at != own().at) {
      reports_.warn("the node list has this node at " + to_text(listed->at) +
                    ", and it listens at " + to_text(own().at));
    }
    compares_peers_ = true;
  }
  /// Earlier lists, which a node replays, do not count. An entry need not repeat a role.
  void compare_peers() {
    if (!leader() || replica_.applied() < replica_.core().commit()) return;
    compares_peers_ = false;
    if (std::string const list = adapters::text_of_peers(nodes());
        log_.note(synod::detail::nodes_note) != list)
      log_.put_note(synod::detail::nodes_note, list);
    if (find_node(wanted_, {options_.replaces}) && find_node(wanted_, options_.self)) {
      reports_.warn("this node was added without replacing node " +
                    std::to_string(options_.replaces) + ", which is still a member; remove it");
    }
    for (adapters::peer_location const& given : options_.nodes) {
      adapters::peer_location const* const listed = find_node(wanted_, given.node);
      if (listed == nullptr || *listed == given) continue;
      if (!has_roles({given}) && (listed->at == given.at || given.node == options_.self)) continue;
      reports_.warn("`peers` has " + adapters::text_of_peers({given}) + ", but the cluster has " +
                    adapters::text_of_peers({*listed}) +
                    "; correct `peers`, or change the list of nodes");
    }
  }
  void watch_newcomers(instant now) {
    node_list absent = absent_newcomers(wanted_, members().who, [&](node_id node) {
      return node == options_.self || transport_.is_connected(node);
    });
    if (absent != absent_) warns_of_absent_ = now + options_.election_timeout;
    absent_ = std::move(absent);
    if (absent_.empty() || !warns_of_absent_ || now < *warns_of_absent_) return;
    warns_of_absent_.reset();
    reports_.warn("joining node " + adapters::text_of_peers(absent_) +
                  " is not connected; a change that would leave fewer voters waits for it. Start "
                  "it, replace it, or remove it from the list of nodes");
  }
  /// An initial member whose ID is vacant leaves and joins again, by the list in the log.
  void log_initial_nodes(instant now) {
    if (table_ == nullptr || table_->records.empty() || now < asks_next_ ||
        adapters::list_of(options_.nodes) != members_in(log_))
      return;
    asks_next_ = now + options_.election_timeout;
    replica_.propose(payload{amendment(options_.nodes), 1}, now);
  }
  /// Replaces the list that this node has applied, and no later one.
  std::vector<std::byte> amendment(node_list const& next) const {
    std::string const list = adapters::text_of_peers(next);
    return machine::framed_command(
        machine::session_amend_nodes{std::as_bytes(std::span{list}), replica_.machine().nodes()});
  }
  void change_members(instant now) {
    auto const& who = members().who;
    std::optional<node_list> admitted;
    if (table_ != nullptr && !table_->is_settled(wanted_, who)) {
      admitted = runtime::admissible_nodes(*table_, wanted_, who);
      if (!admitted) return;
    }
    node_list const& goal = admitted ? *admitted : wanted_;
    auto const next = absent_.empty() ? change_toward(goal, who)
                                      : change_toward(postpone(absent_, goal, who), who);
    std::optional<refusal> why;
    if (next)
      why = has_room_for(*next) ? replica_.change_members(next->changes, now, next->leave)
                                : refusal::impossible;
    if (std::exchange(stuck_by_, why) == why) return;
    if (why == refusal::no_quorum)
      reports_.warn("the membership cannot change yet: too few nodes are reachable");
    if (why == refusal::impossible) {
      reports_.warn("the nodes cannot become " + read_ +
                    ": with those that leave, they are more than " + std::to_string(capacity()) +
                    ", or no safe quorums are known for them");
    }
  }
  void members_changed() {
    auto const& who = members().who;
    bool const is_news = who != last_members_;  // a snapshot moves `at`, whatever it says
    undo_truncated_change();
    members_at_ = members().at;
    forget_disks(who);
    if (members_at_.index == log_index{1}) return;
    transport_.follow_log();
    if (who.members.empty()) return;
    if (!who.is_joint() && !who.awaits_anybody()) {
      transport_.part_with_all([&](node_id node) {
        return who.find(node) == nullptr && find_node(wanted_, node) == nullptr;
      });
    }
    if (is_news) reports_.info("the nodes are now: " + to_text(who));
  }
  /// A configuration that was overwritten has neither added nor removed a node.
  void undo_truncated_change() {
    if (members_at_.index <= log_.base().index) return;
    auto const run = log_.run_at(members_at_.index);
    if (run && run->first.ballot == members_at_.ballot) return;
    auto const before = log_.wide().configuration_before(members_at_.index);
    if (!before) return;
    for (group_member const& one : before->who.members) {
      if (last_members_.find(one.node) == nullptr) note_arrival(log_, one.node, true);
    }
    last_members_ = before->who;
  }
  /// Only a node that has left the group may come back with another disk.
  void forget_disks(synod::detail::wide_membership const& who) {
    for (group_member const& one : last_members_.members) {
      if (who.find(one.node) == nullptr) note_departure(log_, one.node);
    }
    for (group_member const& one : who.members) {
      if (last_members_.find(one.node) == nullptr) admit(one.node);
    }
    last_members_ = who;
  }
  /// An open link may lead to the ID's previous holder, so only a new handshake shows the disk.
  void admit(node_id node) {
    if (table_ != nullptr && table_->find(node) != nullptr) return;
    if (!note_arrival(log_, node, false)) return;
    transport_.forget_life(node);
    transport_.reconnect(node);
  }

  // --- joining ---

  /// Only a node that started with an empty log asks to join, and only until it is in the list: who
  /// was removed stays out. A voter learns of its removal when it campaigns; a learner has to ask.
  void ask_others(instant now) {
    asks_next_ = now + duration{duration{options_.election_timeout}.ns / 2};
    if (leader()) return;
    group_member const* const member = members().who.find(options_.self);
    for (adapters::peer_location const& each : nodes()) {
      if (asks_to_join_) {
        ask_to_join(each.node, has_versions());
      } else if (member != nullptr && member->learner) {
        send(each.node, forwarded_type::check_member, 0);
      }
    }
  }
  void ask_to_join(node_id whom, bool versions_first) {
    forwarded_request what;
    what.type = forwarded_type::join;
    what.number = options_.replaces;
    what.entries = versions_first ? 1 : 0;
    std::string const entry = asks_to_join_ ? adapters::text_of_peers({own()}) : "";
    transport_.send(whom, what, std::as_bytes(std::span{entry}));
  }
  void send_required_versions(node_id to) {
    if (has_versions()) {
      send(to, forwarded_type::required_versions, 0,
           as_text(runtime::required_versions(replica_.machine().inner())));
    } else {
      send(to, forwarded_type::join_reply, 0, "the cluster runs a different state machine");
    }
  }
  void handle_required_versions(node_id from, std::span<std::byte const> required, instant now) {
    if (has_versions()) {
      error const why = runtime::check_required_versions(replica_.machine().inner(), required);
      if (why.code != errc::ok) return replica_.stop(why, now);
    }
    if (asks_to_join_) ask_to_join(from, false);
  }
  /// Any node that knows a leader proposes the new list. Of several that do, the first counts.
  void handle_join(node_id from, std::string_view entry, node_id replaces, instant now) {
    adapters::peer_location comes;
    if (entry.size() > machine::max_node_list_bytes || adapters::detail::read_peer(entry, comes))
      return;
    if (comes.node != from || members().who.find(options_.self) == nullptr) return;
    read_wanted();
    // The options of a node that is still joining may list others that the log does not.
    if (wanted_.empty() && adapters::list_of(options_.nodes) != members_in(log_)) return;
    // The nodes of a recovered cluster replay the lists of the lost one, in which the joining node
    // may be. Only a leader knows that it is past them.
    if (leader() && synod::detail::is_recovered(log_.note(founders_note).value_or("")) &&
        find_node(nodes(), from) != nullptr &&
        !(replica_.core().leadership().leads && has_begun_term()))
      return;
    node_list next = nodes();
    auto reply = reply_to_join(comes, replaces);
    if (!reply) reply = amend(next, comes, replaces, capacity());
    if (reply) return send(from, forwarded_type::join_reply, 0, *reply);
    auto const framed = amendment(next);
    if (replica_.core().leadership().leads) return replica_.propose(payload{framed, 1}, now);
    forwarded_request proposal;  // of no number: nobody waits for the answer
    proposal.entries = 1;
    transport_.send(*leader(), proposal, framed);
  }
  bool authenticates() const {
    bool const has_tls = transport_.options().encryption != nullptr;
    return has_tls || synod::detail::access_changes(log_) % 2 != 0;
  }
  /// Why it cannot; an empty text: it is in the list; nothing: it is to be.
  std::optional<std::string> reply_to_join(adapters::peer_location const& comes,
                                           node_id replaces) const {
    if (!leader())
      return "the cluster has no leader yet; the logs of its nodes say what they wait for";
    if (adapters::peer_location const* const listed = find_node(nodes(), comes.node)) {
      return listed->at == comes.at ? "" : "its ID is in use by the node at " + to_text(listed->at);
    }
    if (table_ != nullptr && table_->find(comes.node) != nullptr)
      return "it was removed. Give it another ID, or add its ID to the list of nodes again";
    if (authenticates() && find_node(options_.nodes, comes.node) == nullptr)
      return to_text(
          adapters::refused_for(adapters::hello_refusal::not_added, comes.node.value, 0));
    if (comes.at.host == "0.0.0.0" || comes.at.host == "::")
      return "its address must be reachable from the other nodes";
    if (auto const* const old = members().who.find(replaces); old != nullptr && old->retiring) {
      return "that node is being replaced already (" + to_text(members().who) +
             "). If the joining node is lost, replace that one";
    }
    return std::nullopt;
  }
  void handle_join_reply(std::string_view why_not) {
    if (why_not.empty()) asks_to_join_ = false;
    if (!asks_to_join_ || why_not == refused_for_) return;
    refused_for_ = why_not;
    reports_.warn("cannot join: " + adapters::printable(why_not, 256));
  }
  void handle_check_member(node_id from) {
    if (members().who.find(from) != nullptr || replica_.core().commit() < members().at.index)
      return;
    if (find_node(wanted_, from) == nullptr)
      send(from, forwarded_type::not_member, members().at.index.value);
  }
  void handle_not_member(log_index since, instant now) {
    if (leader() || since <= members().at.index) return;
    replica_.stop({errc::removed, "this node was removed from its group", since.value}, now);
  }

  // --- priorities ---

  /// A node must have kept up for three election time-outs, so that one that comes and goes does
  /// not lead. A transfer that fails holds up clients: each attempt doubles the time before the
  /// next. The count outlasts this leadership, which a node that reaches no quorum ends too.
  void prefer_leader(instant now) {
    if (!has_begun_term()) return;
    node_id const best = preferred_leader(nodes(), options_.self, [&](node_id node) {
      return transport_.is_connected(node) && replica_.core().keeps_up(node, now) &&
             members().who.find(node)->incoming;
    });
    if (std::exchange(preferred_, best) != best) preferred_since_ = now;
    if (best == node_id{}) return;
    unsigned const failures = best == transferred_to_ ? transfers_ : 0;
    std::uint64_t const timeout = duration{options_.election_timeout}.ns;
    if (now - preferred_since_ < synod::detail::backoff{{3 * timeout}, {96 * timeout}}.at(failures))
      return;
    preferred_since_ = now;
    transferred_to_ = best;
    transfers_ = failures + 1;
    reports_.info("transferring leadership to node " + std::to_string(best.value) +
                  ", which has a higher priority");
    replica_.transfer_leadership(best, now);
  }

  node_settings const& options_;
  std::size_t max_members_;  // of the core
  plain_replica& replica_;
  Transport& transport_;
  any_log& log_;
  node_reports const& reports_;
  runtime::member_table const* table_ = nullptr;
  std::string read_;                  // the last list of nodes in the log
  node_list wanted_;                  // that list
  std::optional<refusal> stuck_by_;   // why the change to it does not begin
  log_position members_at_{{1}, {}};  // of the members that were told last
  synod::detail::wide_membership last_members_;
  node_list absent_;  // newcomers that are not connected
  std::optional<instant> warns_of_absent_;
  bool compares_peers_ = true;
  bool asks_to_join_;
  instant asks_next_;
  std::string refused_for_;  // why it cannot join, as it was last reported
  node_id preferred_;
  instant preferred_since_;  // or since the last transfer
  node_id transferred_to_;
  unsigned transfers_ = 0;  // to it, in vain
};

}  // namespace synod::inline SYNOD_ABI::runtime
