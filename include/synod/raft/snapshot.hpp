// SPDX-License-Identifier: BSL-1.0
// InstallSnapshot (Raft, section 7): a follower that lacks compacted entries gets a snapshot, a
// chunk at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/consensus/detail/run_list.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"

namespace synod::inline SYNOD_ABI::detail {
/// A node that stops must not report entries as committed that its store never got.
void revert_rejected_snapshot(auto& state, auto const& storage) noexcept {
  log_position const installed = state.log.before();
  if (installed != state.log.last() || installed.index != state.commit) return;
  std::optional<entry_run> const held = storage.run_at(installed.index);
  if (storage.base() != installed && !(held && held->first.ballot == installed.ballot))
    state.commit = state.commit_before_snapshot();
}
}  // namespace synod::inline SYNOD_ABI::detail

namespace synod::inline SYNOD_ABI::raft {

// --- sending the request ---

template <class Config, class Host>
inline std::optional<basic_snapshot_info<member_capacity_of<Config>>> newest_snapshot(
    step_context<Config, Host> const& node) noexcept {
  if constexpr (snapshot_reader<typename Config::storage>) {
    return node.host.storage().snapshot();
  } else {
    return std::nullopt;
  }
}

/// Returns the largest chunk that starts at `offset` and fits into one message.
template <std::size_t N = max_group_size>
constexpr snapshot_chunk chunk_at(std::uint64_t offset, basic_snapshot_info<N> const& whole,
                                  std::uint64_t max_message_bytes) noexcept {
  std::uint64_t count = std::numeric_limits<std::uint32_t>::max();
  if (count > max_message_bytes) count = max_message_bytes;
  if (count > whole.bytes - offset) count = whole.bytes - offset;
  return {whole.at, offset, static_cast<std::uint32_t>(count), whole.bytes};
}

/// Sends the next chunk of the newest snapshot to the follower at `place` (its member index). If
/// the snapshot has changed, the follower replies with offset 0 and the transfer restarts.
inline void send_snapshot(auto& node, std::size_t place) noexcept {
  auto const whole = newest_snapshot(node);
  if (!whole) return;
  SYNOD_EXPECTS(whole->at.ballot != ballot{} || whole->at.index.value == 1,
                "raft: set snapshot_info::at to the index and the term of its last entry");
  SYNOD_EXPECTS(whole->bytes != 0, "raft: set snapshot_info::bytes; a snapshot has at least one");
  SYNOD_EXPECTS(!whole->who.members.empty(),
                "raft: set snapshot_info::who to the members at its index");
  progress& peer = node.state.peers[place];
  if (peer.snapshot_offset() >= whole->bytes) peer.become_snapshot(0);
  snapshot_chunk const chunk =
      chunk_at(peer.snapshot_offset(), *whole, node.state.options.max_message_bytes);
  node.send(node.peer(place), node.needs_nothing(), message_type::snapshot, [&](auto& request) {
    request.position = chunk.at;
    request.number = chunk.offset;
    request.count = chunk.count;
    request.total = chunk.total;
    request.who = whole->who;
  });
}

/// Starts sending the snapshot, if there is one, to a follower that needs compacted entries.
inline void start_snapshot(auto& node, std::size_t place) noexcept {
  if (!newest_snapshot(node)) return;
  node.state.peers[place].become_snapshot(0);
  send_snapshot(node, place);
}

// --- receiving the request ---

/// Restarts at offset 0 if `chunk` does not belong to the snapshot being received.
template <class System, std::size_t N>
void follow_snapshot(state<System, N>& s, snapshot_chunk const& chunk) noexcept {
  if (s.receiving.at != chunk.at || s.receiving.total != chunk.total) {
    s.receiving = {chunk.at, chunk.total, 0};
  }
}
/// Whether the chunk starts at the expected offset. If not, it is a duplicate or follows a lost
/// one.
template <class System, std::size_t N>
bool is_next_chunk(state<System, N> const& s, snapshot_chunk const& chunk) noexcept {
  return chunk.offset == s.receiving.received;
}

/// Updates the state for a fully received snapshot. Later entries are kept only if the log contains
/// the snapshot's last entry (`holds`). No committed entry is lost.
template <class System, std::size_t N>
void install_snapshot(state<System, N>& s, log_position at, basic_membership<N> const& who,
                      bool holds) noexcept {
  s.receiving = {};
  s.commit_before_snapshot() = s.commit;
  if (holds) {
    if (s.in_force.at.index <= at.index) s.adopt({at, who});
  } else {
    s.log = recent_runs{at};
    s.on_disk.truncated_after(s.commit);
    s.adopt({at, who});
  }
  s.commit = at.index;
}

/// Replies with the byte offset that this follower expects next.
inline void acknowledge_chunk(auto& node, node_id leader, log_position of,
                              write_id needs) noexcept {
  node.send(leader, needs, message_type::snapshot_reply, [&](auto& reply) {
    reply.position = of;
    reply.number = node.state.receiving.received;
  });
}

inline void handle_snapshot(auto& node, node_id from, auto const& request) noexcept {
  auto& s = node.state;
  log_position const at = request.position;
  if (request.term < s.term) return acknowledge_chunk(node, from, at, node.needs_term());
  if (!follow_leader(node, from)) return;
  if (at.index <= s.commit) {
    node.write_term_if_new();
    return node.acknowledge(from, s.commit);
  }
  auto b = node.new_batch();
  b.chunk = chunk_in(request);
  follow_snapshot(s, *b.chunk);
  if (!is_next_chunk(s, *b.chunk)) {
    node.write_term_if_new();
    return acknowledge_chunk(node, from, at, node.needs_all_writes());
  }
  s.receiving.received = request.number + request.count;
  bool const whole = b.chunk->is_last();
  if (whole) {
    b.who = request.who;
    install_snapshot(s, at, *request.who, node.log().holds(at));
  }
  node.write(b);
  if (!whole) return acknowledge_chunk(node, from, at, node.needs_all_writes());
  node.acknowledge(from, s.commit);
  node.host.decided(s.commit);
}

// --- receiving the reply ---

/// Sends the requested chunk. Ignores a duplicate of the last reply: heartbeats resend lost chunks.
inline void handle_snapshot_reply(auto& node, std::size_t place, auto const& reply) noexcept {
  progress& peer = node.state.peers[place];
  auto const whole = newest_snapshot(node);
  if (peer.state != replication_state::snapshot || !whole) return;
  bool const another = reply.position != whole->at;
  if (!another && (reply.number == peer.snapshot_offset() || reply.number >= whole->bytes)) return;
  peer.become_snapshot(another ? 0 : reply.number);
  send_snapshot(node, place);
}

}  // namespace synod::inline SYNOD_ABI::raft
