// SPDX-License-Identifier: BSL-1.0
// Simulated sharded nodes whose options and disks a test may change.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "synod/runtime/shard/log/memory_storage.hpp"
#include "synod/runtime/shard/machine/typed_shard.hpp"
#include "synod/runtime/shard/network/node_network.hpp"
#include "synod/shard/sharded.hpp"
#include "synod/sim/detail/shard_process.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/flag_board.hpp"
#include "tests/support/forget_cluster.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/shard/node/running_node.hpp"
#endif

namespace net_test {

using namespace synod;
using namespace synod::runtime::sharding;
using test::await_flag;
using test::flag_board;
using test::raise_flag;

struct board final : sharded<flag_board> {
  explicit board(shard_calls& to) : sharded(to) {}
};

class net_rig {
 public:
  static constexpr std::size_t client_host = 9;
  static constexpr std::uint32_t shards = 4;

  struct host {
    sharded_options options;
    local_program machine{machine_program{1}};
    state_factory make_state = shard_factory<flag_board>();
    std::unique_ptr<memory_storage> disk;
    shard_process* process = nullptr;
    std::string failure;
  };

  explicit net_rig(std::uint32_t replicas = 3) {
    for (std::size_t id = 1; id <= 4; ++id) {
      hosts[id].options = {.id = id,
                           .peers = id == 4 ? "1=h:11,4=h:14" : "1=h:11,2=h:12,3=h:13",
                           .shards = shards,
                           .replicas = replicas,
                           .joins = id == 4,
                           .clients = "h:2" + std::to_string(id),
                           .events = recorder()};
      hosts[id].options.bootstrap = bootstrap_policy::majority;  // tests start some nodes late
      wipe(id);
    }
  }
  ~net_rig() {
    kill_all();
    CHECK(world.outcome().violation == "");
  }

  void start(std::initializer_list<std::size_t> ids, duration then_pass = seconds(3)) {
    for (std::size_t const id : ids) {
      kill(id);
      host& one = hosts[id];
      shard_process& process = processes_.emplace_back(world, net, id);
      one.process = &process;
      process.node =
          make_shard_node({process.alarms(), process,
                           [&one](service_error const& why) { one.failure = why.what(); }},
                          {*one.disk, one.machine, one.make_state}, one.options);
      try {
        process.node->start();
        one.failure.clear();
      } catch (service_error const& failed) {
        one.failure = failed.what();
      }
    }
    world.pass(then_pass);
  }
  void kill(std::size_t id) {
    if (hosts[id].process == nullptr) return;
    std::exchange(hosts[id].process, nullptr)->kill(true);
    hosts[id].disk->crash(1);
  }
  void wipe(std::size_t id) {
    kill(id);
    hosts[id].disk = std::make_unique<memory_storage>(world.bits());
  }
  void cut(std::size_t a, std::size_t b) {
    net.between(a, b).cut_until = {UINT64_MAX};
    net.between(b, a).cut_until = {UINT64_MAX};
  }

  board& client(client_options options = {.servers = "h:21"},
                local_program const& machine = machine_program{1}) {
    options.events = recorder();
    shard_process& process = processes_.emplace_back(world, net, client_host);
    process.client = std::make_unique<shard_client>(process.alarms(), process, options, machine);
    process.client->start();
    return clients_.emplace_back(process.calls());
  }
  /// As if they were restarted, so that they accept a cluster that is created again.
  void reset_clients() {
    for (shard_process& each : processes_) {
      if (each.client) synod::test::forget_cluster(*each.client);
    }
  }
  void kill_all() {
    for (shard_process& each : processes_) each.kill(false);
  }
  void kill_newest() { processes_.back().kill(true); }

  node_network& network(std::size_t id) { return hosts[id].process->node->network(); }
  bool has_reported(std::string const& part) const { return events.find(part) != events.npos; }
  bool has_failed(std::size_t id, std::string const& part = " ") {
    return hosts[id].failure.find(part) != std::string::npos;
  }

  std::string key_led_by(std::size_t id) {
    for (int i = 0;; ++i) {
      REQUIRE(i < 100);
      std::string key = std::to_string(i);
      if (hosts[id].process->node->groups().leads(shard_of(key, shards))) return key;
    }
  }

  blocking_world world{1, nullptr};
  detail::node_sim::network net{world, milliseconds(1), 10};
  std::string events;
  std::map<std::size_t, host> hosts;

 private:
  std::function<void(std::string_view)> recorder() {
    return [this](std::string_view event) { events.append(event).push_back('\n'); };
  }

  std::deque<shard_process> processes_;
  std::deque<board> clients_;
};

inline call_status write_to(board& to, std::string const& key = "k") {
  return to.call(key, raise_flag{key}).status();
}

}  // namespace net_test
