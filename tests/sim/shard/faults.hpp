// SPDX-License-Identifier: BSL-1.0
// Injects faults: at random times, and aimed at steps of the commit protocol.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "synod/sim/detail/shard_hosts.hpp"
#include "tests/sim/shard/workload.hpp"

namespace synod::test::shard_sim {

class fault_injector {
 public:
  fault_injector(blocking_world& in, shard_hosts& hosts) : world_(in), hosts_(hosts) {}

  /// Each run has its own subset of the faults, and its own rates.
  void begin() {
    is_active_ = true;
    enabled_ = world_.bits();
    pause_ = milliseconds(500 + world_.below(4000));
    delays_ = world_.one_in(2);
    for (auto const& [id, node] : hosts_.nodes()) node.disk->set_sync_delay(sync_delay_);
    if (world_.one_in(3)) stall_links(milliseconds(20 + world_.below(200)));
    aim();
    schedule();
  }
  void heal() {
    is_active_ = false;
    world_.trace("the faults end");
    hosts_.net().heal();
    for (auto const& [id, node] : hosts_.nodes()) {
      node.disk->set_sync_delay(sync_delay_);
      restart(id);
    }
  }
  bool is_active() const { return is_active_; }

  void destroy(std::size_t id) {
    report("fault: a node is lost for good", id);
    destroyed_.insert(id);
    hosts_.kill(id, world_.one_in(2));
  }

  /// The step has been committed, and its response has not yet left the leader.
  void on_first_applied(group_id shard, std::string_view step) {
    if (!hits(target::leader_after, step)) return;
    world_.after({}, [=, this] { crash_group(shard, "crash: leader, after ", step); });
  }
  /// Returns how long the request is held back.
  duration on_send(shard_process& sender, group_id shard, std::string_view step) {
    if (!is_active_ || !sender.is_alive()) return {};
    if (hits(target::leader_during, step)) {
      world_.after(world_.up_to(milliseconds(10)),
                   [=, this] { crash_group(shard, "crash: leader, during ", step); });
    } else if (hits(target::client_during, step)) {
      crash_client(sender, "crash: client, during ", step);
    } else if (hits(target::client_before, step)) {
      crash_client(sender, "crash: client, before ", step);
      return seconds(1);
    } else if (delays_ && world_.one_in(25)) {
      report("fault: delayed request", sender.host());
      return world_.up_to(seconds(6));
    }
    return {};
  }

  std::vector<std::size_t> client_hosts;

 private:
  enum class target : std::uint8_t {
    leader_after,
    leader_during,
    client_before,
    client_during,
    none
  };

  void aim() {
    target_ = static_cast<target>(world_.below(4));
    step_ = step_names[world_.below(target_ == target::leader_after ? step_names.size()
                                                                    : client_steps)];
    if (is_active_) world_.after(world_.up_to(seconds(5)), [this] { aim(); });
  }
  bool hits(target where, std::string_view step) {
    if (!is_active_ || where != target_ || step != step_ || world_.one_in(3)) return false;
    target_ = target::none;
    return true;
  }
  void crash_group(group_id shard, char const* label, std::string_view step) {
    std::size_t const leader = hosts_.leader(shard);
    if (leader == 0 || !is_active_) return;
    count(world_, label, step);
    crash(leader);
    for (std::size_t const id : hosts_.nodes_of(shard)) {
      if (world_.one_in(4)) crash(id);
    }
  }
  void crash_client(shard_process& sender, char const* label, std::string_view step) {
    world_.after(world_.up_to(milliseconds(5)), [=, this, &sender] {
      if (!sender.is_alive() || !is_active_) return;
      count(world_, label, step);
      if (sender.node) return crash(sender.host());
      report("fault: client crash", sender.host());
      sender.kill(world_.one_in(2));
    });
  }

  void schedule() {
    world_.after(world_.up_to(pause_), [this] {
      if (!is_active_) return;
      std::size_t const kind = world_.below(8);
      std::size_t const id = 1 + world_.below(hosts_.nodes().size());
      if ((enabled_ >> (2 * kind) & 3) != 0 && hosts_.at(id).runs()) inject(kind, id);
      schedule();
    });
  }
  void inject(std::size_t kind, std::size_t id) {
    switch (kind) {
      case 0: return world_.one_in(3) ? cut_power(id) : crash(id);
      case 1: return crash(id);
      case 2: return hang_disk(id);
      case 3: return skew_clock(id);
      case 4: return reset_links(id);
      default: return partition(id);
    }
  }
  duration outage() { return world_.up_to(world_.one_in(3) ? seconds(6) : seconds(1)); }
  std::vector<std::size_t> all_hosts() const {
    std::vector<std::size_t> all = client_hosts;
    for (auto const& each : hosts_.nodes()) all.push_back(each.first);
    return all;
  }

  void crash(std::size_t id) {
    if (!hosts_.at(id).runs()) return;
    hosted_groups const& groups = hosts_.at(id).groups();
    for (group_id const group : groups.groups()) {
      if (groups.leads(group) && groups.is_asleep(group))
        world_.count("seen: a sleeping leader crashes");
    }
    bool const is_silent = world_.one_in(2);
    report(is_silent ? "fault: power loss" : "fault: node crash", id);
    hosts_.kill(id, !is_silent);
    world_.after(outage(), [this, id] { restart(id); });
  }
  void cut_power(std::size_t id) {
    report("fault: all nodes crash", id);
    for (auto const& each : hosts_.nodes()) crash(each.first);
  }
  void restart(std::size_t id) {
    if (hosts_.at(id).runs() || hosts_.at(id).failure || destroyed_.contains(id)) return;
    world_.trace("node " + std::to_string(id) + " restarts");
    hosts_.start(id, world_.up_to(hours(1)));
  }
  void hang_disk(std::size_t id) {
    report("fault: hung disk", id);
    duration const span = outage();
    hosts_.at(id).disk->set_sync_delay(span);
    world_.after(span, [this, id] { hosts_.at(id).disk->set_sync_delay(sync_delay_); });
  }
  void skew_clock(std::size_t id) {
    report("fault: clock skew", id);
    shard_process& process = *hosts_.at(id).process;
    duration const jump = world_.one_in(4) ? world_.up_to(minutes(3)) : outage();
    process.skew_clock(jump, sim_clock::true_rate / 8 << world_.below(7));
    world_.after(outage(), [&process] { process.skew_clock({}, sim_clock::true_rate); });
  }
  void reset_links(std::size_t id) {
    report("fault: reset connections", id);
    for (std::size_t const other : all_hosts()) {
      if (world_.one_in(2)) hosts_.at(id).process->reset_links_to(other);
    }
  }
  /// Mostly too briefly to be noticed, so that maps are stale and old messages arrive late.
  void stall_links(duration pause) {
    if (!is_active_) return;
    std::size_t const from = 1 + world_.below(hosts_.nodes().size());
    std::size_t const to = 1 + world_.below(hosts_.nodes().size());
    instant& until = hosts_.net().between(from, to).cut_until;
    until = std::max(until, world_.now() + world_.up_to(milliseconds(600)));
    world_.count("fault: stalled link");
    world_.after(world_.up_to(pause), [this, pause] { stall_links(pause); });
  }
  void partition(std::size_t id) {
    bool const is_partial = world_.one_in(2);
    report(is_partial ? "fault: partial partition" : "fault: isolated node", id);
    instant const until = world_.now() + outage();
    for (std::size_t const other : all_hosts()) {
      bool const is_full = !is_partial && other <= shard_hosts::max_node_id;
      if (is_full || world_.one_in(3)) hosts_.net().between(id, other).cut_until = until;
      if (is_full || world_.one_in(3)) hosts_.net().between(other, id).cut_until = until;
    }
  }
  void report(char const* fault, std::size_t host) {
    world_.count(fault);
    world_.trace(std::string{fault} + " at host " + std::to_string(host));
  }

  blocking_world& world_;
  shard_hosts& hosts_;
  duration sync_delay_ = world_.up_to(milliseconds(10));
  duration pause_;
  std::uint64_t enabled_ = 0;
  std::set<std::size_t> destroyed_;
  std::string_view step_;
  target target_ = target::none;
  bool delays_ = false;
  bool is_active_ = false;
};

}  // namespace synod::test::shard_sim
