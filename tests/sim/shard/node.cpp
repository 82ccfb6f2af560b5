// SPDX-License-Identifier: BSL-1.0
// The node of synod-shard-sim, compiled separately.
#include "synod/shard/detail/running_node.hpp"

namespace synod::detail::sharding {
template std::unique_ptr<shard_node> make_shard_node<>(node_environment, sharded_options const&);
}
