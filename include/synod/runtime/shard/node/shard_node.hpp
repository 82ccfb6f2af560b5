// SPDX-License-Identifier: BSL-1.0
// One node of a sharded service, without I/O. running_node.hpp has the implementation.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/runtime/node/alarm_queue.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/runtime/shard/base/node_views.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/runtime/shard/node/shard_workers.hpp"
#include "synod/runtime/shard/protocol/network_ports.hpp"
#include "synod/service/detail/status_report.hpp"
#include "synod/service/sharded_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class node_network;
class running_node;

/// The references outlive the node.
struct node_environment {
  runtime::alarm_queue& node;
  detail::scheduler& clock;
  group_storage& storage;
  local_program machine;
  state_factory make_state;
  /// Called once if a started node stops by itself. It must not destroy the node.
  std::function<void(service_error const&)> on_failure = {};
  shard_workers background = {};
  link_security tls = {};
};

/// For one thread. Destroying it between two events, without `stop`, is like a crash.
class shard_node {
 public:
  virtual ~shard_node() = default;

  /// Throws `service_error`.
  virtual void start() = 0;
  /// Ends all calls and closes all connections.
  virtual void stop() = 0;
  /// Call it when the storage's thread has reported progress.
  virtual void on_storage_progress() = 0;

  virtual node_network& network() = 0;
  virtual shard_calls& calls() = 0;
  virtual hosted_groups& groups() = 0;
  virtual maybe_error const& failure() const = 0;
  /// Those of the groups, as Prometheus text.
  virtual std::string metrics() const = 0;
  /// The nodes and shards, and the state machines of the shards that this node leads.
  virtual detail::status_report status() const = 0;
  /// Why `/readyz` fails; empty if it succeeds.
  virtual std::string unready() const = 0;
};

/// A template, so that one translation unit can instantiate it for a whole program.
template <class Node = running_node>
std::unique_ptr<shard_node> make_shard_node(node_environment, sharded_options const&);

}  // namespace synod::inline SYNOD_ABI::runtime::sharding

#include "synod/base/detail/restore_macros.inc"
