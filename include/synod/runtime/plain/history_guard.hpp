// SPDX-License-Identifier: BSL-1.0
// Keeps a member away from other histories, and fences it if its own may be wrong.
// docs/data-safety.md states the rules.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/node/adopt_founders.hpp"
#include "synod/runtime/node/node_driver.hpp"
#include "synod/runtime/plain/history_claim.hpp"
#include "synod/runtime/plain/join_barrier.hpp"
#include "synod/runtime/plain/member_registry.hpp"
#include "synod/runtime/plain/node_settings.hpp"
#include "synod/runtime/plain/peer_access.hpp"
#include "synod/runtime/plain/plain_group.hpp"
#include "synod/runtime/plain/probation.hpp"
#include "synod/runtime/plain/recovery_gate.hpp"
#include "synod/service/detail/era_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `Table` is a `peer_table`. All references outlive the guard.
template <class Table>
class history_guard {
 public:
  /// Construct it right after recovery. `on_fenced` is called at most once, and so is `on_open`,
  /// when the `recovery_gate` opens.
  history_guard(node_settings const& options, cluster_history history, quorum_hasher const& quorums,
                plain_replica& node, Table& table, any_log& log, member_registry& members,
                std::function<void(adapters::peer_refusal const&)> on_fenced,
                std::function<void()> on_open)
      : options_(options),
        history_(std::move(history)),
        replica_(node),
        table_(table),
        log_(log),
        members_(members),
        on_fenced_(std::move(on_fenced)),
        recovered_(position()),
        gate_(
            table.host(), table.options(), options, log, node.machine().nodes(),
            [this](adapters::peer_refusal const& why) { fence(why, ""); }, std::move(on_open)),
        rule_(quorums, options.self, log),
        missing_(missing_members()),
        probation_(log, table.host().now()) {}

  void stop() { gate_.stop(); }
  peer_access& access() noexcept { return access_; }
  std::uint64_t cluster_id() const noexcept { return history_.cluster_id; }
  /// Whether consensus messages may be sent and received.
  bool takes_part() const noexcept {
    return !is_waiting() && !is_fenced_ && gate_.is_open() && members_.takes_part();
  }
  void announce_members() {
    if (std::exchange(announced_, members_.changes()) == members_.changes()) return;
    for (node_id const peer : table_.connected_peers()) send_claim(peer);
  }
  /// A link's consensus messages must not overtake the `member_table`.
  bool may_send_to(node_id peer) {
    announce_members();
    return takes_part() && (unsent_.empty() || !unsent_.contains(peer));
  }
  bool may_campaign(any_core const& core) const noexcept {
    // A sole voter needs no message to win.
    if (is_waiting() || !gate_.is_open()) return false;
    return members_.may_campaign(core.observe().in_force.at) &&
           !barrier_.is_ahead_of(core.observe().log.last());
  }
  std::string unready() const {
    if (is_fenced_) return "fenced";
    if (!gate_.is_open()) return gate_.unready();
    if (!members_.takes_part())
      return "waiting to be admitted under its ID, which the cluster must list with the address in "
             "`peers`";
    if (rule_.is_waiting()) return rule_.unready();
    return missing_.empty() ? "" : bootstrap_wait_text(missing_);
  }

  // --- the handshake ---

  std::vector<std::byte> claim_for(node_id peer) const {
    history_claim claim{history_, !is_unused(log_), marks_.of(peer), {}, {}, members_.generation()};
    if (claim.receiver.incarnation == 0)
      claim.receiver.incarnation = noted_incarnation(log_, peer).value_or(0);
    claim.rule = rule_.summary();
    claim.platform = options_.tuning.platform;
    claim.initial_machine = initial_machine();
    return encode_claim(claim);
  }
  /// Why the sender of this hello is rejected; empty if it is admitted. May fence this node.
  std::optional<adapters::peer_refusal> inspect(adapters::peer_hello const& hello,
                                                std::vector<disk_sighting> seen,
                                                std::span<std::byte const> extension) {
    if (is_fenced_) return adapters::peer_refusal{adapters::hello_refusal::stops, {}, {}};
    auto const claim = decode_claim(extension);
    if (auto why = inspect(hello, std::move(seen), claim ? &*claim : nullptr)) return why;
    if (!claim || !claim->rule) return std::nullopt;
    if (!rule_.matches(*claim->rule))
      return adapters::refused_for(adapters::hello_refusal::another_quorum_rule,
                                   hello.from.node.value, hello.to.value);
    // The first announcement would stop the older program, or misstate the initial state's version.
    if (auto const own = initial_machine();
        own && claim->initial_machine && own != claim->initial_machine)
      return adapters::refused_for(adapters::hello_refusal::another_initial_machine,
                                   *claim->initial_machine, *own);
    if (claim->platform.empty() || options_.tuning.platform.empty() ||
        claim->platform == options_.tuning.platform)
      return std::nullopt;
    return adapters::refused_for(adapters::hello_refusal::another_platform, claim->platform,
                                 options_.tuning.platform);
  }
  /// This node has rejected a hello. A sender with data may be the only sign of an earlier cluster.
  void rejects(adapters::peer_hello const& hello, std::span<std::byte const> extension,
               adapters::hello_refusal why) {
    auto const claim = decode_claim(extension);
    if (hello.from.cluster != options_.cluster || !claim || !claim->has_entries) return;
    if (why != adapters::hello_refusal::other_members &&
        why != adapters::hello_refusal::other_founders &&
        !conflict_between(history_, claim->history))
      return;
    gate_.dialed_by(hello);
    auto const known = claim->history.disk_of(options_.self).value_or(claim->receiver.incarnation);
    if (is_fenced_ || hello.to != options_.self || known == 0 || known == log_.incarnation())
      return;
    // An initial member compares its disk with the others' in `inspect`.
    bool const is_initial = history_.disk_of(options_.self) == log_.incarnation();
    if (probation_.holds() &&
        (is_initial ? find_node(options_.nodes, hello.from.node) == nullptr : !is_newcomer())) {
      options_.reports(report_level::warning,
                       "node " + std::to_string(hello.from.node.value) +
                           " of an earlier cluster runs, and knows another disk under this ID");
      abandon_history(adapters::refused_for(adapters::hello_refusal::another_incarnation,
                                            log_.incarnation(), known));
    } else if (is_sole_member(log_) && is_later_recovery(log_, hello.from.founders)) {
      fence({adapters::hello_refusal::other_members, {}, hello.from.founders}, "");
    }
  }
  /// Whether this is a recovery of the cluster whose node has sent this claim.
  bool succeeds(std::span<std::byte const> extension) const {
    auto const claim = decode_claim(extension);
    std::uint64_t const theirs = claim ? claim->history.cluster_id : 0;
    return cluster_id() != 0 && theirs != 0 &&
           synod::detail::lineage_of(theirs) == synod::detail::lineage_of(cluster_id());
  }

  /// A peer has rejected this node. `dialed` is 0 if that peer has begun the handshake.
  void rejected(adapters::peer_refusal const& answer, node_id dialed) {
    bool const is_new = !options_.joins && !replica_.core().leadership().leader && is_unused(log_);
    if (adapters::is_for_a_copy(answer.why)) {
      if (is_about(answer, log_.current_life().value)) fence(answer, old_copy_note);
    } else if (answer.why == adapters::hello_refusal::superseded) {
      if (is_about(answer, options_.self.value)) fence(answer, "");
    } else if (answer.why == adapters::hello_refusal::another_incarnation) {
      // A node that joined is also rejected by peers that only know the previous holder of its ID.
      bool const is_initial = history_.disk_of(options_.self) == log_.incarnation();
      if (is_about(answer, log_.incarnation()) && (is_new || (is_initial && yields())))
        abandon_history(answer);
    } else if (answer.why == adapters::hello_refusal::another_history) {
      if (yields()) abandon_history(answer);
    } else if (answer.why == adapters::hello_refusal::other_members) {
      // A node with entries may start again: the peer's list may be the wrong one.
      bool const is_replaced = shows_recovery(log_, options_, dialed, answer);
      if (is_new || is_replaced || yields()) fence(answer, is_new ? second_cluster_note : "");
    }
  }

  // --- open links ---

  void connected(adapters::peer_identity const& peer) {
    access_.tell(table_, peer.node);
    collect_marks();
    marks_.connected(peer);
    members_.connected(peer);
    deferred_.erase(peer.node);
    send_claim(peer.node);
    if (compares_rules(peer.node)) rule_.confirm(peer.node);
  }
  void receive_claim(node_id from, std::span<std::byte const> bytes) {
    auto claim = decode_claim(bytes);
    if (!claim || is_fenced_) return;
    members_.note(from, *claim);
    if (is_newcomer() && !expects_this_node(*claim)) {
      deferred_[from] = std::move(*claim);
    } else {
      deferred_.erase(from);
      learn(from, *claim);
    }
  }
  /// Whether the replica may handle this consensus message.
  bool accepts(node_id from, plain_message const& message) {
    if (is_waiting()) [[unlikely]] {
      // The sender takes part, so some member has seen every confirmation.
      if (names_all_disks(history_)) missing_.clear();
      if (compares_rules(from)) rule_.confirm_all();
    }
    if (!takes_part() || !members_.accepts(from, message, replica_.core())) return false;
    if (!members_.is_new_holder() && !barrier_.accepts(message)) return false;
    if (!deferred_.empty()) {
      auto const claim = deferred_.extract(from);
      if (claim && !learn(from, claim.mapped())) return false;
    }
    marks_.observe(from, message);
    return true;
  }

  /// Call this in every turn. Returns a framed entry to propose; usually none.
  std::vector<std::byte> serve(instant now, node_driver& driver) {
    if (now >= shares_next_) share_marks(now);
    announce_members();
    if (members_.is_superseded())
      fence(adapters::refused_for(adapters::hello_refusal::superseded, options_.self.value, 0), "");
    if (!unsent_.empty()) {
      for (node_id const peer : std::exchange(unsent_, {})) send_claim(peer);
    }
    std::uint64_t const logged = replica_.machine().cluster_id();
    if (logged != 0 && cluster_id() == 0) merge({logged, false, {}});
    // After a forced recovery the log still has the previous ID.
    bool const is_due = (logged == 0 || logged != cluster_id()) && now >= proposes_next_;
    if (is_due && replica_.core().leadership().leads &&
        replica_.machine().protocol() >= oldest_protocol_version && do_voters_agree_on_disks()) {
      proposes_next_ = now + options_.election_timeout;
      return machine::framed_command(machine::session_cluster_id{
          cluster_id() != 0 ? cluster_id() : driver.random_bits(), logged});
    }
    return {};
  }

 private:
  std::optional<std::uint32_t> initial_machine() const {
    if (options_.joins || !is_unused(log_)) return std::nullopt;
    std::vector<machine_version> known = replica_.machine().inner().known_versions();
    for (machine_version& each : known) synod::detail::drop_names(each);
    synod::detail::fingerprint_fold fold;
    fold.add(known);
    return static_cast<std::uint32_t>(fold.value());
  }
  durable_position position() const noexcept {
    return position_in(log_, replica_.core().leadership().ballot);
  }
  /// Whether another history stops this node. A cluster that has met all its members goes on.
  bool yields() const noexcept { return history_.is_provisional(); }

  bool is_waiting() const noexcept { return !missing_.empty() || rule_.is_waiting(); }
  bool compares_rules(node_id peer) const {
    return table_.protocol_of(peer) >= one_history_version;
  }
  /// A peer with entries shows that the bootstrap is over, perhaps under `majority`.
  void update_missing(history_claim const& claim) {
    std::size_t const before = missing_.size();
    if (before != 0) missing_ = claim.has_entries ? node_list{} : missing_members();
    if (!missing_.empty() && missing_.size() < before)
      options_.reports(report_level::info, bootstrap_wait_text(missing_));
  }
  /// The initial members that `bootstrap_policy::all` still waits for. Each must confirm that it
  /// has stored the disks of all, so that no disk can be part of two bootstraps.
  node_list missing_members() const {
    node_list missing;
    if (options_.bootstrap == bootstrap_policy::majority || !history_.is_provisional() ||
        !is_unused(log_))
      return missing;
    for (adapters::peer_location const& each : options_.nodes) {
      if (each.node == options_.self) continue;
      bool const is_unconfirmed = names_all_disks(history_) && !has_confirmed(each.node);
      if (!history_.disk_of(each.node) || is_unconfirmed) missing.push_back(each);
    }
    return missing;
  }
  bool has_confirmed(node_id peer) const {
    auto const found = disks_stored_by_.find(peer);
    return found != disks_stored_by_.end() && found->second == history_.disks.size();
  }
  /// A handshake is not enough: a voter that lacks a disk can still bootstrap with its successor.
  bool do_voters_agree_on_disks() const {
    if (!history_.is_provisional()) return true;
    auto const last = log_.wide().configuration_before({max_index});
    return last && std::all_of(last->who.members.begin(), last->who.members.end(),
                               [&](group_member const& one) {
                                 return one.node == options_.self || has_confirmed(one.node) ||
                                        (!one.votes() && history_.disk_of(one.node));
                               });
  }
  bool names_all_disks(cluster_history const& history) const {
    return std::all_of(
        options_.nodes.begin(), options_.nodes.end(),
        [&](adapters::peer_location const& each) { return history.disk_of(each.node); });
  }

  /// A refusal names what it rejects as a decimal number.
  static bool is_about(adapters::peer_refusal const& answer, std::uint64_t number) noexcept {
    std::uint64_t found = 0;
    char const* const end = answer.found.data() + answer.found.size();
    return std::from_chars(answer.found.data(), end, found).ptr == end && found == number;
  }
  /// It belongs to no cluster until one expects it, or replicates to it.
  bool is_newcomer() const { return history_ == cluster_history{} && is_unused(log_); }
  bool expects_this_node(history_claim const& claim) const {
    auto const table = parse_table(claim.members);
    return table && table->find(options_.self) != nullptr;
  }

  /// A link's first claim precedes its consensus messages, so a reverted node neither answers a
  /// request of that peer nor counts its vote.
  std::optional<adapters::peer_refusal> inspect(adapters::peer_hello const& hello,
                                                std::vector<disk_sighting> seen,
                                                history_claim const* claim) {
    auto const owner = is_newcomer() ? std::nullopt : members_.owner_of(hello.from.node);
    if (owner) seen.push_back(*owner);
    node_evidence const own{
        options_.self,   log_.incarnation(),        {{log_.current_life().value, 0, recovered_}},
        std::move(seen), members_.generation(),     position(),
        history_,        history_.is_provisional(), !is_unused(log_)};
    node_evidence peer = evidence_of(hello.from);
    if (claim != nullptr) add_claim(peer, *claim);
    admission const verdict = admit(own, peer);
    if (verdict.fences && verdict.fences->reason.why == adapters::hello_refusal::lost_state) {
      fence(verdict.fences->reason, old_copy_note);
    } else if (verdict.fences) {
      abandon_history(verdict.fences->reason);
    }
    if (!verdict.rejects) return std::nullopt;
    return verdict.rejects->reason;
  }
  void add_claim(node_evidence& peer, history_claim const& claim) const {
    peer.generation = claim.generation;
    peer.history = claim.history;
    peer.has_entries = claim.has_entries;
    auto const add = [&](durable_mark const& mark) {
      peer.seen.push_back({mark.incarnation, {}, mark.life.value, {}, mark.position});
    };
    add(claim.receiver);
    for (shared_mark const& each : claim.shared) {
      if (each.node == options_.self) add(each.mark);
    }
  }

  /// The handshake could not compare them if either node was still waiting to join.
  std::optional<adapters::peer_refusal> compare_founders(std::string const& theirs) const {
    std::string const own = log_.note(founders_note).value_or(theirs);
    if (theirs.empty() || theirs == own) return std::nullopt;
    return adapters::refused_for(adapters::hello_refusal::other_founders, theirs, own);
  }

  bool learn(node_id from, history_claim const& claim) {
    auto why = compare_founders(claim.founders);
    if (!why) why = inspect(table_.hello_of(from), {}, &claim);
    if (!why) adopt_founders(log_, table_, claim.founders);
    if (!why && !merge(claim.history))
      why = adapters::refused_for(adapters::hello_refusal::not_recorded, log_.incarnation(), 0);
    if (why) {
      table_.disconnect(from, *why);
    } else {
      for (shared_mark const& each : claim.shared) {
        shared_.merge(each);
      }
      members_.merge(claim.members);
      disks_stored_by_[from] = claim.history.disks.size();
      update_missing(claim);
    }
    return !why;
  }
  /// Links keep their order, so every peer has the result before any later message.
  bool merge(cluster_history const& other) {
    cluster_history merged = history_;
    merged.merge(other);
    if (merged == history_) return true;
    note_initial_disks(merged);
    if (members_in(log_).empty()) forget_other_disks(merged);
    if (write_note(log_, synod::detail::history_note, history_text(merged)).code != errc::ok)
      return false;
    history_ = std::move(merged);
    for (node_id const peer : table_.connected_peers()) send_claim(peer);
    return true;
  }
  /// A wiped member that returns as a joining node claims no disk, so the handshake has to know it.
  /// After a membership change its ID may have been reused.
  void note_initial_disks(cluster_history const& history) {
    if (history.is_upgraded || tells_nodes(log_)) return;
    for (initial_disk const& each : history.disks) {
      if (each.node != options_.self && !log_.note(incarnation_note(each.node)))
        log_.put_note(incarnation_note(each.node), std::to_string(each.incarnation));
    }
  }
  /// Before it belonged to a cluster, a newcomer may have met a disk that never became a member.
  void forget_other_disks(cluster_history const& history) {
    for (initial_disk const& each : history.disks) {
      bool const differs =
          noted_incarnation(log_, each.node).value_or(each.incarnation) != each.incarnation;
      if (differs) log_.put_note(incarnation_note(each.node), "");
    }
  }

  void send_claim(node_id to) {
    if (!try_send_claim(to, true)) unsent_.insert(to);
  }
  /// False if the peer's queue is full.
  bool try_send_claim(node_id to, bool with_members) {
    if (table_.protocol_of(to) == 0) return true;  // the next link begins with a claim
    forwarded_request what;
    what.type = forwarded_type::history;
    history_claim claim{history_,      !is_unused(log_),
                        marks_.of(to), log_.note(founders_note).value_or(""),
                        shared_.all(), members_.generation()};
    members_.add_to(claim);
    if (with_members) claim.members = members_.text();
    return table_.send(to, what, encode_claim(claim));
  }

  /// A leader acknowledges its writes to nobody, so it adds its own mark.
  void collect_marks() {
    marks_.add_to(shared_);
    leadership const role = replica_.core().leadership();
    if (!role.leads) return;
    durable_position const own{role.ballot.value, replica_.core().observe().on_disk.last().value};
    shared_.merge({options_.self, {log_.incarnation(), log_.current_life(), own}});
  }
  /// Followers pass marks on too: the node that lacks a write is the one that the leader cannot
  /// reach.
  void share_marks(instant now) {
    shares_next_ = now + options_.heartbeat;
    rule_.follow_log();
    probation_.update(now);
    collect_marks();
    if (shared_.version() == sent_version_) return;
    bool reached_all = true;
    for (node_id const peer : table_.connected_peers())
      reached_all = try_send_claim(peer, false) && reached_all;
    if (reached_all) sent_version_ = shared_.version();
  }

  /// Also stops the connected members, which may not reach the node that showed the other history.
  void abandon_history(adapters::peer_refusal const& cause) {
    if (is_fenced_) return;
    if (is_unused(log_)) return fence(cause, second_cluster_note);
    adapters::peer_refusal conflict{adapters::hello_refusal::another_history, cause.found,
                                    cause.expected};
    if (cause.why == adapters::hello_refusal::another_incarnation)
      conflict.found = "node " + std::to_string(options_.self.value) + " on disk " + cause.found;
    fence(conflict, synod::detail::conflict_note);
    for (node_id const peer : table_.connected_peers()) table_.disconnect(peer, conflict);
  }
  /// The note, if any, makes later starts fail too.
  void fence(adapters::peer_refusal const& cause, std::string_view note) {
    if (std::exchange(is_fenced_, true)) return;
    if (!note.empty()) (void)write_note(log_, note, "1");
    on_fenced_(cause);
  }

  node_settings const& options_;
  cluster_history history_;
  plain_replica& replica_;
  Table& table_;
  any_log& log_;
  member_registry& members_;
  std::uint64_t announced_ = 0;  // `member_registry::changes` as last sent to all peers
  std::function<void(adapters::peer_refusal const&)> on_fenced_;
  durable_position recovered_;
  recovery_gate gate_;
  peer_access access_{options_, log_, table_.options().encryption != nullptr};
  durable_marks marks_;
  shared_marks shared_;
  std::uint64_t sent_version_ = 0;  // of `shared_`
  instant shares_next_;
  join_barrier barrier_{log_};
  std::map<node_id, std::size_t> disks_stored_by_;  // each peer's are a subset of ours
  std::map<node_id, history_claim> deferred_;
  std::set<node_id> unsent_;  // their queues were full
  instant proposes_next_;
  rule_guard rule_;
  node_list missing_;  // see `missing_members`; empty for good once the bootstrap is over
  probation probation_;
  bool is_fenced_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
