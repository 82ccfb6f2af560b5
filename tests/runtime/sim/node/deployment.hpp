// SPDX-License-Identifier: BSL-1.0
// One service across its recoveries: the successive clusters, the backups and the remote clients.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "tests/runtime/sim/node/admin_oracle.hpp"
#include "tests/runtime/sim/node/client.hpp"
#include "tests/runtime/sim/node/operator.hpp"
#include "tests/runtime/sim/node/recovery.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Keeps retired clusters until the run ends, so that events can refer to them.
class deployment {
 public:
  deployment(world& in, std::deque<simulated_process>& hosts, service_kind const& kind,
             plain_features const& features, std::size_t number, instant healed)
      : sim_(in), net_(hosts.front().net()), healed_(healed) {
    operators_.emplace_back(groups_.emplace_back(in, hosts, net_, kind, number, features), healed)
        .deploy();
  }

  std::function<void()> on_recovery = [] {};
  deployment* neighbor = nullptr;  ///< an unrelated service, at the stale address of the clients

  simulated_group& group() { return groups_.back(); }
  group_operator& admin() { return operators_.back(); }
  std::deque<simulated_client>& clients() { return clients_; }
  bool is_recovered() const { return groups_.size() > 1; }

  void add_clients() {
    while (clients_.size() < 2)
      clients_.emplace_back(
          sim_, net_, group().calls(), group().kind.client_types(),
          [this] { return node_for_client(); }, [this] { return foreign_node(); });
  }
  void send_membership_command() {
    if (clients_.empty() || sim_.one_in(2))
      return admin_oracle_.ask_at_node(group(), admin().any_node());
    admin_oracle_.ask_by_client(group(), cluster_id_, clients_[sim_.below(clients_.size())]);
  }
  /// Begins a move to disk under load, repeats its backup, and abandons it after `span`.
  void seal_for(duration span) {
    group().calls().begin_move();
    take_backup(true);
    sim_.after(sim_.up_to(duration{span.ns / 2}), [this] { take_backup(true); });
    sim_.after(span, [this] { unseal(); });
  }
  void take_backup(bool is_final = false) {
    node_slot const& slot = group().slots[admin().any_node()];
    if (!slot.is_up() || !slot.run->service->begin_backup(backup_timeout, is_final)) return;
    duration const patience = sim_.one_in(4) ? sim_.up_to(milliseconds(100)) : seconds(2);
    continue_backup(*slot.run, std::make_shared<backup_copy>(), sim_.now(), sim_.now() + patience,
                    is_final);
  }
  /// What an operator does when lost disks have stopped the cluster. False if no log is left.
  bool repair() {
    for (bool const needs_health : {true, false}) {
      for (std::size_t id = 1; id < max_hosts; ++id) {
        if ((!needs_health || is_healthy(group().slots[id])) && force_recovery(id)) return true;
      }
    }
    return false;
  }
  /// Replaces the cluster by one node with any backup, even one from before an earlier recovery.
  void restore() {
    if (backups_.empty()) return;
    if (!backups_[chosen_].was_restored || sim_.one_in(2)) chosen_ = sim_.below(backups_.size());
    backup& from = backups_[chosen_];
    std::size_t const id = 1 + sim_.below(3);
    record(id, "fault: restore");
    if (std::exchange(from.was_restored, true)) record(id, "fault: restore of the same backup");
    sim_.count(from.has_snapshot ? "seen: a restore with a snapshot"
                                 : "seen: a restore without a snapshot");
    disk_record const& disk = replace_cluster("a restore", from.held, id, id);
    restore_disk(sim_, disk, group().address_of(id), from.file);
  }
  /// Replaces the cluster by any one of its nodes, however far behind that is.
  bool force_recovery(std::size_t id) {
    disk_record const* const old = group().slots[id].disk;
    // The node's error tells the operator to delete a directory with that note.
    if (old == nullptr || old->store->note(runtime::second_cluster_note)) return false;
    group().stop(id, static_cast<ending>(sim_.below(3)));
    disk_record const survivor = group().copy_of_disk(id);
    error const outcome = recover_by_force(sim_, survivor, group().address_of(id), sim_.one_in(3));
    if ((outcome.code == errc::empty || outcome.code == errc::removed) &&
        (old->joins || group().slots[id].may_be_removed ||
         old->store->live().last() == log_index{})) {
      record(id, "seen: forced recovery rejects a non-member");
      group().start(id);
      return false;
    }
    if (outcome.code != errc::ok) return group().violate_consensus(outcome.what), false;
    record(id, "fault: forced recovery");
    // After such a loss, even applied entries may have been replaced.
    chain_state known = group().is_harmed ? chain_state{} : survivor.synced;
    if (survivor.database.committed().length > known.length) known = survivor.database.committed();
    chain_prefix const kept =
        group().calls().prefix_up_to(latest_state(survivor.store->live(), known));
    disk_record& disk = replace_cluster("a forced recovery", kept, id, admin().last_id());
    disk.store = survivor.store;
    disk.database = survivor.database;
    return true;
  }

 private:
  static constexpr duration backup_timeout = milliseconds(500);

  struct backup {
    std::vector<std::byte> file;
    chain_prefix held;
    bool has_snapshot = false;
    bool was_restored = false;
  };

  void continue_backup(member_run& run, std::shared_ptr<backup_copy> const& copy, instant began,
                       instant until, bool is_final) {
    if (!run.is_up() || sim_.now() > until) {
      if (run.is_up()) run.service->end_backup();
      return record(run.disk->node, "fault: interrupted backup");
    }
    if (!run.service->continue_backup(virtual_unix_microseconds(sim_) - 1000, *copy)) {
      return sim_.after(sim_.up_to(milliseconds(30)),
                        [=, this, &run] { continue_backup(run, copy, began, until, is_final); });
    }
    run.service->end_backup();
    record(run.disk->node, "seen: a backup");
    group().calls().check_backup(run, copy->held, began);
    if (is_final) group().calls().check_final_backup(copy->held);
    backups_.push_back(
        {std::move(copy->file), group().calls().prefix_up_to(copy->held), copy->has_snapshot});
  }
  /// A seal that was logged during a fault may be committed much later.
  void unseal() {
    group().calls().abandon_move();
    constexpr std::array entry{machine::detail::seal_verb, std::byte{0}};
    for (std::size_t id = 1; id < max_hosts; ++id) {
      node_slot const& slot = group().slots[id];
      if (!slot.is_up() || !slot.run->service->view().is_sealed) continue;
      slot.run->service->add(
          {.how = delivery::entry_at_most_once, .until = group().host(id).now() + backup_timeout},
          entry);
      slot.run->service->turn();
    }
    sim_.after(milliseconds(200), [this] { unseal(); });
  }
  /// Returns the empty disk of the new cluster's first node, which starts soon.
  disk_record& replace_cluster(char const* how, chain_prefix const& kept, std::size_t id,
                               std::size_t last_id) {
    group().retire();
    on_recovery();
    // Otherwise the clients must follow by themselves.
    may_have_two_histories_ = may_have_two_histories_ || !is_intact(group());
    for (simulated_client& client : clients_) {
      if (may_have_two_histories_) client.restart();
      client.disconnect();
    }
    cluster_id_ = 0;
    groups_.emplace_back(group(), recovery_facts{how, virtual_unix_microseconds(sim_), kept});
    disk_record& disk = *group().install(id, {id}, false).disk;
    if (!kept.empty()) disk.synced = kept.back();
    operators_.emplace_back(group(), healed_).rebuild_from(id, last_id);
    return disk;
  }
  /// Between recoveries, clients stay with one cluster: strays may have bootstrapped another.
  std::optional<adapters::peer_address> node_for_client() {
    node_slot const& slot = group().slots[admin().any_node()];
    if (!is_healthy(slot)) return std::nullopt;
    std::uint64_t const id = slot.run->service->view().cluster_id;
    if (cluster_id_ == 0) cluster_id_ = id;
    if (id == 0 || id != cluster_id_) return std::nullopt;
    return runtime::read_address("clients", group().client_address_of(slot.disk->node));
  }
  /// A client cannot tell whether the recovery of a cluster without an ID is its own.
  std::optional<adapters::peer_address> foreign_node() {
    if (neighbor == nullptr || neighbor->is_recovered()) return std::nullopt;
    return runtime::read_address("clients",
                                 neighbor->group().client_address_of(neighbor->admin().any_node()));
  }
  void record(std::size_t id, std::string_view what) {
    sim_.count(what);
    group().trace(id, what);
  }

  world& sim_;
  network& net_;
  instant healed_;
  admin_oracle admin_oracle_;  // outlives the calls that it handles
  bool may_have_two_histories_ = false;
  std::deque<simulated_group> groups_;
  std::deque<group_operator> operators_;
  std::deque<simulated_client> clients_;
  std::uint64_t cluster_id_ = 0;  // to which the clients connect
  std::vector<backup> backups_;
  std::size_t chosen_ = 0;  // for the last restore
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
