// SPDX-License-Identifier: BSL-1.0
// A sharded service in one thread, in memory and in virtual time: for tests and first steps.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <source_location>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// First, so that its errors list few headers.
#include "synod/runtime/shard/machine/transaction_checks.hpp"

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/reflect/detail/time_types.hpp"
#include "synod/runtime/shard/base/call_keys.hpp"
#include "synod/runtime/shard/machine/typed_shard.hpp"
#include "synod/shard/sharded.hpp"
#include "synod/sim/detail/key_check.hpp"
#include "synod/sim/detail/shard_hosts.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/shard/node/running_node.hpp"
#endif

namespace synod::inline SYNOD_ABI {

struct sharded_cluster_options {
  /// Their IDs start at 1. At most 999.
  std::size_t nodes = 3;
  std::uint32_t shards = 8;
  /// Default: three, or `nodes` if that is less.
  std::optional<std::uint32_t> replicas{};
  /// Nodes take the zones "z1", "z2", ... in turn. 0: no zones.
  std::size_t zones = 0;
  /// The same seed and the same calls give the same run.
  std::uint64_t seed = 1;
  /// Changes other options of all nodes, such as `call_timeout`, or `events`, which starts empty.
  std::function<void(sharded_options&)> configure{};
  /// `call` and `transact` throw `service_error` if a response depends on the calls of another key.
  /// This keeps all commands, and a copy of the state machine for each key.
  bool checks_keys = true;
};

namespace runtime::sharding {

template <class Machine>
shard_hosts_setup hosts_setup(sharded_cluster_options const& chosen, Machine initial) {
  if (chosen.nodes == 0 || chosen.nodes > shard_hosts::max_node_id)
    throw service_error{"nodes: must be from 1 to 999"};
  sharded_options options;
  options.shards = chosen.shards;
  options.replicas = chosen.replicas.value_or(std::min(3U, static_cast<unsigned>(chosen.nodes)));
  options.events = nullptr;
  if (chosen.configure) chosen.configure(options);
  return {options, program_of<Machine>(), shard_factory(std::move(initial), options.transactions),
          chosen.nodes, chosen.zones};
}

/// A base class, so that it is constructed before the client that uses it.
class cluster_parts {
 protected:
  template <class Machine>
  cluster_parts(sharded_cluster_options const& options, Machine initial)
      : keys_(options.checks_keys
                  ? std::make_unique<key_check>(any_machine{typed_machine<Machine>{initial}})
                  : nullptr),
        world_(options.seed, {}, UINT64_MAX),
        hosts_(world_, sharding::hosts_setup(options, std::move(initial))) {}

  std::unique_ptr<key_check> keys_;
  blocking_world world_;
  shard_hosts hosts_;
};

}  // namespace runtime::sharding

/// Runs the nodes of `sharded_service` on a simulated network and simulated disks, and is a client
/// of them. For one thread. Time passes only while an operation blocks, or in `pass`. Callbacks run
/// then, and must not kill or start anything.
///
///     synod::sharded_cluster<accounts> bank{{.nodes = 3, .shards = 8}};
///     bank.call(deposit{"ann", 100}).value();
///     bank.kill(2);
///     bank.replace_node(2, bank.start_joining(4)).value();
///     bank.wait_until_balanced().value();
template <class Machine>
class sharded_cluster : private runtime::sharding::cluster_parts, public sharded<Machine> {
  static_assert(sizeof(runtime::sharding::sharded_report<Machine>) != 0);

  using caller = std::source_location;

 public:
  /// Every shard starts as a copy of `initial`. Throws `service_error` if an option is invalid.
  explicit sharded_cluster(sharded_cluster_options const& options = {}, Machine initial = {})
      : runtime::sharding::cluster_parts(options, std::move(initial)),
        sharded<Machine>(hosts_.start_client().calls(), keys_.get()) {
    world_.pass(milliseconds(200));  // the nodes meet and bootstrap
  }
  ~sharded_cluster() { hosts_.kill_all(); }

  /// The node crashes. Its disk keeps what was synced.
  void kill(std::uint64_t id, caller by = caller::current()) {
    expect_no_callback(by);
    hosts_.kill(running(id, by), true);
  }
  /// Restarts a node on its disk. Throws `service_error` if it cannot, as after its removal.
  void start(std::uint64_t id, caller by = caller::current()) {
    expect_no_callback(by);
    std::size_t const host = existing(id, by);
    SYNOD_EXPECTS_OF(by, !runs(id), "sharded_cluster: this node is already running");
    if (!hosts_.start(host)) throw *hosts_.at(host).failure;
  }
  /// Starts a new node, and returns its entry for `add_node` or `replace_node`. `attributes`, such
  /// as "/zone=z1/weight=2", default to its zone in turn. Throws `service_error` if they are
  /// invalid.
  std::string start_joining(std::uint64_t id, std::optional<std::string> const& attributes = {},
                            caller by = caller::current()) {
    expect_no_callback(by);
    SYNOD_EXPECTS_OF(by, id >= 1 && id <= hosts_.max_node_id && !exists(id),
                     "sharded_cluster: a new node needs an unused ID from 1 to 999");
    auto const host = static_cast<std::size_t>(id);
    std::string entry = hosts_.start_joining(host, attributes.value_or(hosts_.zone_of(host)));
    apply_cuts();
    return entry;
  }
  /// Cuts a node off from the other nodes until `reconnect`. Clients still reach it.
  void cut(std::uint64_t id, caller by = caller::current()) {
    cut_.insert(existing(id, by));
    apply_cuts();
  }
  void reconnect(std::uint64_t id, caller by = caller::current()) {
    cut_.erase(existing(id, by));
    apply_cuts();
  }

  /// Another client, with its own connections and sessions. It lives as long as the cluster.
  sharded<Machine>& new_client() & {
    return clients_.emplace_back(hosts_.start_client(), keys_.get());
  }
  /// Crashes a client from `new_client`, so that it releases no lock and renews no lease. Its calls
  /// end as `unknown` or not done.
  void kill(sharded<Machine> const& client, caller by = caller::current()) {
    expect_no_callback(by);
    auto const found = std::find_if(clients_.begin(), clients_.end(),
                                    [&](further_client const& each) { return &each == &client; });
    SYNOD_EXPECTS_OF(by, found != clients_.end(), "sharded_cluster: not a client from new_client");
    found->process.kill(true);
  }

  /// Lets virtual time pass.
  void pass(any_duration time, caller by = caller::current()) {
    expect_no_callback(by);
    SYNOD_EXPECTS_OF(by, time <= hours(2400), "sharded_cluster: a negative time, or over 100 days");
    world_.pass(time);
  }
  instant now() const noexcept { return world_.now(); }

  /// False also after the node has stopped by itself, as it does once it is removed.
  bool runs(std::uint64_t id) const {
    return exists(id) && hosts_.at(static_cast<std::size_t>(id)).runs();
  }
  /// The node that leads the shard at this moment, if any.
  std::optional<std::uint64_t> leader(std::uint32_t shard, caller by = caller::current()) const {
    std::size_t const id = hosts_.leader(valid(shard, by));
    return id != 0 ? std::optional<std::uint64_t>{id} : std::nullopt;
  }
  /// The running nodes that have a replica of the shard.
  std::vector<std::uint64_t> nodes_of(std::uint32_t shard, caller by = caller::current()) const {
    auto const ids = hosts_.nodes_of(valid(shard, by));
    return {ids.begin(), ids.end()};
  }
  /// Whether all running replicas of the shard have stopped their timers.
  bool is_asleep(std::uint32_t shard, caller by = caller::current()) const {
    return hosts_.is_asleep(valid(shard, by));
  }
  /// One replica's state, valid until time passes. It may lag, and shows the effects of `prepare`.
  Machine const& state(std::uint64_t id, std::uint32_t shard,
                       caller by = caller::current()) const& {
    auto const& groups = hosts_.at(running(id, by)).groups();
    SYNOD_EXPECTS_OF(by, groups.replica_of(valid(shard, by)) != node_id{},
                     "sharded_cluster: this node has no replica of that shard");
    return static_cast<runtime::sharding::shard_state const&>(groups.state(shard))
        .template value<Machine>();
  }
  Machine const& state(std::uint64_t, std::uint32_t) const&& = delete;  // name the cluster first

 private:
  struct further_client : sharded<Machine> {
    further_client(runtime::sharding::shard_process& in, runtime::sharding::call_observer* observer)
        : sharded<Machine>(in.calls(), observer), process(in) {}
    runtime::sharding::shard_process& process;
  };

  bool exists(std::uint64_t id) const {
    return id <= hosts_.max_node_id && hosts_.nodes().contains(static_cast<std::size_t>(id));
  }
  std::size_t existing(std::uint64_t id, caller by) const {
    SYNOD_EXPECTS_OF(by, exists(id), "sharded_cluster: no such node");
    return static_cast<std::size_t>(id);
  }
  std::size_t running(std::uint64_t id, caller by) const {
    std::size_t const host = existing(id, by);
    SYNOD_EXPECTS_OF(by, runs(id), "sharded_cluster: this node is not running");
    return host;
  }
  std::uint32_t valid(std::uint32_t shard, caller by) const {
    SYNOD_EXPECTS_OF(by, shard < hosts_.shards(), "sharded_cluster: no such shard");
    return shard;
  }
  void expect_no_callback(caller by) const {
    SYNOD_EXPECTS_OF(by, !world_.is_running(), "sharded_cluster: not allowed in a callback");
  }
  void apply_cuts() {
    hosts_.net().heal();
    for (std::size_t const id : cut_) {
      for (auto const& other : hosts_.nodes()) {
        hosts_.net().between(id, other.first).cut_until = instant{UINT64_MAX};
        hosts_.net().between(other.first, id).cut_until = instant{UINT64_MAX};
      }
    }
  }

  std::deque<further_client> clients_;
  std::set<std::size_t> cut_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
