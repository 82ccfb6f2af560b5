// SPDX-License-Identifier: BSL-1.0
// The node and the coordination code of synod-shard-sim, compiled separately.
#include "synod/detail/library/coordination_handles.ipp"
#include "synod/detail/library/coordination_rules.ipp"
#include "synod/runtime/shard/node/running_node.hpp"

namespace synod::runtime::sharding {
template std::unique_ptr<shard_node> make_shard_node<>(node_environment, sharded_options const&);
}  // namespace synod::runtime::sharding
