// SPDX-License-Identifier: BSL-1.0
// Linearizable reads on a follower or learner (Raft dissertation, section 6.4). It asks its leader
// for a read index (read_index.hpp), with one request for all reads that have arrived so far.
#pragma once

#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/raft/append.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// A request's number is this plus the number of reads so far. It includes the boot count, so that
/// a reply to a request from before a restart matches no read.
template <class System, std::size_t N>
std::uint64_t first_read_number(state<System, N> const& s) noexcept {
  return s.writes.latest().life.value << 40;
}

inline void request_read_index(auto& node) noexcept {
  auto& s = node.state;
  s.read_retry_at() = node.now + s.options.heartbeat;
  node.send(*s.leader, node.needs_term(), message_type::read_index,
            [&](auto& request) { request.number = first_read_number(s) + s.reads.round; });
}
inline void begin_read_request(auto& node) noexcept {
  node.state.reads_expire_at() = node.now + node.state.options.election_timeout;
  request_read_index(node);
}

/// For the read that has just been queued. If a request is in flight, the read waits for the next.
inline void start_follower_read(auto& node) noexcept {
  ++node.state.reads.round;
  if (node.state.reads.waiting.size() == 1) begin_read_request(node);
}

/// Called by the timer while reads wait. Repeats the request, or gives up.
SYNOD_NOINLINE void retry_follower_reads(auto& node) noexcept {
  auto& s = node.state;
  // Otherwise new reads could arrive before each timer event, and put the election off for ever.
  if (node.now >= *s.deadline) s.leader.reset();
  if (!s.leader || node.now >= *s.deadline)
    return node.fail_reads(detail::rejections::lost_leader, {});
  if (node.now >= s.reads_expire_at())
    return node.fail_reads(detail::rejections::read_timed_out, s.leader);
  if (node.now >= s.read_retry_at()) request_read_index(node);
}

/// The read index is committed, so a follower that has this entry need not wait for a heartbeat.
template <class Config, class Host>
inline void handle_read_index_reply(step_context<Config, Host>& node, auto const& reply) noexcept {
  if constexpr (read_host<Host>) {
    auto& s = node.state;
    std::uint64_t const asked = first_read_number(s) + s.reads.round;
    std::uint64_t const later_reads = asked - reply.number;
    if (reply.term != s.term || later_reads >= s.reads.waiting.size()) return;
    while (s.reads.waiting.size() > later_reads)
      node.host.read_ready(s.reads.waiting.pop_front(), reply.position.index);
    if (!s.reads.waiting.empty() && s.leader) begin_read_request(node);
    learn_commit(node, reply.position);
  }
}

}  // namespace synod::inline SYNOD_ABI::raft
