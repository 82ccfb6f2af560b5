// SPDX-License-Identifier: BSL-1.0
// Human-readable output for a Raft node, its options and its messages.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/consensus/detail/print.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/options.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Prints `id 2, election timeout 1 s, heartbeat 100 ms`, and the limits.
template <text_stream Stream>
Stream& operator<<(Stream& out, options const& o) {
  out << "id " << o.self.value << ", election timeout " << o.election_timeout << ", heartbeat "
      << o.heartbeat << ", at most " << o.max_message_bytes << " bytes a message, "
      << std::uint64_t{o.max_in_flight} << " entries in flight, "
      << std::uint64_t{o.max_uncommitted} << " uncommitted";
  return out;
}

/// Prints the hard state of a Raft, Paxos or Zab core: `term 5, voted for node 2`.
template <text_stream Stream>
void print_hard_state(Stream& out, hard_state const& held) {
  auto const [term, vote] = term_and_vote::of(held);
  out << "term " << term.value << ", voted for ";
  if (vote) {
    out << "node " << vote->value;
  } else {
    out << "nobody";
  }
}

/// Prints `id 2, follower of 1, term 5, log 3..17, commit 12`. The range begins with the oldest
/// entry that the core keeps in memory; the storage may have older ones.
template <text_stream Stream, std::size_t N>
Stream& operator<<(Stream& out, common_state<N> const& s) {
  if (s.options.self == node_id{}) return out << "not started", out;
  out << "id " << s.options.self.value << ", " << name_of(s.role);
  if (s.role == role::follower) {
    if (s.leader) {
      out << " of " << s.leader->value;
    } else {
      out << " of nobody";
    }
  }
  out << ", term " << s.term.value << ", log ";
  if (s.log.size() == 0) {
    out << "empty after " << s.log.last_index().value;
  } else {
    out << next(s.log.before().index).value << ".." << s.log.last_index().value;
  }
  out << ", commit " << s.commit.value;
  if (!s.deadline) out << ", stopped";
  return out;
}

template <text_stream Stream, std::size_t N>
void print_append(Stream& out, basic_message<N> const& m) {
  out << " after " << m.position << ": ";
  if (m.count == 0) {
    out << "no entries";
  } else {
    out << std::uint64_t{m.count} << (m.count == 1 ? " entry" : " entries") << " of term "
        << m.entry_term.value;
    if (m.kind != entry_kind::payload) out << " (" << name_of(m.kind) << ")";
  }
  out << ", commit " << m.commit.value;
}

/// Prints the main fields of each message type:
///
///     append in term 5 after index 7 of term 4: 3 entries of term 5, commit 6
///     append_reply in term 5: yes, up to index 10
///     vote in term 6, last entry index 10 of term 5
template <text_stream Stream, std::size_t N>
Stream& operator<<(Stream& out, basic_message<N> const& m) {
  out << name_of(m.type) << " in term " << m.term.value;
  switch (m.type) {
    case message_type::vote:
    case message_type::pre_vote: return out << ", last entry " << m.position, out;
    case message_type::vote_reply:
    case message_type::pre_vote_reply: return out << (m.yes ? ": yes" : ": no"), out;
    case message_type::append: return print_append(out, m), out;
    case message_type::append_reply:
      if (m.yes) return out << ": yes, up to index " << m.position.index.value, out;
      return out << ": no, they agree at most up to " << m.position, out;
    case message_type::confirm:
    case message_type::confirm_reply: return out << ", round " << m.number, out;
    case message_type::snapshot: return out << ": " << chunk_in(m), out;
    case message_type::snapshot_reply:
      return out << ": expects byte " << m.number << " of the snapshot up to " << m.position, out;
    case message_type::read_index: return out << ", request " << m.number, out;
    case message_type::read_index_reply:
      return out << ", request " << m.number << ": " << m.position, out;
    case message_type::timeout_now: break;
  }
  return out;
}

}  // namespace synod::inline SYNOD_ABI::raft
