// SPDX-License-Identifier: BSL-1.0
// Adds, drains and replaces nodes, without waiting for earlier moves.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "tests/sim/shard/faults.hpp"
#include "tests/sim/shard/oracle.hpp"

namespace synod::test::shard_sim {

class cluster_operator {
 public:
  cluster_operator(blocking_world& in, shard_hosts& hosts, fault_injector& faults,
                   cluster_oracle& oracle)
      : world_(in), hosts_(hosts), faults_(faults), oracle_(oracle) {
    for (auto const& each : hosts_.nodes()) members_.push_back(each.first);
  }

  void begin(shard_admin& admin) {
    admin_ = &admin;
    remaining_ = world_.below(5);
    schedule();
  }
  bool is_busy() const { return is_busy_; }
  /// Sorted.
  std::vector<std::size_t> const& members() const { return members_; }

 private:
  /// 0: no such node.
  struct change {
    std::size_t leaves = 0;
    std::size_t joins = 0;
  };

  void schedule() {
    world_.after(world_.up_to(world_.one_in(2) ? seconds(4) : milliseconds(300)), [this] {
      if (!faults_.is_active() || remaining_-- == 0) return;
      is_busy_ = true;
      request(choose());
    });
  }
  change choose() {
    std::size_t const kind = world_.below(3);
    change next;
    if (kind != 0) {
      next.leaves = world_.one_in(2) ? members_.back() : members_[world_.below(members_.size())];
      oracle_.leaving.insert(next.leaves);
    }
    if (kind != 1) {
      next.joins = hosts_.nodes().size() + 1;
      hosts_.start_joining(next.joins, kind == 0 ? hosts_.zone_of(next.joins) : "");
    }
    // Losing one node leaves every group a majority.
    if (kind == 2 && oracle_.map().replicas >= 3 && world_.one_in(2) &&
        !std::exchange(has_lost_node_, true))
      faults_.destroy(next.leaves);
    return next;
  }
  void request(change next) {
    auto const then = [this, next](reply<void> const& response) {
      on_reply(next, response.status());
    };
    if (next.joins == 0) return admin_->drain_node(next.leaves, then);
    std::string const& entry = hosts_.at(next.joins).entry;
    next.leaves == 0 ? admin_->add_node(entry, then)
                     : admin_->replace_node(next.leaves, entry, then);
  }
  void on_reply(change next, call_status status) {
    std::string const line = "operator: node " + std::to_string(next.leaves) + " out, node " +
                             std::to_string(next.joins) + " in: " + name_of(status);
    world_.trace(line);
    if (status == call_status::timed_out || status == call_status::shard_unavailable ||
        status == call_status::unknown)
      return world_.after({}, [this, next] { request(next); });
    if (status == call_status::done) {
      world_.count(next.joins == 0    ? "change: drain"
                   : next.leaves == 0 ? "change: add"
                                      : "change: replace");
      std::erase(members_, next.leaves);
      if (next.joins != 0) members_.push_back(next.joins);
    } else if (next.joins == 0 &&
               (status == call_status::too_few_nodes || status == call_status::too_few_zones)) {
      world_.count("change: rejected");
      oracle_.leaving.erase(next.leaves);
    } else {
      world_.fail(line);
    }
    is_busy_ = false;
    schedule();
  }

  blocking_world& world_;
  shard_hosts& hosts_;
  fault_injector& faults_;
  cluster_oracle& oracle_;
  shard_admin* admin_ = nullptr;
  std::vector<std::size_t> members_;
  std::size_t remaining_ = 0;
  bool is_busy_ = false;
  bool has_lost_node_ = false;
};

}  // namespace synod::test::shard_sim
