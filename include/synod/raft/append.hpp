// SPDX-License-Identifier: BSL-1.0
// AppendEntries (Raft, section 5.3): a leader replicates entries and commits those on a quorum.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_view.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/role.hpp"
#include "synod/raft/snapshot.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/step_context.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Either the reply was overtaken, or the follower has lost entries.
constexpr bool rejects_acknowledged(auto const& reply, progress const& peer) noexcept {
  return reply.type == raft::message_type::append_reply && !reply.yes && reply.number != 0 &&
         reply.number <= peer.match_index.value;
}

}  // namespace synod::inline SYNOD_ABI::detail

namespace synod::inline SYNOD_ABI::raft {

// --- sending the request ---

/// The content of an append message: `count` entries (possibly 0) of the same term and kind.
struct append_content {
  log_position previous;
  ballot entry_term;
  synod::entry_kind kind = entry_kind::payload;
  std::uint32_t count = 0;

  log_index last() const noexcept { return {previous.index.value + count}; }
};

/// Fills `content` with the next append for the follower at `place` (its member index): any entries
/// from `next_index` on that form one run (same term and kind) and fit into one message. Returns
/// false if a snapshot is needed: the entries, or the preceding entry's term, were compacted.
SYNOD_ALWAYS_INLINE inline bool next_append(auto const& node, std::size_t place, bool with_entries,
                                            append_content& content) noexcept {
  auto const& s = node.state;
  auto const& storage = node.host.storage();
  auto const log = node.log();
  progress const& peer = s.peers[place];
  log_index const first = peer.next_index;
  bool const probing = peer.state == replication_state::probe;
  content.previous.index = previous(first);
  if (!with_entries || first > s.log.last_index()) {
    std::optional<ballot> const term = log.ballot_at(content.previous.index);
    if (term) content.previous.ballot = *term;
    return term.has_value();
  }

  if (first <= storage.base().index) return false;
  log_index last = s.log.last_index();
  // The usual case: `first` and the entry before it are commands of the log's last run.
  if (s.log.continues_last_payloads(first)) [[likely]] {
    content.entry_term = content.previous.ballot = s.log.last().ballot;
  } else {
    std::optional<entry_run> const run = log.run_at(first);
    std::optional<ballot> const term_before = log.ballot_at(content.previous.index);
    if (!run || !term_before) return false;
    content.previous.ballot = *term_before;
    content.entry_term = run->first.ballot;
    content.kind = run->kind;
    last = run->last;
  }
  log_index const match = probing ? content.previous.index : peer.match_index;
  if (log_index const window{match.value + s.options.max_in_flight}; window < last) last = window;
  if (content.kind == entry_kind::payload && last != first) {
    // `fits` returns the last entry covered by a single read of at most this many bytes.
    last = storage.fits(first, last, s.options.max_message_bytes);
  }
  content.count = static_cast<std::uint32_t>(last.value - content.previous.index.value);
  return true;
}

/// Returns false if the entries are being fetched.
SYNOD_ALWAYS_INLINE inline bool can_read([[maybe_unused]] auto const& node,
                                         [[maybe_unused]] append_content const& next) noexcept {
  if constexpr (detail::fetches_entries<std::remove_cvref_t<decltype(node.host.storage())>>) {
    entry_run const which{{{next.previous.index.value + 1}, next.entry_term}, next.last()};
    bool const has_bytes = next.count != 0 && next.kind == entry_kind::payload;
    if (has_bytes && !node.host.storage().fetch_entries(which)) return false;
  }
  return true;
}

SYNOD_ALWAYS_INLINE inline void fill_append(auto const& s, append_content const& next,
                                            auto& request) noexcept {
  request.position = {next.previous.index, next.previous.ballot};
  request.commit = s.commit;
  request.entry_term = next.entry_term;
  request.kind = next.kind;
  request.count = next.count;
  s.quorums.add_hashes(request);
}

/// Sends an append. Returns false if its entries are being fetched, or if they were compacted: then
/// it starts a snapshot.
inline bool send_append(auto& node, std::size_t place, bool with_entries) noexcept {
  append_content next;
  if (!next_append(node, place, with_entries, next)) {
    start_snapshot(node, place);
    return false;
  }
  if (!can_read(node, next)) return false;
  if (with_entries) node.state.peers[place].sent(next.last());
  node.send(node.peer(place), node.needs_nothing(), message_type::append, [&](auto& request) {
    fill_append(node.state, next, request);
    if (next.kind == entry_kind::configuration) {
      auto const carried = node.host.storage().configuration_before({next.last().value + 1});
      if (carried) request.who = carried->who;
    }
  });
  return true;
}

/// Whether fewer than `max_in_flight_bytes` are in flight to this follower.
inline bool has_room_in_flight(auto const& node, progress const& peer) noexcept {
  auto const& storage = node.host.storage();
  if constexpr (requires { storage.bytes_of(peer.match_index, peer.next_index); }) {
    if (peer.in_flight() == 0 || peer.state != replication_state::replicate) return true;
    log_index const base = storage.base().index;
    log_index const first = next(peer.match_index < base ? base : peer.match_index);
    if (first >= peer.next_index) return true;
    return storage.bytes_of(first, previous(peer.next_index)) <
           node.state.options.max_in_flight_bytes;
  }
  return true;
}

/// Whether an uncommitted configuration demotes this member to a learner. The member gets no
/// entries until the commit. Otherwise the group could get stuck: voters that lose the
/// configuration in a crash need the member's vote again, but the member would refuse their shorter
/// logs, and as a learner would not campaign itself.
SYNOD_NOINLINE bool is_losing_its_vote(auto const& node, std::size_t place) noexcept {
  auto const& last = node.state.in_force;
  if (node.state.commit >= last.at.index || last.who.members[place].votes()) return false;
  auto const before = node.host.storage().configuration_before(last.at.index);
  return before && votes_in(before->who, node.peer(place));
}

/// Sends the follower its missing entries, up to the in-flight limits.
SYNOD_NOINLINE void replicate_to(auto&& node, std::size_t place) noexcept {
  auto const& s = node.state;
  progress const& peer = s.peers[place];
  if (!s.all_vote && is_losing_its_vote(node, place)) return;
  while (peer.next_index <= s.log.last_index() && peer.may_send(s.options.max_in_flight)) {
    if (!has_room_in_flight(node, peer) || !send_append(node, place, true)) return;
  }
}
inline void replicate_to_all(auto& node) noexcept {
  node.for_each_peer([&](std::size_t place) { replicate_to(node, place); });
}

/// For `options::broadcasts_commits`. A follower that has not been sent the committed entries yet
/// gets the commit index with them.
SYNOD_NOINLINE void broadcast_commit(auto&& node) noexcept {
  auto const& s = node.state;
  node.for_each_peer([&](std::size_t place) {
    progress const& peer = s.peers[place];
    if (peer.state == replication_state::snapshot) return;
    if (peer.state == replication_state::replicate && peer.next_index <= s.commit) return;
    node.send(node.peer(place), node.needs_nothing(), message_type::append, [&](auto& notice) {
      notice.yes = true;
      notice.position = {s.commit, s.term};
      notice.commit = s.commit;
      s.quorums.add_hashes(notice);
    });
  });
}
/// Called when a leader's commit index has advanced.
SYNOD_ALWAYS_INLINE inline void announce_commit(auto& node) noexcept {
  if (node.state.options.broadcasts_commits) broadcast_commit(node.copy());
  node.host.decided(node.state.commit);
}

// --- receiving the request ---

/// The leader has committed the entry `at`. A node that has it shares the leader's log up to there.
SYNOD_NOINLINE void learn_commit(auto& node, log_position at) noexcept {
  auto& s = node.state;
  if (at.index <= s.commit) return;
  if (!node.log().holds(at)) return;
  s.commit = at.index;
  node.host.decided(s.commit);
}

/// The result of comparing an append with a follower's log.
struct verification {
  bool matches = false;
  log_position reject_hint;                    ///< on mismatch: logs agree at most up to here
  log_index match;                             ///< the last entry known to match the leader's
  std::uint32_t already_in_log = 0;            ///< on match: count of entries already stored
  std::optional<log_position> truncate_after;  ///< on match: the entries after this one conflict
};

/// Compares the log with an append of the current term. Committed entries always match (the leader
/// completeness property, section 5.4), so no entry at or below the commit index is ever replaced.
/// Entries past the end of the append are kept unless an earlier entry conflicts.
template <class System, class View, std::size_t N>
SYNOD_NOINLINE verification compare_logs(state<System, N> const& s, View const& log,
                                         auto const& request) noexcept {
  log_position const previous = request.position;
  log_index const end{previous.index.value + request.count};
  verification v;
  if (previous.index > s.commit && !log.holds(previous)) {
    // The last entry with index and term at most those of `previous` (etcd's findConflictByTerm).
    v.reject_hint = log.last_at_most(previous);
    // Everything up to the commit index agrees. The hint's term is prevLogTerm, an upper bound.
    if (v.reject_hint.index < s.commit) v.reject_hint = {s.commit, previous.ballot};
    return v;
  }
  if (previous.index <= s.commit && s.commit < end) {
    ballot const committed = log.ballot_at(s.commit).value_or(ballot{});
    v.reject_hint = {s.commit, committed};
    // No leader sends this. Terms would decrease along the log, and recovery rejects such a log.
    if (request.entry_term < committed) return v;
  }
  v.matches = true;
  v.match = end < s.commit ? s.commit : end;

  log_index same = previous.index;  // the last entry up to which both logs surely agree
  if (same < s.commit) same = end < s.commit ? end : s.commit;
  log_index const last = s.log.last_index();
  if (same < end && same < last) {
    log_position const first_new{next(same), request.entry_term};
    // The last entry from `first_new` on with term `entry_term`; `same` if `first_new` conflicts.
    log_index const last_matching = log.last_of_ballot(first_new);
    same = last_matching < end ? last_matching : end;
    if (same < end && same < last) {
      v.truncate_after = {same, same == previous.index ? previous.ballot : request.entry_term};
    }
  }
  v.already_in_log = static_cast<std::uint32_t>(same.value - previous.index.value);
  return v;
}

/// Like `compare_logs`, with a fast path for the usual case: an append at the end of the log.
template <class System, class View, std::size_t N>
inline verification verify(state<System, N> const& s, View const& log,
                           auto const& request) noexcept {
  if (request.position != s.log.last()) [[unlikely]]
    return compare_logs(s, log, request);
  return {true, {}, {request.position.index.value + request.count}, 0, {}};
}

SYNOD_NOINLINE void truncate_after(auto& node, log_position kept) noexcept {
  auto& s = node.state;
  s.log.truncate_after(kept);
  s.on_disk.truncated_after(kept.index);
  if (s.in_force.at.index > kept.index) {
    s.adopt(*node.host.storage().configuration_before(next(kept.index)));
  }
}

/// Writes the entries that the log lacks, replacing any conflicting entries.
SYNOD_ALWAYS_INLINE inline void append_missing(auto& node, auto const& request,
                                               verification const& v) noexcept {
  if (v.already_in_log == request.count) return node.write_term_if_new();
  auto b = node.new_batch();
  if (v.truncate_after) {
    truncate_after(node, *v.truncate_after);
    b.truncate_from = next(v.truncate_after->index);
  }
  log_position const first{{request.position.index.value + 1 + v.already_in_log},
                           request.entry_term};
  b.entries.emplace() = {first, entries_of(request).last, request.kind};
  node.state.log.append(*b.entries);
  b.skip = v.already_in_log;  // the store skips this many of the message's entries
  if (request.kind == entry_kind::configuration) {
    node.state.adopt({b.entries->first, *request.who});
    b.who = request.who;
  }
  node.write(b);
}

SYNOD_NOINLINE void reject_append(auto& node, node_id to, auto const& request,
                                  log_position hint) noexcept {
  node.send(to, node.needs_term(), message_type::append_reply, [&](auto& reply) {
    reply.position = hint;
    reply.number = request.position.index.value;  // which append is rejected
  });
}

/// The log matches the leader's up to `matched`: adopts the leader's commit index, and replies.
SYNOD_ALWAYS_INLINE inline void accept_append(auto& node, node_id from, auto const& request,
                                              log_index matched) noexcept {
  auto& s = node.state;
  log_index const match = matched;
  log_index const commit = request.commit < match ? request.commit : match;
  bool const rose = commit > s.commit;
  if (rose) s.commit = commit;
  node.acknowledge(from, matched);
  if (rose) node.host.decided(s.commit);
}

SYNOD_NOINLINE void handle_append(auto& node, node_id from, auto const& request) noexcept {
  auto& s = node.state;
  if (request.term < s.term) [[unlikely]] {  // the reply only reports the newer term
    return node.send(from, node.needs_term(), message_type::append_reply, [](auto&) {});
  }
  if (!follow_leader(node, from)) return;
  if (s.quorums.contradicts(request)) {
    return node.stop(
        {errc::bad_option, "raft: the leader has another quorum rule than this node", from.value});
  }
  if (request.yes) [[unlikely]] {
    node.write_term_if_new();
    return learn_commit(node, request.position);
  }
  verification v = verify(s, node.log(), request);
  if (!v.matches) [[unlikely]] {
    node.write_term_if_new();
    return reject_append(node, from, request, v.reject_hint);
  }
  append_missing(node, request, v);
  accept_append(node, from, request, v.match);
}

// --- receiving the reply ---

/// A host with read leases makes a new leader wait until those of earlier leaders have ended.
SYNOD_ALWAYS_INLINE inline bool may_commit([[maybe_unused]] auto& host) noexcept {
  if constexpr (requires { host.may_commit(); }) return host.may_commit();
  return true;
}

/// Advances the commit index to the last entry that is durable on a quorum, counting the leader.
/// Only entries of the current term commit by counting replicas; older entries commit with them
/// (section 5.4.2). `match` is a member's new match index. Returns true if `commit` advanced.
template <class System, std::size_t N>
SYNOD_ALWAYS_INLINE inline bool advance_commit(state<System, N>& s, log_index match) noexcept {
  if (match <= s.commit) return false;
  log_index const quorum_match = reached_by_quorum(
      s, s.on_disk.last(), [&](std::size_t place) { return s.peers[place].match_index; });
  bool const own_term = quorum_match >= s.term_start;
  if (quorum_match <= s.commit || !own_term) return false;
  s.commit = quorum_match;
  return true;
}

SYNOD_ALWAYS_INLINE inline void handle_acknowledgement(auto& node, std::size_t place,
                                                       log_index match) noexcept {
  auto& s = node.state;
  progress& peer = s.peers[place];
  if (match > s.log.last_index() || !peer.acknowledged(match)) [[unlikely]]
    return;
  bool const can_take_over = node.peer(place) == s.successor && match == s.log.last_index();
  if (can_take_over) [[unlikely]]
    heartbeat_at_once(s, node.now);  // the heartbeat sends timeout_now
  bool const rose = may_commit(node.host) && advance_commit(s, match);
  if (peer.next_index <= s.log.last_index()) replicate_to(node.copy(), place);
  if (rose) announce_commit(node);
}

inline void handle_append_reply(auto& node, std::size_t place, auto const& reply) noexcept {
  auto& s = node.state;
  progress& peer = s.peers[place];
  log_index const match = reply.position.index;
  peer.is_lagging = reply.total != 0;
  if (peer.state == replication_state::snapshot) {
    if (!reply.yes || match < node.host.storage().base().index) return;
    if (match > s.log.last_index()) return;
    peer.become_probe(match);
  }
  if (!reply.yes) {
    log_index const rejected{reply.number};
    if (peer.rejected(rejected, node.log().last_at_most(reply.position).index)) {
      replicate_to(node, place);
    }
  } else {
    handle_acknowledgement(node, place, match);
  }
}

}  // namespace synod::inline SYNOD_ABI::raft
