// SPDX-License-Identifier: BSL-1.0
// Checks admission and fencing against the injected faults. It reads no frame body and no record.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/runtime/shard/network/node_network.hpp"
#include "synod/sim/detail/shard_hosts.hpp"
#include "tests/runtime/sim/node/facts.hpp"
#include "tests/runtime/sim/shard/consensus_tap.hpp"
#include "tests/runtime/sim/shard/verdict.hpp"

namespace synod::test::shard_sim {

using namespace synod::runtime::sharding;

class identity_oracle final : private detail::node_sim::wire_tap {
  struct run_facts;

  /// A data directory, whichever copy of it is in use.
  struct volume {
    std::size_t node = 0;
    bool is_known = false;  // a peer has admitted it
  };
  struct acquaintance {
    volume const* which = nullptr;
    instant since;
  };

 public:
  /// One copy of a volume. Its members are the oracle's.
  struct disk_facts {
    volume* of = nullptr;
    bool is_wiped = false;
    bool is_reverted = false;
    bool is_outdated = false;  ///< the original has written since the copy
    bool is_stray = false;
    bool is_fenced = false;
    bool is_admitted = false;
    std::map<std::size_t, acquaintance> knows{};     ///< from handshakes, also by hearsay
    std::map<std::size_t, acquaintance> founders{};  ///< `knows`, when it first had a quorum
    std::vector<run_facts const*> witnesses{};       ///< of state that this copy lacks
    disk_facts const* original = nullptr;
    instant copied_at{};
    std::optional<instant> active_at{};  ///< the original's first message after the copy

    std::size_t node() const { return of->node; }
    std::string name() const { return "node " + std::to_string(node()); }
    bool is_damaged() const { return is_wiped || is_reverted; }
    bool has_lost_state() const { return is_reverted && is_outdated; }
  };

  /// `hosts` need not be constructed yet.
  identity_oracle(shard_world& in, shard_hosts const* hosts) : world_(in), hosts_(hosts) {}

  // --- what happens ---

  void on_start(shard_process& process, sharded_options const& options) {
    std::size_t const id = process.host();
    if (!disks_.contains(id)) {
      insert_disk(id).is_stray = id >= first_stray;
      if (!options.joins && id < first_stray) initial_nodes_ = id;
      if (id == 1) options_ = options;
    }
    run_facts& run = all_runs_.emplace_back();
    run.process = &process;
    run.copy = disks_[id];
    run.started_at = world_.now();
    runs_[id] = &run;
    process.watch(run, *this);
    // A sole replica sends no message that could show the harm.
    if (run.copy->has_lost_state() && options.replicas == 1) {
      note_unwitnessed_loss();
      world_.has_broken_consensus = true;
    }
  }
  void on_first_applied(group_id group, log_index index) {
    if (may_revert) consensus_.on_applied(group, index);
  }
  void on_wipe(std::size_t id) { insert_disk(id).is_wiped = has_damage_ = true; }
  disk_facts& on_copy(std::size_t id) {
    disk_facts& copy = all_disks_.emplace_back(*disks_.at(id));
    copy.original = disks_.at(id);
    copy.copied_at = world_.now();
    copy.active_at.reset();
    copy.is_reverted = true;
    copy.is_admitted = false;
    return *copies_.emplace_back(&copy);
  }
  bool is_of_current_disk(disk_facts const& copy) const {
    return disks_.at(copy.node()) == copy.original;
  }
  void on_revert(disk_facts& copy, bool is_outdated) {
    copy.is_outdated = is_outdated || copy.original->is_outdated;
    std::erase(copies_, &copy);
    disks_[copy.node()] = &copy;
    has_damage_ = true;
  }
  /// Its disk or its clock is slow, so its peers may learn late of what it has written.
  void on_delay(std::size_t id) { runs_.at(id)->is_delayed = true; }
  void on_recovery(std::size_t id, bool survives) {
    (survives ? survivors_ : given_up_).insert(id);
    if (!survives) destroyed.insert(id);
  }
  void on_listed_by_stray(std::size_t id) { listed_by_strays_.insert(id); }

  static constexpr std::size_t first_stray = 50;
  std::set<std::size_t> destroyed;
  std::set<std::size_t> leaving;  ///< nodes that the operator has tried to remove
  bool may_revert = true;         ///< cleared to save time

  // --- checks ---

  /// Call it after each restart.
  void check_start(std::size_t id) {
    disk_facts const& disk = *disks_.at(id);
    shard_hosts::slot const& slot = hosts_->at(id);
    if (!slot.runs()) {
      if (disk.is_fenced) world_.count("seen: a fenced disk does not start");
      return check_stop(id);
    }
    if (disk.is_fenced) world_.fail("fencing: " + disk.name() + " starts again");
    if (slot.options.bootstrap == bootstrap_policy::never && !slot.options.joins)
      world_.fail("bootstrap: " + disk.name() + " bootstraps under `never`");
  }
  /// Call it before the process of a stopped node is replaced. Removals are not checked here.
  void check_stop(std::size_t id) {
    shard_hosts::slot const& slot = hosts_->at(id);
    run_facts& run = *runs_.at(id);
    if (!slot.failure || std::exchange(run.is_stop_checked, true)) return;
    if (world_.is_traced()) world_.trace(run.copy->name() + " stopped: " + slot.failure->what());
    if (slot.failure->kind == failure_kind::removed) return;
    // An upgrade waits only for the nodes in the map.
    if ((slot.options.joins || leaving.contains(id)) && blames_the_machine(slot.failure->what()))
      return world_.count("seen: an older machine is rejected");
    char const* const cause = cause_of_stop(*run.copy, slot);
    if (cause == nullptr)
      return world_.violate("innocence: " + run.copy->name() + " stops: " + slot.failure->what());
    if (!run.copy->is_fenced) world_.count(cause);
    if (!run.copy->is_reverted && blames_a_revert(slot.failure->what()))
      world_.violate("diagnosis: " + run.copy->name() +
                     " was not reverted: " + slot.failure->what());
    if (slot.failure->kind == failure_kind::data && slot.disk->failure().code == errc::ok)
      run.copy->is_fenced = true;
  }
  void check_stops() {
    for (auto const& each : runs_) check_stop(each.first);
  }

  /// What should have stopped by now, given that all links work; empty if nothing.
  std::string overdue(shard_map const& map) const {
    for (auto const& [id, disk] : disks_) {
      if ((!disk->is_damaged() && !disk->is_stray) || !hosts_->at(id).runs()) continue;
      for (map_node const& member : map.nodes) {
        auto const peer = static_cast<std::size_t>(member.id.value);
        if (!hosts_->at(peer).runs()) continue;
        if (disk->is_stray ? exposes_stray(peer, id)
                           : map.find({id}) != nullptr && exposes_loss(*runs_.at(peer), *disk))
          return "fencing: " + disk->name() + " still runs, despite node " + std::to_string(peer);
      }
    }
    return {};
  }

  bool has_damage() const { return has_damage_; }
  bool is_damaged(std::size_t id) const { return disks_.at(id)->is_damaged(); }
  bool is_given_up(std::size_t id) const { return given_up_.contains(id); }
  bool is_fenced(std::size_t id) const { return disks_.at(id)->is_fenced; }
  /// Whether lost disks have left a group without a majority, or the bootstrap without a member.
  bool needs_recovery(shard_map const& map) const {
    if (!has_damage_) return false;
    bool is_stuck = false;
    map.for_each_group([&](group_id group) {
      std::vector<node_id> voters(map.row(group).begin(), map.row(group).end());
      is_stuck = is_stuck || !keeps_majority(group, voters);
      replica_move const* const moving = map.move_of(group);
      if (moving == nullptr) return;
      voters.push_back(moving->to);
      is_stuck = is_stuck || !keeps_majority(group, voters);
      std::erase(voters, moving->from);
      is_stuck = is_stuck || !keeps_majority(group, voters);
    });
    std::vector<disk_facts const*> living;
    for (auto const& [id, disk] : disks_) {
      if (map.find({id}) != nullptr && !is_lost(id)) living.push_back(disk);
    }
    return is_stuck || std::ranges::none_of(living, [&](disk_facts const* one) {
             return can_bootstrap(*one, living);
           });
  }

 private:
  using frame_kind = detail::node_sim::frame_kind;
  using tapped_frame = detail::node_sim::tapped_frame;

  /// The base only identifies the process to the network.
  struct run_facts : detail::node_sim::member_run {
    shard_process* process = nullptr;
    disk_facts* copy = nullptr;
    instant started_at;
    std::map<std::size_t, run_facts const*> admitted;
    bool is_delayed = false;
    bool is_stop_checked = false;

    bool is_connected_to(std::size_t id) const { return process->node->network().is_up({id}); }
  };

  disk_facts& insert_disk(std::size_t id) {
    volume& fresh = volumes_.emplace_back(volume{id});
    disk_facts& disk = all_disks_.emplace_back(disk_facts{&fresh});
    disk.knows[id] = {&fresh, {}};
    return *(disks_[id] = &disk);
  }

  // --- frames ---

  std::uint64_t stamp(detail::node_sim::member_run const&) const override {
    return world_.now().ns;
  }
  void before_frame(tapped_frame const& frame) override {
    if (frame.kind != frame_kind::ready) return;
    was_connected_ = static_cast<run_facts&>(frame.to).is_connected_to(
        static_cast<run_facts&>(frame.from).copy->node());
  }
  void after_frame(tapped_frame const& frame, bool is_link_open) override {
    bool const is_notice = frame.kind == frame_kind::ready;
    if (is_notice && precedes_introduction(frame.body)) return;
    if (!is_link_open || frame.kind == frame_kind::hello) return;
    if (frame.kind == frame_kind::message && may_revert) observe_consensus(frame);
    if (!is_notice && copies_.empty() && !world_.has_second_history) return;
    auto& to = static_cast<run_facts&>(frame.to);
    auto const& from = static_cast<run_facts&>(frame.from);
    std::size_t const sender = from.copy->node();
    if (!to.is_connected_to(sender)) return;
    instant const sent{frame.stamp};
    if (is_notice && (std::exchange(to.admitted[sender], &from) != &from || !was_connected_))
      on_admission(to, from, sent);
    if (to.admitted[sender] != &from) return;
    if (is_notice && is_introduction(frame.body)) learn(*to.copy, *from.copy, sent);
    if (is_notice) check_bootstrap(to);
    if (shows_other_history(*from.copy, *to.copy, sent))
      world_.fail("identity: " + to.copy->name() + " and " + from.copy->name() +
                  " mix two histories");
    for (disk_facts* const copy : copies_) {
      if (copy->original == from.copy && outdates(*copy, from, frame.kind, sent) &&
          !is_witness(to, *copy))
        copy->witnesses.push_back(&to);
    }
  }
  /// A removal or a recovery ends the wait too.
  void check_bootstrap(run_facts const& run) const {
    disk_facts const& disk = *run.copy;
    node_network const& network = run.process->node->network();
    if (disk.is_stray || network.initial_map() == nullptr || !leaving.empty() ||
        initial_disks_known_to(disk) >= bootstrap_quorum() || !network.unready().empty())
      return;
    world_.fail("bootstrap: " + disk.name() + " serves before it knows enough initial disks");
  }
  void observe_consensus(tapped_frame const& frame) {
    disk_facts const& from = *static_cast<run_facts&>(frame.from).copy;
    if (from.is_stray) return;
    consensus_.observe(frame.body, from.node(), &frame.from, from.has_lost_state());
    if (has_unwitnessed_loss_ && consensus_.is_broken() &&
        !std::exchange(world_.has_broken_consensus, true))
      world_.trace("the loss has broken a rule of consensus");
  }
  static bool precedes_introduction(std::span<std::byte const> body) {
    auto const notice = decode<runtime::sharding::mesh_notice>(body);
    return notice && std::holds_alternative<runtime::sharding::machine_notice>(*notice);
  }
  static bool is_introduction(std::span<std::byte const> body) {
    auto const notice = decode<runtime::sharding::mesh_notice>(body);
    return notice && std::holds_alternative<runtime::sharding::introduction>(*notice);
  }
  /// A later start shows immediately. Later writes show after about one election timeout.
  bool outdates(disk_facts& copy, run_facts const& sender, frame_kind kind, instant sent) const {
    if (sender.started_at > copy.copied_at) return true;
    if (kind == frame_kind::message && sent > copy.copied_at && !copy.active_at)
      copy.active_at = sent;
    duration const limit{duration{options_.election_timeout}.ns * 5 / 2};
    return copy.active_at && !sender.is_delayed && sent >= *copy.active_at + limit;
  }

  void on_admission(run_facts const& host, run_facts const& guest, instant sent) {
    disk_facts& ours = *host.copy;
    disk_facts& theirs = *guest.copy;
    if (ours.is_stray != theirs.is_stray)
      world_.fail("identity: " + ours.name() + " and " + theirs.name() + " mix two clusters");
    if (survivors_.contains(ours.node()) && is_given_up(theirs.node()))
      world_.fail("recovery: " + ours.name() + " admits lost " + theirs.name());
    if (knows_another(ours, theirs))
      world_.fail("admission: " + ours.name() + " admits a second disk of " + theirs.name());
    if (is_witness(host, theirs))
      world_.fail("admission: " + ours.name() + " admits an outdated copy of " + theirs.name());
    if (is_witness(guest, ours))
      world_.fail("fencing: " + ours.name() + " lost state, yet connects to its witness");
    learn(ours, theirs, sent);
    theirs.is_admitted = theirs.of->is_known = true;
    if (ours.has_lost_state() || theirs.has_lost_state()) note_unwitnessed_loss();
  }
  /// An admission can be one-sided, so a history is what one disk knows.
  void learn(disk_facts& ours, disk_facts const& theirs, instant sent) {
    for (auto const& [node, known] : theirs.knows) {
      if (known.since <= sent) ours.knows.insert({node, {known.which, world_.now()}});
    }
    if (ours.is_stray || !ours.founders.empty() ||
        initial_disks_known_to(ours) < bootstrap_quorum())
      return;
    for (auto const& [node, known] : ours.knows) {
      if (is_initial(node)) ours.founders[node] = {known.which, world_.now()};
    }
    auto const differs = [&](disk_facts const& other) {
      return shows_other_history(other, ours, world_.now());
    };
    if (std::ranges::any_of(all_disks_, differs) && !std::exchange(world_.has_second_history, true))
      world_.count("seen: two histories");
  }
  /// Whether both rely on different disks of one initial node, `theirs` by the time `sent`.
  static bool shows_other_history(disk_facts const& theirs, disk_facts const& ours, instant sent) {
    return std::ranges::any_of(theirs.founders, [&](auto const& each) {
      auto const own = ours.founders.find(each.first);
      return each.second.since <= sent && own != ours.founders.end() &&
             own->second.which != each.second.which;
    });
  }
  void note_unwitnessed_loss() {
    if (!std::exchange(has_unwitnessed_loss_, true))
      world_.count("seen: a loss that no peer could know");
  }

  // --- conclusions ---

  bool is_initial(std::size_t id) const { return id <= initial_nodes_; }
  std::size_t bootstrap_quorum() const {
    return options_.bootstrap == bootstrap_policy::all ? initial_nodes_ : initial_nodes_ / 2 + 1;
  }
  std::size_t initial_disks_known_to(disk_facts const& disk) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        disk.knows, [&](auto const& each) { return is_initial(each.first); }));
  }
  /// With those that know no other disk of an initial node than it does.
  bool can_bootstrap(disk_facts const& one, std::vector<disk_facts const*> const& others) const {
    std::set<std::size_t> known;
    for (disk_facts const* const other : others) {
      auto const differs = [&](auto const& each) {
        auto const own = one.knows.find(each.first);
        return is_initial(each.first) && own != one.knows.end() &&
               own->second.which != each.second.which;
      };
      if (std::ranges::any_of(other->knows, differs)) continue;
      for (auto const& each : other->knows) {
        if (is_initial(each.first)) known.insert(each.first);
      }
    }
    return known.size() >= bootstrap_quorum();
  }
  bool has_known_rival(volume const& one) const {
    return std::ranges::any_of(volumes_, [&](volume const& other) {
      return &other != &one && other.node == one.node && other.is_known;
    });
  }
  /// Peers have admitted two disks of one initial node, other than `except`.
  bool has_two_bootstraps(std::size_t except = 0) const {
    return std::ranges::any_of(volumes_, [&](volume const& each) {
      return is_initial(each.node) && each.node != except && each.is_known && has_known_rival(each);
    });
  }
  static bool knows_another(disk_facts const& who, disk_facts const& disk) {
    auto const known = who.knows.find(disk.node());
    return known != who.knows.end() && known->second.which != disk.of;
  }
  static bool is_witness(run_facts const& who, disk_facts const& of) {
    return std::ranges::count(of.witnesses, &who) != 0;
  }
  bool exposes_loss(run_facts const& peer, disk_facts const& disk) const {
    // Between two bootstraps, a node that knows all initial disks only rejects the other side.
    if (has_two_bootstraps(disk.node()) || knows_another(disk, *peer.copy)) return false;
    // A node rejects one that is not in its map before they compare disks.
    shard_map const* const own = hosts_->at(disk.node()).process->node->network().map();
    if (own != nullptr && own->find({peer.copy->node()}) == nullptr) return false;
    return knows_another(*peer.copy, disk) || is_witness(peer, disk);
  }
  bool exposes_stray(std::size_t peer, std::size_t stray) const {
    return hosts_->at(stray).options.peers.find(hosts_->at(peer).entry + ",") !=
               std::string::npos &&
           initial_disks_known_to(*disks_.at(peer)) >= bootstrap_quorum();
  }
  /// By the messages in docs/data-safety.md.
  static bool blames_a_revert(std::string const& why) {
    return why.find("another copy of its directory") != std::string::npos ||
           why.find("state was lost") != std::string::npos;
  }
  static bool blames_the_machine(std::string const& why) {
    return why.find("an older state machine") != std::string::npos;
  }
  /// Null if no injected fault explains it.
  char const* cause_of_stop(disk_facts const& disk, shard_hosts::slot const& slot) const {
    failure_kind const kind = slot.failure->kind;
    // Only a full disk fails.
    if (slot.disk->failure().code != errc::ok) return "seen: stopped by a full disk";
    if (disk.is_stray && kind == failure_kind::option) return "seen: stopped without --join";
    if (kind != failure_kind::data) return nullptr;
    if (slot.options.bootstrap == bootstrap_policy::never && !slot.options.joins)
      return "seen: `never` rejects an empty disk";
    if (!disk.witnesses.empty()) return "seen: fenced after losing acknowledged state";
    if (disk.is_reverted) return "seen: fenced on a reverted disk";
    if (disk.is_wiped) return "seen: fenced on a wiped disk";
    if (has_two_bootstraps() && slot.disk->record("settled").empty())
      return "seen: a provisional history stops";
    if (slot.options.joins && disk.knows.size() == 1 && listed_by_strays_.contains(disk.node()))
      return "seen: a stray fences a joining node";
    return nullptr;
  }
  bool is_lost(std::size_t id) const {
    disk_facts const& disk = *disks_.at(id);
    return destroyed.contains(id) || disk.is_fenced || (disk.is_damaged() && !disk.is_admitted);
  }
  bool keeps_majority(group_id group, std::vector<node_id> const& voters) const {
    auto const lost = std::ranges::count_if(voters, [&](node_id each) {
      auto const id = static_cast<std::size_t>(node_of(each).value);
      if (is_lost(id) || !disks_.at(id)->has_lost_state()) return is_lost(id);
      // A revert may predate the replica's first entry. Until a leader sends one, it cannot vote.
      auto& disk = *hosts_->at(id).disk;
      return disk.replica_of(group) != each || disk.open(group, each).last() == log_index{};
    });
    return 2 * static_cast<std::size_t>(lost) < voters.size();
  }

  shard_world& world_;
  shard_hosts const* hosts_;
  sharded_options options_;  // of the initial nodes
  std::size_t initial_nodes_ = 0;
  std::deque<volume> volumes_;
  std::deque<disk_facts> all_disks_;
  std::deque<run_facts> all_runs_;
  std::map<std::size_t, disk_facts*> disks_;  // the current ones
  std::map<std::size_t, run_facts*> runs_;    // the latest ones
  std::vector<disk_facts*> copies_;           // that have not been put back
  std::set<std::size_t> listed_by_strays_;
  std::set<std::size_t> survivors_;  // of the forced recovery
  std::set<std::size_t> given_up_;
  bool was_connected_ = false;  // before the frame that is being handled
  bool has_damage_ = false;
  bool has_unwitnessed_loss_ = false;
  consensus_tap consensus_;
};

}  // namespace synod::test::shard_sim
