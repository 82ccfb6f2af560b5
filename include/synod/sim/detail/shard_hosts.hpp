// SPDX-License-Identifier: BSL-1.0
// The nodes, disks and clients of a simulated sharded service.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/log/memory_storage.hpp"
#include "synod/service/detail/sharded_options.hpp"
#include "synod/sim/detail/shard_process.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct shard_hosts_setup {
  sharded_options options;  ///< without `id`, `peers` and `clients`
  local_program machine;
  state_factory make_state;
  std::size_t nodes = 3;
  std::size_t zones = 0;
  duration latency = milliseconds(1);
  std::size_t fragment_bytes = adapters::peer_options{}.fragment_bytes;
  /// Called before the process makes its node.
  std::function<void(shard_process&, sharded_options const&)> on_start = {};
  std::function<shard_workers(shard_process&)> make_workers = {};  ///< empty: no background work
  std::function<std::unique_ptr<memory_storage>()> make_disk = {};
};

/// A node's host is its ID. Clients run on the hosts after `max_node_id`.
class shard_hosts {
 public:
  static constexpr std::size_t max_node_id = 999;

  struct slot {
    std::string entry;  ///< in a list of peers
    sharded_options options;
    std::unique_ptr<memory_storage> disk;
    shard_process* process = nullptr;      ///< the latest
    std::optional<service_error> failure;  ///< that stopped it

    bool runs() const noexcept { return process != nullptr && process->is_alive() && !failure; }
    hosted_groups& groups() const { return process->node->groups(); }
  };

  /// Throws `service_error`.
  shard_hosts(blocking_world& in, shard_hosts_setup setup)
      : world_(in), setup_(std::move(setup)), net_(in, setup_.latency, peer_ports) {
    net_.fragment_bytes = setup_.fragment_bytes;
    for (std::size_t id = 1; id <= setup_.nodes; ++id) create(nodes_, id, zone_of(id));
    for (auto& [id, each] : nodes_) {
      each.options.peers = peers();
      if (!start(id)) throw *each.failure;
    }
  }
  shard_hosts(shard_hosts const&) = delete;
  shard_hosts& operator=(shard_hosts const&) = delete;
  ~shard_hosts() { kill_all(); }

  std::map<std::size_t, slot> const& nodes() const noexcept { return nodes_; }
  /// Nodes that were started without `joins`. No other node or client lists them.
  std::map<std::size_t, slot> const& strays() const noexcept { return strays_; }
  slot const& at(std::size_t id) const { return (strays_.contains(id) ? strays_ : nodes_).at(id); }
  slot& at(std::size_t id) { return (strays_.contains(id) ? strays_ : nodes_).at(id); }
  detail::node_sim::network& net() noexcept { return net_; }
  std::uint32_t shards() const noexcept { return setup_.options.shards; }
  /// As an attribute. Nodes take the zones in turn.
  std::string zone_of(std::size_t id) const {
    return setup_.zones == 0 ? "" : "/zone=z" + std::to_string((id - 1) % setup_.zones + 1);
  }

  std::unique_ptr<memory_storage> empty_disk() const {
    return setup_.make_disk ? setup_.make_disk()
                            : std::make_unique<memory_storage>(world_.bits() | 1);
  }

  /// For the nodes and clients that start from now on.
  void install(local_program machine, state_factory make_state) {
    setup_.machine = std::move(machine);
    setup_.make_state = std::move(make_state);
  }

  /// If this returns false, the slot has a `failure`.
  bool start(std::size_t id, duration clock_offset = {}) {
    slot& one = at(id);
    if (one.process != nullptr) kill(id, true);
    shard_process& process = processes_.emplace_back(world_, net_, id, clock_offset);
    one.process = &process;
    if (setup_.on_start) setup_.on_start(process, one.options);
    process.node = make_shard_node(
        {process.alarms(), process, [&one](service_error const& why) { one.failure = why; }},
        {*one.disk, setup_.machine, setup_.make_state,
         setup_.make_workers ? setup_.make_workers(process) : shard_workers{}},
        one.options);
    try {
      process.node->start();
      one.failure.reset();
    } catch (service_error const& failed) {
      process.node->stop();
      one.failure = failed;
    }
    return one.runs();
  }
  /// Throws `service_error`, and then leaves the ID unused.
  std::string const& start_joining(std::size_t id, std::string const& attributes) {
    slot& one = create(nodes_, id, attributes);
    one.options.peers = peers();
    one.options.joins = true;
    if (start(id)) return one.entry;
    kill(id, true);
    throw *nodes_.extract(id).mapped().failure;
  }
  /// Configures nodes that take themselves and `known` for the initial nodes. Does not start them.
  void add_strays(std::vector<std::size_t> const& ids, std::vector<std::size_t> const& known) {
    std::string listed;
    for (std::size_t const id : known) listed.append(at(id).entry).append(",");
    for (std::size_t const id : ids) listed.append(create(strays_, id, "").entry).append(",");
    listed.pop_back();
    for (std::size_t const id : ids) at(id).options.peers = listed;
  }
  /// Loses some of the unsynced writes.
  void kill(std::size_t id, bool notifies_peers) {
    slot& one = at(id);
    if (!one.process->is_alive()) return;
    one.process->kill(notifies_peers);
    one.disk->crash(world_.bits());
  }
  void kill_all() {
    for (shard_process& each : processes_) each.kill(false);
  }

  /// Throws `service_error`.
  shard_process& start_client() {
    shard_process& process = processes_.emplace_back(world_, net_, max_node_id + ++clients_);
    client_options const options{
        .servers = list([](slot const& each) { return each.options.clients; }),
        .cluster = setup_.options.cluster,
        .call_timeout = setup_.options.call_timeout,
        .max_calls = setup_.options.max_calls,
        .events = events_of("client " + std::to_string(clients_))};
    process.client =
        std::make_unique<shard_client>(process.alarms(), process, options, setup_.machine);
    process.client->start();
    return process;
  }

  /// The running nodes that have a replica.
  std::vector<std::size_t> nodes_of(group_id group) const {
    std::vector<std::size_t> found;
    for (auto const& [id, each] : nodes_) {
      if (each.runs() && each.groups().replica_of(group) != node_id{}) found.push_back(id);
    }
    return found;
  }
  /// Of those that claim to lead, the one that has applied the most; 0 if there is none.
  std::size_t leader(group_id group) const {
    std::size_t best = 0;
    for (std::size_t const id : nodes_of(group)) {
      hosted_groups const& groups = at(id).groups();
      if (!groups.leads(group)) continue;
      if (best == 0 || at(best).groups().applied(group) < groups.applied(group)) best = id;
    }
    return best;
  }
  bool is_asleep(group_id group) const {
    std::vector<std::size_t> const ids = nodes_of(group);
    return !ids.empty() && std::all_of(ids.begin(), ids.end(), [&](std::size_t id) {
      return at(id).groups().is_asleep(group);
    });
  }

 private:
  static constexpr std::size_t peer_ports = 10'000;
  static constexpr std::size_t client_ports = 2 * peer_ports;

  slot& create(std::map<std::size_t, slot>& among, std::size_t id, std::string const& attributes) {
    std::string const name = std::to_string(id);
    slot& one = among[id];
    one.entry = name + "=127.0.0.1:" + std::to_string(peer_ports + id) + attributes;
    one.options = setup_.options;
    one.options.id = id;
    one.options.clients = "127.0.0.1:" + std::to_string(client_ports + id);
    one.options.events = events_of("node " + name);
    one.disk = empty_disk();
    return one;
  }
  template <class Item>
  std::string list(Item item) const {
    std::string text;
    for (auto const& [id, each] : nodes_) text.append(text.empty() ? "" : ",").append(item(each));
    return text;
  }
  std::string peers() const {
    return list([](slot const& each) { return each.entry; });
  }
  decltype(sharded_options::events) events_of(std::string const& source) const {
    return [this, source](std::string_view event) {
      if (setup_.options.events) setup_.options.events(source + ": " + std::string{event});
    };
  }

  blocking_world& world_;
  shard_hosts_setup setup_;
  detail::node_sim::network net_;
  std::map<std::size_t, slot> nodes_;
  std::map<std::size_t, slot> strays_;
  std::deque<shard_process> processes_;  // dead ones too, since events refer to them
  std::size_t clients_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
