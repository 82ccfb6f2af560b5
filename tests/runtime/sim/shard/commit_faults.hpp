// SPDX-License-Identifier: BSL-1.0
// Crashes and delays that are aimed at steps of the commit protocol.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "synod/sim/detail/shard_hosts.hpp"
#include "tests/runtime/sim/fault_set.hpp"
#include "tests/runtime/sim/shard/workload.hpp"

namespace synod::test::shard_sim {

class commit_faults {
 public:
  commit_faults(shard_world& in, shard_hosts& hosts, detail::node_sim::fault_set& faults)
      : world_(in), hosts_(hosts), faults_(faults) {}

  void begin() {
    delays_ = world_.one_in(2);
    aim();
  }

  /// The step has been committed, and its response has not yet left the leader.
  void on_first_applied(group_id shard, std::string_view step) {
    if (!hits(target::leader_after, step)) return;
    world_.after({}, [=, this] { crash_group(shard, "crash: leader, after ", step); });
  }
  /// Returns how long the request is held back.
  duration on_send(shard_process& sender, group_id shard, std::string_view step) {
    if (!faults_.is_active() || !sender.is_alive()) return {};
    if (hits(target::leader_during, step)) {
      world_.after(world_.up_to(milliseconds(10)),
                   [=, this] { crash_group(shard, "crash: leader, during ", step); });
    } else if (hits(target::client_during, step)) {
      crash_client(sender, "crash: client, during ", step);
    } else if (hits(target::client_before, step)) {
      crash_client(sender, "crash: client, before ", step);
      return seconds(1);
    } else if (delays_ && world_.one_in(25)) {
      faults_.record(sender.host(), "fault: delayed request");
      return world_.up_to(seconds(6));
    }
    return {};
  }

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
    if (faults_.is_active()) world_.after(world_.up_to(seconds(5)), [this] { aim(); });
  }
  bool hits(target where, std::string_view step) {
    if (!faults_.is_active() || where != target_ || step != step_ || world_.one_in(3)) return false;
    target_ = target::none;
    return true;
  }
  void crash_group(group_id shard, char const* label, std::string_view step) {
    std::size_t const leader = hosts_.leader(shard);
    if (leader == 0 || !faults_.is_active()) return;
    count(world_, label, step);
    faults_.crash(leader);
    for (std::size_t const id : hosts_.nodes_of(shard)) {
      if (world_.one_in(4)) faults_.crash(id);
    }
  }
  void crash_client(shard_process& sender, char const* label, std::string_view step) {
    world_.after(world_.up_to(milliseconds(5)), [=, this, &sender] {
      if (!sender.is_alive() || !faults_.is_active()) return;
      count(world_, label, step);
      if (sender.node) return faults_.crash(sender.host());
      faults_.record(sender.host(), "fault: client crash");
      sender.kill(world_.one_in(2));
    });
  }

  shard_world& world_;
  shard_hosts& hosts_;
  detail::node_sim::fault_set& faults_;
  std::string_view step_;
  target target_ = target::none;
  bool delays_ = false;
};

}  // namespace synod::test::shard_sim
