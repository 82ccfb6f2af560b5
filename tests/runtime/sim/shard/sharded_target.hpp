// SPDX-License-Identifier: BSL-1.0
// Applies the common faults to a sharded service.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/runtime/sim/fault_set.hpp"
#include "tests/runtime/sim/shard/identity_oracle.hpp"
#include "tests/runtime/sim/shard/operator.hpp"
#include "tests/runtime/sim/shard/recovery.hpp"

namespace synod::test::shard_sim {

using detail::node_sim::fault_set;
using detail::node_sim::process_end;

class sharded_target final : private detail::node_sim::fault_target {
 public:
  sharded_target(shard_world& in, shard_hosts& hosts, identity_oracle& identity,
                 cluster_oracle& oracle, cluster_operator& admin)
      : world_(in), hosts_(hosts), identity_(identity), oracle_(oracle), operator_(admin) {}

  std::function<void(prepared_recovery const&)> on_recovery;

  fault_set& faults() { return faults_; }
  void add_client(std::size_t host) { clients_.push_back(host); }

  void begin(detail::node_sim::fault_plan const& plan) {
    plan_ = plan;
    identity_.may_revert = plan.loses_disks;
    for (auto const& [id, node] : hosts_.nodes()) node.disk->set_sync_delay(sync_delay_);
    faults_.begin(plan);
  }
  /// In any order, before the faults end. They must last for half of the plan's span.
  void restart_each(char const* why) {
    for (std::size_t const id : existing_nodes()) {
      world_.after(world_.up_to(duration{plan_.span.ns / 2 - 1}), [=, this] {
        faults_.record(id, why);
        stop(id, static_cast<process_end>(world_.below(3)));
        start_soon(id);
      });
    }
  }
  /// Makes one fault of a running node last until the next `heal`.
  void hinder(std::size_t id) {
    instant const never = world_.now() + hours(1);
    std::size_t const how = world_.below(5);
    world_.trace("node " + std::to_string(id) + ": lasting fault " + std::to_string(how));
    identity_.on_delay(id);
    hosts_.at(id).process->background.stalls_until = never;
    hindered_ = id;
    if (how == 1) stop(id, static_cast<process_end>(world_.below(2)));
    if (how == 2) hosts_.at(id).disk->set_sync_delay(seconds(70));
    if (how < 3) return;
    std::vector<std::size_t> lost_nodes = existing_nodes();
    std::vector<std::size_t> lost_clients = clients_;
    if (how == 4) {  // a partial partition: it still reaches one peer, and perhaps the clients
      std::erase(lost_nodes, id);
      std::erase(lost_nodes, std::size_t{lost_nodes[world_.below(lost_nodes.size())]});
      if (world_.one_in(2)) lost_clients.clear();
    }
    for (auto const& peers : {lost_nodes, lost_clients}) {
      for (std::size_t const peer : peers)
        hosts_.net().between(id, peer).cut_until = hosts_.net().between(peer, id).cut_until = never;
    }
  }
  void heal() {
    faults_.heal();
    if (hindered_ != 0) {
      hosts_.at(hindered_).process->background.stalls_until = {};
      // A sync that is under way cannot be shortened.
      if (hosts_.at(hindered_).disk->awaited_write() != 0) stop(hindered_, process_end::crash);
      hindered_ = 0;
    }
    for (std::size_t const id : existing_nodes()) {
      hosts_.at(id).disk->set_sync_delay(sync_delay_);
      free_space(id);
      start(id);
    }
  }

 private:
  std::vector<std::size_t> existing_nodes() const {
    std::vector<std::size_t> all;
    for (auto const& each : hosts_.nodes()) all.push_back(each.first);
    for (auto const& each : hosts_.strays()) all.push_back(each.first);
    return all;
  }
  std::vector<std::size_t> node_hosts() const override {
    std::vector<std::size_t> all = existing_nodes();
    all.push_back(hosts_.nodes().size() + 1);
    all.push_back(next_stray());
    all.push_back(next_stray() + 1);
    return all;
  }
  std::size_t next_stray() const { return identity_oracle::first_stray + hosts_.strays().size(); }
  std::vector<std::size_t> client_hosts() const override { return clients_; }
  std::size_t any_node() override { return 1 + world_.below(hosts_.nodes().size()); }
  std::size_t late_or_any_node() override {
    return late_ != 0 && world_.one_in(2) ? late_ : any_node();
  }

  // --- processes ---

  bool is_running(std::size_t id) override {
    return (hosts_.nodes().contains(id) || hosts_.strays().contains(id)) && hosts_.at(id).runs();
  }
  void stop(std::size_t id, process_end how) override {
    shard_hosts::slot& node = hosts_.at(id);
    identity_.check_stop(id);
    if (node.runs()) {
      for (group_id const group : node.groups().groups()) {
        if (node.groups().leads(group) && node.groups().is_asleep(group))
          world_.count("seen: a sleeping leader crashes");
      }
      if (how == process_end::orderly) {
        node.process->node->stop();
        (void)node.disk->sync();
      }
    }
    hosts_.kill(id, how != process_end::power_loss);
  }
  void start(std::size_t id) override {
    if (hosts_.at(id).runs() || is_gone(id) || id == hindered_) return;
    stop(id, process_end::crash);
    // The disk was full when the last process ended.
    if (hosts_.at(id).disk->failure().code != errc::ok) hosts_.at(id).disk->crash(0);
    world_.trace("node " + std::to_string(id) + " starts");
    hosts_.start(id, world_.up_to(hours(1)));
    identity_.check_start(id);
  }
  void start_soon(std::size_t id) {
    world_.after(world_.up_to(milliseconds(300)), [this, id] { start(id); });
  }
  bool is_gone(std::size_t id) const {
    auto const& failure = hosts_.at(id).failure;
    return identity_.destroyed.contains(id) || (failure && failure->kind == failure_kind::removed);
  }
  detail::node_sim::simulated_driver& clock_to_skew(std::size_t id) override {
    identity_.on_delay(id);
    return *hosts_.at(id).process;
  }
  detail::node_sim::simulated_driver& process_of(std::size_t id) override {
    return *hosts_.at(id).process;
  }
  std::uint64_t memory_bytes(std::size_t id) override {
    std::uint64_t sum = 0;
    memory_storage& disk = *hosts_.at(id).disk;
    for (group_id const group : disk.groups()) {
      group_log const& log = disk.open(group, disk.replica_of(group));
      if (log.base().index < log.last()) sum += log.bytes_of(next(log.base().index), log.last());
      if (auto const held = log.snapshot()) sum += held->bytes;
    }
    return sum / 4;  // to the scale of a plain node
  }
  void hand_over(std::size_t id, std::size_t to) override {
    hosted_groups& groups = hosts_.at(id).groups();
    for (group_id const group : groups.groups()) {
      if (groups.leads(group))
        groups.transfer_leadership(group,
                                   to == 0 ? node_id{} : oracle_.map().replica_on(group, {to}));
    }
  }
  void reset_links(std::size_t id, std::size_t peer) override {
    hosts_.at(id).process->reset_links_to(peer);
  }
  void delay_initial_member() override {
    late_ = any_node();
    faults_.record(late_, "fault: late initial member");
    stop(late_, process_end::power_loss);
    world_.after(world_.up_to(plan_.span), [this] { start(late_); });
  }

  // --- disks ---

  void hang_disk(std::size_t id, duration span) override {
    identity_.on_delay(id);
    hosts_.at(id).disk->set_sync_delay(span);
    world_.after(span, [this, id] {
      identity_.on_delay(id);  // it may have restarted
      hosts_.at(id).disk->set_sync_delay(sync_delay_);
    });
  }
  void fill_disk() override {
    std::size_t const id = any_node();
    bool const is_full = world_.one_in(2);
    faults_.record(id, is_full ? "fault: full disk" : "fault: nearly full disk");
    hosts_.at(id).disk->set_capacity(1 << 20);
    if (is_full) hosts_.at(id).disk->set_full(true);
    world_.after(world_.up_to(seconds(2)), [this, id] { free_space(id); });
  }
  void free_space(std::size_t id) {
    memory_storage& disk = *hosts_.at(id).disk;
    disk.set_capacity(std::uint64_t{1} << 40);
    disk.set_full(false);
    if (disk.failure().code != errc::ok) start_when_stopped(id);
  }
  void start_when_stopped(std::size_t id) {
    world_.after(world_.up_to(milliseconds(300)), [this, id] {
      if (!hosts_.at(id).runs()) return start(id);
      if (hosts_.at(id).disk->failure().code != errc::ok) start_when_stopped(id);
    });
  }
  void wipe_disk(std::size_t id) override {
    if (is_gone(id) || is_recovered_ || !may_lose_a_disk()) return;
    sharded_options& options = hosts_.at(id).options;
    replace_disk(id, hosts_.empty_disk());
    if (world_.one_in(2)) options.joins = true;  // but under its old ID
    if (switches_to_never_) options.bootstrap = bootstrap_policy::never;
    faults_.record(id, options.joins ? "fault: wiped disk, with --join" : "fault: wiped disk");
    identity_.on_wipe(id);
  }
  /// Copies a disk now, and puts the copy back later.
  void revert_disk() override {
    std::size_t const id = any_node();
    identity_.check_stop(id);
    // A disk that no node has used yet would come back wiped.
    if (identity_.is_fenced(id) || hosts_.at(id).disk->record("identity").empty()) return;
    identity_oracle::disk_facts& facts = identity_.on_copy(id);
    std::size_t const number = copies_.size();
    copies_.push_back(hosts_.at(id).disk->copy());
    world_.after(world_.up_to(seconds(5)), [this, id, number, &facts] {
      if (!faults_.is_active() || is_gone(id) || is_recovered_ || !may_lose_a_disk() ||
          !identity_.is_of_current_disk(facts))
        return;
      faults_.record(id, "fault: reverted disk");
      stop(id, process_end::crash);
      bool const is_outdated = differ(*hosts_.at(id).disk, *copies_[number]);
      replace_disk(id, std::move(copies_[number]));
      identity_.on_revert(facts, is_outdated);
    });
  }
  /// A group that has lost a majority makes no progress, so most runs lose one disk only.
  bool may_lose_a_disk() const {
    return loses_many_disks_ || (!identity_.has_damage() && identity_.destroyed.empty());
  }
  /// In an entry, a term or a vote.
  static bool differ(memory_storage& one, memory_storage& other) {
    auto const has_changed = [&](group_id group) {
      node_id const replica = one.replica_of(group);
      if (replica != other.replica_of(group)) return true;
      group_log const& ours = one.open(group, replica);
      group_log const& theirs = other.open(group, replica);
      return ours.last() != theirs.last() || ours.hard() != theirs.hard();
    };
    return one.groups() != other.groups() || std::ranges::any_of(one.groups(), has_changed);
  }
  void replace_disk(std::size_t id, std::unique_ptr<memory_storage> disk) {
    stop(id, process_end::crash);
    disk->set_sync_delay(sync_delay_);
    hosts_.at(id).disk = std::move(disk);
    start_soon(id);
  }

  // --- the operator ---

  /// One new node lists all members, or two list enough to be a majority by themselves.
  void forget_join() override {
    if (hosts_.strays().size() >= 3) return;
    std::vector<std::size_t> ids{next_stray()};
    std::vector<std::size_t> known = operator_.members();
    if (world_.one_in(2)) {
      ids.push_back(ids[0] + 1);
      known = {any_node()};
    }
    hosts_.add_strays(ids, known);
    for (std::size_t const id : known) identity_.on_listed_by_stray(id);
    for (std::size_t const id : ids) {
      faults_.record(id, "fault: forgotten --join");
      hosts_.start(id);
    }
  }
  void join() override { operator_.plan(cluster_operator::intent::join); }
  void replace() override { operator_.plan(cluster_operator::intent::replace); }
  void remove() override { operator_.plan(cluster_operator::intent::remove); }

  void schedule_recoveries() override {
    if (!plan_.is_bootstrapping) recover_after(world_.up_to(duration{plan_.span.ns / 2}));
  }
  void recover_after(duration delay) {
    world_.after(delay, [this] {
      if (!faults_.is_active() || identity_.has_damage() || !identity_.destroyed.empty()) return;
      shard_map const& map = oracle_.map();
      bool const is_stable = !operator_.is_busy() && operator_.matches(map);
      auto prepared = is_stable ? prepare_recovery(world_, hosts_, map) : std::nullopt;
      prepared ? recover(*prepared) : recover_after(milliseconds(300));
    });
  }
  /// All nodes lose power. The survivors restart on their recovered disks.
  void recover(prepared_recovery& prepared) {
    is_recovered_ = true;
    world_.count("fault: forced recovery");
    for (std::size_t const id : operator_.members()) {
      stop(id, process_end::power_loss);
      bool const survives = prepared.disks.contains(id);
      world_.trace("forced recovery: node " + std::to_string(id) +
                   (survives ? " survives" : " is lost"));
      identity_.on_recovery(id, survives);
      if (survives) replace_disk(id, std::move(prepared.disks.at(id)));
      if (!survives) identity_.leaving.insert(id);
    }
    on_recovery(prepared);
    // Two could be a majority of the old history.
    auto const returns = static_cast<std::size_t>(prepared.lost.front().value);
    world_.after(world_.up_to(seconds(4)), [this, returns] {
      if (!faults_.is_active()) return;
      faults_.record(returns, "fault: a lost node returns");
      hosts_.start(returns);
    });
  }

  shard_world& world_;
  shard_hosts& hosts_;
  identity_oracle& identity_;
  cluster_oracle& oracle_;
  cluster_operator& operator_;
  fault_set faults_{world_, hosts_.net(), *this};
  duration sync_delay_ = world_.up_to(milliseconds(10));
  bool switches_to_never_ = world_.one_in(6);
  bool loses_many_disks_ = world_.one_in(3);
  detail::node_sim::fault_plan plan_;
  std::size_t hindered_ = 0;
  bool is_recovered_ = false;
  std::size_t late_ = 0;
  std::vector<std::size_t> clients_;
  std::vector<std::unique_ptr<memory_storage>> copies_;
};

}  // namespace synod::test::shard_sim
