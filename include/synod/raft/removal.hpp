// SPDX-License-Identifier: BSL-1.0
// How a node learns that it was removed. The group stops sending to it, so a removed voter times
// out and requests votes. The replies report the removal.
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Returns the position of the current configuration if it is committed and lacks `node`, else 0.
template <class System, std::size_t N>
log_position removed_by(state<System, N> const& s, node_id node) noexcept {
  bool const is_out = s.in_force.who.find(node) == nullptr && s.commit >= s.in_force.at.index;
  return is_out ? s.in_force.at : log_position{};
}

/// Whether a refused vote names a committed configuration that excludes this node and is not in its
/// log. No leader will send it that entry, so this reply is its only notice.
inline bool tells_of_removal(auto& node, auto const& reply) noexcept {
  bool const refuses =
      (reply.type == message_type::vote_reply || reply.type == message_type::pre_vote_reply) &&
      node.state.role != role::follower && !reply.yes;
  return refuses && reply.position.index > node.state.commit && !node.log().holds(reply.position);
}

}  // namespace synod::inline SYNOD_ABI::raft
