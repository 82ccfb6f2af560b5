// SPDX-License-Identifier: BSL-1.0
// Checks admission and fencing against the injected faults. It reads no claim.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/description.hpp"
#include "synod/raft/message.hpp"
#include "synod/runtime/plain/join_barrier.hpp"
#include "tests/runtime/sim/election_record.hpp"
#include "tests/runtime/sim/node/progress_oracle.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class identity_oracle final : public wire_tap {
 public:
  explicit identity_oracle(group_facts& facts) : facts_(facts), sim_(facts.sim) {}

  void applied(disk_record& disk, std::uint64_t history) {
    adopt(disk, history);
    if (first_history_ == 0) first_history_ = history;
    if (history != first_history_ && !std::exchange(has_second_history_, true)) {
      sim_.count("seen: two histories");
      if (!facts_.has_admitted_stray) facts_.violate_consensus("identity: two histories");
    }
    if (!disk.is_initial()) return;
    if (first_initial_history_ == 0) first_initial_history_ = history;
    if (history != first_initial_history_ && facts_.waits_for_all && has_original_disk())
      facts_.violate_consensus("bootstrap: two histories under `all`, beside an original disk");
  }
  void wrote_entries(disk_record& disk) {
    if (disk.joins && disk.store->live().last() != log_index{} &&
        !std::exchange(disk.has_joined, true)) {
      if (disk.store->note(runtime::joined_at_note))
        sim_.fail("admission: " + disk.name() + " joins without a generation");
      if (disk.replaces_wiped) sim_.count("seen: a wiped node joins as a new member");
    }
    if (receiver_ == &disk && incoming_history_ != 0) adopt(disk, incoming_history_);
  }

  void elected(disk_record const& disk, ballot term) {
    if (!disk.forgot_join) elections_.elected(term, position_of(disk, disk.store->live().last()));
    note_harm(elections_.is_broken());
  }
  void committed(disk_record const& disk, log_index index) {
    if (!disk.forgot_join) elections_.committed(position_of(disk, index));
    note_harm(elections_.is_broken());
  }

  void started(member_run& run, bool may_start) {
    disk_record const& disk = *run.disk;
    if (!may_start) sim_.fail("bootstrap: " + disk.name() + " bootstraps under `never`");
    if (disk.is_fenced_for_good) sim_.fail("fencing: " + disk.name() + " starts again");
    auto const is_self = [&](std::size_t id) { return id == disk.node; };
    if (disk.has_lost_state && has_majority(run.service->view().members, is_self))
      note_unwitnessed_loss();
    progress_mark const held{run.service->view().role.ballot.value,
                             disk.store->live().last().value};
    for (node_slot const& slot : facts_.slots) {
      if (slot.is_up() && held < slot.run->acknowledged[disk.store->incarnation()])
        run.witnesses.push_back(slot.run);
    }
    if (!run.witnesses.empty() && !disk.is_reverted)
      facts_.violate_consensus("durability: " + disk.name() + " lost what it acknowledged");
  }
  void failed_to_start(disk_record const& disk, bool may_start, std::string const& why) {
    if (!may_start) return sim_.count("seen: `never` rejects an empty disk");
    if (disk.is_fenced_for_good) return sim_.count("seen: a fenced disk does not start");
    bool const lacks_members = why.find("program lacks") != std::string::npos ||
                               why.find("this program does not know") != std::string::npos;
    if (facts_.slots[disk.node].has_older_machine && lacks_members)
      return sim_.count("seen: an older machine cannot read its cluster's log");
    if (!disk.store->is_full && !may_be_fenced(disk) && !facts_.slots[disk.node].may_be_removed)
      facts_.violate_consensus("innocence: " + disk.name() + " does not start: " + why);
  }
  void stopped(member_run const& run, std::string const& why, failure_kind kind) {
    disk_record& disk = *run.disk;
    disk.cluster_id = run.service->view().cluster_id;
    if (kind == failure_kind::disk && disk.store->has_failed())
      return sim_.count("seen: stopped by a full disk");
    if (kind == failure_kind::removed && facts_.slots[disk.node].may_be_removed) {
      disk.is_removed = true;
      return sim_.count("seen: stopped by its removal");
    }
    if (kind == failure_kind::internal && facts_.slots[disk.node].protocol < protocol_version)
      return sim_.count("seen: an older program cannot read its cluster's log");
    if (kind == failure_kind::internal && facts_.slots[disk.node].has_older_machine)
      return sim_.count("seen: an older machine cannot read its cluster's log");
    if (disk.forgot_join && why.find("serves a restored or recovered cluster") != why.npos)
      return sim_.count("seen: fenced without --join");
    if ((kind != failure_kind::data && kind != failure_kind::option) || !may_be_fenced(disk))
      return facts_.violate_consensus("innocence: " + disk.name() + " stops: " + why);
    disk.is_fenced_for_good = kind == failure_kind::data && !disk.store->is_full;
    if (!run.witnesses.empty()) sim_.count("seen: fenced after losing acknowledged state");
    if (disk.replaces_wiped) sim_.count("seen: fenced on a wiped disk");
    if (disk.forgot_join) sim_.count("seen: fenced without --join");
  }

  /// What should have stopped by now, given that all links work; empty if nothing.
  std::string overdue() const {
    for (node_slot const& a : facts_.slots) {
      for (node_slot const& b : facts_.slots) {
        if (!a.is_up() || !b.is_up() || a.may_be_removed || b.may_be_removed) continue;
        if (!a.disk->is_initial() || !b.disk->is_initial()) continue;
        if (is_witness(*b.run, *a.run)) return "fencing: " + a.disk->name() + " still runs";
        if (must_yield(*a.run, b.disk->history) && stamp(*b.run) != 0)
          return "identity: provisional " + a.disk->name() + " runs beside another history";
      }
    }
    return {};
  }

 private:
  std::uint64_t stamp(member_run const& sender) const override {
    return sender.disk->store->live().last() > log_index{1} ? sender.disk->history : 0;
  }
  void before_frame(tapped_frame const& frame) override {
    receiver_ = frame.to.disk;
    incoming_history_ = frame.kind == frame_kind::message ? frame.stamp : 0;
  }
  void after_frame(tapped_frame const& frame, bool is_link_open) override {
    receiver_ = nullptr;
    if (frame.kind == frame_kind::hello) check_hello(frame);
    if (!is_link_open || frame.to.has_failed) return;
    if (frame.kind == frame_kind::hello || frame.kind == frame_kind::ready)
      check_admission(frame.to, frame.from);
    if (frame.kind == frame_kind::message) observe_message(frame);
  }

  void check_hello(tapped_frame const& frame) {
    disk_record const& from = *frame.from.disk;
    if (from.is_stray() && frame.to.is_up() && frame.to.service->view().cluster_id != 0)
      sim_.count("seen: a cluster with an ID outlasts a stray");
    // A reverted sender may be rejected as a copy before its history is compared.
    if (!from.is_initial() || from.is_reverted || !must_yield(frame.to, frame.stamp)) return;
    if (frame.to.has_failed) return sim_.count("seen: a provisional history stops");
    facts_.violate_consensus("identity: provisional " + frame.to.disk->name() +
                             " goes on after another history greeted it");
  }
  void check_admission(member_run& host, member_run const& guest) {
    disk_record const& disk = *guest.disk;
    if (has_cluster(disk) && has_cluster(*host.disk)) note_contact(disk, *host.disk);
    if (!has_cluster(*host.disk)) return;
    disk_record const* const before = std::exchange(host.disk->admitted[disk.node], &disk);
    // The log may give the ID to a joining node, as a new member.
    bool const may_change = before != nullptr && (before->joins || disk.joins);
    // A newcomer with an empty log defers to the disks that the members have admitted.
    bool const was_empty = std::exchange(host.disk->admitted_while_empty[disk.node],
                                         host.disk->joins && !host.disk->has_joined);
    if (!host.disk->joins) guest.disk->has_met_a_founder = true;
    if (before != nullptr && before != &disk && !facts_.slots[disk.node].may_be_removed &&
        !may_change && (!was_empty || before->has_met_a_founder))
      sim_.fail("admission: " + host.disk->name() + " admits a second disk of " + disk.name());
    if (is_witness(guest, host))
      sim_.fail("fencing: " + host.disk->name() + " lost state, yet connects to its witness");
  }
  void observe_message(tapped_frame const& frame) {
    disk_record const& from = *frame.from.disk;
    if (frame.from.differs != frame.to.differs)
      sim_.fail("admission: " + from.name() + " takes part with another rule or platform");
    if (differ(frame.stamp, frame.to.disk->history))
      facts_.violate_consensus("identity: " + frame.to.disk->name() + " hears another history");
    raft::message const sent = runtime::read_message<raft::message>(frame.body)->message;
    using type = raft::message_type;
    if (sent.type == type::append || sent.type == type::snapshot)
      note_contact(from, *frame.to.disk);
    // An empty node cannot know which cluster was meant, and is a stray from now on.
    if (sent.type == type::append && from.forgot_join && frame.to.disk->joins &&
        !std::exchange(frame.to.disk->forgot_join, true))
      sim_.count("seen: a mistaken cluster recruits a joining node");
    bool const acknowledges = sent.type == type::append_reply && sent.yes;
    if (acknowledges) {
      progress_mark& mark = frame.to.acknowledged[from.store->incarnation()];
      mark = std::max(mark, {sent.term.value, sent.position.index.value});
    }
    bool const counts = acknowledges || sent.type == type::vote || sent.type == type::vote_reply ||
                        sent.type == type::confirm_reply;
    if (!counts || !from.has_lost_state || reaches_a_witness(frame.from)) return;
    note_unwitnessed_loss();
    // It supports a leader whose successor it may have elected.
    note_harm((acknowledges || sent.type == type::confirm_reply) && sent.term < from.lost_term);
  }
  /// For long enough to have connected.
  bool reaches_a_witness(member_run const& run) const {
    constexpr duration longest_redial = seconds(2);
    return std::ranges::any_of(run.witnesses, [&](member_run const* witness) {
      instant since = run.started_at;
      for (auto const& [from, to] : {std::pair{&run, witness}, {witness, &run}}) {
        route const path = facts_.net.between(from->disk->node, to->disk->node);
        since = std::max({since, path.cut_until, path.slow_until});
      }
      return witness->is_up() && since + longest_redial < sim_.now();
    });
  }
  void note_harm(bool has_happened) {
    if (has_happened && facts_.has_unwitnessed_loss && !std::exchange(facts_.is_harmed, true))
      sim_.trace("the loss has broken a rule of consensus");
  }
  static log_position position_of(disk_record const& disk, log_index index) {
    auto const run = disk.store->live().run_at(index);
    return run ? log_position{index, run->first.ballot} : disk.store->live().base();
  }
  void note_contact(disk_record const& a, disk_record const& b) {
    if (a.is_stray() || b.is_stray()) facts_.has_admitted_stray = true;
  }
  void note_unwitnessed_loss() {
    if (!std::exchange(facts_.has_unwitnessed_loss, true))
      sim_.count("seen: a loss that no peer could know");
  }

  void adopt(disk_record& disk, std::uint64_t history) {
    if (differ(std::exchange(disk.history, history), history))
      facts_.violate_consensus("identity: two histories mix on " + disk.name());
  }
  /// A joining node belongs to a cluster once that has assigned its ID or replicated to it.
  static bool has_cluster(disk_record const& disk) {
    return !disk.joins || disk.has_joined || disk.store->note(members_note);
  }
  static bool differ(std::uint64_t a, std::uint64_t b) { return a != 0 && b != 0 && a != b; }
  static bool is_witness(member_run const& who, member_run const& of) {
    return std::find(of.witnesses.begin(), of.witnesses.end(), &who) != of.witnesses.end();
  }
  static bool must_yield(member_run const& run, std::uint64_t shown) {
    return run.disk->is_initial() && differ(run.disk->history, shown) &&
           run.service->view().cluster_id == 0;
  }
  /// A stray that nobody has admitted cannot be part of a history, and may stop only itself.
  bool may_be_fenced(disk_record const& disk) const {
    if (disk.is_reverted || (disk.replaces_wiped && !disk.joins)) return true;
    if ((disk.replaces_wiped || disk.reuses_removed_id) && has_joined_strays(disk)) return true;
    return disk.cluster_id == 0 && (disk.is_stray() || facts_.has_admitted_stray);
  }
  /// Its cluster was founded by nodes that forgot `--join`, beside the original one.
  bool has_joined_strays(disk_record const& disk) const {
    auto const founders = disk.store->note(founders_note);
    return founders && std::ranges::any_of(facts_.slots, [&](node_slot const& slot) {
             return slot.disk != nullptr && slot.disk->forgot_join &&
                    slot.disk->store->note(founders_note) == founders;
           });
  }
  bool has_original_disk() const {
    return std::any_of(facts_.slots.begin(), facts_.slots.end(), [](node_slot const& slot) {
      return slot.disk != nullptr && slot.disk->is_initial() && slot.disk->is_innocent();
    });
  }

  group_facts& facts_;
  world& sim_;
  election_record elections_;
  disk_record const* receiver_ = nullptr;  // of the frame that is being handled
  std::uint64_t incoming_history_ = 0;
  std::uint64_t first_history_ = 0;
  std::uint64_t first_initial_history_ = 0;
  bool has_second_history_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
