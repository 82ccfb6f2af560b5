// SPDX-License-Identifier: BSL-1.0
// A leader's heartbeats (Raft, section 5.2), and check-quorum, by which a leader without a quorum
// steps down (Raft dissertation, section 6.2).
#pragma once

#include <cstddef>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/raft/append.hpp"
#include "synod/raft/lease.hpp"
#include "synod/raft/members.hpp"
#include "synod/raft/read_index.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"
#include "synod/raft/transfer.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Sends an empty append, which also retries a lost probe, to the follower at `place` (its member
/// index). A follower receiving a snapshot gets `confirm` instead. A follower silent since the last
/// heartbeat gets both: its disk may be hung, and a `confirm` reply does not wait for log writes.
inline void send_heartbeat(auto& node, std::size_t place) noexcept {
  auto& s = node.state;
  bool const gets_snapshot = s.peers[place].state == replication_state::snapshot;
  if (gets_snapshot || node.now - s.last_contact[place] > s.options.heartbeat) {
    request_confirmation(node, place);
  }
  if (!gets_snapshot) {
    send_append(node, place, false);
  } else if (s.peers[place].tick_chunk()) {  // the last chunk timed out and is presumed lost
    send_snapshot(node, place);
  }
}

/// Sends a heartbeat to every follower. With check-quorum, a leader that has lost its quorum or
/// whose disk hangs steps down instead, without changing its term.
template <class Config, class Host>
inline void send_heartbeats(step_context<Config, Host>& node) noexcept {
  auto& s = node.state;
  if constexpr (Config::check_quorum) {
    if (!is_quorum_active(s, node.now) || !is_disk_active(s, node.now)) {
      forget_leader(s, node.now);
      return node.fail_reads(detail::rejections::lost_leader, {});
    }
    if (s.writes.outstanding() == 0) s.last_contact[s.own_place()] = node.now;
  }
  s.deadline = node.now + s.options.heartbeat;
  continue_change(node);
  // A new configuration may have shrunk the quorum.
  if (!s.reads.waiting.empty()) answer_reads(node);
  if (s.has_follower_reads) grant_waiting_reads(node);
  node.for_each_peer([&](std::size_t place) { send_heartbeat(node, place); });
  replicate_to_all(node);  // sends the new configuration, if any
  if (!s.reads.waiting.empty() || s.has_follower_reads) request_confirmations(node);
  continue_transfer(node);
}

}  // namespace synod::inline SYNOD_ABI::raft
