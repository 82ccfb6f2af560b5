// SPDX-License-Identifier: BSL-1.0
// Adds, drains and replaces nodes, one request at a time, without waiting for earlier moves.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "tests/runtime/sim/shard/oracle.hpp"

namespace synod::test::shard_sim {

class cluster_operator {
 public:
  enum class intent : std::uint8_t { join, remove, replace };

  cluster_operator(shard_world& in, shard_hosts& hosts, identity_oracle& identity,
                   cluster_oracle& oracle, shard_admin& admin)
      : world_(in), hosts_(hosts), identity_(identity), oracle_(oracle), admin_(admin) {
    for (auto const& each : hosts_.nodes()) members_.push_back(each.first);
  }

  void plan(intent next) {
    planned_.push_back(next);
    proceed();
  }
  void drop_plans() { planned_.clear(); }
  /// Call it repeatedly. A fenced node is restarted once, which must fail, before it is replaced.
  void replace_lost_node() {
    for (std::size_t const id : members_) {
      if (is_busy_ || (!identity_.is_fenced(id) && !identity_.is_given_up(id))) continue;
      if (!identity_.is_given_up(id)) {
        hosts_.start(id);
        identity_.check_start(id);
        world_.count("change: replace a fenced node");
      }
      identity_.leaving.insert(id);
      request({id, start_joining(false)});
    }
  }
  bool matches(shard_map const& map) const {
    auto const id_of = [](map_node const& each) { return each.id.value; };
    return std::ranges::equal(map.nodes, members_, {}, id_of);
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

  void proceed() {
    if (is_busy_ || planned_.empty()) return;
    intent const next = planned_.front();
    planned_.pop_front();
    if (changes_++ < max_changes) request(choose(next));
  }
  change choose(intent kind) {
    change next;
    if (kind != intent::join) {
      next.leaves = world_.one_in(2) ? members_.back() : members_[world_.below(members_.size())];
      identity_.leaving.insert(next.leaves);
    }
    if (kind != intent::remove) next.joins = start_joining(kind == intent::join);
    if (kind == intent::replace && can_spare_a_node() && world_.one_in(2)) destroy(next.leaves);
    return next;
  }
  /// A replacement inherits its zone.
  std::size_t start_joining(bool names_zone) {
    std::size_t const id = hosts_.nodes().size() + 1;
    hosts_.start_joining(id, names_zone ? hosts_.zone_of(id) : "");
    return id;
  }
  /// Every group keeps a majority, and the bootstrap can end.
  bool can_spare_a_node() {
    return oracle_.map().replicas >= 3 && identity_.destroyed.empty() && !identity_.has_damage() &&
           hosts_.at(1).options.bootstrap != bootstrap_policy::all;
  }
  void destroy(std::size_t id) {
    world_.count("fault: a node is lost for good");
    world_.trace("node " + std::to_string(id) + " is lost for good");
    identity_.check_stop(id);
    identity_.destroyed.insert(id);
    hosts_.kill(id, world_.one_in(2));
  }
  void request(change next) {
    is_busy_ = true;
    auto const then = [this, next](reply<void> const& response) {
      on_reply(next, response.status());
    };
    if (next.joins == 0) return admin_.drain_node(next.leaves, then);
    std::string const& entry = hosts_.at(next.joins).entry;
    next.leaves == 0 ? admin_.add_node(entry, then) : admin_.replace_node(next.leaves, entry, then);
  }
  void on_reply(change next, call_status status) {
    std::string const line = "operator: node " + std::to_string(next.leaves) + " out, node " +
                             std::to_string(next.joins) + " in: " + name_of(status);
    world_.trace(line);
    if (status == call_status::timed_out || status == call_status::shard_unavailable ||
        status == call_status::unknown || status == call_status::disk_full ||
        status == call_status::log_full)
      return world_.after(milliseconds(20), [this, next] { request(next); });
    if (status == call_status::done) {
      world_.count(next.joins == 0    ? "change: remove"
                   : next.leaves == 0 ? "change: join"
                                      : "change: replace");
      std::erase(members_, next.leaves);
      if (next.joins != 0) members_.push_back(next.joins);
    } else if (next.joins == 0 &&
               (status == call_status::too_few_nodes || status == call_status::too_few_zones)) {
      world_.count("change: rejected");
      if (!identity_.is_given_up(next.leaves)) identity_.leaving.erase(next.leaves);
    } else {
      return world_.violate(line);
    }
    is_busy_ = false;
    world_.after(world_.up_to(milliseconds(300)), [this] { proceed(); });
  }

  static constexpr std::size_t max_changes = 5;

  shard_world& world_;
  shard_hosts& hosts_;
  identity_oracle& identity_;
  cluster_oracle& oracle_;
  shard_admin& admin_;
  std::vector<std::size_t> members_;
  std::deque<intent> planned_;
  std::size_t changes_ = 0;
  bool is_busy_ = false;
};

}  // namespace synod::test::shard_sim
