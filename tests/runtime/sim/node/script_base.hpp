// SPDX-License-Identifier: BSL-1.0
// The steps of the node simulation's scripts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "tests/runtime/sim/node/group.hpp"
#include "tests/runtime/sim/node/recovery.hpp"

namespace synod::test {

namespace node_sim = synod::detail::node_sim;

/// A group under the usual oracles. Each public function of a derived class is one script; call
/// only one.
class script_base {
 public:
  script_base(node_sim::world& in, node_sim::service_kind const& kind, std::uint32_t protocol)
      : sim_(in), group_(in, hosts_, net_, kind, 1) {
    group_.protocol = protocol;
    for (std::size_t i = 0; i < node_sim::max_hosts; ++i) hosts_.emplace_back(sim_, net_);
  }

 protected:
  /// Starts the nodes up to `last_started`. Returns the leader.
  std::size_t bootstrap(std::vector<std::size_t> const& ids, std::size_t last_started = SIZE_MAX) {
    group_.initial_members = ids.size();
    for (std::size_t const id : ids) {
      install(id, ids, false);
      if (id <= last_started) group_.start(id);
    }
    write(1);
    return static_cast<std::size_t>(running(1).view().role.leader.value_or(node_id{1}).value);
  }
  node_sim::node_slot& install(std::size_t id, std::vector<std::size_t> const& peers, bool joins) {
    node_sim::node_slot& slot = group_.install(id, peers, joins);
    slot.options.snapshot_entries = 1000;
    return slot;
  }
  /// Completes a write, and leaves time for the marks to spread.
  void write(std::size_t id) {
    instant const start = sim_.now();
    await("a write", [&] {
      group_.call(id, delivery::exactly_once, false);
      sim_.run_for(seconds(1));
      return group_.slots[id].run->last_write >= start;
    });
  }
  void await(std::string const& what, auto const& is_done) {
    instant const limit = sim_.now() + seconds(30);
    while (!sim_.is_over() && !is_done()) {
      sim_.run_for(duration{100'000});
      if (sim_.now() > limit) sim_.fail("timed out waiting for " + what);
    }
  }
  /// The last of `peers` joins in place of `voter`, and dies before it has caught up.
  void begin_replacement(std::size_t voter, std::vector<std::size_t> const& peers,
                         std::size_t leader) {
    group_.slots[voter].may_be_removed = true;
    install(peers.back(), peers, true).options.replaces = voter;
    group_.start(peers.back());
    await("the new member", [&] { return has_member(leader, peers.back()); });
    kill(peers.back());
    write(leader);
  }
  void cut(std::size_t a, std::size_t b) {
    net_.between(a, b).cut_until = net_.between(b, a).cut_until = sim_.now() + hours(1);
  }
  void kill(std::size_t id) { group_.stop(id, node_sim::ending::killed); }
  void restart(std::size_t id) {
    kill(id);
    group_.start(id);
  }
  node_sim::running_service& running(std::size_t id) { return *group_.slots[id].run->service; }
  node_sim::file_disk& store(std::size_t id) { return *group_.slots[id].disk->store; }
  bool leads(std::size_t id) { return group_.slots[id].is_up() && running(id).view().role.leads; }
  bool has_member(std::size_t at, std::size_t id) {
    if (!group_.slots[at].is_up()) return false;
    auto const members = running(at).view().members;
    return members.find({id}) != nullptr;
  }
  static std::size_t after(std::size_t id) { return id % 3 + 1; }

  node_sim::world& sim_;
  node_sim::network net_{sim_};
  std::deque<node_sim::simulated_process> hosts_;
  node_sim::simulated_group group_;
};

struct node_scenario {
  char const* name;
  void (*run)(node_sim::world&, node_sim::service_kind const&, std::uint32_t protocol);
};

template <class Scripts, void (Scripts::*Script)()>
void run_script(node_sim::world& in, node_sim::service_kind const& kind, std::uint32_t protocol) {
  (Scripts{in, kind, protocol}.*Script)();
}

}  // namespace synod::test
