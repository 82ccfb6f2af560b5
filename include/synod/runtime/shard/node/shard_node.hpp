// SPDX-License-Identifier: BSL-1.0
// One node of a sharded service, without I/O. running_node.hpp has the implementation.
#pragma once

#include <memory>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node.hpp"
#include "synod/runtime/shard/base/group_storage.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/runtime/shard/base/node_views.hpp"
#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/runtime/shard/node/shard_workers.hpp"
#include "synod/runtime/shard/protocol/network_ports.hpp"
#include "synod/service/detail/sharded_metrics.hpp"
#include "synod/service/detail/sharded_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class node_network;
class running_node;

/// What a node runs, and on which storage. That outlives the node.
struct shard_setup {
  group_storage& storage;
  local_program machine;
  state_factory make_state;
  shard_workers background = {};
};

class shard_node : public node {
 public:
  virtual node_network& network() = 0;
  virtual shard_calls& calls() = 0;
  virtual hosted_groups& groups() = 0;
  virtual sharded_metrics metrics() const = 0;
};

/// A template, so that one translation unit can instantiate it for a whole program.
template <class Node = running_node>
std::unique_ptr<shard_node> make_shard_node(node_environment, shard_setup, sharded_options const&);

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
