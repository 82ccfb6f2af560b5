// SPDX-License-Identifier: BSL-1.0
// The node of all plain services and of their simulations, and its Raft core.
#pragma once

#include "synod/runtime/plain/plain_node.hpp"

namespace synod::inline SYNOD_ABI::runtime {

template std::unique_ptr<plain_node_base> make_plain_node<>(plain_environment, node_settings,
                                                            plain_setup);
template core_kind kind_of<raft::core<raft_on_any_log>>() noexcept;

}  // namespace synod::inline SYNOD_ABI::runtime
